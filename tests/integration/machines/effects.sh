#!/usr/bin/env bash
# `skiff status` and the decision on a rollback look at effects: Ingresses, controllers, outside names and joining.
# tests/chaos/machines/advice-effects.sh has the other effects and more settings.
# suite: tier=full seconds=76 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
start_machines one=192.0.2.10 two=192.0.2.20
change() { change_settings one "$1" && on one skiff upgrade --skip-backup "${@:2}"; }
answers() { curl -sk --noproxy '*' --max-time 2 -o /dev/null "http://$1/" -o /dev/null "https://$1/"; }
leftovers() { k -n kube-system get deployments,replicasets,pods,events -o name; }

echo 'nodeRegistration: {kubeletExtraArgs: {container-log-max-size: 10m}}' >"$MACHINES/one/root/mistake.yaml"
check_fails "a size that nobody means is refused on a new machine" 'as in 10Mi' on one skiff init --config /root/mistake.yaml
must "init" on one skiff init
comes_to "without a name server, status is clean" '^untested +outside names +.*resolver' on one skiff status
status=$LAST_OUTPUT
for topic in controllers scheduler pods logs ingress joining; do
    check "  and has tested the $topic" has_line "^ok +$topic +(a|it|the|ports) " "$status"
done
check_lacks "it leaves no object behind" skiff-probe leftovers
check_equal "and no token but those of init" 2 "$(on one skiff token list | grep -c joins)"
python3 tests/integration/network/machine-network/name_server.py 192.0.2.1 203.0.113.1 &
echo 'nameserver 192.0.2.1' >"$MACHINES/one/etc/resolv.conf"
comes_to "with one, outside names are tested" '^ok +outside names +the cluster' on one skiff status

echo "-- a change that loses an effect"
check_fails "is refused if the value shows it" 'nothing was changed.*with a star' \
    change 'controllerManager: {extraArgs: {controllers: -ttl}}'
echo '# No servers.' >"$MACHINES/one/etc/empty.conf"
check_fails "is otherwise rolled back with the reason" 'no name server to ask' \
    change 'nodeRegistration: {kubeletExtraArgs: {resolv-conf: /etc/empty.conf}}' --timeout $((8 * PATIENCE))s
check "  as it says" has_line 'The change was rolled back' "$LAST_OUTPUT"

echo "-- a small pool, no anonymous requests, and all controllers but one"
ip route add 203.0.113.16/28 via 192.0.2.10
must "are applied" change 'networking: {loadBalancerSubnet: 203.0.113.16/28}
apiServer: {extraArgs: {anonymous-auth: false}}
controllerManager: {extraArgs: {controllers: "*,-ttl"}}'
check "Ingresses answer at the pool's first address" eventually 20 answers 203.0.113.17
check_output "cluster-info is closed" '"code": ?401' \
    curl -sk --noproxy '*' https://192.0.2.10:6443/api/v1/namespaces/kube-public/configmaps/cluster-info
join=$(on one skiff token create)
check_fails "another cluster's token is not sent" 'does not match the token' on two sh -c "${join%::*}::$(printf '%064d' 0)"
must "a worker joins" on two sh -c "$join"
comes_to "and its status has tested its kubelet" '^ok +logs +the kubelet' on two skiff status

echo "-- a damaged database of containerd"
must "an image is imported" on two skiff image /root/busybox.tar
must "a pod writes to a volume" start_pod writer two Always 0
cut_power two
dd if=/dev/zero of="$MACHINES/two/var/lib/skiff/containerd/io.containerd.metadata.v1.bolt/meta.db" bs=4096 seek=2 count=64 \
    conv=notrunc status=none
power_on two
cured two runtime-database-damaged follow two 'skiff recover'
comes_to "the pod is back, with its image and its volume" '^started started$' diary two writer

echo "-- an expired CA, without anonymous requests"
cut_power one && cut_power two
shift_clock $((11 * YEAR)) one two
power_on one && power_on two
recovers "the worker renews its certificate" \
    openssl x509 -in "$MACHINES/two/var/lib/kubelet/pki/kubelet-client-current.pem" -noout -checkend $((11 * YEAR))
finish
