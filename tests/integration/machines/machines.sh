#!/usr/bin/env bash
# Four machines with systemd, in two subnets with a router between them: a cluster grows to three control planes and a worker, loses
# machines, and shrinks again.
# suite: tier=full seconds=102 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
joins() { on "$1" sh -c "${*:2}"; }

prepare_machines
new_machine one 192.0.2.10
new_machine two 192.0.2.20
new_machine three 198.51.100.30
new_machine Far 198.51.100.40
check "init" on one skiff init --disable ingress || { finish; exit; }
as_worker=$(grep -m 1 'skiff join' <<<"$LAST_OUTPUT")
as_control_plane=$(grep 'skiff join.*--control-plane' <<<"$LAST_OUTPUT")
token=${as_worker##* }

echo "-- mistakes"
check_fails "a token that was cut off" 'incomplete or mistyped' joins Far "${as_worker%??}"
check_fails "a token of another cluster" 'CA of https://192.0.2.10:6443 does not match' joins Far "${as_worker%::*}::$(printf '%064d' 0)"
check_fails "a token that the cluster does not know" 'expired or was deleted' on Far skiff join 192.0.2.10 --token "aaaaaa.${token#*.}"
check_fails "an address without a cluster" 'cannot reach TCP port 6443 of 192.0.2.20' on Far skiff join 192.0.2.20 --token "$token"
check_fails "a worker's token adds no control plane" "worker's token" joins Far "$as_worker --control-plane"
key=${as_control_plane##*::}
check_fails "not even with the key of another token" 'cannot add a control plane.*forbidden' joins Far "$as_worker::$key"
check_fails "a name that is taken" 'already has a ready node named one, at 192.0.2.10' joins Far "$as_worker --node-name One"
check_fails "the first machine cannot join" 'already belongs to a cluster' joins one "$as_worker"
check_fails "nor leave" 'only control plane' on one skiff leave --yes
check_empty "none of this changed the machine" traces Far

echo "-- a worker behind the router"
nft 'add table ip router; add chain ip router forward {type filter hook forward priority 0;}; add rule ip router forward udp dport 8472 drop'
nft 'add rule ip router forward tcp dport 6443 tcp flags syn numgen inc mod 2 == 1 reject with tcp reset'
check_fails "join outlasts failed connections, and names the port that the router blocks" 'allow UDP port 8472' joins Far "$as_worker --timeout $((48 * PATIENCE))s"
nft delete table ip router
check "and succeeds when it is open" joins Far "$as_worker"
check_output "the kubelet got its certificate with the bootstrap token" "kube-apiserver-client-kubelet +system:bootstrap:${token%%.*} .*Approved,Issued" k get csr
check_lacks "the worker has no key of a CA, and no token" 'ca\.key|sa\.key|bootstrap|admin' find "$MACHINES/Far/etc/kubernetes"
web_on() { # node
    k run "web-$1" --image="$BUSYBOX" --overrides="{\"spec\": {\"nodeName\": \"$1\", \"terminationGracePeriodSeconds\": 1}}" -- \
        sh -c 'head -c 300000 /dev/urandom >/tmp/large; exec httpd -f -p 8080 -h /tmp' && k expose pod "web-$1" --port 8080
}
import_busybox one >/dev/null && import_busybox Far >/dev/null && web_on one >/dev/null && web_on far >/dev/null
downloads() { k exec "web-$1" -- sh -c "timeout 10 wget -qO- web-$2:8080/large | wc -c"; }
comes_to "a pod on the worker downloads from one across the router, by its Service's name" '^300000$' downloads far one
comes_to "and the other way round" '^300000$' downloads one far
check "a worker renews its certificates" on Far skiff certs renew
comes_to "and still runs commands in pods" '^300000$' downloads far one

echo "-- three control planes"
on two nft 'add table ip filter; add chain ip filter input {type filter hook input priority 0;}; add rule ip filter input tcp dport 2380 drop'
check_fails "one whose firewall blocks the store's port is told so" 'TCP port 2380' joins two "$as_control_plane --timeout $((4 * PATIENCE))s"
check "and the cluster goes on meanwhile" k create configmap meanwhile
on two nft delete table ip filter
check "the second joins when that is fixed" joins two "$as_control_plane"
check "the third, from the other subnet" joins three "$(typed one "Add control planes")"
check_output "status lists three members" '^ok +store +[a-z]+, [a-z]+, [a-z]+$' eventually_output 20 'ok +store' on three skiff status
knows_all() { [ "$(wc -l <"$MACHINES/Far/etc/kubernetes/discovery/api-servers")" = 3 ]; }
check "the worker learns of all apiservers" eventually 20 knows_all
check "the machine that it joined loses its power" cut_power one
at=two
check "the others go on" eventually 30 k create configmap after-the-cut
check "the worker starts pods without it" eventually 20 k run later --image="$BUSYBOX" --overrides='{"spec": {"nodeName": "far"}}' --restart=Never -- true
check "to their end" eventually 60 k wait pod/later --for=jsonpath='{.status.phase}'=Succeeded --timeout=2s
check_fails "status says what is wrong" '^PROBLEM +store +one does not answer' on two skiff status
check_fails "a control plane may not leave the rest without a majority" 'no majority' on two skiff leave --yes

echo "-- it comes back with an empty disk"
new_machine one 192.0.2.10
check "and joins under its old name" joins one "$(on two skiff token create --control-plane)"
check_output "with all data" 'after-the-cut' on one skiff kubectl get configmaps
check_fails "a restore is refused while other control planes run" 'control plane at .* still runs' on one sh -c 'skiff restore --yes $(skiff backup)'

echo "-- back to one machine"
check "a control plane leaves" on three skiff leave --yes
check_empty "without a trace" traces three
check "the next one too" on one skiff leave --yes
check "the last one still takes writes" eventually 20 k create configmap alone
check_output "the worker leaves, and says how to finish" 'run .skiff leave far. on a control plane' on Far skiff leave --yes
check "its Node is removed" on two skiff leave far --yes
check_equal "one node remains" node/two "$(k get nodes -o name)"
check "and it is whole" eventually 40 on two skiff status
check "a deleted token" on two skiff token delete "${token%%.*}"
check_fails "adds no machine" 'expired or was deleted' on Far skiff join 192.0.2.20 --token "$token"
finish
