#!/usr/bin/env bash
# The scheduler allocates ResourceClaims and the controller frees them, on nodes without kubelets (devices.py).
# suite: tier=ci seconds=14 covers=scheduler,controller-manager
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_APISERVER_FLAGS=("--disable-admission-plugins=ServiceAccount,TaintNodesByCondition" "--runtime-config=resource.k8s.io/v1beta1,resource.k8s.io/v1beta2")
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25720}" || exit 1
cat >"$CP_DIR/scheduler.yaml" <<END
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection: {kubeconfig: $CP_DIR/pki/scheduler.kubeconfig}
profiles:
- schedulerName: default-scheduler
- schedulerName: packing
  pluginConfig: [{name: NodeResourcesFit, args: {scoringStrategy: {type: MostAllocated, resources: [{name: example.com/vpu}]}}}]
END
"${BIN:-build/bin}/scheduler" --config="$CP_DIR/scheduler.yaml" --leader-elect=false --secure-port=0 2>"$CP_DIR/scheduler.log" &
CP_PIDS+=($!)
"${BIN:-build/bin}/controller-manager" --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 --use-service-account-credentials \
    --controllers=resourceclaim-controller,device-taint-eviction-controller,resourcequota-controller 2>"$CP_DIR/controllers.log" &
CP_PIDS+=($!)
PYTHONPATH=tests/tools:tests/integration/controllers/devices python3 -B tests/integration/controllers/devices.py "$API" "$CP_DIR/pki" || { tail -n 30 "$CP_DIR/scheduler.log"; exit 1; }
