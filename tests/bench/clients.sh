#!/usr/bin/env bash
# The CPU time of apiserver and store for the requests that kubectl, Helm, client-go and controller-runtime send, beside Kubernetes.
# Kubernetes runs twice: on Debian's etcd 3.4, and on a newer etcd, with which it serves consistent lists from its cache.
#   ROWS=REGEX   chooses rows        PEERS=none   leaves Kubernetes out        ROUNDS=3   sets how many measurements a median has
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
. tests/tools/control-plane.sh
. tests/bench/against.sh
build_earlier etcd-lite apiserver
work=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$work"' EXIT
port=${PORT:-31700}
servers=()

start() { # name, lite or etcd
    CP_SINGLE=1
    control_plane_prepare "$work/$port" "$port" "$2"
    control_plane_member 0
    control_plane_apiserver 0
    eventually 60 "${CURL[@]}" -fo /dev/null "$API/readyz" || { tail "$CP_DIR"/*.log && exit 1; }
    servers+=("$1,$API,$CP_DIR/pki,${CP_APISERVER[0]},${CP_MEMBER[0]}")
    port=$((port + 20))
}

start_kubernetes() { # the directory of etcd
    local PATH=$1:$PATH CP_APISERVER_PROGRAM=build/conformance/kubernetes/bin/kube-apiserver
    local CP_APISERVER_FLAGS=(--endpoint-reconciler-type=none --authorization-mode=Node --authorization-mode=RBAC)
    local etcd_version
    etcd_version=$(etcd --version | sed -n 's/^etcd Version: \([0-9]*\.[0-9]*\).*/\1/p')
    start "$("$CP_APISERVER_PROGRAM" --version | cut -d. -f1,2) etcd $etcd_version" etcd
}

start Skiff lite
[[ -z $EARLIER ]] || with_earlier start "$EARLIER_NAME" lite
if [[ ${PEERS:-$(sized all none)} != none ]]; then
    tests/conformance/build servers && tests/conformance/build etcd || exit 1
    start_kubernetes /usr/bin
    start_kubernetes "$PWD/build/conformance"
fi
ROUNDS=${ROUNDS:-$(sized 3 1)} python3 -B tests/bench/clients/measure.py "$work" "${servers[@]}"
