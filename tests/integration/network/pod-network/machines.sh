# shellcheck shell=bash
# Sourced: machines and pods as network namespaces, with the real kube-proxy and CNI plugin and no kubelet. The script's own namespace
# is the router between the links, and runs the apiserver. It knows no route to pods, and every machine checks reverse paths strictly.
# Link L is 10.L.0.0/24 and fd00:L::/64. Machine number N has the pod ranges 10.244.N.0/24 and fd00:244:N::/64.
[ -n "${OWN_NETWORK:-}" ] || OWN_NETWORK=1 exec unshare --net --mount --pid --fork --mount-proc --kill-child "$BASH" "$0" "$@"
cd "$(dirname "${BASH_SOURCE[0]}")/../../../.." || exit 1
. tests/tools/control-plane.sh
WORK=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$WORK"' EXIT
mkdir -p /run/netns
mount -t tmpfs netns /run/netns
ip link set lo up
PYTHON=$(python3 -c 'import sys; print(sys.executable)')
declare -A PROXY NUMBER ROUTER

on() { nsenter --net="/run/netns/$1" "${@:2}"; }
set_sysctl() { echo "$2" >"/proc/sys/net/$1"; }
export -f set_sysctl
set_sysctl ipv4/ip_forward 1
set_sysctl ipv6/conf/all/forwarding 1
set_sysctl ipv6/conf/default/accept_dad 0

add_link() { # number
    ip -batch - <<END
link add link$1 address 02:00:00:00:00:01 type bridge
addr add 10.$1.0.1/24 dev link$1
addr add fd00:$1::1/64 dev link$1 nodad
link set link$1 up
END
}

# No machine has a default route.
start_interface() { # machine, link
    on "$1" ip -batch - <<END
link set eth0 up
addr replace 10.$2.0.${NUMBER[$1]}/24 dev eth0
addr replace fd00:$2::${NUMBER[$1]}/64 dev eth0 nodad
route replace 10.0.0.0/12 via 10.$2.0.1
route replace fd00::/28 via fd00:$2::1
END
}

add_machine() { # name, link, number
    NUMBER[$1]=$3 ROUTER[$1]=10.$2.0.1
    ip netns add "$1"
    on "$1" bash -c 'set_sysctl ipv4/conf/all/rp_filter 1; set_sysctl ipv4/ip_forward 0; set_sysctl ipv6/conf/default/accept_dad 0; ip link set lo up'
    ip link add "$1" master "link$2" up type veth peer name eth0 netns "$1"
    start_interface "$1" "$2"
    mkdir -p "$WORK/$1/net.d"
    sed "s|server: \"$API\", certificate-authority: [^}]*|server: \"https://${ROUTER[$1]}:${API##*:}\", insecure-skip-tls-verify: true|" \
        "$KUBECONFIG" >"$WORK/$1/kubeconfig"
}

start_api() { # further flags of the apiserver
    CP_DIR=$WORK/api CP_PORT=23790 CP_STORE=lite CP_SINGLE=1 API=https://127.0.0.1:23800
    CP_APISERVER_FLAGS=(--bind-address=0.0.0.0 "$@")
    control_plane_pki "$CP_DIR/pki"
    CURL=(curl -sS --max-time 30 --cacert "$CP_DIR/pki/ca.crt" --cert "$CP_DIR/pki/admin.crt" --key "$CP_DIR/pki/admin.key")
    export KUBECONFIG=$CP_DIR/pki/admin.kubeconfig
    control_plane_member 0
    control_plane_apiserver 0
    eventually 20 "${CURL[@]}" -f "$API/readyz"
}

set_node_status() { # name, whether it is ready, addresses...
    local address addresses=
    for address in "${@:3}"; do addresses+=",{\"type\": \"InternalIP\", \"address\": \"$address\"}"; done
    "${CURL[@]}" -f -o /dev/null -X PATCH -H 'Content-Type: application/merge-patch+json' "$API/api/v1/nodes/$1/status" \
        -d "{\"status\": {\"addresses\": [${addresses#,}], \"conditions\": [{\"type\": \"Ready\", \"status\": \"$2\"}]}}"
}

# Does what a kubelet does: registers the node and writes the CNI configuration.
add_node() { # name, link, number
    local ranges="[\"10.244.$3.0/24\", \"fd00:244:$3::/64\"]"
    add_machine "$@"
    api_apply "/api/v1/nodes/$1" "{apiVersion: v1, kind: Node, metadata: {name: $1}, spec: {podCIDR: 10.244.$3.0/24, podCIDRs: $ranges}}"
    set_node_status "$1" True "10.$2.0.$3" "fd00:$2::$3"
    echo "{\"cniVersion\": \"1.0.0\", \"name\": \"skiff\", \"plugins\": [{\"type\": \"skiff\", \"mtu\": 1500, \"routeMTU\": 1450,
        \"dataDir\": \"$WORK/$1/data\", \"ranges\": $ranges}]}" >"$WORK/$1/net.d/10-skiff.conflist"
}

stop_proxy() { control_plane_kill "${PROXY[$1]}"; }
# The periodic sync is out of reach, so that whatever is repaired was noticed.
start_proxy() { # machine, further flags
    [ -z "${PROXY[$1]:-}" ] || stop_proxy "$1"
    nsenter --net="/run/netns/$1" build/bin/kube-proxy --kubeconfig="$WORK/$1/kubeconfig" --hostname-override="$1" \
        --cluster-cidr=10.244.0.0/16,fd00:244::/32 --service-cluster-ip-range=10.96.0.0/16 --cni-conf-dir="$WORK/$1/net.d" \
        --nftables-sync-period=1h "${@:2}" >>"$WORK/$1/log" 2>&1 &
    PROXY[$1]=$!
    CP_PIDS+=($!)
}

serve() { # namespace, ports...
    nsenter --net="/run/netns/$1" "$PYTHON" -S tests/integration/network/pod-network/server.py "$@" 2>/dev/null &
    CP_PIDS+=($!)
}

# Pods of a node get the addresses .2, .3 and so on, and serve port 8080.
add_pod() { # name, node, JSON that is merged into the plugin's configuration
    ip netns add "$1"
    on "$1" ip link set lo up
    jq "{cniVersion, name} + .plugins[0] + ${3:-null}" "$WORK/$2/net.d/10-skiff.conflist" |
        CNI_COMMAND=ADD CNI_CONTAINERID=$1 CNI_IFNAME=eth0 CNI_NETNS=/run/netns/$1 on "$2" build/bin/cni >/dev/null || fail "pod $1 starts"
    serve "$1" 8080
}

get() { # namespace or "router", address and path
    local enter=(on "$1")
    [ "$1" != router ] || enter=()
    "${enter[@]}" curl -gsS --noproxy '*' --connect-timeout 2 --max-time $((5 * PATIENCE)) "http://$2"
}

add_service() { # name, type, ports, endpoint's address, endpoint's node, more of the spec
    api_apply "/api/v1/namespaces/default/services/$1" "{apiVersion: v1, kind: Service, metadata: {name: $1}, spec: {type: $2, ports: [$3], ${6:-}}}"
    api_apply "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/$1" "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice,
        metadata: {name: $1, labels: {kubernetes.io/service-name: $1}}, addressType: IPv4, ports: [{name: a, port: 8080}, {name: b, port: 8080}],
        endpoints: [{addresses: [$4], nodeName: $5}]}"
}

show_logs_and_finish() {
    [ "$FAILED" = 0 ] || tail -n 8 "$WORK"/*/log
    finish
}
