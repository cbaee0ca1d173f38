#!/usr/bin/env bash
# Following the advice of `skiff status` about the paths between nodes and pods.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
. tests/tools/recovery.sh
start_machines one=192.0.2.10 two=192.0.2.20
PODS=10.244.0.0/16
must "init" on one skiff init --disable ingress
must "a worker joins" join_cluster two
recovers "status finds nothing wrong" on two skiff status
allow_named_port() { allow "$1" "$2 dport $(advised "(?<=${2^^} port )\\d+")"; } # machine, protocol
set_named_backend() {
    local backend machine
    backend=$(advised '(?<=set networking.backend to )\w+') || return
    for machine; do
        sed -i '/^networking:/,/^[^ ]/{/^ *backend:/d}' "$MACHINES/$machine/etc/kubernetes/skiff.yaml"
        grep -q '^networking:' "$MACHINES/$machine/etc/kubernetes/skiff.yaml" || echo networking: >>"$MACHINES/$machine/etc/kubernetes/skiff.yaml"
        sed -i "/^networking:/a\\  backend: $backend" "$MACHINES/$machine/etc/kubernetes/skiff.yaml"
        follow "$machine" 'skiff upgrade' || return
    done
}

echo "-- kube-proxy"
signal two STOP kube-proxy
on two ip route flush 10.244.0.0/24
cured two route-missing follow two journalctl systemctl

signal two STOP kube-proxy
on two nft flush chain ip kube-proxy nat-prerouting
cured two service-rules-missing follow two journalctl systemctl

on two mount --bind -o ro /var/lib/cni /var/lib/cni
cured two network-test-failed both advised 'Read-only file system' -- on two umount /var/lib/cni

echo "-- firewalls"
on two iptables -A FORWARD -j REJECT
paste_rules() { on two sh -ec "$(grep '^ ' "$MACHINES/status")"; }
cured two firewall-rules,pod-to-api-blocked paste_rules

block one prerouting 'tcp dport 10250'
cured two kubelet-port-blocked allow_named_port one tcp
unblock one

block one prerouting "ip saddr $PODS tcp dport 10250"
cured two pod-to-node-blocked allow one "ip saddr $PODS"
unblock one

block two postrouting 'udp dport 53'
cured two pod-to-dns-blocked allow two "ip saddr $PODS"
unblock two

block one prerouting "iif eth0 ip daddr $PODS"
cured two pod-packets-dropped set_named_backend one two

block one prerouting 'udp dport 8472'
cured two tunnel-blocked allow_named_port one udp
unblock one

echo "-- a network with a small MTU"
ip link set to-two mtu 1400
# These machines get a new network card at each boot, whose MTU must be set before Skiff starts.
eval "usual_$(declare -f add_network_card)"
add_network_card() { usual_add_network_card "$1" && ip link set "to-$1" mtu 1400 && ip -n "$1" link set eth0 mtu 1400; }
cured two large-packets-lost both reboot_machine one -- reboot_machine two
finish
