#!/usr/bin/env bash
# A machine with systemd shuts down with pods, has virtual addresses, and gets a worker whose disk is copied. `make chaos` has more.
# suite: tier=full seconds=74 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
start_machines one=192.0.2.10 two=192.0.2.20
must "init" on one skiff init --disable ingress
import_busybox one >/dev/null
environment_of() { on one sh -c "tr '\\0' '\\n' </proc/\$(systemctl show --property=MainPID --value skiff-$1)/environ"; }
check_output "the kubelet starts with small thread caches" 'GLIBC_TUNABLES=glibc.malloc.tcache_max' environment_of kubelet
check_lacks "containerd, which starts the containers, does not" GLIBC_TUNABLES environment_of containerd

echo "-- shutdown"
# The unit's own timeout is shorter than the pod needs, so that the kubelet has to extend it.
printf '[Service]\nTimeoutStopSec=10\n' | install -D -m 644 /dev/stdin "$MACHINES/one/etc/systemd/system/skiff-kubelet.service.d/short.conf"
on one systemctl daemon-reload
must "a pod that needs 12 seconds to stop" start_pod slow one Always 12
must "and one that cannot restart" start_pod once one Never 0
on one systemctl restart skiff-kubelet
recovers "the kubelet is restarted" k exec slow -- true
check_output "which stops no pod" '^started$' diary one slow
on one systemctl poweroff
recovers "the machine powers off" is_off one
check_output "after the hook and the pod's own work" '^started preStop flushed$' diary one slow
shift_clock "$DAY" one
power_on one
comes_to "the pod is back a day later" '^started preStop flushed started$' diary one slow
recovers "and ready" k wait pod/slow --for=condition=Ready --timeout=2s
check_empty "it is not being evicted" k get pod slow -o 'jsonpath={.metadata.deletionTimestamp}'
check_output "the other has exited with 0, and says why it was ended" '^Succeeded TerminationByKubelet$' \
    k get pod once -o 'jsonpath={.status.phase} {.status.conditions[?(@.type=="DisruptionTarget")].reason}'
shift_clock 0 one

echo "-- virtual addresses"
must "a worker joins" join_cluster two
ip netns exec two sysctl -qw net.ipv4.conf.eth0.promote_secondaries=1
ip -n two address add 192.0.2.100/32 dev eth0
ip -n two address add 192.0.2.101/24 dev eth0
recovers "its agent sees two more addresses" grep 192.0.2.101 "$MACHINES/two/etc/kubernetes/skiff-state.json"
ip -n two address delete 192.0.2.20/24 dev eth0
recovers "without its own address, it waits" on two grep 'has lost the address 192.0.2.20' /run/skiff/agent-problems
ip -n two address add 192.0.2.102/24 dev eth0
recovers "it takes one that it has not seen before" node_is_at two 192.0.2.102
ip -n two address add 192.0.2.20/24 dev eth0
recovers "and returns when its own is back" node_is_at two 192.0.2.20

echo "-- a copied disk"
must "the worker runs a pod" start_pod web two Always 0
copy_machine two copy 192.0.2.30
power_on two
comes_to "also after a boot" '^started started$' diary two web
power_on copy
recovers "the copy says what it is" is_duplicate copy
check_fails "it cannot take the original out of the cluster" 'copy of the disk' on copy skiff leave --yes
check_fails "or take its place" 'is still the node two' on copy skiff upgrade --take-over
check_output "it has not started the pod" '^started$' diary copy web
check "the Node has stayed" node_is_at two 192.0.2.20
must "the copy is reset" on copy skiff reset --yes
check "and joins under its own name" on copy sh -c "$(on one skiff token create) --node-name copy"
finish
