#!/usr/bin/env bash
# NetworkPolicies isolate a pod's interface: every family, cast, protocol and encapsulation, also with forged sources, on each pod network.
# Each probe is first sent without protection, to prove that it would be seen. WireGuard is left out if the kernel lacks it.
# suite: tier=ci seconds=60 covers=kube-proxy,runtime/cni
. "$(dirname "$0")/../../lib.sh"
. "$(dirname "$0")/pod-network/machines.sh"
. tests/integration/network/policy-isolation/pods.sh

add_link 1
prerequisite "the API starts" start_api --allow-privileged=true
add_node a1 1 11
add_node b1 1 21
for node in a1 b1; do
    on $node bash -c 'set_sysctl ipv4/conf/all/rp_filter 0; set_sysctl ipv4/conf/default/rp_filter 0; set_sysctl ipv4/conf/eth0/rp_filter 0'
    on $node ip -batch - <<END
address add 10.1.0.1${NUMBER[$node]}/24 dev eth0
address add fd00:1::1${NUMBER[$node]}/64 dev eth0 nodad preferred_lft 0
route add 192.0.2.0/24 via 10.1.0.1
route add 2001:db8::/64 via fd00:1::1
END
done

# A cluster IP, a node port, a host port and a router's address, which all lead to the tunnel's port on this node.
lead_to_tunnel() { # node
    local address=10.1.0.${NUMBER[$1]}
    api_apply /api/v1/namespaces/default/services/tunnel '{apiVersion: v1, kind: Service, metadata: {name: tunnel},
        spec: {type: NodePort, clusterIP: 10.96.0.72, ports: [{port: 72, nodePort: 30472, protocol: UDP}]}}'
    api_apply /apis/discovery.k8s.io/v1/namespaces/default/endpointslices/tunnel "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice,
        metadata: {name: tunnel, labels: {kubernetes.io/service-name: tunnel}}, addressType: IPv4, ports: [{port: 8472, protocol: UDP}],
        endpoints: [{addresses: [$address]}]}"
    on "$1" nft "table ip other { chain c { type nat hook prerouting priority -99; udp dport 18472 dnat to $address:8472; }; }"
    nft "table ip other { chain c { type nat hook prerouting priority -99; ip daddr 10.9.0.1 dnat to $address; }; }"
}
lead_to_tunnel b1
set_sysctl ipv4/conf/all/send_redirects 0
set_sysctl ipv4/conf/link1/send_redirects 0

# As the standard bridge plugin connects a pod: with a random name and MAC address, and without any file of Skiff's.
add_foreign_pod() { # name, node
    local number=${NUMBER[$2]} last=$((++FOREIGN_PODS + 200))
    ip netns add "$1"
    on "$2" ip link add "other$last" master cni0 up type veth peer name eth0 netns "$1"
    on "$1" ip -batch - <<END
link set eth0 up
address add 10.244.$number.$last/24 broadcast + dev eth0
address add fd00:244:$number::$last/64 dev eth0 nodad
route add default via 10.244.$number.1
route add default via fd00:244:$number::1
END
    serve "$1" 8080
}

start_pods() { # namespace, their IP families: 4, 6, both or foreign
    local pod role node ranges
    use_namespace "$1"
    for pod in server@b1 jailed@b1 near@b1 friend@b1 far@a1 remote-friend@a1 jailed-far@a1; do
        role=${pod%@*} node=${pod#*@}
        ranges=$([ "$2" = 6 ] || echo "\"10.244.${NUMBER[$node]}.0/24\""; [ "$2" = 4 ] || echo "\"fd00:244:${NUMBER[$node]}::/64\"")
        case $2 in
        foreign) add_foreign_pod "$NS-$role" "$node" ;;
        *) add_pod "$NS-$role" "$node" "{ranges: [${ranges/$'\n'/,}]}" ;;
        esac
        pod=$NS-$role role=${role#remote-}
        publish_pod "$pod" "$node" "${role%-far}"
    done
}

# The blocks include the addresses of multicast, broadcast and link-local traffic.
OUTSIDE='{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8]}}, {ipBlock: {cidr: "::/0", except: ["fd00::/8"]}}'
isolate() {
    set_policy server "{podSelector: {matchLabels: {role: server}},
        ingress: [{from: [{podSelector: {matchLabels: {role: friend}}}, $OUTSIDE]}]}"
    set_policy jailed "{podSelector: {matchLabels: {role: jailed}}, policyTypes: [Egress], egress: [{to: [$OUTSIDE]}]}"
}
is_isolated() {
    local target=${IP4[$NS-server]:-[${IP6[$NS-server]}]}:8080 open=${IP4[$NS-near]:-[${IP6[$NS-near]}]}:8080
    is_dropped "$NS-far" "$target" && is_dropped "$NS-jailed-far" "$open" && is_dropped "$NS-jailed" "$open"
}

probe() { # open or closed, regular expression for the probes' names
    local pair misled node
    for node in a1 b1; do on $node conntrack --flush 2>/dev/null; done # a probe must not continue an earlier one with the same port
    for pair in near:server far:server jailed:near jailed-far:near; do
        local sender=$NS-${pair%:*} receiver=$NS-${pair#*:}
        check "$1: from ${pair%:*} to ${pair#*:}" "$PYTHON" tests/integration/network/policy-isolation/probes.py "$1" \
            "$sender@${NODE_OF[$sender]}" "$receiver@b1" "$NS-friend@b1" "$NS-remote-friend@a1" "$2"
        for misled in "${NODE_OF[$sender]}" "$receiver"; do on "$misled" ip neighbour flush all; done
    done
}

is_routed() { output_matches "$ROUTE" on a1 ip route get 10.244.21.1 && output_matches "$ROUTE" on b1 ip route get 10.244.11.1; }
has_services() { output_matches 30472 on a1 nft list ruleset && output_matches 30472 on b1 nft list ruleset; }
has_no_policies() { lacks network-policy on a1 nft list tables && lacks network-policy on b1 nft list tables; }
start_proxies() { for node in a1 b1; do start_proxy $node "${PROXY_FLAGS[@]}"; done; }

try_everything() { # regular expression for the probes' names
    local node
    prerequisite "the nodes have their routes" eventually 10 is_routed
    prerequisite "the nodes have their Services" eventually 10 has_services
    prerequisite "the nodes have no policies" eventually 10 has_no_policies
    for node in ${TUNNEL_FAMILY:+a1 b1}; do
        stop_proxy "$node"
        on "$node" nft 'flush chain inet pod-network input; flush chain inet pod-network from-pods'
    done
    probe open "${1:-}"
    [ -z "${TUNNEL_FAMILY:-}" ] || start_proxies
    isolate
    prerequisite "the policies come into force" eventually 10 is_isolated
    for node in ${TUNNEL_FAMILY:+a1 b1}; do eventually 10 output_matches drop on "$node" nft list chain inet pod-network from-pods; done
    probe closed "${1:-}"
}

use_network() { # backend, what its routes show
    PROXY_FLAGS=("--pod-network-backend=$1") ROUTE=$2
    start_proxies
}

echo "direct routes, dual stack"
use_network direct 'via 10.1.0'
start_pods dual both
try_everything

echo "what keeps working"
SERVER=${IP4[dual-server]}
for pod in dual-{server,jailed,friend} b1; do on "$pod" ip neighbour flush all; done
for address in "$SERVER" "[${IP6[dual-server]}]"; do
    for client in dual-friend dual-remote-friend b1; do
        check_output "$client reaches $address" '^dual-server ' get $client "$address:8080"
    done
done
for address in "${IP4[dual-jailed]}" "[${IP6[dual-jailed]}]"; do
    for client in dual-near dual-far b1; do
        check_output "$client gets replies from $address" '^dual-jailed ' get $client "$address:8080"
    done
done
check_output "a pod that admits nobody else gets replies" '^dual-near ' get dual-server "[${IP6[dual-near]}]:8080"
check_fails "and ICMP errors" 'refused' \
    on dual-server bash -c "exec 3<>/dev/udp/${IP4[dual-far]}/9; echo >&3; timeout $((5 * PATIENCE)) cat <&3"
check "a friend's broadcast and multicast arrive" "$PYTHON" tests/integration/network/policy-isolation/probes.py open \
    dual-friend@b1 dual-server@b1 dual-friend@b1 dual-remote-friend@a1 '^IPv. (multicast|\w+ broadcast)$'
check "pods without a policy keep link-local and other frames" "$PYTHON" tests/integration/network/policy-isolation/probes.py open \
    dual-friend@b1 dual-near@b1 dual-friend@b1 dual-remote-friend@a1 '^link-local|ethertype|^IPv. (multicast|\w+ broadcast)$'
add_pod hairpin b1 '{runtimeConfig: {portMappings: [{hostPort: 18080, containerPort: 8080}]}}'
publish_pod hairpin b1 server
add_service server ClusterIP '{name: a, port: 80}' "${IP4[hairpin]}" b1 'clusterIP: 10.96.0.80'
check "a new pod is isolated" eventually 10 is_dropped dual-near "${IP4[hairpin]}:8080"
for address in 10.96.0.80 10.1.0.21:18080; do
    for client in hairpin dual-friend; do comes_to "$client reaches it at $address" '^hairpin ' get $client $address; done
    check "a stranger does not" is_dropped dual-near $address
done

add_pod gateway b1
publish_pod gateway b1 gateway 'securityContext: {capabilities: {add: [NET_ADMIN]}}'
on gateway ip -batch - <<<$'address add 10.244.21.199/24 dev eth0\naddress add 198.51.100.1/32 dev lo'
on b1 ip route add 198.51.100.0/24 via "${IP4[gateway]}"
set_policy gateway '{podSelector: {matchLabels: {role: gateway}}, ingress: [{from: [{podSelector: {matchLabels: {role: friend}}}]}]}'
check "a privileged pod is isolated" eventually 10 is_dropped dual-near "${IP4[gateway]}:8080"
for address in 10.244.21.199 198.51.100.1; do
    comes_to "it serves a friend at its further address $address" '^gateway ' get dual-friend $address:8080
    check "but no stranger" is_dropped dual-near $address:8080
    check_output "it sends from there" "^dual-near $address" on gateway curl -sS --noproxy '*' --interface $address "${IP4[dual-near]}:8080"
done

on b1 nft delete table bridge network-policy
comes_to "the table of the ports comes back" 'chain from-' on b1 nft list table bridge network-policy
api_status "/api/v1/namespaces/dual/pods/dual-jailed?gracePeriodSeconds=0" -X DELETE >/dev/null
check "a pod that outlives its object leaves the policies" \
    eventually 10 lacks "${IP4[dual-jailed]}\\b" on b1 nft list table inet network-policy
check "and stays isolated" is_dropped dual-jailed "${IP4[dual-near]}:8080"
port=$(on dual-jailed ip -j link show eth0 | jq '.[0].link_index')
on dual-jailed ip link delete eth0
publish_pod gateway b1 changed 'securityContext: {capabilities: {add: [NET_ADMIN]}}'
check "its rules go with its interface" eventually 10 lacks "from-$port\\b" on b1 nft list table bridge network-policy
delete_policies

for families in 4 6 foreign; do
    echo "direct routes, pods of the kind $families"
    start_pods "direct-$families" $families
    try_everything
    delete_policies
done

echo "an IPv6 address that the API does not list"
export UNLISTED_FAMILY=6
start_pods unlisted both
try_everything '^(?!IPv6 error)'
delete_policies
unset UNLISTED_FAMILY

echo "VXLAN over IPv4"
export TUNNEL_FAMILY=4
use_network vxlan skiff-vxlan
start_pods vxlan both
try_everything
delete_policies

echo "VXLAN over IPv6"
TUNNEL_FAMILY=6
for node in a1 b1; do set_node_status $node True "fd00:1::${NUMBER[$node]}"; done
for node in a1 b1; do
    prerequisite "the tunnel changes" eventually 10 output_matches 'dst fd00' on $node bridge fdb show dev skiff-vxlan
done
try_everything
delete_policies
unset TUNNEL_FAMILY
for node in a1 b1; do set_node_status $node True "10.1.0.${NUMBER[$node]}" "fd00:1::${NUMBER[$node]}"; done

if ip link add probe type wireguard 2>/dev/null; then
    echo "WireGuard"
    key_of() { on "$1" ip -j link show skiff-wg | jq -ern 'input | .[0].ifalias'; }
    use_network wireguard skiff-wg
    for node in a1 b1; do
        prerequisite "$node has a key" eventually 10 key_of $node
        send_json PATCH /api/v1/nodes/$node merge-patch+json \
            <<<"{\"metadata\": {\"annotations\": {\"skiff.dev/wireguard-public-key\": \"$(key_of $node)\"}}}"
    done
    try_everything
    delete_policies
else
    echo "WireGuard is left out, because this kernel lacks it"
fi

echo "a kernel without the bridge family of nftables"
LD_PRELOAD="${LD_PRELOAD:-} $WORK/refuse.so" REFUSE_BRIDGE_FAMILY=1 use_network direct 'via 10.1.0'
try_everything '^(?!.*(forged|crafted))'
check_output "kube-proxy names what is missing" 'lacks CONFIG_NF_TABLES_BRIDGE' cat "$WORK/b1/log"
delete_policies

echo "a kernel without br_netfilter"
prerequisite "the nodes have no policies" eventually 10 has_no_policies
LD_PRELOAD="${LD_PRELOAD:-} $WORK/refuse.so" REFUSE_BR_NETFILTER=1 use_network direct 'via 10.1.0'
for node in a1 b1; do
    on $node bash -c 'set_sysctl bridge/bridge-nf-call-iptables 0; set_sysctl bridge/bridge-nf-call-ip6tables 0'
    on $node ip link set cni0 type bridge nf_call_iptables 0 nf_call_ip6tables 0
    prerequisite "$node routes between its pods" eventually 10 on $node nft list table bridge skiff-pods
done
isolate
prerequisite "the policies come into force" eventually 10 is_isolated
probe closed '' # many probes never arrive on such a node, so the rounds above are their controls
check_lacks "no transaction failed" 'Could not program' cat "$WORK"/{a1,b1}/log
show_logs_and_finish
