#!/usr/bin/env bash
# The pod network across subnets: direct routes and VXLAN, MTU, repairs after somebody else's changes, and kube-proxy --cleanup.
# suite: tier=ci seconds=30 covers=kube-proxy,runtime/cni
. "$(dirname "$0")/../../lib.sh"
. "$(dirname "$0")/pod-network/machines.sh"

echo "flags"
check_fails "an unknown backend is refused" 'gre.* is none of auto, direct, vxlan and wireguard' build/bin/kube-proxy --pod-network-backend=gre
check_fails "so is WireGuard without the pods' range" 'wireguard needs --cluster-cidr' build/bin/kube-proxy --pod-network-backend=wireguard --cluster-cidr=

for link in 1 2 3; do add_link $link; done
start_api --advertise-address=10.1.0.9 || exit 1
add_node a1 1 11
add_node a2 1 12
add_machine cp 1 9
for machine in a1 a2 cp; do start_proxy $machine; done
serve a2 10250
links() { on "$1" ip -br link | cut -d' ' -f1 | sed 's/@.*//; s/^veth[0-9a-f]\{11\}$/veth/' | sort -u | xargs; }
size_of() { get "$@" | wc -c; }
udp_echo() { on "$1" bash -c "exec 3<>/dev/udp/$2/8080; dd if=/dev/zero bs=$3 count=1 status=none >&3; timeout $((3 * PATIENCE)) dd bs=64k count=1 status=none <&3 | wc -c"; }

echo "one link"
comes_to "a node without pods answers on the first address of its range" '^a2 10.1.0.11$' get a1 10.244.12.1:10250
comes_to "in IPv6 too" '^a2 fd00:1::11$' get a1 '[fd00:244:12::1]:10250'
add_pod p1 a1 '{runtimeConfig: {portMappings: [{hostPort: 18080, containerPort: 8080}]}}'
add_pod old a1 '{routeMTU: 0}' # as an earlier release made it
add_pod p2 a2
comes_to "pods reach each other" '^p2 10.244.11.2$' get p1 10.244.12.2:8080
comes_to "a machine that is not a node reaches pods" '^p1 10.1.0.9$' get cp 10.244.11.2:8080
check_equal "there is no tunnel" "cni0 eth0 lo veth" "$(links a1)"

echo "a node behind a router"
add_node b1 2 21
start_proxy b1
serve b1 10250
comes_to "it answers before it has a pod" '^b1 10.244.11.1$' get a1 10.244.21.1:10250
comes_to "in IPv6 too" '^b1 fd00:244:11::1$' get a1 '[fd00:244:21::1]:10250'
add_pod p3 b1
add_pod old3 b1 '{routeMTU: 0}'
comes_to "pods see each other's addresses" '^p3 10.244.11.2$' get p1 10.244.21.2:8080
comes_to "in IPv6 too" '^p1 fd00:244:21::2$' get p3 '[fd00:244:11::2]:8080'
check_output "the neighbour keeps its direct route" 'via 10.1.0.12 dev eth0' on a1 ip route get 10.244.12.2
check_output "the tunnel's MTU leaves room for its headers" 'mtu 1450 ' on a1 ip link show skiff-vxlan
for size in 1422 1472 9000; do
    check_equal "the first UDP datagram of $size bytes arrives" $size "$(udp_echo p1 10.244.21.2 $size)"
done
check_equal "in IPv6 too" 1452 "$(udp_echo p1 fd00:244:21::2 1452)"
eventually 10 get old 10.244.21.3:8080
for pod in old old3; do on $pod nft 'table inet t { chain c { type filter hook input priority 0; icmp type destination-unreachable drop; icmpv6 type packet-too-big drop; }; }'; done
check_equal "TCP between pods with a large MTU needs no path MTU discovery" 1000000 "$(size_of old 10.244.21.3:8080/large)"
check_equal "in IPv6 too" 1000000 "$(size_of old3 '[fd00:244:11::3]:8080/large')"
transmit_checksum_offload() { # by the ioctl SIOCETHTOOL with ETHTOOL_GTXCSUM
    on a1 "$PYTHON" -c 'import array, fcntl, socket, struct
value = array.array("I", [0x16, 1])
fcntl.ioctl(socket.socket(), 0x8946, struct.pack("16sP16x", b"skiff-vxlan", value.buffer_info()[0]))
print(value[1])'
}
check_equal "checksums are not offloaded" 0 "$(transmit_checksum_offload)"
comes_to "the machine that is not a node reaches the far pod" '^p3 24[0-7]\.' get cp 10.244.21.2:8080
comes_to "in IPv6 too" '^p3 fd73:' get cp '[fd00:244:21::2]:8080'
add_service far NodePort '{name: a, port: 80, nodePort: 30080}' 10.244.21.2 b1 'clusterIP: 10.96.0.80'
for client in p1 a1 b1 cp; do comes_to "$client reaches a cluster IP" '^p3 ' get $client 10.96.0.80; done
comes_to "a node port leads through the tunnel" '^p3 10.244.12.1$' get router 10.1.0.12:30080

echo "only peers can use the tunnel"
on b1 nft 'table inet t { counter seen {}; chain c { type filter hook input priority 0; udp dport 8472 udp length 12 counter name seen; }; }'
echo abc >/dev/udp/10.2.0.21/8472
on p1 bash -c 'echo abc >/dev/udp/10.2.0.21/8472'
on a1 bash -c 'echo abc >/dev/udp/10.2.0.21/8472'
comes_to "of a stranger's, a pod's and a node's packet, one arrives" 'packets 1 ' on b1 nft list counter inet t seen

echo "router advertisements"
accept_ra() { on a1 cat /proc/sys/net/ipv6/conf/{cni0,skiff-vxlan}/accept_ra | xargs; }
check_equal "the bridge and the tunnel ignore them" "0 0" "$(accept_ra)"
on a1 bash -c 'set_sysctl ipv6/conf/cni0/accept_ra 1; set_sysctl ipv6/conf/skiff-vxlan/accept_ra 1'
start_proxy a1
comes_to "also those that an earlier release created" '^0 0$' accept_ra

echo "host ports"
add_pod taker a2 '{runtimeConfig: {portMappings: [{hostPort: 30080, containerPort: 8080}, {hostPort: 8080, containerPort: 8080}]}}'
comes_to "a host port answers on the node's address" '^taker ' get router 10.1.0.12:8080
check_output "it does not take traffic that passes through the node" '^p1 ' get p2 10.244.11.2:8080
for client in router a2; do check_output "nor a Service's node port, asked by $client" '^p3 ' get $client 10.1.0.12:30080; done

echo "repairs"
works_again() {
    comes_to "$1: pods reach far pods" '^p3 10.244.11.2$' get p1 10.244.21.2:8080
    comes_to "$1: also in IPv6" '^p3 ' get p1 '[fd00:244:21::2]:8080'
    comes_to "$1: and near ones" '^p2 ' get p1 '[fd00:244:12::2]:8080'
    comes_to "$1: the node reaches a Service" '^p3 ' get a1 10.96.0.80
    comes_to "$1: the hostPort answers" '^p1 ' get router 10.1.0.11:18080
    comes_to "$1: also on loopback" '^p1 ' get a1 127.0.0.1:18080
}
tables() { on "$1" nft list tables | cut -d' ' -f2- | sort | paste -sd,; }
api_apply /apis/networking.k8s.io/v1/namespaces/default/networkpolicies/deny \
    '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}}}'
all_tables='^bridge network-policy,inet network-policy,inet pod-network,ip host-ports,ip kube-proxy,ip6 host-ports,ip6 kube-proxy$'
comes_to "the node has all tables" "$all_tables" tables a1
on a1 nft flush ruleset
comes_to "they come back after nft flush ruleset" "$all_tables" tables a1
works_again "after the flush"
on a1 nft delete table inet pod-network
comes_to "a single table comes back" "$all_tables" tables a1
add_service near ClusterIP '{name: a, port: 80}' 10.244.11.2 a1 'clusterIP: 10.96.0.81'
eventually 10 get a1 10.96.0.81
on a1 ip link set eth0 down
comes_to "a node without its network reaches its own pods' Services" '^p1 ' get a1 10.96.0.81
start_interface a1 1
works_again "after eth0 was down"
on a1 ip -batch - <<<$'link set cni0 down\nlink set cni0 up\nlink set skiff-vxlan down\nlink set skiff-vxlan up'
works_again "after our interfaces were down"
bridge_mac() { on a1 ip -brief link show cni0 | awk '{print $3}'; }
mac=$(bridge_mac)
on a1 ip -batch - <<<$'link delete cni0\nlink delete skiff-vxlan'
works_again "after they were deleted"
check_equal "the bridge has its MAC address again, which the pods remember" "$mac" "$(bridge_mac)"
for change in down nomaster; do
    for port in $(on a1 ip -brief link show master cni0 | cut -d@ -f1); do on a1 ip link set "$port" $change; done
    works_again "after the pods' ports were set to $change"
done
for setting in ipv4/ip_forward ipv6/conf/all/forwarding ipv4/conf/cni0/forwarding; do
    on a1 bash -c "set_sysctl $setting 0"
    comes_to "$setting is switched on again" '^1$' on a1 cat /proc/sys/net/$setting
done
for family in -4 -6; do on a1 ip $family route flush table main; done
on a1 ip link set eth0 down
start_interface a1 1
works_again "after all routes were flushed"
on a1 ip address flush dev skiff-vxlan
on a1 bridge fdb del "$(on a1 bridge fdb show dev skiff-vxlan | cut -d' ' -f1)" dev skiff-vxlan
works_again "after the tunnel lost its addresses and its peer"
on a1 ip neigh flush dev skiff-vxlan nud permanent
works_again "after the tunnel lost its neighbours"
# A firewall that loads a ruleset which was saved at another time brings back our tables with the wrong content.
{
    echo 'flush ruleset'
    on a1 nft list ruleset | sed 's/10\.244\.21\.2\b/10.244.21.77/g; s/18080/18081/; s/^table inet .* {$/&\nchain outdated {\n}/'
} >"$WORK/saved"
check "a saved ruleset can be loaded" on a1 nft -f "$WORK/saved"
works_again "after an outdated ruleset was loaded"
check "and none of it stays" eventually 10 lacks 'outdated|10\.244\.21\.77|18081' on a1 nft list ruleset

echo "beside Docker's FORWARD policy"
on a1 iptables-restore <<<$'*filter\n:FORWARD DROP\n:DOCKER-USER -\n-A FORWARD -j DOCKER-USER\nCOMMIT'
check_fails "it drops pod traffic" 'Timeout|timed out' get p1 10.244.21.2:8080
on a1 iptables -I DOCKER-USER -s 10.244.0.0/16 -j ACCEPT
on a1 iptables -I DOCKER-USER -d 10.244.0.0/16 -j ACCEPT
works_again "with the documented rules"

echo "nodes change"
on b1 ip -batch - <<<$'addr del 10.2.0.21/24 dev eth0\naddr add 10.2.0.99/24 dev eth0\nroute replace 10.0.0.0/12 via 10.2.0.1'
set_node_status b1 True 10.2.0.99 fd00:2::21
start_proxy b1 # its watches were on the old address
comes_to "the tunnel follows a new address" '^p3 ' get p1 10.244.21.2:8080
check_equal "and forgets the old one" 10.2.0.99 "$(on a1 bridge fdb show dev skiff-vxlan | cut -d' ' -f3 | xargs)"
set_node_status b1 True fd00:2::21
comes_to "a node with IPv6 only makes it an IPv6 tunnel" 'mtu 1430 ' on a1 ip link show skiff-vxlan
comes_to "which carries IPv4" '^1000000$' size_of old 10.244.21.3:8080/large
comes_to "and IPv6" '^1000000$' size_of p1 '[fd00:244:21::2]:8080/large'
start_proxy a2 --pod-network-backend=direct
comes_to "the direct backend has no tunnel" '^cni0 eth0 lo veth$' links a2
comes_to "and names the pods that it cannot reach" 'No routes to the pods.*fd00:244:21::/64' cat "$WORK/a2/log"
api_status /api/v1/nodes/b1 -X DELETE >/dev/null
comes_to "the tunnel goes with the last far node" '^cni0 eth0 lo veth$' links a1
for machine in a1 a2; do start_proxy $machine --pod-network-backend=vxlan; done
comes_to "the vxlan backend uses it for neighbours" 'dev skiff-vxlan' on a1 ip route get 10.244.12.2
comes_to "their pods reach each other" '^p2 10.244.11.2$' get p1 10.244.12.2:8080
comes_to "and the machine that is not a node reaches them" '^p1 ' get cp 10.244.11.2:8080

echo "--cleanup"
stop_proxy a1
on a1 ip -batch - <<<$'link add docker0 up type bridge\nlink add veth1234567 master docker0 type veth peer name other\nroute add 10.99.0.0/24 via 10.1.0.1'
for round in first second; do check "it succeeds the $round time" on a1 build/bin/kube-proxy --cleanup --cni-conf-dir="$WORK/none"; done
check_equal "only others' links are left" "docker0 eth0 lo other veth1234567" "$(links a1)"
check_equal "only others' tables" "ip filter" "$(tables a1)"
check_equal "only others' routes" "10.0.0.0/12 10.1.0.0/24 10.99.0.0/24 fd00:1::/64 fd00::/28" \
    "$({ on a1 ip route; on a1 ip -6 route; } | cut -d' ' -f1 | grep -v ^fe80 | xargs)"
on a1 ip link add cni0 type bridge
echo '{"name": "cbr0", "plugins": [{"type": "flannel"}]}' >"$WORK/a1/net.d/05-flannel.conflist"
on a1 build/bin/kube-proxy --cleanup --cni-conf-dir="$WORK/a1/net.d"
check_output "another plugin's cni0 stays" '^cni0 ' links a1
rm "$WORK/a1/net.d/05-flannel.conflist"
on a1 build/bin/kube-proxy --cleanup --cni-conf-dir="$WORK/a1/net.d"
check_output "that of an earlier release goes" '^docker0 ' links a1
show_logs_and_finish
