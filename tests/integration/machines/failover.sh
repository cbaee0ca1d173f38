#!/usr/bin/env bash
# Three machines with systemd lose their power or freeze. Traffic and the controllers recover before Kubernetes would notice the failure.
# suite: tier=full seconds=85 needs=machines,uninstrumented covers=kube-proxy/peers,addons/ingress-controller,common/client
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/integration/machines/failover/cluster.sh

traffic_recovers() { lacks never watch_traffic "$1" 30 "${@:2}"; } # observer, the command that causes the fault...
node_is_ready() { output_matches '^True$' k get node "$1" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'; }
pods_of_web() { k get pods -l app=web -o 'jsonpath={.items[*].metadata.uid}'; }
switch_off() { for machine; do cut_power "$machine"; done; }
switch_on() { for machine; do power_on "$machine" || return; done; await_healthy; }

prepare_machines
new_three_machines
prerequisite "the cluster runs" start_cluster "{}"
pods=$(pods_of_web)

echo "-- the machine that leads loses its power"
check_equal "the first machine leads the controllers" one "$(leader_of kube-controller-manager)"
at=two
check "the Service, DNS and the Ingress recover" traffic_recovers three cut_power one
check "a new pod is created and scheduled" controllers_work two after-the-cut
check "the Node is still Ready" node_is_ready one
check_equal "its endpoint is still ready" 3 "$(ready_endpoints default web)"
comes_to "an Event names it" 'NodeAvoided .*three avoids the endpoints on one' k describe node one
check_fails "skiff status names it" 'avoid.* one|one .*avoid' on three skiff status
prerequisite "it returns" switch_on one

echo "-- a machine freezes"
at=one
check "the Service, DNS and the Ingress recover" traffic_recovers one freeze two
check "the Node is still Ready" eventually 10 node_is_ready two
revive two
prerequisite "it returns" await_healthy

echo "-- two of three lose their power"
check "the last one serves alone" traffic_recovers three switch_off one two
check "kube-proxy is killed" on three systemctl kill --signal KILL skiff-kube-proxy
check "it still avoids the others" eventually 30 output_matches '^two$' avoided_by three
check_fails "kubectl says that there is no majority" 'majority' on three timeout $((60 * PATIENCE)) skiff kubectl get pods
prerequisite "they return" switch_on one two
check_equal "no pod was replaced" "$pods" "$(pods_of_web)"
finish
