#!/usr/bin/env bash
# entry.sh [SCENARIO...]: what a request passes before it is served: fairness, authentication, authorization, audit, tracing, admission.
# The scenarios are in entry/; tests/conformance/entry/run gives the same ones to kube-apiserver.
# suite: tier=ci seconds=49 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
CP_DIR=$(mktemp -d) CP_PORT=${PORT:-25900} CP_STORE=${STORE:-lite} CP_SINGLE=1
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
control_plane_pki "$CP_DIR/pki"
control_plane_member 0
/usr/bin/python3 -B tests/integration/access/entry/main.py "${CP_APISERVER_PROGRAM:-build/bin/apiserver}" "$CP_DIR" "$CP_PORT" "$@"
