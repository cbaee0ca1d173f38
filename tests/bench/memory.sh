#!/usr/bin/env bash
# Memory when idle, as cgroup_memory.py counts it. First each component of a cluster of one machine, beside Kubernetes' own if
# `tests/conformance/build servers` has installed them: both are started with the same flags, and have one node and no pods. Then the whole
# sandbox of `make up`. All of it runs apart from any cluster that is up.
#   MEMORY_SECONDS=30     how long a cluster is left alone before it is measured
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
. tests/bench/cgroups.sh
. tests/bench/against.sh
IDLE=${MEMORY_SECONDS:-$(sized 30 1)}
KUBERNETES=build/conformance/kubernetes/bin

row() { printf '%-34s %9s %10s %8s %8s\n' "$@"; }
measured() { # label, group
    local figures
    read -ra figures < <(group_memory "$2")
    row "$1" "${figures[@]}"
}

# The node's programs get empty directories, and cannot change the kernel's global settings as Kubernetes' kubelet would.
isolate_node() {
    local path setting
    for path in /run /var/log /var/lib; do mount -t tmpfs bench $path || return; done
    for path in /proc/sys/{vm,kernel}; do mount --bind -o ro $path $path || return; done
    # That kubelet exits unless it reads these values.
    for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
        path=$(mktemp -p /run) && echo "${setting#*=}" >"$path" && mount --bind "$path" "/proc/sys/${setting%=*}" || return
    done
    ip link add eth0 type veth peer name eth1 && ip address add 10.89.0.21/24 dev eth0 && ip link set eth0 up && ip link set eth1 up
}

# start GROUP COMMAND...: starts a component in that group. Its parent, the control plane or the node, counts shared pages once.
start() {
    BENCH_GROUPS=$BENCH_GROUPS/$1 in_own_group "${@:2}" --kubeconfig="$KUBECONFIG" >"$work/${1##*/}.log" 2>&1 &
    CP_PIDS+=($!)
}

one_machine() { # Kubernetes; or a heading and the directory of Skiff's programs
    local prefix=$2/ kubelet=("$2/kubelet" --cni-conf-dir=/run/cni --cgroup-root=/) proxy_flags=() group pid
    . tests/tools/control-plane.sh
    work=$(mktemp -d)
    trap 'control_plane_stop; rm -rf "$work"' EXIT
    isolate_node || return
    # shellcheck disable=SC2034 # control-plane.sh reads them
    {
        CP_SINGLE=1 CP_DIR=$work CP_PORT=31500 CP_STORE=lite API=https://127.0.0.1:31510
        CP_APISERVER_FLAGS=("--authorization-mode=Node,RBAC" --advertise-address=10.89.0.21)
        CP_APISERVER_PROGRAM=$2/apiserver CP_STORE_PROGRAM=$2/etcd-lite
        [[ $1 != Kubernetes ]] || CP_STORE=etcd CP_APISERVER_PROGRAM=$KUBERNETES/kube-apiserver
    }
    if [[ $1 == Kubernetes ]]; then
        prefix=$KUBERNETES/kube-
        kubelet=("$KUBERNETES/kubelet" --feature-gates=KubeletInUserNamespace=true --cgroups-per-qos=false --enforce-node-allocatable= --fail-swap-on=false)
        proxy_flags=(--proxy-mode=nftables --conntrack-max-per-core=0)
    fi
    control_plane_pki "$work/pki"
    export KUBECONFIG=$work/pki/admin.kubeconfig
    CURL=(curl -sSf --max-time 30 --cacert "$work/pki/ca.crt" --cert "$work/pki/admin.crt" --key "$work/pki/admin.key")
    containerd --root "$work/containerd" >"$work/containerd.log" 2>&1 &
    CP_PIDS+=($!)
    BENCH_GROUPS=$BENCH_GROUPS/control-plane/store control_plane_member 0
    BENCH_GROUPS=$BENCH_GROUPS/control-plane/apiserver control_plane_apiserver 0
    eventually 60 "${CURL[@]}" -o /dev/null "$API/readyz" || return
    start control-plane/scheduler "${prefix}scheduler" --secure-port=0
    start control-plane/controller-manager "${prefix}controller-manager" --secure-port=0 --root-ca-file="$work/pki/ca.crt"
    start node/kubelet "${kubelet[@]}" --hostname-override=node-1 --node-ip=10.89.0.21 --root-dir=/var/lib/kubelet \
        --container-runtime-endpoint=unix:///run/containerd/containerd.sock \
        --tls-cert-file="$work/pki/server.crt" --tls-private-key-file="$work/pki/server.key" --client-ca-file="$work/pki/ca.crt"
    start node/kube-proxy "${prefix%kube-}kube-proxy" --hostname-override=node-1 --cluster-cidr=10.244.0.0/16 "${proxy_flags[@]}"
    eventually 15 "${CURL[@]}" -o /dev/null "$API/api/v1/nodes/node-1" || { tail -n 3 "$work"/*.log; return 1; }
    sleep "$IDLE"
    for pid in "${CP_PIDS[@]}"; do
        kill -0 "$pid" || { echo "A component of $1 has exited:" && tail -n 3 "$work"/*.log; return 1; }
    done
    row "$1, idle (MB)" total anonymous kernel mapped
    for group in control-plane/{store,apiserver,scheduler,controller-manager} control-plane node/{kubelet,kube-proxy} node; do
        measured "  $group" "$BENCH_GROUPS/$group"
    done
}

# tests/tools/apart has made the control group of all this the root.
sandbox() {
    local log
    log=$(mktemp)
    NO_BUILD=1 deploy/up >"$log" 2>&1 || { tail "$log" && rm "$log"; return 1; }
    rm "$log"
    sleep "$IDLE"
    row "The sandbox, idle (MB)" total anonymous kernel mapped
    measured "  five hosts, add-ons and demo" "$MEMORY_ROOT"
}

if (($#)); then
    "$@"
    exit
fi
failed=0
build_earlier etcd-lite apiserver scheduler controller-manager kubelet kube-proxy
tests/tools/apart bash "$0" one_machine Skiff build/bin || failed=1
[[ -z $EARLIER ]] || tests/tools/apart bash "$0" one_machine "$EARLIER_NAME" "$EARLIER/build/bin" || failed=1
if [[ -x $KUBERNETES/kubelet ]]; then
    tests/tools/apart bash "$0" one_machine Kubernetes || failed=1
else
    echo "(Kubernetes is not measured: \`tests/conformance/build servers\` installs it)"
fi
deploy/dependencies/tools && deploy/images/build && tests/tools/apart bash "$0" sandbox || failed=1
[[ -z $EARLIER ]] || echo "(the sandbox is not compared with $EARLIER_NAME)"
exit $failed
