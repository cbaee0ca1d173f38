#!/usr/bin/env bash
# What users notice when one or two of three machines fail, with both values of the setting `failover` and with Kubernetes' components.
#   TIMINGS="fast kubernetes components"   chooses among these
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
. tests/bench/figures.sh
TIMINGS=${TIMINGS:-$(sized "fast kubernetes components" fast)}
if [ "${1:-}" != apart ]; then
    [[ $TIMINGS != *components* ]] || tests/conformance/build servers || exit 1
    deploy/dependencies/tools --own-kubectl && deploy/images/build pause busybox dns ingress_controller || exit 1
    for timing in $TIMINGS; do tests/tools/apart bash "$0" apart "$timing" || exit 1; done
    exec bash tests/bench/floating-address.sh
fi
. tests/lib.sh
. tests/bench/lib.sh
. tests/tools/machines.sh
. tests/integration/machines/failover/cluster.sh
. tests/bench/failover_components.sh
timing=$2
row() { printf '  %-58s %8s %6s  %s\n' "$1" "$([[ $2 == never ]] && echo never || or_unmeasured "$2")" "$3" "${4:-}"; }
traffic_rows() { # label, then the arguments of watch_traffic
    local name seconds failed slow all rows
    # The watch includes the time at which the API reports the failure.
    rows=$(LEAST_SECONDS=$(sized 90 0) watch_traffic "${@:2}") || rows=all
    while read -r name seconds failed slow all _; do
        row "$1: $name (s)" "$seconds" 3 "$failed failed and $slow slow of $all requests"
    done <<<"$rows"
}
recover() {
    local machine
    for machine; do revive "$machine"; done
    await_healthy || exit 1
    sleep "$(sized 20 0)"
}

{
    prepare_machines
    new_three_machines
    if [ "$timing" = components ]; then
        prerequisite "Kubernetes' components run" start_cluster_of_kubernetes
    else
        prerequisite "the cluster runs" start_cluster "failover: $timing"
    fi
} >"$MACHINES.log" 2>&1 || { cat "$MACHINES.log" && exit 1; }
sleep "$(sized 30 5)"
case $timing in
components) echo "Three machines, with the apiserver, controllers, scheduler and kube-proxy of Kubernetes 1.34, on etcd" ;;
*) echo "Three machines, with \`failover: $timing\`" ;;
esac
printf '  %-58s %8s %6s\n' "" measured goal

# The first machine leads the controllers and the scheduler.
[ "$(leader_of kube-controller-manager) $(leader_of kube-scheduler)" = "one one" ] || exit 1
silence_and_time_controllers() {
    local began
    began=$(now_ms)
    silence "$1"
    { controllers_work two after-the-cut >/dev/null && seconds_since "$began"; } >"$MACHINES/controllers" 2>/dev/null &
}
traffic_rows "power cut of the leader" three 120 silence_and_time_controllers one
eventually 60 test -s "$MACHINES/controllers"
row "power cut of the leader: a new pod is scheduled (s)" "$(<"$MACHINES/controllers")" 6
recover one

traffic_rows "a frozen machine" one 120 freeze three
recover three

time_kubectl() {
    local began message
    began=$(now_ms)
    message=$(on three timeout 300 skiff kubectl get pods 2>&1 | tail -n 1)
    row "two of three are off: \`kubectl get\` ends (s)" "$(seconds_since "$began")" 15 "${message:0:110}"
}
silence_and_time_kubectl() {
    silence one && silence two
    time_kubectl >"$MACHINES/kubectl" 2>/dev/null &
}
traffic_rows "two of three are off" three 90 silence_and_time_kubectl
eventually 300 test -s "$MACHINES/kubectl" && cat "$MACHINES/kubectl"
for machine in one two; do revive "$machine"; done
