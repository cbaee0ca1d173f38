# shellcheck shell=bash
# Sourced when the ingress controllers are ready. Each hears of a change in its own time, and their Service leads to any of them.
CONTROLLERS=$(running_pods ingress-nginx app.kubernetes.io/component=controller .status.podIP)
# await_each REGEX COMMAND...: until each controller answers so at its POD_PORT. COMMAND connects to $AT where that is set.
await_each() {
    local pod
    for pod in $CONTROLLERS; do AT=$(bracketed "$pod"):${POD_PORT:-8080} eventually_output 10 "$@" >/dev/null; done
}
# by_each REGEX COMMAND...: the same, then prints the answer through the Service.
by_each() {
    await_each "$@"
    eventually_output 10 "$@"
}
# traffic_pages NAMESPACE: /traffic of each controller, through the API server.
traffic_pages() {
    local pod
    for pod in $(running_pods ingress-nginx app.kubernetes.io/component=controller .metadata.name); do
        k get --raw "/api/v1/namespaces/ingress-nginx/pods/$pod:10254/proxy/traffic?namespace=$1" || return
    done
}
# counted_statuses SERVICE: a line "PORT STATUS unanswered=BOOL refused=BOOL" for each entry.
counted_statuses() {
    traffic_pages "$NS" | jq -r --arg name "$1" '.backends[] | select(.service == $name) |
        .port + (.statuses[] | " \(.status) unanswered=\(.unanswered) refused=\(.refused // false)")'
}
