# shellcheck shell=bash
# The scheduler alone with the API and the store, for several kinds of pods. It stands by while they are created, and then gets the
# Lease. Its processor time includes receiving the pods, and writing their bindings, conditions and Events.
# SCALE_SCHEDULING='plain spread' chooses kinds, and SCALE_SCHEDULING_PODS how many; the default is two for each node.
# Compare the sides "skiff" and "mixed", which have the same API.
pods=${SCALE_SCHEDULING_PODS:-$((2 * NODES))} collection=/api/v1/namespaces/scheduling/pods SCHEDULER=https://127.0.0.1:31559
leases=/apis/coordination.k8s.io/v1/namespaces/kube-system/leases

attempts() { # result
    "${CURL[@]}" -k "$SCHEDULER/metrics" 2>/dev/null |
        awk -v result="result=\"$1\"" '/^scheduler_schedule_attempts_total/ && index($0, result) {sum += $2} END {printf "%d\n", sum}'
}
has_attempts() { (($(attempts "$1") >= $2)); }
scheduler_is_idle() {
    local before
    before=$(cpu_ms scheduler) && sleep 0.5 && (($(cpu_ms scheduler) - before <= 10))
}

pod() { # app, members of the spec
    pod_template "$1" "\"terminationGracePeriodSeconds\":0,${2:-}" | sed 's/^{"metadata":{/&"generateName":"p-",/'
}
selector() { echo "\"labelSelector\":{\"matchLabels\":{\"app.kubernetes.io/name\":\"$1\"}}"; }
spread() { # app, whenUnsatisfiable
    echo "\"topologySpreadConstraints\":[{\"maxSkew\":1,\"topologyKey\":\"topology.kubernetes.io/zone\",\"whenUnsatisfiable\":\"$2\",$(selector "$1")}],"
}
host_term() { echo "{\"topologyKey\":\"kubernetes.io/hostname\",$(selector "$1")}"; }

restart_as_standby() {
    stop_program scheduler
    api_lacks "$leases/kube-scheduler" || api_delete "$leases/kube-scheduler"
    api_post "$leases" '{"metadata":{"name":"kube-scheduler"},"spec":{"holderIdentity":"benchmark","leaseDurationSeconds":3600}}' || return
    start_scheduler --bind-address=127.0.0.1 --secure-port=31559 --client-ca-file="$CP_DIR/pki/ca.crt" --leader-elect=true \
        --leader-elect-retry-period=250ms --leader-elect-lease-duration=1h --leader-elect-renew-deadline=30m
    wait_until "${CURL[@]}" -kfo /dev/null "$SCHEDULER/readyz" 2>/dev/null && wait_until scheduler_is_idle
}

measure_scheduling() { # label, result, number of pods, number of rounds, pod
    # shellcheck disable=SC2034 # figure reads it
    local round cpu ms HEADING=$1
    restart_as_standby && cpu=$(cpu_ms scheduler) || return
    for ((round = 0; round < $4; round++)); do create_many "$collection" $(($3 / $4)) "$5" || return; done
    begin_measuring
    # shellcheck disable=SC2034 # end_measuring reads it
    CPU_BEFORE["scheduler"]=$cpu
    api_delete "$leases/kube-scheduler" && wait_until has_attempts "$2" "$3" || return
    ms=$(($(now_ms) - BEGAN_MS))
    wait_until scheduler_is_idle && end_measuring "$1" "$3" pod
    figure "  pods per second" $(($3 * 1000 / ms))
}

schedule_plain() { measure_scheduling "Plain pods" scheduled "$pods" 1 "$(pod plain)"; }

schedule_spread() {
    measure_scheduling "Zone spreading and preferred anti-affinity" scheduled "$pods" 1 "$(pod spread "$(spread spread DoNotSchedule)
        \"affinity\":{\"podAntiAffinity\":{\"preferredDuringSchedulingIgnoredDuringExecution\":[
        {\"weight\":100,\"podAffinityTerm\":$(host_term spread)}]}},")"
}

schedule_mixed() {
    measure_scheduling "Workloads of 5 pods with required anti-affinity" scheduled "$pods" 5 "$(pod app-@ "$(spread app-@ ScheduleAnyway)
        \"nodeSelector\":{\"kubernetes.io/os\":\"linux\"},
        \"affinity\":{\"podAntiAffinity\":{\"requiredDuringSchedulingIgnoredDuringExecution\":[$(host_term app-@)]}},")"
}

schedule_unschedulable() {
    measure_scheduling "Workloads of 5 pods that fit nowhere" unschedulable $((pods / 10 * 5)) 5 "$(pod none-@ '"nodeSelector":{"disk":"none"},')"
}

# Each node gets a pod with a host port, which a more important pod then needs.
schedule_preemption() {
    local port='s/"containerPort":8080/&,"hostPort":8080/'
    api_post /apis/scheduling.k8s.io/v1/priorityclasses '{"metadata":{"name":"urgent"},"value":1000}' &&
        measure_scheduling "A pod with a host port for each node" scheduled "$NODES" 1 "$(pod low | sed "$port")" &&
        measure_scheduling "Pods that preempt" scheduled $((NODES / 25)) 1 "$(pod high '"priorityClassName":"urgent",' | sed "$port")" &&
        api_delete /apis/scheduling.k8s.io/v1/priorityclasses/urgent
}

[[ -v PID[scheduler] ]] || return 0
create_namespace scheduling || return
stop_program hollow && stop_program controller-manager
for kind in ${SCALE_SCHEDULING:-plain spread mixed unschedulable preemption}; do "schedule_$kind" || return; done
memory_figures "With all these pods"
[[ ${SCALE_CASES:-} != *scheduling ]] || return 0 # no case follows
stop_program scheduler && start_scheduler
start_hollow && start_controller-manager && POLL=1 wait_until no_node_is_tainted && delete_namespace scheduling
