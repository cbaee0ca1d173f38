# shellcheck shell=bash
# What must work on a single node, whichever kernel modules it has. The script defines `k`, and `on_node COMMAND...`.
DUAL_STACK='--pod-network-cidr 10.244.0.0/16,fd00:1::/56 --service-cidr 10.96.0.0/16,fd00:2::/112'
export DUAL_STACK

url_of() { if [[ $1 == *:* ]]; then echo "http://[$1]:${2:-80}/hostname"; else echo "http://$1:${2:-80}/hostname"; fi; } # host, [port]
from_pod() { k exec "$1" -- timeout "${4:-$((5 * PATIENCE))}" busybox wget -qO- "$(url_of "$2" "${3:-}")"; } # pod, host, [port, seconds]
from_node() { on_node curl -sS --max-time $((5 * PATIENCE)) "$(url_of "$@")"; }
is_dropped() { fails_with 'exit code (143|124)' from_pod client "$1" 80 2; }
service_addresses() { k get service web -o 'jsonpath={.spec.clusterIPs[*]}'; }
pod_addresses() { k get pod web-0 -o 'jsonpath={.status.podIPs[*].ip}'; }
ready_condition() { k get nodes -o 'jsonpath={range .items[0].status.conditions[?(@.type=="Ready")]}{.status} {.message}{end}'; }

# frequent_answers POD HOST: the servers that answer at least 15 of 120 connections.
frequent_answers() {
    k exec "$1" -- timeout $((20 * PATIENCE)) sh -c "busybox wget -qO- \$(yes $(url_of "$2") | head -n 120)" | sort | uniq -c | awk '$1 >= 15 {print $2}' | xargs
}

start_workload() {
    k apply -f - <tests/integration/network/kernel/workload.yaml && k rollout status statefulset/web --timeout=$((30 * PATIENCE))s &&
        k wait --for=condition=Ready pod/client --timeout=$((30 * PATIENCE))s
}

check_services() {
    local address
    comes_to "a pod reaches a Service on its node by name" '^web-' from_pod client web || return
    for address in $(service_addresses); do
        comes_to "connections to $address are spread, also to the client itself" '^web-0 web-1 web-2$' frequent_answers web-0 "$address"
    done
    comes_to "session affinity keeps one endpoint" '^web-.$' frequent_answers client sticky
}

check_node_ports() { # an address that the node does not have yet...
    local address
    for address; do
        on_node ip address add "$address" dev lo
        comes_to "the node port opens on the new address $address" '^web-' from_node "$address" 30080
        comes_to "and so does the hostPort" '^client$' from_pod web-0 "$address" 8081
        on_node ip address delete "$address" dev lo 2>/dev/null
    done
    check_output "the hostPort is open on 127.0.0.1" '^client$' from_node 127.0.0.1 8081
    for address in $(pod_addresses); do
        check_fails "the node port does not capture connections to $address" 'refused' from_pod client "$address" 30080
        check_fails "nor does the hostPort" 'refused' from_pod client "$address" 8081
    done
}

check_policies() {
    local address
    k apply -f - >/dev/null <<<'# YAML
        {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: web},
        spec: {podSelector: {matchLabels: {app: web}}, ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]}}'
    for address in $(pod_addresses); do
        check "a NetworkPolicy stops a pod of the same node at $address" eventually 10 is_dropped "$address"
        check_output "and admits the pod that it names" '^web-0$' from_pod web-1 "$address"
    done
    k delete networkpolicy web >/dev/null
}
