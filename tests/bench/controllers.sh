#!/usr/bin/env bash
# The controllers of workloads, on loopback with nodes that exist in the API alone: pods a second, requests a pod, memory; beside
# kube-controller-manager if `tests/conformance/build servers` has installed it, which works once against Skiff's API and once against
# kube-apiserver on etcd. Nobody's requests are limited. Pods run as soon as they are there (kubelets.c).
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
. tests/bench/lib.sh
. tests/bench/cgroups.sh
. tests/tools/control-plane.sh
. tests/bench/against.sh
build_earlier etcd-lite apiserver controller-manager
. tests/conformance/kubernetes.sh
PORT=${PORT:-31400} COUNT=$(sized 1000 50)
work=$(mktemp -d)
CP_APISERVER_FLAGS=(--disable-admission-plugins=TaintNodesByCondition) # nobody would take that taint away
make -s V=1 build/bin/tests/kubelets || exit 1

template='"template":{"metadata":{"labels":{"app":"a"}},"spec":{"automountServiceAccountToken":false,"containers":[{"name":"c","image":"i"}]'
selector='"selector":{"matchLabels":{"app":"a"}}'
workload() { # kind, fields: an object of apps/v1
    echo "{\"apiVersion\":\"apps/v1\",\"kind\":\"$1\",\"metadata\":{\"name\":\"a\"},\"spec\":{$2,$selector,$template}}}}" >"$work/$1"
}
workload StatefulSet '"replicas":100,"podManagementPolicy":"Parallel","serviceName":"a"'
workload DaemonSet '"minReadySeconds":0'
echo "{\"apiVersion\":\"batch/v1\",\"kind\":\"Job\",\"metadata\":{\"name\":\"a\"},\"spec\":{\"completions\":$COUNT,\"parallelism\":50,$template,\"restartPolicy\":\"Never\"}}}}" >"$work/Job"
ROWS=("StatefulSet apps/v1 statefulsets 100" "Job batch/v1 jobs $COUNT" "DaemonSet apps/v1 daemonsets $COUNT")

requests() { "${CURL[@]}" "$API/metrics" | awk '/^apiserver_request_total/{n += $NF} END{printf "%d", n}'; }
cpu_ms() { awk '{print ($14 + $15) * 10}' "/proc/$manager/stat"; }
post() { "${CURL[@]}" -fo /dev/null -H 'Content-Type: application/json' -X POST -d "$2" "$API$1"; }
nodes() {
    seq "$COUNT" | awk -v api="$API" -v pki="$CP_DIR/pki" '{
        printf "%surl=%s/api/v1/nodes\noutput=/dev/null\nsilent\ncacert=%s/ca.crt\ncert=%s/admin.crt\nkey=%s/admin.key\nheader=\"Content-Type: application/json\"\n", (NR > 1 ? "next\n" : ""), api, pki, pki, pki
        printf "data={\"metadata\":{\"name\":\"n%d\"},\"status\":{\"allocatable\":{\"cpu\":\"4\",\"memory\":\"8Gi\",\"pods\":\"110\"},\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\"}]}}\n", $1}' >"$work/nodes.curl"
    curl --parallel --parallel-max 16 -K "$work/nodes.curl" >/dev/null 2>&1
}

declare -A result
measure() { # name, store (lite: Skiff's API; etcd: Kubernetes'), command of a controller-manager...
    local row kind version plural count ms before i=0
    CP_SINGLE=1 CP_DIR=$work/cp CP_PORT=$PORT CP_STORE=$2 API=https://127.0.0.1:$((PORT + 10))
    mkdir -p "$CP_DIR" && control_plane_pki "$CP_DIR/pki"
    CURL=(curl -sS --max-time 60 --cacert "$CP_DIR/pki/ca.crt" --cert "$CP_DIR/pki/admin.crt" --key "$CP_DIR/pki/admin.key")
    control_plane_member 0
    if [ "$2" = lite ]; then
        control_plane_apiserver 0
    else
        kube_apiserver_start $((PORT + 10)) "${CP_APISERVER_FLAGS[@]}"
    fi
    eventually 60 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
    nodes
    in_own_group "${@:3}" --secure-port=0 --controllers='*,-nodelifecycle,-nodeipam' --kubeconfig="$CP_DIR/pki/admin.kubeconfig" --leader-elect=false >"$work/$1.log" 2>&1 &
    manager=$!
    CP_PIDS+=("$manager")
    sleep "$(sized 10 1)"
    result[$1-idle]=$(memory_mb "$manager")
    result[$1-cpu]=$(cpu_ms)
    for row in "${ROWS[@]}"; do
        read -r kind version plural count <<<"$row"
        post /api/v1/namespaces "{\"metadata\":{\"name\":\"$plural\"}}"
        post "/api/v1/namespaces/$plural/serviceaccounts" '{"metadata":{"name":"default"}}' 2>/dev/null # unless a controller was faster
        before=$(requests)
        ms=$(build/bin/tests/kubelets "$CP_DIR/pki/admin.kubeconfig" "$plural" "/apis/$version/namespaces/$plural/$plural" "$work/$kind" "$count") || ms=
        # One request of the kubelets for each pod is not the controllers'.
        result[$1-rate$i]=${ms:+$((count * 1000 / (ms + 1)))}
        result[$1-requests$i]=$(bc <<<"scale=1; ($(requests) - $before - $count) / $count")
        i=$((i + 1))
    done
    result[$1-cpu]=$(($(cpu_ms) - ${result[$1-cpu]}))
    result[$1-after]=$(memory_mb "$manager")
    control_plane_stop 2>/dev/null
    rm -rf "$CP_DIR"
}

measure skiff lite build/bin/controller-manager
[ -z "$EARLIER" ] || with_earlier measure earlier lite "$EARLIER/build/bin/controller-manager"
unlimited=(--kube-api-qps=10000 --kube-api-burst=10000)
if [ -x build/conformance/kubernetes/bin/kube-controller-manager ]; then
    measure mixed lite build/conformance/kubernetes/bin/kube-controller-manager "${unlimited[@]}"
    measure kubernetes etcd build/conformance/kubernetes/bin/kube-controller-manager "${unlimited[@]}"
elif [ -x build/conformance/kube-controller-manager ]; then # 1.20
    measure mixed lite build/conformance/kube-controller-manager --port=0 "${unlimited[@]}"
fi

row() { printf '%-46s %8s %16s %12s %10s\n' "$@"; }
figure() { row "$1" "$(or_unmeasured "${result[skiff-$2]}")" "${result[mixed-$2]:--}" "${result[kubernetes-$2]:--}" "${EARLIER:+${result[earlier-$2]:--}}"; }
echo "Controllers (nodes exist in the API alone)"
row controller-manager Skiff Kubernetes Kubernetes "$EARLIER_NAME"
row "API and store" Skiff Skiff Kubernetes "$EARLIER_NAME"
labels=("parallel StatefulSet of 100" "Job of $COUNT completions, 50 at once" "DaemonSet over $COUNT nodes")
for i in 0 1 2; do
    figure "${labels[i]}: pods/s" "rate$i"
    figure "  requests a pod" "requests$i"
done
figure "memory, idle with $COUNT nodes (MB)" idle
figure "right after all three (MB)" after
figure "its own processor time for all three (ms)" cpu
rm -rf "$work"
