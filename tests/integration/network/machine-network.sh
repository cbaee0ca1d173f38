#!/usr/bin/env bash
# Machines with a network of their own: firewalls that end in REJECT, a name server on the loopback interface, a changing resolv.conf,
# and a path that loses large packets.
# suite: tier=full seconds=58 needs=machines covers=kube-proxy,tools/skiff,addons/dns
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
HERE=tests/integration/network/machine-network
TIMEOUT=--timeout=$((24 * PATIENCE))s
follow_advice() { on "$1" sh -ec "$(grep -E '^ +(iptables|nft) ' <<<"$2" | sort -u)"; }
set_resolver() { printf '%s\n' "$@" | on one sh -c 'cat >/etc/resolv.new && mv /etc/resolv.new /etc/resolv.conf'; }
look_up() { k exec "$1" -- timeout 5 nslookup -type=a "${2:-nas}.home.test."; }
start_pod() { k run "$1" --image="$BUSYBOX" --overrides="{\"spec\": {${2:-}}}" -- sleep 1000 && k wait "pod/$1" --for=condition=Ready --timeout=60s; }

prepare_machines
new_machine one 192.0.2.10
new_machine two 198.51.100.20
nft -f - <<'NFT'
table ip router {
    set outside { type ipv4_addr . inet_service; flags dynamic; }
    chain watch {
        type filter hook prerouting priority 0
        ip daddr 192.0.2.1 udp dport 53 accept comment "status asks the machine's own name server"
        ip daddr != { 192.0.2.10, 198.51.100.20 } fib daddr type != { broadcast, multicast } add @outside { ip daddr . th dport }
    }
    chain forward { type filter hook forward priority 0; }
}
NFT
set_resolver 'nameserver 192.0.2.1' 'search . home.test.'

echo "-- firewalls"
on one sh -ec 'iptables -A INPUT -i lo -j ACCEPT; iptables -A INPUT -i eth0 -j ACCEPT; iptables -A INPUT -j REJECT; iptables -A FORWARD -j REJECT'
check_fails "init finds that pods cannot reach the API" 'a pod cannot reach the API' on one skiff init --disable ingress "$TIMEOUT"
advice=$LAST_OUTPUT
check "its advice for INPUT can be pasted" follow_advice one "$(grep INPUT <<<"$advice")"
check_output "then it finds that they cannot reach DNS" 'warning: \[Network\] a pod cannot reach .*DNS' on one skiff init --disable ingress "$TIMEOUT"
join=$(grep -m 1 'skiff join' <<<"$LAST_OUTPUT")
check_lacks "and does not call the cluster ready" 'cluster is ready' echo "$LAST_OUTPUT"
check_fails "status names the firewall" '^PROBLEM +firewall' on one skiff status
check "the rest of the advice can be pasted" follow_advice one "$LAST_OUTPUT"
check "after which status finds nothing wrong" eventually 10 on one skiff status || { finish; exit; }
on one nft 'add table inet odd; add chain inet odd c {type filter hook postrouting priority 0;}; add rule inet odd c udp dport 53 drop'
check_fails "a cause that Skiff does not know is found by trying" '^PROBLEM +pod paths .*DNS.*timed out' on one skiff status
on one nft delete table inet odd

on two nft 'add table inet wall; add chain inet wall through {type filter hook forward priority 0;}; add rule inet wall through counter reject'
check_output "join finds that pods cannot leave the node" 'warning: \[Network\] a pod cannot reach' on two sh -c "$join $TIMEOUT"
check "the advice for nftables can be pasted" follow_advice two "$LAST_OUTPUT"
comes_to "status says what it tested" '^ok +pod paths +a test pod reaches the API, 1 other node, DNS$' on two skiff status
nft add rule ip router forward udp dport 8472 meta length gt 1492 drop
check_fails "a path that loses full-sized packets is found" 'reach the node one, but full-sized ones are lost' on two skiff status
nft flush chain ip router forward
check_lacks "the test pods keep no address" skiff-probe on one grep -r '' /var/lib/cni/networks
check_lacks "nothing was sent outside the cluster" elements nft list set ip router outside
check "the worker leaves" on two skiff leave --yes

echo "-- name servers"
python3 $HERE/name_server.py 192.0.2.1 203.0.113.1 &
ip netns exec one python3 $HERE/name_server.py 127.0.0.1 203.0.113.2 &
loopback_server=$!
import_busybox one >/dev/null
check "a pod starts" start_pod client
check_output "its search list has no lone dot" '^search .* cluster.local home.test$' k exec client -- cat /etc/resolv.conf
comes_to "it resolves through the machine's name server" 203.0.113.1 look_up client
set_resolver 'nameserver 127.0.0.1' 'nameserver 192.0.2.1'
comes_to "and follows it to one that listens only on 127.0.0.1" 203.0.113.2 look_up client
set_resolver 'nameserver 127.0.0.1'
check "a pod with dnsPolicy Default starts" start_pod default '"dnsPolicy": "Default"'
comes_to "and resolves through that server too" 203.0.113.2 look_up default printer
check "a pod in the host's network starts" start_pod host '"hostNetwork": true'
check_output "and asks it directly" '^nameserver 127.0.0.1$' k exec host -- cat /etc/resolv.conf
on one systemctl restart skiff-kubelet
comes_to "names resolve after a restart of the kubelet" 203.0.113.2 look_up client scanner
kill "$loopback_server"
set_resolver '# offline'
check "without a name server, they do not exist" eventually 20 fails_with NXDOMAIN look_up client
set_resolver 'nameserver 192.0.2.1'
comes_to "until there is one again" 203.0.113.1 look_up client
finish
