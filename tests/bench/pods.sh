#!/usr/bin/env bash
# From `kubectl create deployment` (image present) to all pods ready.
. "$(dirname "$0")/../tools/cluster.sh"
. tests/bench/figures.sh
. tests/bench/lib.sh
NS=bench-pods MANY=$(sized 30 2)
k delete ns $NS --ignore-not-found --wait=true >/dev/null 2>&1
k create ns $NS >/dev/null
trap 'k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
eventually 10 k get serviceaccount default -n $NS
measure() { # replicas
    local t runs=()
    for _ in $(sized "1 2 3" 1); do
        t=$(now_ms)
        kn create deployment d --image="$BUSYBOX" --replicas="$1" -- sleep 100000 >/dev/null
        kn wait deployment/d --for=jsonpath='{.status.readyReplicas}'="$1" --timeout=120s >/dev/null || return 1
        runs+=($(($(now_ms) - t)))
        kn delete deployment d --wait=true >/dev/null
        kn delete pods --all --grace-period=1 --wait=true >/dev/null 2>&1
        eventually 60 prints_nothing k -n "$NS" get pods -o name
    done
    median "${runs[@]}"
}
# Events of pods on standard input, one JSON document each, with the time at which they came: "<seconds> <type> <pod> <node>
# <phase> <ready>" a line.
with_times() {
    jq --unbuffered -r '[.type, .object.metadata.name, (.object.spec.nodeName // "-"), .object.status.phase,
        ([.object.status.conditions[]? | select(.type == "Ready").status][0] // "-")] | join(" ")' |
        while read -r line; do echo "$EPOCHREALTIME $line"; done
}
# operation: count and seconds that both kubelets spent in it so far.
spent() {
    local host pki
    pki=$(mktemp -d) # a host does not see the cluster's
    cp build/cluster/pki/{ca,admin}.* "$pki"
    for host in "${WORKERS[@]}"; do
        on "$host" curl -s --cacert "$pki/ca.crt" --cert "$pki/admin.crt" --key "$pki/admin.key" "https://$host:10250/metrics"
    done | awk -v o="operation_type=\"$1\"" 'index($1, "kubelet_runtime_operations_duration_seconds_") == 1 && index($1, o) {
        if ($1 ~ /_sum/) s += $2; if ($1 ~ /_count/) c += $2} END {print c + 0, s + 0}'
    rm -r "$pki"
}
steps() { # replicas: where the time of one rollout goes
    local dir file began operation before after watcher pki=build/cluster/pki
    declare -A seen
    dir=$(mktemp -d)
    file=$dir/events
    mkfifo "$dir/watch"
    curl -sN --max-time 180 --cacert $pki/ca.crt --cert $pki/admin.crt --key $pki/admin.key \
        "https://127.0.0.1:6443/api/v1/namespaces/$NS/pods?watch=true" >"$dir/watch" &
    watcher=$!
    with_times <"$dir/watch" >"$file" &
    for operation in run_podsandbox create_container start_container; do seen[$operation]=$(spent $operation); done
    began=$EPOCHREALTIME
    kn create deployment d --image="$BUSYBOX" --replicas="$1" -- sleep 100000 >/dev/null
    seen[created]=$EPOCHREALTIME
    kn wait deployment/d --for=jsonpath='{.status.readyReplicas}'="$1" --timeout=120s >/dev/null
    eventually 10 awk -v pods="$1" '$6 == "True" && !ready[$3]++ {n++} END {exit n < pods}' "$file"
    kill $watcher 2>/dev/null
    wait
    printf '  steps of %s pod(s), ms since the start; the last pod counts\n' "$1"
    awk -v b="$began" -v c="${seen[created]}" '
        function ms(t) { return t ? int((t - b) * 1000 + 0.5) : "UNMEASURED" }
        $2 == "ADDED" {added = $1}
        $4 != "-" && !bound[$3]++ {scheduled = $1}
        $5 == "Running" && !up[$3]++ {running = $1}
        $6 == "True" && !ready[$3]++ {all = $1}
        END {printf "    %-50s %8s\n    %-50s %8s\n    %-50s %8s\n    %-50s %8s\n    %-50s %8s\n",
            "kubectl has its answer (API)", ms(c), "pods created (controllers)", ms(added), "pods bound (scheduler)", ms(scheduled),
            "containers running, as told (kubelet, runtime)", ms(running), "ready, as told (status)", ms(all)}' "$file"
    for operation in run_podsandbox create_container start_container; do
        read -r -a before <<<"${seen[$operation]}"
        read -r -a after <<<"$(spent $operation)"
        printf '    %-50s %8s\n' "each $operation of the runtime (mean)" "$(awk -v n=$((after[0] - before[0])) -v a="${after[1]}" -v b="${before[1]}" 'BEGIN {print n ? int((a - b) / n * 1000 + 0.5) : "UNMEASURED"}')"
    done
    rm -rf "$dir"
    kn delete deployment d --wait=true >/dev/null
    kn delete pods --all --grace-period=1 --wait=true >/dev/null 2>&1
}
echo "kubectl create deployment to all ready (ms, median of 3; two workers)"
printf '%-52s %8s   (budget 400; Kubernetes 1000)\n' "1 pod" "$(or_unmeasured "$(measure 1)")"
printf '%-52s %8s   (budget 5000; Kubernetes 18700, one node)\n' "$MANY pods" "$(or_unmeasured "$(measure "$MANY")")"
steps 1
steps "$MANY"
