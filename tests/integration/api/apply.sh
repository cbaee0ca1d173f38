#!/usr/bin/env bash
# apply.sh [RECORDING...]: server-side apply and managedFields for every kind, compared with recorded answers of kube-apiserver (apply/).
# suite: tier=quick seconds=12 covers=apiserver
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
. tests/conformance/peer-version.sh
PEER_GATES=$LATER_GATES emulate_peer
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-26900}" || exit 1
python3 -B tests/integration/api/apply/replay.py "$API" "$CP_DIR/pki" "${@:-tests/integration/api/apply/answers.json.gz}"
