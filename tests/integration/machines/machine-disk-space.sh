#!/usr/bin/env bash
# Large disks run pods until 5 GiB are left, small ones until Kubernetes' percentages are, and a shortage is named.
# A machine whose disk has lost the state file's content can still be reset.
# suite: tier=ci seconds=17 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
status_lines() { on one skiff status || true; }
resize() { on one mount -o "remount,size=$2" "$1"; }

prepare_machines
new_machine one 192.0.2.10
cat >"$MACHINES/one/root/skiff.yaml" <<'YAML'
containerd: {root: /images/not/there/yet}
nodeRegistration:
  kubeletExtraArgs: {housekeeping-interval: 1s, eviction-pressure-transition-period: 1s}
YAML
init() { on one skiff init --config /root/skiff.yaml --disable ingress --timeout $((40 * PATIENCE))s "$@"; }
for directory in /images /var/lib/kubelet; do on one mount -t tmpfs -o size=40M,X-mount.mkdir none $directory; done
on one fallocate -l 36M /images/films

check_output "small disks get Kubernetes' thresholds" 'nodefs.available<10%.*imagefs.available<15%' init --dry-run
check_output "init warns about one that is below" '\[Disk\] /images/not/there/yet has 4 MB free, and pods are evicted below' init --dry-run
resize /images 1000G
check_output "each disk has its own threshold" 'nodefs.available<10%.*imagefs.available<5Gi' init --dry-run
resize /var/lib/kubelet 1000G
check "init succeeds" init || { finish; exit; }
check_output "pods may use all but 5 GiB of a large disk" "^(995Gi|$((995 << 20))Ki|$((995 << 30)))\$" \
    k get node one -o 'jsonpath={.status.allocatable.ephemeral-storage}'

resize /var/lib/kubelet 40M
on one fallocate -l 37M /var/lib/kubelet/films
comes_to "status names the node under pressure" '^PROBLEM +nodes +DiskPressure on one,' status_lines
check_output "and the disk" '^PROBLEM +disk +/var/lib/kubelet has [0-3] MB free' status_lines
resize /var/lib/kubelet 1000G
check "with room again, it finds nothing wrong" eventually 30 on one skiff status

on one sh -ec 'truncate -s 20 /etc/kubernetes/skiff-state.json; echo keep | install -D /dev/stdin /var/lib/skiff/volumes/data/file'
check_fails "with a damaged state file, reset still asks first" 'add --yes' on one skiff reset
check_output "and then says that it assumes the default settings" 'default settings are assumed' on one skiff reset --yes
check "the state file, the CA's key and the store are deleted" on one sh -ec \
    'for path in /etc/kubernetes/skiff-state.json /etc/kubernetes/pki/ca.key /var/lib/etcd-lite/data/member; do test ! -e $path; done'
check_empty "no service of Skiff runs" on one systemctl list-units --no-legend --state=active 'skiff-*.service'
check "volumes and the user's files are kept" on one ls /var/lib/skiff/volumes/data/file /images/films
finish
