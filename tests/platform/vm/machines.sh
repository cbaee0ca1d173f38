#!/usr/bin/env bash
# The second part of `make test-vm`: three virtual machines, each control plane and worker, and no other host. They serve, one of them loses its
# power, the others go on, it comes back. The cluster stands beside any other. Emulated, all this takes 40 minutes.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
if [ "${1:-}" != apart ]; then
    # What may have to be fetched: where the cluster stands there is no way out.
    { deploy/install deploy/dependencies/packages-vm.txt && make -s all && deploy/dependencies/tools && deploy/images/build && deploy/vm/image; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart
fi
. tests/tools/cluster.sh
export HOSTS=vm NO_BUILD=1
VMS=(vm-1 vm-2 vm-3)
check_output "three virtual machines are a cluster, whose demo answers" 'Hello from' deploy/up || finish || exit 1
kernels() { k get nodes -o 'jsonpath={range .items[*]}{.status.nodeInfo.kernelVersion}{"\n"}{end}' | grep -c cloud-amd64; }
check_equal "each has a kernel of its own" 3 "$(kernels)"
ready() { k get node "$1" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'; }
is_ready() { [ "$(ready "$1")" = True ]; }
not_ready() { [ "$(ready "$1")" = Unknown ]; }
test_namespace machines
web web 0 >/dev/null
kn patch deployment web -p '{"spec":{"template":{"spec":{"topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"kubernetes.io/hostname",
    "whenUnsatisfiable":"DoNotSchedule","labelSelector":{"matchLabels":{"app":"web"}}}]}}}}' >/dev/null
kn scale deployment web --replicas=3 >/dev/null
check "a pod on each" kn rollout status deployment/web --timeout=300s
pod_on() { pods_path app=web "{.items[?(@.spec.nodeName==\"$1\")].metadata.name}"; }
answering() { kn exec "$(pod_on "$1")" -- sh -c 'for _ in $(seq 20); do timeout 10 wget -qO- http://web/cgi-bin/who; done' | grep ^web- | sort -u | wc -l; }
all_answer() { [ "$(answering "$1")" = 3 ]; }
for host in "${VMS[@]}"; do
    check "from the pod on $host the Service leads to all three" eventually 90 all_answer "$host"
done

leader_ip() { # the machines' network is not this one's
    local pki=build/cluster/hosts/vm-1/etc/kubernetes/pki
    ip netns exec skiff etcdctl --endpoints=https://10.89.0.11:2379 --cacert=$pki/etcd-ca.crt --cert=$pki/apiserver-etcd-client.crt \
        --key=$pki/apiserver-etcd-client.key --dial-timeout=20s --command-timeout=20s endpoint status --cluster 2>/dev/null | awk -F', ' '$5 == "true" {gsub(/https:\/\/|:.*/, "", $1); print $1; exit}'
}
ip=$(eventually_output 60 . leader_ip)
check_output "the store has a leader" '^10\.' echo "$ip" || finish || exit 1
victim=vm-${ip##*.1}
read -ra others <<<"${VMS[*]/$victim/}"
echo "-- $victim, which leads the store, loses its power"
deploy/host-stop --power-off "$victim"
written() { kn create configmap after --from-literal=a=b || kn get configmap after; }
check "writes go on" eventually 120 written
for host in "${others[@]}"; do
    check "$host is ready" eventually 60 is_ready "$host"
done
check "it is seen that $victim is gone" eventually 600 not_ready "$victim"
check "it is switched on again" deploy/host-start "$victim"
check "and ready" eventually 300 is_ready "$victim"
check "with its pod" eventually 300 all_answer "$victim"
finish
