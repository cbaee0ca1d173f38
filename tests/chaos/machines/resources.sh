# shellcheck shell=bash
# A cluster of one machine runs out of memory and disk space, boots without a network, and shuts down.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
start_machines one=192.0.2.10
root=$MACHINES/one
small_disk() {
    cut_power one && truncate -s 1500M "$MACHINES/disk" && mkfs.ext4 -q -m 0 -d "$root/var/lib" "$MACHINES/disk" &&
        mount -o loop "$MACHINES/disk" "$root/var/lib" && power_on one
}
check "the machine gets a small disk" small_disk
# The machine sees the memory of the one that runs the test, so all but 400 MiB are reserved.
awk '$1 == "MemTotal:" {print "nodeRegistration: {kubeletExtraArgs: {system-reserved: memory=" int($2 / 1024) - 384 - 400 "Mi}}"}' /proc/meminfo >"$root/root/skiff.yaml"
check "init" on one skiff init --config /root/skiff.yaml
import_busybox one >/dev/null && deploy_application >/dev/null
recovers "the cluster works" follows one
main_pids() { on one systemctl show -P MainPID skiff-{apiserver,controller-manager,scheduler,kubelet,containerd} | xargs; }
pids=$(main_pids)
hog() { k run "$1" --image="$BUSYBOX" --overrides='{"spec": {"containers": [{"name": "hog", "image": "'$BUSYBOX'", "command": ["sh", "-c", "'"$2"'"],
    "volumeMounts": [{"name": "scratch", "mountPath": "/scratch"}]}], "volumes": [{"name": "scratch", "emptyDir": {}}]}}' >/dev/null; }
is_evicted() { k get pod "$1" -o 'jsonpath={.status.reason} {.status.message}' | grep "^Evicted .*low on resource: $2"; }
has_no_taint() { expect "the taints" "" "$(k get node one -o 'jsonpath={.spec.taints}' 2>&1)"; }

hog memory 'dd if=/dev/zero bs=330M count=1 | sleep infinity'
recovers "a pod that takes the memory is evicted" is_evicted memory memory
hog_is_gone() { has_no_taint && follows one; }
recovers "and the node recovers" hog_is_gone

hog disk 'while :; do cat /dev/zero >>/scratch/file; sleep 1; done'
recovers "a pod that fills the disk is evicted" is_evicted disk ephemeral-storage
recovers "and the node recovers" hog_is_gone

on one sh -c 'cat /dev/zero >/var/lib/filler' 2>/dev/null
has_no_web() { prints_nothing pod_field web one .metadata.name; }
recovers "a disk that something else has filled evicts the application" has_no_web
head -c 500000 /dev/urandom | base64 >"$root/root/large"
write_megabytes() { for i in $(seq 15); do k create configmap "large-$RANDOM-$i" --from-file /root/large || return; done; }
recovers "the API still takes writes" write_megabytes
rm "$root/var/lib/filler"
recovers "the application is back when there is room, with its imported image" hog_is_gone
has_reserve() { [ "$(stat -c %s "$root/var/lib/skiff/reserved-space")" -ge $((64 << 20)) ]; }
recovers "and so is the reserve" has_reserve
check_equal "the control plane was not restarted" "$pids" "$(main_pids)"

on one systemctl --no-block poweroff
recovers "the machine shuts down although its containers ignore SIGTERM" is_off one
boot_at one ""
answers_locally() { on one curl -sf --max-time 2 198.18.0.1 && k logs daemonset/web; }
recovers "after a boot without a network, the application answers on the machine itself" answers_locally
connect one 192.0.2.11
recovers "and at the address that it gets later" eval 'follows one && page 192.0.2.11 && serves one'
shows_address() { k get ingress web -o 'jsonpath={.status.loadBalancer.ingress[*].ip}' | grep -x 192.0.2.11; }
recovers "which the Ingress shows" shows_address
finish
