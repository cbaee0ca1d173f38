#!/usr/bin/env bash
# The kubelet gives a pod its own data and no other, and destroys none: sub-paths, replaced claims, node affinity, local
# directories and devices, and the directories of local-path volumes.
# suite: tier=ci seconds=63 needs=cluster covers=kubelet,addons/local-path-provisioner
# shellcheck source=/dev/null
. "$(dirname "$0")/../tools/cluster.sh"
# shellcheck source=/dev/null
. tests/tools/volumes.sh
test_namespace e2e-volume-data
DATA=/var/lib/skiff/e2e-volume-data VOLUMES=/var/lib/skiff/volumes
devices=()
cleanup() {
    kn delete pods --all --timeout=30s
    k delete ns "$NS" --wait=false
    k delete pv -l "e2e=$NS" --wait=false
    on worker-1 umount $DATA/outer/disk $DATA
    for device in "${devices[@]}"; do on worker-1 losetup -d "$device"; done
    for host in "${WORKERS[@]}"; do on "$host" rm -rf --one-file-system $DATA; done
    on worker-1 rm -rf $VOLUMES/pvc-e2e-foreign
    on worker-1 sed -i "\\|^$DATA|d" /var/lib/kubelet/volume-disks
} >/dev/null 2>&1
trap cleanup EXIT
AFFINITY='nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [worker-1]}]}]}}'
local_claim() { bound_claim "$1" "local: {path: $2}, $AFFINITY" "${@:3}"; } # NAME PATH [ACCESS MODES] [METADATA]
as_group() { echo "securityContext: {runAsUser: $1, fsGroup: $1}"; }
# As on a machine with systemd, where every mount is shared.
on worker-1 sh -ec "mkdir -p $DATA; mount --bind $DATA $DATA; mount --make-shared $DATA; cd $DATA
    mkdir -p tenants/a old new group single outer/disk; echo old >old/name; echo new >new/name
    mount -t tmpfs disk outer/disk; touch outer/disk/precious"
on worker-2 mkdir -p $DATA/old

echo "-- subPathExpr"
TENANT="env: [{name: TENANT, valueFrom: {fieldRef: {fieldPath: \"metadata.labels['tenant']\"}}}]"
# shellcheck disable=SC2016
volume_pod empty "hostPath: {path: $DATA/tenants}" '' 'subPathExpr: $(TENANT)' "$TENANT"
# shellcheck disable=SC2016
volume_pod unset "hostPath: {path: $DATA/tenants}" '' 'subPathExpr: $(ZONE)/$(APP)/$(ZONE)'
comes_to "an empty variable keeps the container from starting" '"missing value for TENANT".*CreateContainerConfigError' pod_state empty
comes_to "so do undefined ones" '"missing value for APP, ZONE"' pod_state unset
check_equal "no directory was made for them" a "$(on worker-1 ls $DATA/tenants)"

echo "-- claims that change"
local_claim swap $DATA/old
volume_pod first swap
NODE=worker-2 volume_pod elsewhere swap
check "a pod has its claim's volume" pods_ready first
comes_to "a pod on another node does not get the same path there" 'FailedMount .*NodeAffinity check failed' pod_events elsewhere
kn delete pod elsewhere empty unset >/dev/null
force_delete pvc/swap
force_delete "pv/$NS-swap"
local_claim swap $DATA/new
volume_pod second swap
check "a pod of a new claim of the same name runs" pods_ready second
check_output "with the new claim's data" '^new$' kn exec second -- cat /data/name
check "the kubelet restarts" restart_kubelet
kn exec first -- touch /tmp/exit
comes_to "the first pod's container restarts although its claim is gone" '^1 .*running' pod_state first
check_output "and keeps its own data" '^old$' kn exec first -- cat /data/name

echo "-- several pods on a local volume"
local_claim group $DATA/group '' 'annotations: {pv.beta.kubernetes.io/gid: "4242"}'
local_claim single $DATA/single ReadWriteOncePod
local_claim outer $DATA/outer
volume_pod owner group "$(as_group 1000)"
volume_pod only single
volume_pod outer outer
check "the first pods run" pods_ready owner only outer
check_output "the volume's gid annotation is a supplemental group" '\b4242\b' kn exec owner -- id -G
volume_pod backup group "$(as_group 2000)"
volume_pod intruder single
check "a pod with another fsGroup runs" pods_ready backup
check "the first pod can still write" kn exec owner -- touch /data/file
comes_to "the second is warned" 'AlreadyMountedVolume The requested fsGroup is 2000, but .* has GID 1000' pod_events backup
comes_to "ReadWriteOncePod keeps a second pod out" 'FailedMount .*ReadWriteOncePod' pod_events intruder
check "a pod sees a disk that is mounted inside its volume" kn exec outer -- test -e /data/disk/precious
check "the pod can be deleted" patiently kn delete pod outer --timeout=20s
check "and that disk stays mounted" on worker-1 test -e $DATA/outer/disk/precious

echo "-- block devices with volumeMode Filesystem"
for name in blank foreign untouched; do
    on worker-1 truncate -s 16M $DATA/$name.img
    [[ $name != foreign ]] || on worker-1 mkswap -q $DATA/$name.img 2>/dev/null
    devices+=("$(on worker-1 losetup -f --show $DATA/$name.img)")
    local_claim $name "${devices[-1]}"
done
sums() { on worker-1 sha256sum $DATA/foreign.img $DATA/untouched.img; }
before=$(sums)
volume_pod writer blank "$(as_group 1000)"
volume_pod foreign foreign
volume_pod untouched 'persistentVolumeClaim: {claimName: untouched, readOnly: true}'
check "a blank device is formatted and mounted" pods_ready writer
check "its pod can write" kn exec writer -- touch /data/kept
volume_pod reader 'persistentVolumeClaim: {claimName: blank, readOnly: true}'
check "a second pod shares it" pods_ready reader
check_fails "read-only" 'Read-only file system' kn exec reader -- rm /data/kept
kn delete pod writer reader >/dev/null
check_lacks "it is unmounted after the last pod" "^${devices[0]} " on worker-1 cat /proc/self/mounts
volume_pod again blank
comes_to "a device with other content is refused" 'FailedMount .*mount: ' pod_events foreign
comes_to "so is a blank one that is read-only" 'FailedMount .*cannot mount unformatted disk' pod_events untouched
check_equal "neither was written to" "$before" "$(sums)"
check "a later pod runs" pods_ready again
check "and finds the data" kn exec again -- test -e /data/kept
on worker-1 sh -ec "truncate -s 64M $DATA/blank.img; losetup -c ${devices[0]}"
k patch pv "$(kn get pvc blank -o jsonpath='{.spec.volumeName}')" -p '{"spec": {"capacity": {"storage": "2Gi"}}}' >/dev/null
kn annotate pod again sync=now >/dev/null
if on worker-1 setpriv --dump --dump | grep -q '^Capability bounding set:.*sys_resource'; then
    comes_to "the file system grows with its device and volume" FileSystemResizeSuccessful pod_events again
    check_output "under the running pod" ' [56][0-9]{4} .* /data$' kn exec again -- df -k /data
else
    comes_to "without CAP_SYS_RESOURCE, the pod is told why ext4 cannot grow" 'resize2fs: Permission denied' pod_events again
fi

echo "-- local-path directories"
on worker-1 sh -c "mkdir -p $VOLUMES/pvc-e2e-foreign && chmod 755 $VOLUMES"
kn create -f - >/dev/null <<YAML
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: dynamic, annotations: {volume.kubernetes.io/selected-node: worker-1}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
YAML
volume_pod dynamic dynamic 'securityContext: {runAsUser: 1234}'
check "a pod that is not root runs" pods_ready dynamic
check "and writes to its volume" kn exec dynamic -- touch /data/secret
volume=$(kn get pvc dynamic -o jsonpath='{.spec.volumeName}')
as_other_user() { on worker-1 setpriv --reuid=1234 --regid=1234 --clear-groups "$@"; }
check_fails "other users of the node cannot see it" 'Permission denied' as_other_user ls "$VOLUMES/$volume"
uid=$(kn get pod dynamic -o jsonpath='{.metadata.uid}')
check_fails "nor the pod's other volumes" 'Permission denied' as_other_user ls "/var/lib/kubelet/pods/$uid/volumes"
check_fails "nor its log" 'Permission denied' as_other_user cat "$(on worker-1 sh -c "ls /var/log/pods/*_$uid/*/0.log")"
on worker-1 chmod 755 $VOLUMES
check "volumes that an earlier release left open are closed" eventually 40 fails_with 'Permission denied' as_other_user ls "$VOLUMES/$volume"
local_claim rescue "$VOLUMES/$volume"
volume_pod rescue rescue
check "a pod has the same directory through a volume of its own" pods_ready rescue
kn delete pod/dynamic pvc/dynamic >/dev/null
comes_to "the provisioned volume is released" Released k get pv "$volume" -o jsonpath='{.status.phase}'
# A volume that is deleted later shows that the kubelet has looked at all directories since.
kn create -f - >/dev/null <<YAML
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: later, annotations: {volume.kubernetes.io/selected-node: worker-1}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
YAML
volume_pod later later
pods_ready later >/dev/null
later=$(kn get pvc later -o jsonpath='{.spec.volumeName}')
kn delete pod/later pvc/later >/dev/null
check "another released volume is deleted" eventually 40 not_found k get pv "$later"
check "the directory that a pod still has is kept" kn exec rescue -- test -e /data/secret
check "so is one that no volume names" on worker-1 test -d $VOLUMES/pvc-e2e-foreign
kn delete pod rescue >/dev/null
check "the first goes after its last pod" eventually 40 on worker-1 test ! -e "$VOLUMES/$volume"
finish
