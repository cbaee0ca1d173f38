#!/usr/bin/env bash
# rights.sh [RECORDING]: users with few rights send generated requests of every shape. None may reveal or change more than it does on
# kube-apiserver, whose outcomes are recorded (rights/).
# suite: tier=ci seconds=22 covers=apiserver
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
[ -n "${OWN_NETWORK:-}" ] || OWN_NETWORK=1 exec unshare --net "$BASH" "$0" "$@"
cd "$(dirname "$0")/../../.." || exit 1
. tests/integration/access/rights/servers.sh
rights_start lite || exit 1
rights_run replay.py "${1:-tests/integration/access/rights/outcomes.json.gz}"
