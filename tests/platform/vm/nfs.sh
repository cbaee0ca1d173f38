#!/usr/bin/env bash
# tests/platform/vm/nfs.sh [STEP...]: part of `make test-vm`. NFS volumes on a Debian 13 that is also the NFS server, under two addresses. Dropping
# the packets for one of them makes a dead server.
#   STEP      only these of: boot mount outage recovery reset
#   DEBUG=1   opens a shell at the end, while the machine still runs
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/debian-13-nfs
PACKAGE=$image/skiff_1.0.0_amd64.deb
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-vm.txt tests/packages.txt && deploy/package/prepare skiff skiff-sandbox &&
        NO_BUILD=1 COMPRESSION=1 OUT=$image VERSION=1.0.0 deploy/package/build skiff &&
        tests/platform/vm/debian-image "$image" "$PACKAGE" nfs-kernel-server; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
export PATIENCE=${PATIENCE:-10} VM_MEMORY=1024
. tests/platform/vm/debian-machines.sh
ADDRESS=([node]=192.0.2.10)
NAS=127.0.0.2

# pod NAME VOLUME [MOUNT_FIELDS [COMMAND]]
pod() {
    k create -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {fsGroup: 4242}
  volumes: [{name: data, $2}]
  containers: [{name: c, image: $BUSYBOX, command: [sh, -c, '${4:-true}; exec sleep 9999'], volumeMounts: [{name: data, mountPath: /data, ${3:-}}]}]
YAML
}
claim() { echo "persistentVolumeClaim: {claimName: $1}"; }
manual_example() { sed -n '/^## NFS/,/^## CSI/p' docs/tasks/storage.md | sed -n '/^apiVersion/,/^  resources/p'; }
ready() { k wait --for=condition=Ready --timeout=$((20 * PATIENCE))s pod "$@" || { k events --types=Warning; return 1; }; }
delete_pods() { k delete --timeout=$((20 * PATIENCE))s pod "$@"; }
from_kubelet() { k get --request-timeout=30s --raw "/api/v1/nodes/node/proxy/$1"; }
shares() { on node 'find /srv -type f -exec md5sum {} + | sort'; }
cut_off() { on node "nft 'add table ip outage; add chain ip outage in { type filter hook input priority 0; }; add rule ip outage in ip daddr $NAS drop'"; }

step_boot() {
    choose_qemu
    switch_on node || return
    check "the machine boots" eventually 20 is_running_or_degraded node || return
    check "it exports two directories" on node "mkdir -m 777 /srv/media /srv/old && echo film | tee /srv/{media,old}/film &&
        echo '$NAS nas.example.com' >>/etc/hosts && printf '/srv/%s 127.0.0.0/8(rw,no_subtree_check)\n' media old >/etc/exports && exportfs -r" || return
    copy_to node "$PACKAGE" /tmp/skiff.deb
    check "the package is installed" on node dpkg --force-unsafe-io --install /tmp/skiff.deb || return
    { patient_settings && echo 'nodeRegistration: {kubeletExtraArgs: {volume-stats-agg-period: 10s}}'; } | on node 'cat >/tmp/skiff.yaml'
    on node 'mkdir -p /var/lib/skiff/images /etc/kubernetes/containerd.d'
    copy_to node build/images/busybox.tar /var/lib/skiff/images/busybox.tar
    on node 'cat >/etc/kubernetes/containerd.d/log.toml' <<<'plugins."io.containerd.grpc.v1.cri".max_container_log_line_size = 4242'
    check "skiff init" on node skiff init --config /tmp/skiff.yaml --disable ingress,dns || return
    check_output "containerd 1.7 has CDI, and a drop-in from before init" '^2$' on node "grep -cE 'enable_cdi = true|= 4242' /etc/kubernetes/containerd.toml"
    comes_to "an archive from before init is imported" "$BUSYBOX" on node cat /var/lib/skiff/containerd/skiff-imported-archives
    fetch_kubeconfig node
}

step_mount() {
    manual_example | k create -f - >/dev/null
    manual_example | sed 's/media/old/; s/4\.1/3, bg/' | k create -f - >/dev/null
    pod writer "$(claim media)" '' 'echo written >/data/new'
    pod part "$(claim old)" 'subPath: a/b' 'echo part >/data/new'
    pod reader "nfs: {server: $NAS, path: /srv/media, readOnly: true}"
    pod wrong "nfs: {server: $NAS, path: /srv/missing}"
    check "pods start with the manual's volume, with version 3 and a subPath, and with an inline volume" ready writer part reader || return
    check_output "mountOptions apply" ' /data nfs4 rw,noatime,vers=4.1' k exec writer -- cat /proc/mounts
    comes_to "one pod reads what another wrote" written k exec reader -- cat /data/new
    check_fails "readOnly applies" 'Read-only file system' k exec reader -- touch /data/film
    comes_to "a subPath is created although root is squashed" '^777 nobody part$' on node 'stat --printf "%a %U " /srv/old/a/b; cat /srv/old/a/b/new'
    check_empty "fsGroup changes no owner" on node find /srv -gid 4242
    comes_to "a wrong path is reported" 'FailedMount.*/srv/missing.*(No such file|denied)' k events --for pod/wrong
    comes_to "a claim has statistics" 'kubelet_volume_stats_capacity_bytes.*"media".* [1-9]' from_kubelet metrics
    content=$(shares)
    check "pods are deleted" delete_pods reader wrong
    check_equal "and the files stay" "$content" "$(shares)"
}

step_outage() {
    cut_off || return
    pod late "$(claim old)" 'subPath: a'
    pod other "nfs: {server: 127.0.0.1, path: /srv/media}"
    pod greedy 'emptyDir: {sizeLimit: 1Mi}' '' 'head -c 3000000 /dev/zero >/data/large'
    check "while a server is down, a pod starts with another" ready other
    comes_to "eviction works" Evicted k get pod greedy -o 'jsonpath={.status.reason}'
    check "the kubelet restarts" on node systemctl restart skiff-kubelet
    comes_to "it notices the outage" 'nas.example.com does not answer' on node journalctl -u skiff-kubelet
    check_output "statistics are served" '"writer"' from_kubelet stats/summary
    check_output "and metrics" 'volume_manager_total_volumes.*nfs' from_kubelet metrics
    check "a pod of the dead server is deleted" delete_pods part
    comes_to "a new one says why it waits" 'FailedMount.*(does not answer|timed out)' k events --for pod/late
}

step_recovery() {
    on node nft delete table ip outage
    check "it starts when the server returns" ready late
    check_output "and a running pod continues" film k exec writer -- cat /data/film
}

step_reset() {
    cut_off || return
    check "reset finishes with shares of a dead and a live server mounted" on node timeout $((20 * PATIENCE)) skiff reset --yes --delete-volumes
    check_lacks "nothing stays mounted" kubelet on node cat /proc/mounts
    check "the package is purged" on node dpkg --purge skiff
    check_equal "the shares have all their files" "$content" "$(shares)"
}

(($#)) || set -- boot mount outage recovery reset
run_steps "$@"
