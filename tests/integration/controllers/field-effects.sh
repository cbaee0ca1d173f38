#!/usr/bin/env bash
# The effects of seldom used fields in the apiserver, the scheduler and the controllers, on nodes without kubelets (field-effects.py).
# suite: tier=quick seconds=5 covers=apiserver,scheduler,controller-manager
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_APISERVER_FLAGS=("--disable-admission-plugins=ServiceAccount,TaintNodesByCondition")
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25800}" || exit 1
build/bin/scheduler --kubeconfig="$CP_DIR/pki/scheduler.kubeconfig" --leader-elect=false --secure-port=0 2>"$CP_DIR/scheduler.log" &
CP_PIDS+=($!)
build/bin/controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 2>"$CP_DIR/controllers.log" \
    --controllers=persistentvolume-binder-controller,resourcequota-controller,disruption-controller,job-controller &
CP_PIDS+=($!)
python3 -B tests/integration/controllers/field-effects.py "$API" "$CP_DIR/pki"
