#!/usr/bin/env bash
# An apiserver that starts on a large store: what it answers while its watch caches are loading, and that every list is exact
# while it is killed and restarted under load. STORE=etcd runs it on etcd.
# suite: tier=ci seconds=12 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
export CP_SINGLE=1
CP_APISERVER_FLAGS=('--authorization-mode=Node,RBAC' --enable-bootstrap-token-auth)
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-25880}" "${STORE:-lite}"
control_plane_member 0
control_plane_apiserver 0
eventually 20 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
# The test itself starts and kills the second apiserver.
save_command() { printf '%s\n' "$@" >"$CP_DIR/command"; }
CP_LAUNCHER=save_command control_plane_apiserver 1
wait $!
python3 -B tests/integration/api/loading/checks.py "$API" "$API2" "$CP_PORT" "$CP_DIR"
