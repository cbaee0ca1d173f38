#!/usr/bin/env bash
# Large NetworkPolicies of many shapes are enforced, and one that cannot be is closed alone. SIZE is the number of their items.
# suite: tier=full seconds=25 covers=kube-proxy
. "$(dirname "$0")/../../lib.sh"
. "$(dirname "$0")/pod-network/machines.sh"
. tests/integration/network/policy-isolation/pods.sh
SIZE=${SIZE:-12000}

add_link 1
prerequisite "the API starts" start_api
add_node a1 1 11
LD_PRELOAD="${LD_PRELOAD:-} $WORK/refuse.so" REFUSE_TEXT=tenant/refused start_proxy a1
new_pod() { add_pod "$1" a1 && publish_pod "$1" a1 "$2"; } # name, role
use_namespace bystander
new_pod neighbour server
use_namespace tenant
for role in server friend stranger; do new_pod $role $role; done
serve server 8081
SERVER=${IP4[server]}
prerequisite "the server answers" eventually 10 get stranger "$SERVER:8081"

create_policy() { # shape, size
    "$PYTHON" tests/integration/network/policy-isolation/shapes.py "$@" "${IP4[friend]}" |
        send_json POST "$POLICIES/namespaces/$NS/networkpolicies"
}
report_time() { # prints the time since the last call, which is no part of the test
    local now
    now=$(get a1 127.0.0.1:10249/metrics | awk '$1 == "kubeproxy_sync_network_policies_duration_seconds_sum" {print $2}')
    awk -v what="$1" -v now="$now" -v before="${SPENT:-0}" 'BEGIN {printf "        %s: %.2f s\n", what, now - before}'
    SPENT=$now
}
events() {
    "${CURL[@]}" -f "$API/api/v1/namespaces/$NS/events" | jq -r '.items[] | "\(.involvedObject.name) \(.type) \(.reason) \(.message)"'
}
admits_only_friend() {
    comes_to "$1: a friend is admitted" '^server ' get friend "$SERVER:8080"
    check "$1: but not on another port" is_dropped friend "$SERVER:8081"
    check "$1: and a stranger is not" is_dropped stranger "$SERVER:8080"
}
start_again() { # leaves one policy that admits nobody
    delete_policies
    set_policy deny '{podSelector: {matchLabels: {role: server}}}'
    prerequisite "the server is isolated" eventually 20 is_dropped friend "$SERVER:8080"
}
bystander_goes_on() {
    NS=bystander set_policy own '{podSelector: {}}'
    check "$1: another namespace's policy comes into force" eventually 10 is_dropped stranger "${IP4[neighbour]}:8080"
    NS=bystander delete_policies
    comes_to "$1: and goes again" '^neighbour ' get stranger "${IP4[neighbour]}:8080"
}

for shape in equal-rules different-rules rules-with-blocks peers ports port-ranges named-ports excepts blocks-times-ports; do
    start_again
    check "$shape: the API accepts it" create_policy $shape "$SIZE"
    admits_only_friend $shape
    report_time "$shape, with the removal of the one before"
done
bystander_goes_on "beside a large policy"

start_again
for ((i = 1; i <= SIZE / 10; i++)); do
    echo "url = $API$POLICIES/namespaces/$NS/networkpolicies/p$i?fieldManager=test
        data = \"{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: p$i}, spec: {podSelector: {matchLabels:\
            {role: server}}, ingress: [{from: [{podSelector: {matchLabels: {role: friend}}}],\
            ports: [{port: $((8080 - SIZE / 10 + i))}]}]}}\"
        request = PATCH
        header = \"Content-Type: application/apply-patch+yaml\"
        cacert = $CP_DIR/pki/ca.crt
        cert = $CP_DIR/pki/admin.crt
        key = $CP_DIR/pki/admin.key
        fail"
    ((i == SIZE / 10)) || echo next
done >"$WORK/many"
check "many policies: the API accepts them" curl -sS --fail-early -K "$WORK/many"
admits_only_friend "many policies"
report_time "many policies, one after the other"
check_empty "none of these was closed" events

echo "a policy beyond a limit"
start_again
delete_policies
prerequisite "the server is open" eventually 20 get friend "$SERVER:8080"
create_policy different-rules 13000
comes_to "it gets an Event" '^different-rules Warning PolicyClosed On node a1 .*more than 25000 nftables rules' events
check "it isolates its pod and allows nothing" is_dropped friend "$SERVER:8080"
bystander_goes_on "beside it"
create_policy peers 3
admits_only_friend "another policy for the same pod"

echo "a policy that the kernel refuses"
set_policy refused '{podSelector: {}, ingress: [{}]}'
comes_to "it gets an Event" '^refused Warning PolicyClosed .*nftables: ' events
check "it isolates its pods and allows nothing" is_dropped stranger "${IP4[friend]}:8080"
admits_only_friend "the other policy"
bystander_goes_on "beside it"
check_output "kube-proxy reports no failure" '^\{\}$' get a1 127.0.0.1:10249/failures
show_logs_and_finish
