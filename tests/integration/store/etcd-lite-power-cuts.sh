#!/bin/bash
# etcd-lite-power-cuts.sh [STATES [SEED]]: the store starts from the states that power cuts may leave. SCENARIOS='restore repair' selects.
# suite: tier=quick seconds=39 covers=etcd-lite
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
exec python3 tests/integration/store/etcd-lite-power-cuts.py "$@"
