# shellcheck shell=bash
# A tenth of the nodes fall silent at once, for good, so this case comes last. It follows the case "fill", and measures from the moment
# that one of them is marked until all their pods are not ready. Eviction follows minutes later, at one node in ten seconds.
lost=$((NODES / 10))
node_is_lost() { api_holds "/api/v1/nodes/node-$1" '.status.conditions[] | select(.type == "Ready") | .status == "Unknown"'; }
node_has_no_ready_pod() {
    api_holds "/api/v1/pods?fieldSelector=spec.nodeName=node-$1" 'all(.items[].status.conditions[]; .type != "Ready" or .status != "True")'
}
kill -USR1 "${PID[hollow]}"
POLL=0.5 wait_until node_is_lost $((NODES - 1)) || return
begin_measuring
for ((n = NODES - lost; n < NODES; n += lost / 10 + 1)); do
    wait_until node_is_lost "$n" && wait_until node_has_no_ready_pod "$n" || return
done
end_measuring "A tenth of the nodes are lost" "$lost" node
