# shellcheck shell=bash
# The apiserver is killed and started again, until it is ready and its watch cache lists a node's pods. It follows the case "fill".
stop_program apiserver
begin_measuring
POLL=0.05 start_apiserver || return
ready_ms=$(now_ms)
wait_until "${CURL[@]}" -fo /dev/null "$API/api/v1/pods?resourceVersion=0&fieldSelector=spec.nodeName=node-1" 2>/dev/null || return
end_measuring "The apiserver restarts and lists pods" 1 restart
figure "  seconds until it listens" "$(quotient $((API_LISTENS_MS - BEGAN_MS)) 1000 1)"
figure "  seconds until it is ready" "$(quotient $((ready_ms - BEGAN_MS)) 1000 1)"
sleep "${SCALE_IDLE_SECONDS:-20}"
memory_figures "Memory after that"

# Skiff caches this many Events only while they are read.
begin_measuring
wait_until api_holds '/api/v1/events?limit=1' .items || return
end_measuring "Events are listed for the first time" 1 list
memory_figures "Memory with Events"

# kube-controller-manager logs no line when all its controllers run.
[[ $SIDE == skiff ]] || return 0
stop_program controller-manager
: >"$LOGS/controller-manager.log"
deployments=/apis/apps/v1/namespaces/team-001/deployments
api_merge $deployments/small-1 '{"spec":{"replicas":11}}' || return
begin_measuring
start_controller-manager && wait_until grep -q 'Started controllers' "$LOGS/controller-manager.log" || return
end_measuring "The controller-manager restarts" 1 restart
watch_until $deployments small-1 '.status.replicas == 11' || return
figure "  seconds until a scaled Deployment has its pod" "$(quotient $(($(now_ms) - BEGAN_MS)) 1000 1)"
api_merge $deployments/small-1 '{"spec":{"replicas":10}}' || return
figure "  its peak of resident memory, MB" "$(awk '/^VmHWM/ {printf "%d", $2 / 1024}' "/proc/${PID[controller-manager]}/status")"
