#!/usr/bin/env bash
# Services of type LoadBalancer on the nodes' own addresses: the controller-manager's --load-balancer-node-addresses with kube-proxy.
# suite: tier=ci seconds=5 covers=kube-proxy,controller-manager
. "$(dirname "$0")/../../lib.sh"
. "$(dirname "$0")/pod-network/machines.sh"

manager=(build/bin/controller-manager --secure-port=0 --leader-elect=false --controllers=service-lb-controller --load-balancer-node-addresses)
start_manager() {
    "${manager[@]}" --kubeconfig="$KUBECONFIG" >>"$WORK/api/log" 2>&1 &
    MANAGER=$!
    CP_PIDS+=($!)
}
published() { api_get "/api/v1/namespaces/default/services/$1" '.status.loadBalancer.ingress // [] | "\(map(.ip)) \(.[0].ports // [] | map(.port))"' | tr -d '"'; }
warnings() { api_get /api/v1/namespaces/default/events ".items[] | select(.involvedObject.name == \"$1\" and .type == \"Warning\") | .message"; }
balancer() { add_service "$1" LoadBalancer "$2" 10.244.11.2 a1 "${3:-}"; }

check_fails "it excludes a pool" 'cannot be used together' "${manager[@]}" --kubeconfig=x --load-balancer-ip-range=192.0.2.0/24
check_fails "a malformed reserved port is refused" 'ssh.* is not a port' "${manager[@]}" --kubeconfig=x --load-balancer-reserved-ports=22,ssh

add_link 1
add_link 2
start_api || exit 1
start_manager
add_node a1 1 11
add_node b1 2 21
for node in a1 b1; do
    start_proxy $node
    serve $node 22 6443
done
add_pod web a1
add_pod client a1

balancer first '{name: a, port: 80}'
comes_to "the status lists the nodes" '^\[10.1.0.11,10.2.0.21\] \[80\]$' published first
for client in router client web a1 b1; do
    for ip in 10.1.0.11 10.2.0.21; do comes_to "$client reaches it at $ip" '^web ' get $client $ip; done
done
for client in router client a1; do comes_to "$client still reaches the node's other ports" '^a1 ' get $client 10.1.0.11:22; done

balancer second '{name: a, port: 80}, {name: b, port: 81}'
comes_to "a later Service for the same port gets an event" 'port TCP/80 of the nodes is used by Service default/first' warnings second
check_equal "and stays pending" "[] []" "$(published second)"
balancer udp '{name: a, port: 80, protocol: UDP}'
comes_to "another protocol is another port" '\[80\]$' published udp
balancer api '{name: a, port: 6443}'
comes_to "the apiserver's port is refused" 'port TCP/6443 of the nodes is used by the apiserver' warnings api
balancer ssh '{name: a, port: 22}'
comes_to "so is ssh's" 'port TCP/22 of the nodes is reserved' warnings ssh
add_service plain NodePort '{name: a, port: 80, nodePort: 30080}' 10.244.11.2 a1
balancer node-port '{name: a, port: 30080}'
comes_to "and a node port" 'is a node port of Service default/plain' warnings node-port
balancer early '{name: a, port: 30081}' 'allocateLoadBalancerNodePorts: false'
comes_to "a free port of the node port range is given" '\[30081\]$' published early
add_service later NodePort '{name: a, port: 80, nodePort: 30081}' 10.244.11.3 a1
comes_to "it is withdrawn when it becomes a node port" '^\[\] \[\]$' published early
comes_to "the node port leads to its own Service" '^client ' get router 10.1.0.11:30081
balancer younger '{name: a, port: 443}'
comes_to "a free port is given" '\[443\]$' published younger

control_plane_kill "$MANAGER"
balancer first '{name: a, port: 80}, {name: b, port: 6443}' 'externalIPs: [10.1.0.200]'
eventually 10 get client 10.1.0.200:6443
check_output "kube-proxy does not take a port that the controller has not given" '^a1 ' get router 10.1.0.11:6443
balancer first '{name: a, port: 80}, {name: b, port: 443}'
start_manager
comes_to "after a restart, an older Service cannot take a port that is in use" 'TCP/443 of the nodes is used by Service default/younger' warnings first
check_output "it keeps the port that it had" '\[80\]$' published first
api_status /api/v1/namespaces/default/services/first -X DELETE >/dev/null
comes_to "a released port goes to the Service that waits" '\[80,81\]$' published second
comes_to "which then answers" '^web ' get router 10.2.0.21:81

balancer local '{name: a, port: 82}' 'externalTrafficPolicy: Local'
comes_to "the Local policy lists the nodes with endpoints" '^\[10.1.0.11\] ' published local
comes_to "and keeps the client's address" '^web 10.1.0.1$' get router 10.1.0.11:82
balancer pinned '{name: a, port: 83}' 'loadBalancerIP: 10.2.0.21'
comes_to "loadBalancerIP chooses a node" '^\[10.2.0.21\] ' published pinned
set_node_status b1 False 10.2.0.21
comes_to "a node that is not ready is taken out" '^\[10.1.0.11\] ' published second
comes_to "a Service without any address says why" '10.2.0.21 is not the address of a ready node' warnings pinned
add_service second ClusterIP '{name: a, port: 80}' 10.244.11.2 a1
check "a Service of another type gives its port back" eventually 20 fails_with "Failed to connect|Couldn't connect" get router 10.1.0.11
show_logs_and_finish
