#!/usr/bin/env bash
# kube-proxy avoids nodes that are off or frozen, also without the API, and no others. Nothing here changes an EndpointSlice.
# suite: tier=full seconds=80 covers=kube-proxy,common/network
. "$(dirname "$0")/../../lib.sh"
. "$(dirname "$0")/pod-network/machines.sh"

FLOWS=tests/integration/network/silent-nodes/flows.py
declare -A KUBELET
start_node() { # name, link, number
    add_node "$@"
    start_proxy "$1" --avoid-silent-nodes
    serve "$1" 10250
    KUBELET[$1]=$!
    add_pod "on-$1" "$1"
}
add_spread_service() { # name, cluster IP, endpoints as ADDRESS@NODE...
    local endpoint endpoints=
    for endpoint in "${@:3}"; do endpoints+="{addresses: [${endpoint%@*}], nodeName: ${endpoint#*@}},"; done
    api_apply "/api/v1/namespaces/default/services/$1" "{apiVersion: v1, kind: Service, metadata: {name: $1},
        spec: {clusterIP: $2, ports: [{name: a, port: 80}, {name: b, port: 80, protocol: UDP}]}}"
    set_endpoints "$1" "${endpoints%,}"
}
set_endpoints() {
    api_apply "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/$1" "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice,
        metadata: {name: $1, labels: {kubernetes.io/service-name: $1}}, addressType: IPv4,
        ports: [{name: a, port: 8080}, {name: b, port: 8080, protocol: UDP}], endpoints: [$2]}"
}
avoided() { get a1 127.0.0.1:10256/avoided-nodes | jq -r '"avoided:" + ([.nodes[] | " \(.name)=\(.state)"] | sort | join(""))'; }
comes_to_avoid() { check "$1" eventually 40 output_matches "^avoided:$2\$" avoided; }
alarms_about() { grep -c "Avoiding a node.*node=\"\\?$1" "$WORK/a1/log"; }
answering_pods() { for _ in $(seq 24); do get on-a1 "$1" || echo failed; done | cut -d' ' -f1 | sort -u | xargs; }
events() { api_get "/api/v1/namespaces/default/events?fieldSelector=involvedObject.name=$1" '.items[] | "\(.reason): \(.message)"'; }
# The cable stays up, as behind a switch, so that nobody gets an error from the link.
unplug() { ip link set "$1" nomaster; }
plug() { ip link set "$1" master "link$2"; }
start_flow() { # kind, address
    nsenter --net=/run/netns/on-a1 "$PYTHON" -S "$FLOWS" "$1" "$2" "$WORK/$1.go" >"$WORK/$1" 2>&1 &
    CP_PIDS+=($!)
}

add_link 1
add_link 2
start_api || exit 1
start_node a1 1 11
comes_to "one machine avoids nobody" '^avoided:$' avoided
opened_connections() { on a1 awk '/^Tcp: [0-9]/ {print $6}' /proc/net/snmp; }
before=$(opened_connections)
sleep 2
check_equal "one machine sends no probes" "$before" "$(opened_connections)"
start_node a2 1 12
start_node b1 2 21
add_spread_service web 10.96.0.10 10.244.11.2@a1 10.244.12.2@a2 10.244.21.2@b1
add_spread_service far 10.96.0.11 10.244.12.2@a2 10.244.21.2@b1
add_spread_service moving 10.96.0.13 10.244.12.2@a2
comes_to "all endpoints are used" '^on-a1 on-a2 on-b1$' answering_pods 10.96.0.10
comes_to "a pod may read the list" '"enabled":true' get on-a1 10.1.0.11:10256/avoided-nodes
check_output "another machine may not" '^404 page not found' get router 10.1.0.11:10256/avoided-nodes

echo "-- what is no failure of the node"
# b1 is unplugged each time, so the time that shows its failure has passed for a2 as well.
survives() {
    unplug b1
    comes_to_avoid "b1 is found while $1" ' b1=silent'
    sleep 1
    check_equal "a2 keeps its traffic while $1" 0 "$(alarms_about a2)"
    plug b1 2
    comes_to_avoid "b1 answers again after $1" '( b1=recovering)?'
}
stop_proxy a2
unset 'PROXY[a2]'
survives "a2's kube-proxy is down"
start_proxy a2 --avoid-silent-nodes
eventually 10 get a2 127.0.0.1:10256/livez
kill -STOP "${PROXY[a2]}"
survives "a2's kube-proxy hangs"
kill -CONT "${PROXY[a2]}"
on a2 nft 'table inet firewall { chain input { type filter hook input priority 0; ip saddr 10.1.0.11 drop; }; }'
survives "a2's firewall drops the probes"
check_output "a node that keeps failing is held back" 'b1=recovering' avoided
check_output "it gets no traffic meanwhile" '^on-a1 on-a2$' answering_pods 10.96.0.10
on a2 nft delete table inet firewall
unplug a2
comes_to_avoid "a2's own failure is found" ' a2=silent( b1=recovering)?'
comes_to "a node that is held back is better than one that is off" '^on-b1$' answering_pods 10.96.0.11
plug a2 1
comes_to_avoid "both return" ''
comes_to "an Event names the node" 'NodeAvoided: a1 avoids the endpoints on a2, because it does not answer' events a2
comes_to "an Event reports its return" 'NodeNoLongerAvoided: a1 uses the endpoints on a2 again' events a2

echo "-- a power cut, without the API"
restart_observer() { start_proxy a1 --avoid-silent-nodes --avoided-nodes-file="$WORK/a1/state/avoided"; }
restart_observer # it forgets the earlier failures
start_flow established 10.96.0.13
start_flow udp 10.96.0.13
eventually 20 grep -q '^open' "$WORK/established" && eventually 20 grep -q '^open' "$WORK/udp"
set_endpoints moving '{addresses: [10.244.12.2], nodeName: a2}, {addresses: [10.244.11.2], nodeName: a1}'
comes_to "a Service has a second endpoint" '^on-a1 on-a2$' answering_pods 10.96.0.13
kill -STOP "${CP_PIDS[1]}"
check_fails "the API is unreachable" 'timed out' "${CURL[@]}" --max-time 1 "$API/readyz"
unplug a2
start_flow attempts 10.96.0.13
comes_to_avoid "the node is found" ' a2=silent'
comes_to "new connections go elsewhere" '^on-a1 on-b1$' answering_pods 10.96.0.10
comes_to "unanswered attempts go elsewhere" '^all connected' cat "$WORK/attempts"
touch "$WORK/udp.go"
comes_to "a UDP flow goes elsewhere" '^answered' cat "$WORK/udp"
unplug b1
comes_to_avoid "two of three are found" ' a2=silent b1=silent'
comes_to "the last node serves alone" '^on-a1$' answering_pods 10.96.0.10
rules_of() { on a1 nft list map ip kube-proxy targets | grep -oE "$1 \\. [^,]*: [0-9.]+" | sed 's/.*: //' | sort -u | xargs; }
check_equal "if all endpoints are suspect, all are used" "10.244.12.2 10.244.21.2" "$(rules_of 10.96.0.11)"
plug a2 1
plug b1 2
touch "$WORK/established.go"
check "an established connection survives the outage" eventually 60 grep -q '^on-a2 ' "$WORK/established"
comes_to_avoid "both return without the API" ''
comes_to "all endpoints are used again" '^on-a1 on-a2 on-b1$' answering_pods 10.96.0.10
kill -CONT "${CP_PIDS[1]}"

echo "-- a frozen machine"
kill -STOP "${PROXY[a2]}" "${KUBELET[a2]}"
comes_to_avoid "it is found although its kernel accepts connections" ' a2=frozen'
comes_to "it gets no traffic" '^on-a1 on-b1$' answering_pods 10.96.0.10
eventually 10 grep -q frozen "$WORK/a1/state/avoided"
restart_observer
comes_to_avoid "a restarted kube-proxy still avoids it" ' a2=frozen'
kill -CONT "${PROXY[a2]}" "${KUBELET[a2]}"
comes_to_avoid "it returns" ''

echo "-- a machine that has restarted at once"
control_plane_kill "${KUBELET[b1]}"
stop_proxy b1
on b1 ip link set cni0 down
comes_to_avoid "it is found although its kernel refuses connections" ' b1=silent'
api_status /api/v1/nodes/b1 -X DELETE >/dev/null
comes_to_avoid "it is forgotten with its Node" ''

echo "-- a large cluster"
# Link 3 leads nowhere. At two probes a second for each node, this many would need 2,000 connections a second.
add_link 3
for ((i = 0; i < 1000; i++)); do
    printf 'url = "%s"\nheader = "Content-Type: application/yaml"\ncacert = "%s"\ncert = "%s"\nkey = "%s"\noutput = /dev/null\n' \
        "$API/api/v1/nodes" "$CP_DIR"/pki/{ca.crt,admin.crt,admin.key}
    echo "data = \"{apiVersion: v1, kind: Node, metadata: {name: n$i}, status: {addresses: [{type: InternalIP, address: 10.3.0.2}]}}\""
    ((i == 999)) || echo next
done | curl -sS --config -
check_equal "it has 1,002 nodes" 1002 "$(api_get /api/v1/nodes '.items | length')"
before=$(opened_connections) began=$SECONDS
sleep 3
# 32 rounds are open at a time, each with at most 22 connections in 1.5 s.
check "the probes are limited" test $(($(opened_connections) - before)) -le $((470 * (SECONDS - began + 1)))
unplug a2
start_flow attempts 10.96.0.10
comes_to_avoid "unanswered attempts find a failure, and nodes that never answered are not avoided" ' a2=silent'
show_logs_and_finish
