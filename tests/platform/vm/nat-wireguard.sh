#!/usr/bin/env bash
# Pod traffic across NAT, with the real kube-proxy and the kernel's WireGuard. The script publishes what the kubelets would.
# one and two are control planes in a cloud, and only one has a public address at first. home and desk share a router. shop has another,
# and the same address as home.
# shellcheck source=../../integration/network/pod-network/machines.sh
. "$(dirname "$0")/../../integration/network/pod-network/machines.sh"
. tests/lib.sh
. tests/tools/nat.sh
patch_node() { "${CURL[@]}" -f -o /dev/null -X PATCH -H 'Content-Type: application/merge-patch+json' "$API/api/v1/nodes/$1" -d "$2"; }
annotate() { patch_node "$1" "{\"metadata\": {\"annotations\": {\"skiff.dev/$2\": \"$3\"}}}"; }
label() { patch_node "$1" "{\"metadata\": {\"labels\": {\"$2\": \"$3\"}}}"; }
key_of() { on "$1" ip link show skiff-wg | grep -oP 'alias \K.*'; }
publish_key() { eventually 20 key_of "$1" && annotate "$1" wireguard-public-key "$(key_of "$1")"; }
# 3000 bytes need full-sized packets.
reaches() { eventually 10 on "pod-$1" busybox ping -c 1 -W 2 -s 3000 "10.244.${NUMBER[$2]}.2"; }

for link in 1 2 3; do add_link $link; done
# shellcheck disable=SC2119
start_api
add_node one 1 11
add_node two 1 12
add_node home 3 21
add_node desk 3 22
add_node shop 3 23
ip link delete link3
add_nat_router home-router link2 10.2.0.2 10.3.0.1 home desk
add_nat_router shop-router link2 10.2.0.3 10.3.0.1 shop
printf '%s\n' 'address delete 10.3.0.23/24 dev eth0' 'address add 10.3.0.21/24 dev eth0' 'route replace 10.0.0.0/12 via 10.3.0.1' | on shop ip -batch -
set_node_status shop True 10.3.0.21
forward_public_addresses link2 '10.9.0.11 : 10.1.0.11, 10.9.0.12 : 10.1.0.12'
annotate one public-address 10.9.0.11
for name in one two; do label $name node-role.kubernetes.io/control-plane ""; done
for name in home desk shop; do
    annotate $name behind-nat true
    sed -i s/10.3.0.1/10.2.0.1/ "$WORK/$name/kubeconfig"
done
# With these, the relay has more ranges than one netlink message carries.
for number in {30..37}; do
    api_apply "/api/v1/nodes/idle-$number" "{apiVersion: v1, kind: Node, metadata: {name: idle-$number},
        spec: {podCIDR: 10.244.$number.0/24, podCIDRs: [10.244.$number.0/24, 'fd00:244:$number::/64']}}"
done
for name in one two home desk shop; do
    start_proxy $name --pod-network-backend=wireguard
    add_pod "pod-$name" $name
    check "$name has a key" publish_key $name || { show_logs_and_finish; exit; }
done

check "a control plane's pod reaches one behind NAT" reaches one home
check "also from a node without a public address" reaches two shop
check "pods behind different routers reach each other" reaches home shop
check "and those behind the same router" reaches desk home
comes_to "TCP keeps the pod's address" 10.244.23.2 get pod-shop 10.244.21.2:8080
comes_to "also with IPv6" fd00:244:23::2 get pod-shop '[fd00:244:21::2]:8080'
comes_to "a control plane itself reaches the pod, as for a webhook" pod-home get two 10.244.21.2:8080
start_proxy one --pod-network-backend=wireguard
eventually 20 get one 127.0.0.1:10256/livez
check "a restart of kube-proxy keeps the path" reaches one shop
printf '%s\n' 'address flush dev wan' 'address add 10.2.0.4/24 dev wan' 'route add default via 10.2.0.1' | on shop-router ip -batch -
check "the path follows a router's new address" reaches one shop

ip link set dev one down
for name in home desk; do label $name topology.kubernetes.io/zone home; done
check "nodes of one zone need no relay" reaches desk home
annotate two public-address 10.9.0.12
patch_node one '{"spec": {"taints": [{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}]}}'
check "another control plane takes over as the relay" reaches home shop
show_logs_and_finish
