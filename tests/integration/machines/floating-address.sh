#!/usr/bin/env bash
# The floating address and the load balancer's addresses move to a control plane that works, with Debian's keepalived.
# suite: tier=full seconds=120 needs=machines covers=tools/skiff/floating
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
. tests/tools/floating-address.sh
start_machines one=192.0.2.11 two=192.0.2.12 three=192.0.2.13
POOLED=192.0.2.129
works() {
    remote_kubectl get --request-timeout=3s namespace default && ingress_answers "http://$FLOATING/" &&
        ingress_answers "https://$FLOATING/" && ingress_answers "http://$POOLED/" &&
        expect "the holder of the pool" "$(holders $FLOATING)" "$(holders $POOLED)"
}
# Several of its announcements pass meanwhile, which would be time enough to take the address.
stays_beside() { # holder, other machine
    eventually 30 is_candidate "$2" || return
    for _ in {1..8}; do sleep 0.5 && expect "the holder" "$1" "$(holders $FLOATING)" || return; done
}

echo "-- setting up"
echo 'networking: {loadBalancerSubnet: 192.0.2.128/29}' >"$MACHINES/one/root/pool.yaml"
must "init with a floating address" on one skiff init --floating-address $FLOATING --config /root/pool.yaml
check_output "the join command names it" "join $FLOATING:6443 " on one skiff token create
must "a second control plane joins there" join_cluster two --control-plane
must "and a third" join_cluster three --control-plane
save_kubeconfig two
check "the kubeconfig names it" grep -F "https://$FLOATING:6443" "$MACHINES/kubeconfig"
recovers "the API, the Ingress and an address of the pool answer" works
recovers "the ingress controller has several replicas" has_spread_ingress
holder=$(holders $FLOATING)
for machine in one two three; do
    recovers "status on $machine names the holder" output_matches "^ok +floating IP +$FLOATING is held by ${holder}[, ]" \
        on $machine skiff status
done
remote_kubectl create service clusterip thief --tcp=6443
remote_kubectl patch service thief -p "{\"spec\": {\"externalIPs\": [\"$FLOATING\"]}}"
for machine in one two three; do
    recovers "no Service takes the API's port from $machine" output_matches AddressNotServed \
        remote_kubectl get events --field-selector involvedObject.name=thief -o \
        "jsonpath={.items[?(@.source.host==\"$machine\")].reason}"
done

echo "-- an apiserver stops"
on "$holder" systemctl stop skiff-apiserver
recovers "the address leaves its machine" has_left $FLOATING "$holder"
recovers "and works" works
former=$holder holder=$(holders $FLOATING)
on "$former" systemctl start skiff-apiserver
check "it stays when the apiserver is back" stays_beside "$holder" "$former"

echo "-- the holder freezes"
# Between equal priorities, VRRP prefers the highest IP address.
for machine in one two; do on $machine systemctl stop skiff-floating-address; done
recovers "the machine with the highest address takes over" output_matches '^three$' holders $FLOATING
for machine in one two; do on $machine systemctl start skiff-floating-address; done
prerequisite "the others take part again" stays_beside three two
freeze three
recovers "the address moves, and the frozen machine's kernel gives it up" has_left $FLOATING three
recovers "it works" works
holder=$(holders $FLOATING)
resignations() { on "$1" journalctl -u skiff-floating-address | grep -c 'Entering BACKUP'; }
before=$(resignations "$holder")
set_frozen three 0
check "it stays when the machine wakes" stays_beside "$holder" three
check_equal "without an interruption" "$before" "$(resignations "$holder")"

echo "-- keepalived is killed"
holder=$(holders $FLOATING)
on "$holder" systemctl kill --signal=KILL skiff-floating-address
on "$holder" systemctl stop skiff-floating-address
recovers "no stale address stays behind" has_left $FLOATING "$holder"
on "$holder" systemctl start skiff-floating-address
recovers "it works" works

echo "-- power cuts"
former=$(holders $FLOATING)
pull_plug "$former"
recovers "the address moves" has_left $FLOATING "$former"
recovers "it works" works
holder=$(holders $FLOATING)
power_on "$former"
check "it stays when the machine is back" stays_beside "$holder" "$former"
check_equal "no node has taken it for its own" "192.0.2.11 192.0.2.12 192.0.2.13" \
    "$(remote_kubectl get nodes -o 'jsonpath={.items[*].status.addresses[?(@.type=="InternalIP")].address}' | sorted)"

has_ingress_beside() {
    remote_kubectl -n ingress-nginx get pods -o \
        'jsonpath={range .items[?(@.status.containerStatuses[0].ready==true)]}{.spec.nodeName}{"\n"}{end}' |
        grep -vxe "$1" -e "$2" | head -n 1 | grep .
}
last=$(has_ingress_beside "$holder" "$former" || eventually 40 has_ingress_beside "$holder" "$holder")
for machine in one two three; do [ $machine = "$last" ] || pull_plug $machine; done
recovers "the last machine holds it without a majority" output_matches "^$last$" holders $FLOATING
recovers "and serves the Ingress" ingress_answers "http://$FLOATING/"
recovers "and kubectl gets its apiserver's error" fails_with '^Error from server' remote_kubectl get namespaces
finish
