#!/usr/bin/env bash
# What the apiserver refuses: stale tokens, writes without the right, and evictions and deletions that something guards (guards.py).
# suite: tier=quick seconds=7 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-26420}"
control_plane_member 0
control_plane_apiserver 0
eventually 20 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
/usr/bin/python3 -B tests/integration/access/guards.py "$API" "$CP_DIR/pki"
