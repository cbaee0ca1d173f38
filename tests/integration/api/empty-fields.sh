#!/usr/bin/env bash
# The fields that Kubernetes writes even when they are empty: in responses, in policies, and beside workloads that an earlier
# release stored without them. tests/conformance/validation/empty-fields compares all kinds with kube-apiserver.
# suite: tier=quick seconds=4 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-25860}"
control_plane_member 0
control_plane_apiserver 0
eventually 20 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
build/bin/controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 \
    --controllers=deployment,statefulset,daemonset,serviceaccount 2>"$CP_DIR/controllers.log" &
CP_PIDS+=($!)
PYTHONPATH=tests/tools:tests/integration/api/foreign-values python3 -B tests/integration/api/empty-fields.py "$API" "https://127.0.0.1:$CP_PORT" "$CP_DIR/pki"
