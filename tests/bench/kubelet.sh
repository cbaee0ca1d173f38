#!/usr/bin/env bash
# What a kubelet takes that has nothing to do but look after its pods: memory and share of a core.
#   KUBELET_PODS, KUBELET_SECONDS: how many pods (100), how long it is watched (60)
. "$(dirname "$0")/../tools/cluster.sh"
. tests/bench/figures.sh
. tests/bench/cgroups.sh
PODS=${KUBELET_PODS:-$(sized 100 2)} WATCHED=${KUBELET_SECONDS:-$(sized 60 1)} HOST=worker-1
NS=bench-kubelet
k delete ns $NS --ignore-not-found --wait=true >/dev/null 2>&1
k create ns $NS >/dev/null
trap 'k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
eventually 10 k get serviceaccount default -n $NS
# The kubelet is restarted while its supervisor is in a new control group, so that it starts there.
group=$BENCH_GROUPS/kubelet-$$
move_to() { on $HOST sh -c "echo $1 >'$2/cgroup.procs'"; } # pid on the host, group
pid=$(component_pid $HOST kubelet)
supervisor=$(on $HOST ps -o ppid= -p "$pid" | tr -d ' ')
home=$(group_of "$(<build/cluster/run/$HOST.pid)")
make_group "$group" && move_to "$supervisor" "$group" && on $HOST kill "$pid" && eventually 20 component_restarted $HOST kubelet "$pid"
restarted=$?
move_to "$supervisor" "$home"
((restarted == 0)) || exit 1
pid=$(component_pid $HOST kubelet)
trap 'move_to "$pid" "$home"; k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
ticks() { on $HOST awk '{print $14 + $15}' "/proc/$pid/stat"; }
row() { # what
    local begin=$EPOCHREALTIME before share
    before=$(ticks)
    sleep "$WATCHED"
    share=$(awk -v n=$(($(ticks) - before)) -v hz="$(getconf CLK_TCK)" -v a="$begin" -v b="$EPOCHREALTIME" 'BEGIN {printf "%.2f", 100 * n / hz / (b - a)}')
    printf '%-24s %10s %12s   %s\n' "$1" "$(group_mb "$group")" "$(or_unmeasured "$share")" "$2"
}
printf 'kubelet, idle, over %s s\n%-24s %10s %12s\n' "$WATCHED" "pods of the node" "memory, MB" "% of a core"
row "its own few" ""
k -n $NS apply -f - >/dev/null <<YAML
apiVersion: apps/v1
kind: Deployment
metadata: {name: d}
spec:
  replicas: $PODS
  selector: {matchLabels: {app: d}}
  template:
    metadata: {labels: {app: d}}
    spec:
      nodeSelector: {kubernetes.io/hostname: $HOST}
      terminationGracePeriodSeconds: 0
      containers: [{name: c, image: $BUSYBOX, command: [sleep, "100000"]}]
YAML
k -n $NS wait deployment/d --for=jsonpath='{.status.readyReplicas}'="$PODS" --timeout=300s >/dev/null || exit 1
sleep "$(sized 5 0)" # what starting them took is let go of
row "and $PODS" "(goal: 1 % with 100)"
