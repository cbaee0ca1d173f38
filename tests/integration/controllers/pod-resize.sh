#!/usr/bin/env bash
# Resizes, pod-level resources and nodes' declared features, on nodes without kubelets (pod-resize.py). The second apiserver emulates 1.34.
# suite: tier=ci seconds=3 covers=apiserver,scheduler
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
CP_APISERVER_FLAGS=("--disable-admission-plugins=ServiceAccount,TaintNodesByCondition")
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-25900}"
control_plane_member 0
control_plane_apiserver 0
CP_APISERVER_FLAGS+=(--emulated-version=1.34)
control_plane_apiserver 1
for api in "$API" "$API2"; do eventually 20 "${CURL[@]}" -f "$api/readyz" || exit 1; done
for version in 1.35 1.37; do
    echo "{apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration, profiles: [{schedulerName: v$version}],
        clientConnection: {kubeconfig: $KUBECONFIG}, leaderElection: {leaderElect: false}}" >"$CP_DIR/$version.yaml"
    build/bin/scheduler --config="$CP_DIR/$version.yaml" --emulated-version=$version --secure-port=0 2>"$CP_DIR/scheduler-$version.log" &
    CP_PIDS+=($!)
done
python3 -B tests/integration/controllers/pod-resize.py "$CP_DIR/pki" "$API2" "$API"
