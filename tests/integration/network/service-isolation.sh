#!/usr/bin/env bash
# Services that collide with others or are very large fail alone, and load balancers give their addresses back.
# suite: tier=full seconds=18 covers=kube-proxy,controller-manager/services,common/network
. "$(dirname "$0")/../../lib.sh"
. "$(dirname "$0")/pod-network/machines.sh"

SERVICES=/api/v1/namespaces/default/services
start_manager() {
    [ -z "${MANAGER:-}" ] || control_plane_kill "$MANAGER"
    build/bin/controller-manager --kubeconfig="$KUBECONFIG" --secure-port=0 --leader-elect=false \
        --controllers=service-lb-controller,endpointslice-mirroring-controller "$@" >>"$WORK/api/log" 2>&1 &
    MANAGER=$!
    CP_PIDS+=($!)
}
warnings() { api_get "/api/v1/namespaces/default/events?fieldSelector=involvedObject.name=$1,type=Warning" '.items[].message'; }
tenant() { add_service "$1" "${4:-ClusterIP}" "{name: a, port: $2}" 10.244.11.2 a1 "$3" 2>/dev/null; } # name, port, spec, type
remove() { api_status "$SERVICES/$1" -X DELETE >/dev/null; }
create_large() { # resource, then the arguments of large.py
    "$PYTHON" -S tests/integration/network/service-isolation/large.py "${@:2}" |
        "${CURL[@]}" -f -o /dev/null -H 'Content-Type: application/json' --data-binary @- "$API/api/v1/namespaces/default/$1"
}
bystanders=100
a_new_service_works() {
    bystanders=$((bystanders + 1))
    add_service "new$bystanders" ClusterIP '{name: a, port: 80}' 10.244.11.3 a1 "clusterIP: 10.96.0.$bystanders"
    comes_to "a new Service works $1" '^bystander ' get a1 "10.96.0.$bystanders"
}
failures() { get a1 127.0.0.1:10249/failures; }

add_link 1
start_api || exit 1
start_manager --load-balancer-node-addresses
add_node a1 1 11
start_proxy a1
serve a1 10250
add_pod tenant a1
add_pod bystander a1

echo "-- addresses of others"
tenant early 80 'externalIPs: [10.96.0.50, 10.96.0.60, 10.244.11.3], clusterIP: 10.96.0.60'
tenant ports 30500 'externalIPs: [10.1.0.11]'
tenant kubelet 10250 'externalIPs: [10.1.0.11]'
tenant api "${API##*:}" 'externalIPs: [10.1.0.1]'
comes_to "an external IP may be a node's address" '^tenant ' get router 10.1.0.11:30500
add_service web NodePort '{name: a, port: 80, nodePort: 30500}' 10.244.11.3 a1 'clusterIP: 10.96.0.50'
comes_to "a cluster IP displaces an external IP" '^bystander ' get a1 10.96.0.50
comes_to "a node port displaces an external IP" '^bystander ' get router 10.1.0.11:30500
comes_to "the Service that lost addresses keeps its cluster IP" '^tenant ' get a1 10.96.0.60
comes_to "it gets an event" 'Ignoring port 80/tcp of 10.96.0.50, which is used by the cluster IP of another Service' warnings early
comes_to "the kubelet's port is refused" 'used by the kubelet' warnings kubelet
check_output "the kubelet's port stays the node's" '^a1 ' get router 10.1.0.11:10250
comes_to "the API's address is refused" 'used by the apiserver' warnings api
tenant z-older 80 'externalIPs: [10.1.0.200]'
sleep 1 # creation times are whole seconds
add_service a-younger ClusterIP '{name: a, port: 80}' 10.244.11.3 a1 'externalIPs: [10.1.0.200]' 2>/dev/null
start_proxy a1
a_new_service_works "after a restart"
check_output "the older Service keeps a shared external IP across a restart" '^tenant ' get a1 10.1.0.200

echo "-- host ports"
address_of() { api_get "$SERVICES/$1" '.status.loadBalancer.ingress[0].ip'; }
api_apply /api/v1/namespaces/kube-system/serviceaccounts/default '{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}'
api_apply /api/v1/namespaces/kube-system/pods/agent '{apiVersion: v1, kind: Pod, metadata: {name: agent},
    spec: {nodeName: a1, containers: [{name: c, image: i, ports: [{containerPort: 80, hostPort: 9100}]}]}}'
start_manager --load-balancer-node-addresses # so that it knows the pod before the Service
tenant host-port 9100 '' LoadBalancer
comes_to "another namespace's host port is refused" 'TCP/9100 of the nodes is a host port' warnings host-port
api_status '/api/v1/namespaces/kube-system/pods/agent?gracePeriodSeconds=0' -X DELETE >/dev/null
comes_to "a host port is given once its pod is gone" 10.1.0.11 address_of host-port
remove host-port

echo "-- large objects"
create_large services balancer ranges 2000 10000
create_large endpoints endpoints ranges 2000
comes_to "thousands of ports and source ranges are served" '^tenant ' get router 10.1.0.11:42000
check_fails "the source ranges hold" 'imed out|imeout' get bystander 10.1.0.11:42000
create_large services service addresses 3000 3000
comes_to "ports times addresses have a limit" 'left out.*more than 100000 entries' warnings addresses
create_large services service product 5000
create_large endpoints endpoints product 5000 20000
comes_to "ports times endpoints have a limit" 'left out.*more than 100000 entries' warnings product
create_large services balancer more 4500 0 45000
create_large services balancer too-many 4500 0 50000
comes_to "a namespace's load balancers have a limit of ports" 'at most 10000 ports' warnings too-many
remove too-many && remove more && remove ranges
a_new_service_works "beside the large ones"
check_equal "kube-proxy reports no failure" '{}' "$(failures)"

echo "-- a failure that no Service causes"
mkfifo "$WORK/nft"
on a1 nft -i <"$WORK/nft" >/dev/null &
exec 3>"$WORK/nft"
echo 'delete table ip kube-proxy; add table ip kube-proxy { flags owner; }' >&3
comes_to "kube-proxy reports that its transactions fail" '"Services":"nftables: .*not permitted' failures
exec 3>&-
a_new_service_works "once the table is free"
comes_to "the failure is not reported any more" '^\{\}$' failures
check_empty "no Service was blamed" warnings web

echo "-- the pool of addresses"
start_manager --load-balancer-ip-range=192.0.2.7/32
tenant first 80 '' LoadBalancer
comes_to "the first Service gets the only address" 192.0.2.7 address_of first
tenant second 80 '' LoadBalancer
comes_to "the second one waits" 'no IPv4 address is left' warnings second
tenant first 80 '' ClusterIP
comes_to "a change of type gives the address back" 192.0.2.7 address_of second
remove second
api_apply /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/status '{apiVersion: admissionregistration.k8s.io/v1,
    kind: ValidatingAdmissionPolicy, metadata: {name: status}, spec: {validations: [{expression: "false"}], matchConstraints: {
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [services/status],
    resourceNames: [stuck, web]}]}}}'
api_apply /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/status '{apiVersion: admissionregistration.k8s.io/v1,
    kind: ValidatingAdmissionPolicyBinding, metadata: {name: status}, spec: {policyName: status, validationActions: [Deny]}}'
comes_to "a policy refuses some statuses" 422 api_status "$SERVICES/web/status" -X PATCH \
    -H 'Content-Type: application/merge-patch+json' -d '{}'
tenant stuck 80 '' LoadBalancer
comes_to "a status that cannot be written is reported" 'ValidatingAdmissionPolicy' warnings stuck
remove stuck
tenant third 80 '' LoadBalancer
comes_to "an address that was never published is given back" 192.0.2.7 address_of third
show_logs_and_finish
