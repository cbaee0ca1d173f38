#!/usr/bin/env bash
# The apiserver's memory budget for unfinished uploads, slow readers and unauthenticated connections (client-memory.py).
# suite: tier=full seconds=43 covers=apiserver,common/http
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
ulimit -n hard
CP_APISERVER_FLAGS=(--request-timeout=30m) # so that only the budget ends a request
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25880}" || exit 1
/usr/bin/python3 -B tests/integration/api/client-memory.py "$API" "$CP_DIR/pki" "${CP_APISERVER[0]}" || { tail -n 30 "$CP_DIR/apiserver0.log"; exit 1; }
