#!/usr/bin/env bash
# The kubelet with a CSI driver (csi/driver.py) that is slow or fails: the order and the arguments of its calls, what is
# repeated, what survives a restart, and expansion.
# suite: tier=ci seconds=42 needs=cluster covers=kubelet
# shellcheck source=/dev/null
. "$(dirname "$0")/../tools/cluster.sh"
# shellcheck source=/dev/null
. tests/tools/volumes.sh
test_namespace e2e-csi-faults
WORK=$(mktemp -d)
DRIVER=faults.e2e.skiff.dev DATA=/var/lib/skiff/e2e-csi-faults
protoc --proto_path=. --python_out="$WORK" kubelet/csi/csi.proto kubelet/csi/registration.proto

start_driver() {
    # shellcheck disable=SC2016
    on worker-1 env PYTHONPATH="$WORK" setsid sh -c 'echo $$ >"$0/pid"; exec "$@"' "$DATA" /usr/bin/python3 -B \
        "$PWD/tests/e2e/csi/driver.py" $DRIVER worker-1 /var/lib/kubelet $DATA $DATA/calls >>"$WORK/driver.log" 2>&1 </dev/null &
}
signal_driver() { on worker-1 kill "-$1" "$(on worker-1 cat $DATA/pid)"; }
cleanup() {
    on worker-1 sh -c "rm -f $DATA/*.Node*"
    kn delete pods --all --timeout=30s
    signal_driver TERM
    k delete ns "$NS" --wait=false
    k delete pv,csidriver,storageclass -l "e2e=$NS" --wait=false
    on worker-1 rm -rf --one-file-system $DATA /var/lib/kubelet/plugins/$DRIVER
    rm -rf "$WORK"
} >/dev/null 2>&1
trap cleanup EXIT

order() { on worker-1 tee "$DATA/$1" <<<"$2" >/dev/null; } # FILE CONTENT, see driver.py
allow() { on worker-1 rm "$DATA/$1"; }
# calls VOLUME [JQ]: one line for each call, without those for statistics.
calls() { on worker-1 jq -r "select(.volumeId == \"$1\" and .method != \"NodeGetVolumeStats\") | ${2:-.method}" $DATA/calls; }
sequence() { calls "$1" | sed 's/^Node//; s/Volume$//' | uniq | xargs; }
count() { calls "$1" | grep -c "^Node$2Volume"; }
claim() { bound_claim "$1" "csi: {driver: $DRIVER, volumeHandle: ${3:-$1}}" "${2:-}"; }
staged() { on worker-1 find /var/lib/kubelet/plugins/kubernetes.io/csi/$DRIVER -mindepth 2 -maxdepth 2 -name vol_data.json -exec cat {} +; }
mode() { calls "$1" '.volumeCapability.accessMode.mode // empty' | sort -u | xargs; }
GROUP='securityContext: {runAsUser: 1000, fsGroup: 2000}'

echo "-- registration"
on worker-1 mkdir -p $DATA
order starting ''
start_driver
comes_to "a driver that is still starting is asked for its node" NodeGetInfo on worker-1 cat $DATA/calls
allow starting
node_id() { k get csinode worker-1 -o jsonpath="{.spec.drivers[?(@.name==\"$DRIVER\")].nodeID}"; }
comes_to "and registers once it answers" '^id-worker-1$' node_id
volume_pod unknown "csi: {driver: $DRIVER}"
comes_to "an inline volume needs a CSIDriver object" 'FailedMount .*"Ephemeral" not supported .*no CSIDriver object' pod_events unknown
check_lacks "the driver hears nothing of it" Volume on worker-1 cat $DATA/calls
kn delete pod unknown >/dev/null
k create -f - >/dev/null <<YAML
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: $DRIVER, labels: {e2e: $NS}}
spec: {attachRequired: false, podInfoOnMount: true, fsGroupPolicy: File, volumeLifecycleModes: [Persistent, Ephemeral]}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: $NS, labels: {e2e: $NS}}
provisioner: $DRIVER
allowVolumeExpansion: true
YAML

echo "-- what the driver is told"
claim mixed 'ReadWriteOnce, ReadOnlyMany'
claim single ReadWriteOncePod
claim alias ReadWriteOncePod single
claim shared ReadWriteMany
for name in mixed single shared; do volume_pod $name $name; done
check "pods with volumes of each access mode run" pods_ready mixed single shared
check_equal "a volume's first access mode counts" SINGLE_NODE_MULTI_WRITER "$(mode mixed)"
check_equal "ReadWriteOncePod is a single writer" SINGLE_NODE_SINGLE_WRITER "$(mode single)"
check_equal "ReadWriteMany is many writers" MULTI_NODE_MULTI_WRITER "$(mode shared)"
check_output "podInfoOnMount says that the volume is not ephemeral" '^false$' calls mixed '.volumeContext["csi.storage.k8s.io/ephemeral"]'
volume_pod second single
volume_pod third alias
comes_to "a second pod cannot have a ReadWriteOncePod volume" 'FailedMount .*ReadWriteOncePod' pod_events second
comes_to "nor the same disk through another PersistentVolume" 'FailedMount .*ReadWriteOncePod' pod_events third
check_equal "the volume was published once" 1 "$(count single Publish)"
kn delete pod third single >/dev/null
check "the second pod gets it after the first" pods_ready second

echo "-- failed calls"
for name in half refused stuck; do claim $name; done
order half.NodePublishVolume 'late DEADLINE_EXCEEDED'
for method in Stage Unstage; do order refused.Node${method}Volume NOT_FOUND; done
volume_pod half half "$GROUP"
volume_pod refused refused
volume_pod stuck stuck
comes_to "a publish that mounted and then failed is repeated" '^([2-9]|[1-9][0-9])$' count half Publish
check_equal "without staging again" 1 "$(count half Stage)"
check "the kubelet restarts" restart_kubelet order mixed.NodePublishVolume UNAVAILABLE
comes_to "and stages and publishes again" '^Stage Publish Stage Publish$' sequence half
check_output "the pod still waits" waiting pod_state half
allow half.NodePublishVolume
check "it starts when the call succeeds" pods_ready half
check_output "with fsGroup applied" '^2000$' kn exec half -- stat -c %g /data
comes_to "a running pod's volume is confirmed after the restart" '^Stage Publish Stage Publish$' sequence mixed
kn exec mixed -- touch /data/mine /tmp/exit
comes_to "if that fails, its container can still restart" '^1 .*running' pod_state mixed
check "with its data" kn exec mixed -- test -e /data/mine
comes_to "a volume that the driver does not know is reported" 'FailedMount .*NotFound' pod_events refused
check "its pod can be deleted" patiently kn delete pod refused --timeout=20s
check_lacks "nothing was unpublished that was never published" Unpublish calls refused
check "and the kubelet forgets it" eventually 20 lacks '"refused"' staged

order stuck.NodeUnstageVolume INTERNAL
pods_ready stuck >/dev/null
check "a pod goes although its volume cannot be unstaged" patiently kn delete pod stuck --timeout=20s
check "the kubelet restarts again" restart_kubelet allow mixed.NodePublishVolume
tries=$(count stuck Unstage)
is_retried() { (($(count stuck Unstage) > tries)); }
check "it tries to unstage without a pod" eventually 30 is_retried
check_output "the volume stays staged meanwhile" stuck staged
allow stuck.NodeUnstageVolume

echo "-- one operation at a time"
order half.NodeUnstageVolume hold
kn delete pod half --wait=false >/dev/null
comes_to "a volume is being unstaged" 'Unstage$' sequence half
volume_pod successor half
volume_pod sharing shared
check "other volumes are mounted meanwhile" pods_ready sharing
check_output "the next pod of that volume waits" 'Unpublish Unstage$' sequence half
allow half.NodeUnstageVolume
check "and runs afterwards" pods_ready successor
check_output "on a volume that was staged again" 'Unpublish Unstage Stage Publish$' sequence half
order shared.NodeUnpublishVolume hold
kn delete pod shared sharing --wait=false >/dev/null
comes_to "two pods of one volume are deleted at once" 'Unpublish$' sequence shared
allow shared.NodeUnpublishVolume
comes_to "the last one unstages it" 'Publish Unpublish Unstage$' sequence shared

echo "-- expansion"
resize_status() { kn get pvc "$1" -o json | jq -r '.status | [.capacity.storage, .allocatedResourceStatuses.storage // empty, (.conditions[]?.type | select(. != "Unused"))] | join(" ")'; }
# What a resizer does after it has enlarged the disk.
enlarge() { # CLAIM SIZE
    kn patch pvc "$1" -p "{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"$2\"}}}}"
    kn patch pvc "$1" --subresource=status -p "{\"status\":{\"allocatedResources\":{\"storage\":\"$2\"},
        \"allocatedResourceStatuses\":{\"storage\":\"NodeResizePending\"},\"conditions\":[{\"type\":\"FileSystemResizePending\",\"status\":\"True\"}]}}"
    k patch pv "$NS-$1" -p "{\"spec\":{\"capacity\":{\"storage\":\"$2\"}}}"
} >/dev/null
after_sync() { sync_pod "$1" && "${@:2}"; }
claim many ReadWriteMany
volume_pod many many
pods_ready many >/dev/null
enlarge half 2Gi
order mixed.NodeExpandVolume OUT_OF_RANGE
enlarge mixed 2Gi
order single.NodeExpandVolume FAILED_PRECONDITION
enlarge single 2Gi
k patch pv "$NS-many" -p '{"spec":{"capacity":{"storage":"2Gi"}}}' >/dev/null
kn patch pvc many --subresource=status -p '{"status":{"capacity":{"storage":"2Gi"}}}' >/dev/null
comes_to "an expansion leaves nothing pending" '^2Gi$' after_sync successor resize_status half
comes_to "a size that cannot be reached is infeasible" '^1Gi NodeResizeInfeasible .*NodeResizeError' after_sync mixed resize_status mixed
comes_to "a volume that cannot grow while in use says so" '^1Gi NodeResizeInProgress .*NodeResizeError' after_sync second resize_status single
comes_to "a ReadWriteMany volume grows on each node" '^1$' after_sync many count many Expand
enlarge half 3Gi
allow mixed.NodeExpandVolume
enlarge mixed 3Gi
comes_to "a volume can be expanded again" '^3Gi$' after_sync successor resize_status half
comes_to "also after a failure" '^3Gi$' after_sync mixed resize_status mixed
check_equal "each size is asked for once" '2147483648 3221225472' "$(calls half '.capacityRange.requiredBytes // empty' | xargs)"
check_equal "the volume in use was not tried again" 1 "$(count single Expand)"

echo "-- a mount that has gone"
order many.NodePublishVolume UNAVAILABLE
on worker-1 umount "$(pod_directory many)/volumes/kubernetes.io~csi/$NS-many/mount"
kn exec many -- touch /data/mine /tmp/exit
comes_to "no container starts on the empty directory" 'CreateContainerConfigError' pod_state many
allow many.NodePublishVolume
comes_to "it starts when the volume is published again" '^1 .*running' after_sync many pod_state many
check "and has its data" kn exec many -- test -e /data/mine

echo "-- the records of 1.37.0-skiff.6, and a driver without SINGLE_NODE_MULTI_WRITER"
volume_pod inline "csi: {driver: $DRIVER}" "$GROUP"
pods_ready inline >/dev/null
dir=$(pod_directory inline)/volumes/kubernetes.io~csi/v
on worker-1 touch "$dir/mount/of-root"
on worker-1 chgrp 0 "$dir/mount/of-root"
downgrade() {
    # shellcheck disable=SC2016
    on worker-1 sh -c 'for file in $(grep -l "$0" /var/lib/kubelet/pods/*/volumes/*~csi/*/vol_data.json /var/lib/kubelet/plugins/kubernetes.io/csi/*/*/vol_data.json); do
        old=$(jq -c "{driverName, volumeHandle, specVolID, volumeLifecycleMode}" "$file") && echo "$old" >"$file"; done
        sed -i "s/\"csi-[0-9a-f]*\"/\"csi-earlier\"/" "$1/vol_data.json"; rm -r /var/lib/kubelet/pods/*/bound-volumes' $DRIVER "$dir"
}
before=$(restarts)
check "the kubelet starts on them" restart_kubelet downgrade
comes_to "an inline volume keeps its handle" '^Publish$' sequence csi-earlier
check_output "its files keep their group" '^0$' on worker-1 stat -c %g "$dir/mount/of-root"
check_equal "no container has restarted" "$before" "$(restarts)"
signal_driver KILL
order old ''
order node-id moved
start_driver
comes_to "a driver may come back with another node ID" '^moved$' node_id
claim plain ReadWriteOncePod
volume_pod plain plain
check "a pod runs with the older driver" pods_ready plain
check_equal "which is told an access mode that it knows" SINGLE_NODE_WRITER "$(mode plain)"

check "all pods can be deleted" patiently kn delete pods --all --timeout=30s
check "no volume stays staged" eventually 30 lacks $DRIVER staged
check_lacks "nothing stays mounted" "$DRIVER|$NS" on worker-1 cat /proc/self/mounts
check_lacks "no two calls for one volume overlapped" Overlap on worker-1 cat $DATA/calls
finish
