#!/usr/bin/env bash
# Admission policies and the match conditions of webhooks, as a client sees them (policies.py).
# suite: tier=quick seconds=3 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25700}" || exit 1
python3 -B tests/integration/access/policies.py "$API" "$CP_DIR/pki"
