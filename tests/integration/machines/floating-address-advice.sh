#!/usr/bin/env bash
# A floating address is checked before use, and can be added, changed and dropped. Following the advice of `skiff status` repairs it.
# suite: tier=full seconds=120 needs=machines covers=tools/skiff/floating
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
. tests/tools/floating-address.sh
prepare_machines
new_machine one 192.0.2.11
new_machine two 192.0.2.12
on_clock() { on "$@"; } # these machines have no clock of their own
SECOND=192.0.2.101
refuses() { check_fails "init refuses $1" "$3" on one skiff init --floating-address "$2"; } # what, address, message
change() { change_settings "$1" "$2" && on "$1" skiff upgrade --skip-backup; }
change_both() { change one "$1" && change two "$1"; }
serves_at() {
    save_kubeconfig two && grep -F "https://$1:6443" "$MACHINES/kubeconfig" && remote_kubectl get --request-timeout=3s nodes &&
        ingress_answers "http://$1/"
}

echo "-- refusals"
refuses "an address that is in use" 192.0.2.12 "in use by the machine with the MAC address $(mac_of two)"
refuses "the machine's own address" 192.0.2.11 "this machine's own address"
refuses "an address of another network" 198.51.100.5 'not in a network of this machine'
refuses "the broadcast address" 192.0.2.255 'first or last address'
refuses "an IPv6 address" fd00::5 'IPv6 is not supported'
mv "$MACHINES/one/usr/sbin/keepalived"{,.away}
refuses "to go on without keepalived" $FLOATING 'install the package keepalived'
mv "$MACHINES/one/usr/sbin/keepalived"{.away,}
check_empty "nothing was written" traces one

echo "-- two clusters in one network"
must "init without a floating address" on one skiff init
check_lacks "keepalived does not run" keepalived on one ps -e
must "another cluster starts with one" on two skiff init --floating-address $SECOND --disable ingress,dns
check_fails "its address is refused" "floatingAddress: $SECOND is in use" change one "floatingAddress: $SECOND"
check_fails "and so is a pool with a used address" '192.0.2.12 of networking.loadBalancerSubnet is in use' \
    change one "floatingAddress: $FLOATING
networking: {loadBalancerSubnet: 192.0.2.12/31}"
must "the first cluster gets an address of its own" change one "floatingAddress: $FLOATING"
check_equal "each holds its own" "one two" "$(holders $FLOATING) $(holders $SECOND)"
cat >"$MACHINES/one/etc/keepalived/keepalived.conf" <<CONF
vrrp_instance own {
  interface eth0
  version 3
  $(on one grep virtual_router_id /run/skiff/floating-address/keepalived.conf)
  virtual_ipaddress {
    192.0.2.50
  }
}
CONF
must "the user starts a keepalived with the same router ID" on one systemctl start keepalived
recovers "it gets its address" has_one_holder 192.0.2.50
on one systemctl restart skiff-floating-address
recovers "and Skiff's gets the floating one beside it" has_one_holder $FLOATING
check "without removing the user's" has_one_holder 192.0.2.50
on one systemctl stop keepalived
must "the other cluster is reset" on two skiff reset --yes --delete-volumes
check "which removes its address" has_no_holder $SECOND
check_empty "and all else" traces two

echo "-- changing the address"
must "a control plane joins" join_cluster two --control-plane
sed -i /floatingAddress/d "$MACHINES/two/etc/kubernetes/skiff.yaml"
recovers "the API and the Ingress answer at the address" serves_at $FLOATING
check_fails "another control plane's own address is refused" 'is in use' change one "floatingAddress: 192.0.2.12"
must "both machines change to another" change_both "floatingAddress: $SECOND"
recovers "the API and the Ingress answer there" serves_at $SECOND
check "the former address is gone" has_no_holder $FLOATING

echo "-- advice"
block one input 'ip protocol vrrp'
block two input 'ip protocol vrrp'
allow_vrrp() {
    local group
    group=$(advised '(?<=protocol 112\) to )[0-9.]+') && allow one "ip daddr $group" && allow two "ip daddr $group"
}
cured one floating-address-conflict allow_vrrp

for machine in one two; do
    mv "$MACHINES/$machine/usr/sbin/keepalived"{,.away}
    on $machine systemctl restart skiff-floating-address
done
cured one floating-address-silent mv "$MACHINES/two/usr/sbin/keepalived"{.away,}

echo "-- dropping the address"
must "both machines drop it" change_both ""
check "no machine has it" has_no_holder $SECOND
check_lacks "keepalived does not run" keepalived on two ps -e
check_empty "the Ingress has given it up" k -n ingress-nginx get service ingress-nginx-controller -o 'jsonpath={.spec.externalIPs}'
recovers "kubeconfigs name the machine again" serves_at 192.0.2.12
finish
