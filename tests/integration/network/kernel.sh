#!/usr/bin/env bash
# A machine whose kernel seems to lack numgen, fib and br_netfilter, and one that cannot run Services. tests/platform/vm/kernel.sh removes the real modules.
# suite: tier=full seconds=50 needs=machines covers=kube-proxy,tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/integration/network/kernel/checks.sh
HIDDEN=$MACHINES/one/etc/hidden-features
on_node() { on one "$@"; }
init() { on one sh -c "skiff init --disable ingress $DUAL_STACK --timeout=$((24 * PATIENCE))s"; }
filter_bridge() { on one ip link set cni0 type bridge nf_call_iptables "$1" nf_call_ip6tables "$1"; }

prepare_machines
new_machine one 192.0.2.10
on one ip address add 2001:db8::10/64 dev eth0 nodad
on one sysctl -qew net.bridge.bridge-nf-call-{ip,ip6}tables=0
cc -D_GNU_SOURCE -shared -fPIC -o "$MACHINES/one/usr/lib/hide_features.so" tests/integration/network/kernel/hide_features.c
echo /usr/lib/hide_features.so >"$MACHINES/one/etc/ld.so.preload"
mkdir "$HIDDEN" && touch "$HIDDEN"/{numgen,fib,hash,br_netfilter}

check_fails "the preflight names the options that are missing" '\[Modules\] .*lacks both CONFIG_NFT_NUMGEN .* and CONFIG_NFT_HASH' init
rm "$HIDDEN/hash"
check_output "with one of them, init succeeds" 'cluster is ready' init || { finish; exit; }
filter_bridge 0
import_busybox one >/dev/null
check "pods start" start_workload
check_lacks "no rule has numgen or fib" 'dnat.*numgen|fib ' on one nft list ruleset
check_services
check_node_ports 203.0.113.7 2001:db8:7::7
check_policies

on one nft flush ruleset
comes_to "the rules come back after a flush" '^web-' from_pod client web
on one ip link delete cni0
eventually 10 filter_bridge 0 >/dev/null
comes_to "and follow a new bridge" '^web-' from_pod client web
# shellcheck disable=SC2016
on one sh -c 'for port in /sys/class/net/cni0/brif/*; do ip link set "${port##*/}" group default; done; systemctl restart skiff-kube-proxy'
comes_to "the pods of an earlier release are included" '^web-' from_pod client web

touch "$HIDDEN/masq"
check "the machine boots a kernel without nft_masq" cut_power one
power_on one
comes_to "the node is not Ready, and says why" '^False .*lacks CONFIG_NFT_MASQ' ready_condition
# Between kube-proxy's restarts, it reports only that kube-proxy is not running.
check "so does skiff status" eventually 30 fails_with 'CONFIG_NFT_MASQ' on one skiff status
rm "$HIDDEN/masq"
comes_to "it is Ready when the module is there" '^True' ready_condition
comes_to "with working Services" '^web-' from_pod client web
check "skiff reset" on one skiff reset --yes
check_empty "leaves no table" on one nft list tables
finish
