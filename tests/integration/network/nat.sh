#!/usr/bin/env bash
# Two control planes with public addresses that are not on their interfaces, and two workers with the same address behind different routers.
# Pod traffic across NAT needs the kernel's WireGuard; see tests/platform/vm/nat.sh.
# suite: tier=full seconds=59 needs=machines covers=kube-proxy,tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/nat.sh
TIMEOUT=--timeout=$((24 * PATIENCE))s
start_pod() {
    import_busybox "$1" && k run "$1" --image="$BUSYBOX" --overrides="{\"spec\": {\"nodeName\": \"$1\"}}" -- \
        sh -c "echo started on $1 | tee /tmp/index.html; exec httpd -f -p 8080 -h /tmp" && k wait "pod/$1" --for=condition=Ready "$TIMEOUT"
}
# shellcheck disable=SC2016
forwarded_page() { on one sh -c 'skiff kubectl port-forward pod/home 8081:8080 >/dev/null 2>&1 & curl -s --retry 20 --retry-connrefused --retry-delay 1 127.0.0.1:8081; kill $!'; }
as_admin() { on one sh -c 'cd /etc/kubernetes/pki && curl -s --http1.1 --cacert ca.crt --cert admin.crt --key admin.key "$@"' curl "$@"; }
count_logs() { as_admin --parallel --parallel-immediate "https://127.0.0.1:6443/api/v1/namespaces/default/pods/home/log?tailLines=[1-12]" | grep -c 'started on home'; }
set_up() {
    prepare_machines && new_machine one 192.0.2.10 && new_machine two 192.0.2.11 &&
        new_machine home 192.168.1.50 && add_nat_router home-router lan198 198.51.100.2 192.168.1.1 to-home &&
        new_machine shop 192.168.1.50 && add_nat_router shop-router lan198 198.51.100.3 192.168.1.1 to-shop &&
        forward_public_addresses lan198 '203.0.113.10 : 192.0.2.10, 203.0.113.11 : 192.0.2.11'
}
prerequisite "the machines install the package" set_up

echo "-- joining"
check_fails "--address points to --public-address" 'use --public-address' on one skiff init --address 203.0.113.10
check_fails "which must be an address" 'publicAddress: .*IP' on one skiff init --public-address example.test
check_output "the join command has the public address" 'skiff join 203.0.113.10:6443' \
    on one skiff init --public-address 203.0.113.10 --disable ingress,dns "$TIMEOUT" || { finish; exit; }
join=$(grep -m 1 'skiff join' <<<"$LAST_OUTPUT")
check_output "join detects NAT" 'behind NAT: the control plane sees it as 198.51.100.2' on home sh -c "$join --no-wait $TIMEOUT"
check "a worker with the same address joins from another network" on shop sh -c "$join --no-wait $TIMEOUT"
for name in home shop; do
    check "a pod starts on $name" start_pod $name
    comes_to "its log comes from that node" "started on $name" k logs $name
done
check_fails "status names what pod traffic needs" 'across NAT; set networking.backend to wireguard' on home skiff status

echo "-- through the tunnel"
check_equal "exec carries 3 MB in both directions" 3000000 "$(head -c 3000000 /dev/zero | k exec -i home -- cat | wc -c)"
comes_to "port-forward works" 'started on home' forwarded_page
comes_to "more requests at once than there are idle tunnels" '^12$' count_logs
comes_to "the node's metrics can be scraped" kubelet_running_pods k get --raw /api/v1/nodes/shop/proxy/metrics
check "kubectl top shows the node" eventually 30 k top node home
check_output "only a node may open a tunnel" 'only a node may' \
    as_admin -H 'Connection: Upgrade' -H 'Upgrade: skiff-node-tunnel' https://127.0.0.1:6443/skiff/node-tunnel
check "a pod reaches the API by its Service" eventually 10 k exec home -- nc -w 3 10.96.0.1 443 -e true

echo "-- a second control plane"
join=$(on one skiff token create --control-plane | grep -m 1 'skiff join')
check "it joins" on two sh -c "${join/203.0.113.10/192.0.2.10} --public-address 203.0.113.11 --no-wait $TIMEOUT"
comes_to "the worker learns its public address" 203.0.113.11 on home cat /etc/kubernetes/discovery/api-servers
on one systemctl stop skiff-apiserver
at=two comes_to "logs work through it while the first is down" 'started on shop' k logs shop
on one systemctl start skiff-apiserver
comes_to "and through the first when it is back" 'started on shop' k logs shop

echo "-- reconnecting"
printf '%s\n' 'address flush dev wan' 'address add 198.51.100.4/24 dev wan' 'route add default via 198.51.100.1' | ip -n home-router -batch -
on shop systemctl stop skiff-kubelet
check_fails "a node without a tunnel is named" 'shop is behind NAT and has not connected' k logs shop
check "logs work after the router's address has changed" eventually 60 k logs home

echo "-- revoking"
kubelet_connections() { on shop ss -Htnp state established dport = :6443 | awk '/"kubelet"/ {n++} END {print n + 0}'; }
on shop systemctl start skiff-kubelet
check "a node opens its tunnels again" eventually 30 k logs shop
on shop systemctl kill --kill-who=main --signal=STOP skiff-kubelet
check_output "and holds them" '^[1-9]' kubelet_connections
k delete pod shop --force >/dev/null 2>&1
check "it is removed" on one skiff leave shop --yes
comes_to "the API servers close its tunnels" '^0$' kubelet_connections
comes_to "another node's still work" 'started on home' k logs home
[ "$FAILED" = 0 ] || on home journalctl -n 40 -u skiff-kubelet -u skiff-kube-proxy
finish
