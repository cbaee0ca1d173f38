#!/usr/bin/env bash
# Part of `make test-vm`: what the kubelet can only do with cgroup v2. worker-2 is a virtual machine with two CPUs and swap space.
# Tests LimitedSwap, NoSwap, the static CPU policy, and the statistics of swap and disks.
#   DEBUG=1   opens a shell at the end, while the machine still runs
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-vm.txt && make -s all && deploy/dependencies/tools && deploy/images/build && deploy/vm/image; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart
fi
. tests/tools/cluster.sh
. tests/tools/kubelet-flags.sh
export VM_HOSTS=worker-2 VM_CPUS=2 NO_BUILD=1 NO_DEMO=1
check "a cluster whose worker-2 is a virtual machine" deploy/up || finish || exit 1
test_namespace resources

# The pod fills 100 MB of memory when /tmp/fill appears, keeps them, and then creates /tmp/filled.
pod() { # name, resources
    kn apply -f - <<YAML && kn wait pod "$1" --for=condition=Ready --timeout=40s
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: worker-2
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  volumes: [{name: disk, emptyDir: {}}]
  containers:
  - name: c
    image: $BUSYBOX
    command: [sh, -c, 'until [ -e /tmp/fill ]; do sleep 1; done; dd if=/dev/zero bs=100M count=1 | { head -c 1 >/tmp/filled; sleep 10000; }']
    resources: {$2}
    volumeMounts: [{name: disk, mountPath: /disk}]
YAML
}
swap_limit() { kn exec "$1" -- cat /sys/fs/cgroup/memory.swap.max; }
meminfo() { echo $(($(on worker-2 grep "^$1:" /proc/meminfo | tr -dc 0-9) * 1024)); }
from_kubelet() { k get --raw "/api/v1/nodes/worker-2/proxy/$1"; }
metric() { from_kubelet "metrics/$1" | awk -v name="$2{" -v pod="pod=\"$3\"" 'index($1, name) == 1 && index($1, pod) && /container="c"/ {sum += $2} END {printf "%.0f\n", sum}'; }
metric_reaches() { [ "$(metric "$1" "$2" "$3")" -ge "$4" ]; } # endpoint, name, pod, value
swap_capacity() { k get node worker-2 -o 'jsonpath={.status.nodeInfo.swap.capacity}'; }
MI=1048576
BURSTABLE='requests: {memory: 48Mi}, limits: {memory: 80Mi}'

echo "-- LimitedSwap"
check_empty "a node without swap space reports none" swap_capacity
# The kernel kills a container at its limit rather than wait for a slow disk to take its pages. zram takes them at once.
check "it gets some" on worker-2 sh -ec 'modprobe zram; echo 2G >/sys/block/zram0/disksize; mkswap /dev/zram0; swapon /dev/zram0' ||
    finish || exit 1
check "the kubelet restarts" kubelet_flags worker-2 --swap-behavior=LimitedSwap --cpu-manager-policy=static --kube-reserved=cpu=100m
swap=$(meminfo SwapTotal)
check_equal "the Node reports its size" "$swap" "$(eventually_output 15 . swap_capacity)"
check "a Burstable pod starts" pod burstable "$BURSTABLE"
share=$((48 * MI * swap / $(meminfo MemTotal) / 4096 * 4096))
check_equal "it may use the share of swap that it requests of memory" "$share" "$(swap_limit burstable)"
check_equal "which a metric reports" "$share" "$(metric resource container_swap_limit_bytes burstable)"
kn exec burstable -- touch /tmp/fill
check "it holds more than its memory limit" eventually 20 kn exec burstable -- test -s /tmp/filled
check "the rest is in swap" eventually 15 metric_reaches resource container_swap_usage_bytes burstable $((20 * MI))
usage_and_rest() { from_kubelet stats/summary | jq '.pods[] | select(.podRef.name == "burstable").containers[0].swap | .swapUsageBytes + .swapAvailableBytes'; }
check_equal "the summary says how much is left" "$share" "$(usage_and_rest)"
top_swap() { kn top pod burstable --show-swap --no-headers | grep -E ' [2-6][0-9]Mi *$'; }
check "kubectl top shows it" eventually 15 top_swap
check_output "also for the node" ' [1-9][0-9]+Mi +[0-9]+% *$' k top node worker-2 --show-swap --no-headers
check "a BestEffort pod starts" pod sharing ''
check_equal "it may not swap" 0 "$(swap_limit sharing)"
check "a Guaranteed pod starts" pod guaranteed 'limits: {cpu: 1, memory: 80Mi}'
check_equal "nor may it" 0 "$(swap_limit guaranteed)"

echo "-- the static CPU policy"
cpus_of() { kn exec "$1" -- cat /sys/fs/cgroup/cpuset.cpus.effective; }
check_equal "the Guaranteed pod has the CPU that is not reserved" 1 "$(cpus_of guaranteed)"
check_equal "the others lose it" 0 "$(eventually_output 15 '^0$' cpus_of burstable)"
check_equal "without losing their swap" "$share" "$(swap_limit burstable)"
kn delete pod guaranteed >/dev/null
check_equal "and get it back" 0-1 "$(eventually_output 15 0-1 cpus_of sharing)"

echo "-- disks"
check "a container writes and reads 8 MB" kn exec sharing -- sh -c \
    'dd if=/dev/zero of=/disk/file bs=1M count=8 conv=fsync && dd if=/disk/file of=/dev/null bs=1M iflag=direct'
for direction in reads writes; do
    check "the bytes of its $direction are counted" eventually 15 metric_reaches cadvisor "container_fs_${direction}_bytes_total" sharing $((8 * MI))
    check "and their number" metric_reaches cadvisor "container_fs_${direction}_total" sharing 1
done
kn delete pod burstable sharing >/dev/null

echo "-- NoSwap"
check "the kubelet restarts" kubelet_flags worker-2 --swap-behavior=NoSwap
check "the same Burstable pod starts" pod burstable "$BURSTABLE"
check_equal "it may not swap" 0 "$(swap_limit burstable)"
kn exec burstable -- touch /tmp/fill
check "and is killed at its memory limit" kn wait pod burstable '--for=jsonpath={.status.containerStatuses[0].state.terminated.reason}=OOMKilled' --timeout=30s
check "the swap space is removed" on worker-2 swapoff /dev/zram0
has_no_swap() { [ "$(k get node worker-2 -o 'jsonpath={.metadata.name}{.status.nodeInfo.swap}')" = worker-2 ]; }
check "the Node no longer reports it" eventually 15 has_no_swap
[ -z "${DEBUG:-}" ] || bash -i
trap - EXIT
check "down" deploy/down
finish
