#!/usr/bin/env bash
# How fast each kind of workload creates pods that fail, or are deleted or evicted, at once (failing.py). Beside Kubernetes with its default
# rate limits, if `tests/conformance/build servers` has installed it. SIDES=skiff or SIDES=kubernetes measures only that one.
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
. tests/tools/control-plane.sh
. tests/conformance/kubernetes.sh
PEER_MANAGER=build/conformance/kubernetes/bin/kube-controller-manager
work=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$work"' EXIT
CP_APISERVER_FLAGS=("--disable-admission-plugins=TaintNodesByCondition,ServiceAccount")
CP_SINGLE=1

measure() { # name, store (lite: Skiff's API; etcd: Kubernetes'), controller-manager
    control_plane_prepare "$work/cp" "${PORT:-31450}" "$2"
    control_plane_member 0
    if [ "$2" = lite ]; then control_plane_apiserver 0; else kube_apiserver_start $((CP_PORT + 10)) "${CP_APISERVER_FLAGS[@]}"; fi
    eventually 60 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
    "$3" --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 \
        --controllers=deployment,replicaset,replicationcontroller,daemonset,statefulset,job >"$work/manager.log" 2>&1 &
    CP_PIDS+=($!)
    python3 -B tests/bench/failing.py "$1" "$API" "$CP_DIR/pki" "$(sized 10 0.4)" || exit 1
    control_plane_stop 2>/dev/null
}

sides=${SIDES:-skiff $(sized kubernetes '')}
[[ $sides != *skiff* ]] || measure Skiff lite build/bin/controller-manager
[[ $sides != *kubernetes* || ! -x $PEER_MANAGER ]] || measure Kubernetes etcd "$PEER_MANAGER"
