#!/usr/bin/env bash
# Volumes of a CSI driver (csi/driver.py, on worker-1): registration, staging and publishing, volumes inline in pods, what
# happens when kubelet or driver are killed meanwhile, and that nothing stays behind.
# suite: tier=full seconds=62 needs=cluster covers=kubelet
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/kubelet-flags.sh
test_namespace e2e-csi
WORK=$(mktemp -d)
DRIVER=csi.e2e.skiff.dev
DATA=/var/lib/skiff/e2e-csi
LOG=$DATA/calls
REGISTRY=/var/lib/kubelet/plugins_registry/$DRIVER-reg.sock
protoc --proto_path=. --python_out="$WORK" kubelet/csi/csi.proto kubelet/csi/registration.proto
start_driver() {
    on worker-1 mkdir -p "$DATA"
    on worker-1 env PYTHONPATH="$WORK" PYTHONDONTWRITEBYTECODE=1 setsid /usr/bin/python3 "$PWD/tests/e2e/csi/driver.py" "$DRIVER" worker-1 /var/lib/kubelet "$DATA" "$LOG" >"$WORK/driver.log" 2>&1 </dev/null &
}
stop_driver() { on worker-1 pkill "$@" -f "csi/driver.py $DRIVER"; }
cleanup() {
    k delete ns "$NS" --wait=true --timeout=30s >/dev/null 2>&1
    k delete pv,csidriver -l e2e=csi --wait=false >/dev/null 2>&1
    stop_driver
    kubelet_flags worker-1
    on worker-1 sh -c "rm -rf $CONFIG $DATA /var/lib/kubelet/plugins/$DRIVER $REGISTRY"
    rm -rf "$WORK"
}
trap cleanup EXIT
csinode() { k get csinode worker-1 -o jsonpath="$1"; }
ready() { kn wait "pod/$1" --for=condition=Ready --timeout=30s; }
event() { eventually_output 15 "$3" kn describe "$1" "$2"; }
calls() { on worker-1 grep -c "\"method\": \"$1\".*\"volumeId\": \"$2\"" "$LOG"; }
mounts() { on worker-1 cat /proc/self/mounts; }
volume() { # name, handle
    k apply -f - <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1, labels: {e2e: csi}}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: ""
  claimRef: {namespace: $NS, name: $1}
  mountOptions: [noatime]
  csi: {driver: $DRIVER, volumeHandle: $2, fsType: ext4, volumeAttributes: {color: blue}, nodeStageSecretRef: {name: stage, namespace: $NS},
    nodeExpandSecretRef: {name: expand, namespace: $NS}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1, namespace: $NS}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: "", volumeName: $1}
YAML
}
pod() { # name, volumes, more of the spec
    kn apply -f - <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: worker-1
  terminationGracePeriodSeconds: 1
  ${3:-}
  volumes: $2
  containers:
  - name: main
    image: $BUSYBOX
    command: [sh, -c, 'hostname >>/data/log; exec sleep 100000']
    volumeMounts: [{name: v, mountPath: /data}]
YAML
}
CONFIG=/etc/kubernetes/e2e-kubelet.yaml
on worker-1 tee $CONFIG >/dev/null <<'YAML'
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
volumeStatsAggPeriod: 1s
maxPods: 77
clusterDomain: not.this
YAML
check "a kubelet whose configuration says to ask drivers each second" kubelet_flags worker-1 --config=$CONFIG
check_output "it has the file's settings" '^77$' eventually_output 10 '^77$' k get node worker-1 -o jsonpath='{.status.capacity.pods}'
check "each node has its CSINode" eventually 10 k get csinode worker-1 worker-2
k apply -f - >/dev/null <<YAML
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: $DRIVER, labels: {e2e: csi}}
spec: {attachRequired: false, nodeAllocatableUpdatePeriodSeconds: 10, podInfoOnMount: true, volumeLifecycleModes: [Persistent, Ephemeral]}
YAML
kn create secret generic stage --from-literal=password=hunter2 >/dev/null
kn create secret generic expand --from-literal=password=larger >/dev/null
check "a volume and its claim" volume e2e-csi vol-1
pod early '[{name: v, persistentVolumeClaim: {claimName: e2e-csi}}]' >/dev/null
check_output "without the driver a pod waits" "driver name $DRIVER not found in the list of registered CSI drivers" event pod early 'not found in the list'
start_driver
check_output "the driver registers" "^$DRIVER id-worker-1 5" eventually_output 15 "$DRIVER" csinode '{.spec.drivers[0].name} {.spec.drivers[0].nodeID} {.spec.drivers[0].allocatable.count}'
on worker-1 touch $DATA/more-volumes
check_output "and is told so" '"pluginRegistered": true' eventually_output 5 true on worker-1 cat "$LOG"
comes_to "its topology is a label of the node" '^worker-1$' k get node worker-1 -o jsonpath="{.metadata.labels.csi\.e2e\.skiff\.dev/node}"
check_equal "whose key the CSINode names" "$DRIVER/node" "$(csinode '{.spec.drivers[0].topologyKeys[*]}')"
check "the pod runs" ready early
last_call() { on worker-1 jq -rs "map(select(.method == \"$1\")) | last | $2" "$LOG"; }
check_output "the driver has the volume's mountOptions" '^noatime$' last_call NodeStageVolume '.volumeCapability.mount.mountFlags[]'
check_output "with the domain that its kubelet's flags give: they win over the file" 'svc.cluster.local' kn exec early -- cat /etc/resolv.conf
comes_to "on the driver's volume" '^early$' on worker-1 cat "$DATA/vol-1/log"
check_output "the driver was told of volume, secret and pod" '^blue aHVudGVyMg==|^blue hunter2' on worker-1 sh -c "jq -r 'select(.method==\"NodeStageVolume\") | .volumeContext.color + \" \" + .secrets.password' $LOG | head -n 1"
check_output "and of the pod" '^early$' on worker-1 sh -c "jq -r 'select(.method==\"NodePublishVolume\") | .volumeContext[\"csi.storage.k8s.io/pod.name\"]' $LOG"
pod second '[{name: v, persistentVolumeClaim: {claimName: e2e-csi, readOnly: true}}]' >/dev/null
check_output "a second pod, read-only" 'true' eventually_output 15 true on worker-1 sh -c "jq -r 'select(.method==\"NodePublishVolume\") | .readonly' $LOG | tail -n 1"

echo "-- how volumes do"
summary() { k get --raw /api/v1/nodes/worker-1/proxy/stats/summary | jq -c '.pods[] | select(.podRef.name == "early") | .volume[] | select(.name == "v") | [.pvcRef.name, .capacityBytes, .usedBytes, .availableBytes, .inodes, .inodesUsed, .inodesFree, .volumeHealthStats.abnormal]'; }
metric() { k get --raw /api/v1/nodes/worker-1/proxy/metrics | grep "^kubelet_volume_stats_$1{"; }
check_output "the summary has what the driver says" '^\["e2e-csi",1000,300,700,50,20,30,false\]$' eventually_output 15 e2e-csi summary
check_output "so have the metrics" "used_bytes{namespace=\"$NS\",persistentvolumeclaim=\"e2e-csi\"} 300" metric used_bytes
check_equal "once for each claim" 1 "$(metric capacity_bytes | wc -l)"
on worker-1 sh -c "echo 'the disk smokes' >$DATA/vol-1.sick"
check_output "a volume that is not well is an event of its pod" 'VolumeConditionAbnormal.*Volume v: the disk smokes' event pod early VolumeConditionAbnormal
check_output "and a metric" '} 1$' eventually_output 5 '} 1' metric health_status_abnormal
on worker-1 rm "$DATA/vol-1.sick"

old=$(component_pid worker-1 kubelet)
container=$(kn get pod early -o jsonpath='{.status.containerStatuses[0].containerID}')
comes_to "the driver is asked for its volume limit again" '^7$' csinode '{.spec.drivers[0].allocatable.count}'
on worker-1 pkill -9 -x kubelet
check "the kubelet is killed and back" eventually 15 component_restarted worker-1 kubelet "$old"
check_output "it knows the driver again" "$DRIVER" eventually_output 10 "$DRIVER" csinode '{.spec.drivers[*].name}'
kn delete pod second >/dev/null
check_equal "one pod goes: it is unpublished, but stays staged" "0" "$(calls NodeUnstageVolume vol-1)"
check_equal "the other runs on" "$container" "$(kn get pod early -o jsonpath='{.status.containerStatuses[0].containerID}')"
stop_driver -9
kn delete pod early --wait=false >/dev/null
check_output "while the driver is down, a pod cannot be taken down" 'kubernetes.io~csi' mounts
on worker-1 rm -f "$REGISTRY"
start_driver
check "it goes when the driver is back" kn wait pod/early --for=delete --timeout=30s
check_output "unpublished and unstaged" '^[1-9]' calls NodeUnstageVolume vol-1
check_lacks "no mount is left" 'kubernetes.io~csi' mounts
check_output "no staging directory" '^0$' on worker-1 sh -c "find /var/lib/kubelet/plugins/kubernetes.io/csi/$DRIVER -mindepth 1 2>/dev/null | wc -l"

echo "-- a volume that grows"
volume e2e-csi-grow vol-grow >/dev/null
pod grow '[{name: v, persistentVolumeClaim: {claimName: e2e-csi-grow}}]' >/dev/null
check "a pod runs" ready grow
capacity() { kn get pvc e2e-csi-grow -o jsonpath='{.status.capacity.storage}'; }
check_equal "with as much as there is" 1Gi "$(capacity)"
# What an external resizer does, by hand. The condition comes first: the kubelet acts on the larger volume alone.
kn patch pvc e2e-csi-grow --subresource=status --type=merge -p '{"status":{"conditions":[{"type":"FileSystemResizePending","status":"True"}]}}' >/dev/null
k patch pv e2e-csi-grow --type=merge -p '{"spec":{"capacity":{"storage":"2Gi"}}}' >/dev/null
# A pod is looked at once a minute, or when it changes; the kubelet's copy of its claim may be a second old by then.
grown() { kn annotate pod grow --overwrite "look=$SECONDS" >/dev/null && capacity; }
check_output "the claim has it when the driver has made the file system larger" '^2Gi$' eventually_output 75 2Gi grown
check_output "the driver was told how large" '^2147483648$' on worker-1 sh -c "jq -r 'select(.method==\"NodeExpandVolume\") | .capacityRange.requiredBytes' $LOG | tail -n 1"
check_output "with the Secret of nodeExpandSecretRef" '^larger$' last_call NodeExpandVolume .secrets.password
check_empty "nothing is pending" kn get pvc e2e-csi-grow -o jsonpath='{.status.conditions[?(@.type!="Unused")].type}'
check_output "and the pod has its event" FileSystemResizeSuccessful event pod grow FileSystemResizeSuccessful
kn delete pod grow --wait=false >/dev/null

echo "-- a block volume"
k apply -f - >/dev/null <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: {name: e2e-csi-block, labels: {e2e: csi}}
spec: {capacity: {storage: 1Mi}, accessModes: [ReadWriteOnce], volumeMode: Block, storageClassName: "", claimRef: {namespace: $NS, name: e2e-csi-block}, csi: {driver: $DRIVER, volumeHandle: vol-block}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: e2e-csi-block, namespace: $NS}
spec: {accessModes: [ReadWriteOnce], volumeMode: Block, resources: {requests: {storage: 1Mi}}, storageClassName: "", volumeName: e2e-csi-block}
---
apiVersion: v1
kind: Pod
metadata: {name: block, namespace: $NS}
spec:
  nodeName: worker-1
  terminationGracePeriodSeconds: 1
  volumes: [{name: v, persistentVolumeClaim: {claimName: e2e-csi-block}}]
  containers: [{name: main, image: $BUSYBOX, command: [sleep, "100000"], volumeDevices: [{name: v, devicePath: /dev/xvda}]}]
YAML
check "its pod runs" ready block
check_output "the driver was asked for a device" '^true$' on worker-1 sh -c "jq -r 'select(.method==\"NodePublishVolume\" and .volumeId==\"vol-block\") | .volumeCapability | has(\"block\")' $LOG | tail -n 1"
DEVICES=/var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices
check_output "at Kubernetes' paths" "^$DEVICES/staging/e2e-csi-block $DEVICES/publish/e2e-csi-block/$(kn get pod block -o jsonpath='{.metadata.uid}')\$" \
    on worker-1 jq -r 'select(.method == "NodePublishVolume" and .volumeId == "vol-block") | "\(.stagingTargetPath) \(.targetPath)"' $LOG
check "the container has it" kn exec block -- test -b /dev/xvda -o -c /dev/xvda
check "the pod's directory links to it" on worker-1 test -e "/var/lib/kubelet/pods/$(kn get pod block -o jsonpath='{.metadata.uid}')/volumeDevices/kubernetes.io~csi/e2e-csi-block"
check "the container may write" kn exec block -- sh -c 'echo skiff-block | dd of=/dev/xvda conv=fsync 2>/dev/null'
if on worker-1 losetup -j "$DATA/vol-block.img" | grep -q loop; then
    check_output "it reaches what is behind the device" skiff-block on worker-1 head -c 11 "$DATA/vol-block.img"
fi
pod wrong '[{name: v, persistentVolumeClaim: {claimName: e2e-csi-block}}]' >/dev/null
check_output "it cannot be mounted" 'has volumeMode Block, but is specified in volumeMounts' event pod wrong 'has volumeMode Block'
kn delete pod wrong --wait=false >/dev/null
old=$(component_pid worker-1 kubelet)
on worker-1 pkill -9 -x kubelet
check "the kubelet is killed and back" eventually 15 component_restarted worker-1 kubelet "$old"
check "its pod goes" eventually 30 kn delete pod block --ignore-not-found
check_output "it is unpublished and unstaged" '^[1-9]' eventually_output 20 '[1-9]' calls NodeUnstageVolume vol-block
check_lacks "no device is left" 'vol-block|kubernetes.io~csi/e2e-csi-block|volumeDevices' mounts
check_lacks "nor any of its directories" e2e-csi-block on worker-1 find $DEVICES
comes_to "the unmount is counted" "^storage_operation_duration_seconds_count.*volume_unmount.*csi:$DRIVER" k get --raw /api/v1/nodes/worker-1/proxy/metrics

pod inline "[{name: v, csi: {driver: $DRIVER, fsType: ext4, volumeAttributes: {content: hello}}}]" 'securityContext: {fsGroup: 77}' >/dev/null
check "a volume that is inline in its pod" ready inline
check_output "has what its attributes say" '^hello$' kn exec inline -- cat /data/content
check_output "and, having an fsType, belongs to the pod's fsGroup" '^77$' kn exec inline -- stat -c %g /data/content
kn delete pod inline grow wrong --ignore-not-found >/dev/null
check_lacks "and goes with it" 'kubernetes.io~csi' mounts

echo "-- a driver that wants tokens, and to be told again"
k patch csidriver $DRIVER --type=merge -p '{"spec":{"requiresRepublish":true,"tokenRequests":[{"audience":"vault","expirationSeconds":1200}],"fsGroupPolicy":"File"}}' >/dev/null
pod token "[{name: v, csi: {driver: $DRIVER, volumeAttributes: {content: first}}}]" 'securityContext: {fsGroup: 77}' >/dev/null
check "its pod runs" ready token
check_output "with fsGroupPolicy File, fsGroup needs no fsType" '^77$' kn exec token -- stat -c %g /data/content
told() { on worker-1 sh -c "jq -r 'select(.method==\"NodePublishVolume\" and .volumeContext[\"csi.storage.k8s.io/pod.name\"]==\"token\") | .volumeContext[\"csi.storage.k8s.io/serviceAccount.tokens\"]' $LOG"; }
claims() { told | head -n 1 | jq -r '.vault.token | split(".")[1] | gsub("-"; "+") | gsub("_"; "/") | @base64d'; }
check_output "the driver has a token of the pod's account for its audience" "\"aud\":\[\"vault\"\].*system:serviceaccount:$NS:default" claims
check_output "and knows when it ends" '^20' sh -c "date -d \"\$1\" +%Y" _ "$(told | head -n 1 | jq -r .vault.expirationTimestamp)"
content=$(kn exec token -- cat /data/content)
kn exec token -- chgrp 0 /data/content
kn patch pod token --type=json -p '[{"op": "add", "path": "/spec/activeDeadlineSeconds", "value": 9999}]' >/dev/null
comes_to "the pod's next sync publishes it again, with its fsGroup" '^77$' kn exec token -- stat -c %g /data/content
check "the driver has been told again" test "$(told | wc -l)" -ge 2
check_equal "under the pod, which has its volume all the time" "$content" "$(kn exec token -- cat /data/content)"
k patch csidriver $DRIVER --type=merge -p '{"spec":{"requiresRepublish":false,"serviceAccountTokenInSecrets":true,"fsGroupPolicy":"None"}}' >/dev/null
kn delete pod token >/dev/null
sleep 1 # the kubelet's copy of a CSIDriver may be that old
pod token "[{name: v, csi: {driver: $DRIVER, fsType: ext4}}]" 'securityContext: {fsGroup: 77}' >/dev/null
check "a pod runs after the CSIDriver has changed" ready token
check_output "serviceAccountTokenInSecrets moves the token to the secrets" '^true false$' last_call NodePublishVolume \
    '[.secrets, .volumeContext] | map(has("csi.storage.k8s.io/serviceAccount.tokens") | tostring) | join(" ")'
check_output "with fsGroupPolicy None, the volume keeps its group" '^0$' kn exec token -- stat -c %g /data/content
kn delete pod token >/dev/null # waits: below, nothing of it may be mounted any more
k patch csidriver $DRIVER --type=merge -p '{"spec":{"serviceAccountTokenInSecrets":null,"tokenRequests":null}}' >/dev/null

echo "-- as many volumes as the driver can have on a node"
for i in 1 2 3 4 5 6 7 8; do
    volumes+=("{name: v$i, persistentVolumeClaim: {claimName: e2e-csi-many-$i}}")
    mounts+=("{name: v$i, mountPath: /data/$i}")
    volume "e2e-csi-many-$i" "vol-many-$i"
done >/dev/null
kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: many}
spec:
  nodeSelector: {kubernetes.io/hostname: worker-1}
  volumes: [$(IFS=,; echo "${volumes[*]}")]
  containers: [{name: main, image: $BUSYBOX, command: [sleep, "100000"], volumeMounts: [$(IFS=,; echo "${mounts[*]}")]}]
YAML
check_output "one more does not fit" 'node\(s\) exceed max volume count' event pod many 'exceed max volume count'
kn delete pod many >/dev/null
k delete pv -l e2e=csi --wait=false >/dev/null

echo "-- a driver whose volumes must be attached"
k patch csidriver $DRIVER --type=merge -p '{"spec":{"attachRequired":true}}' >/dev/null 2>&1 ||
    { k delete csidriver $DRIVER >/dev/null; k apply -f - >/dev/null <<YAML
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: $DRIVER, labels: {e2e: csi}}
spec: {attachRequired: true, podInfoOnMount: true, volumeLifecycleModes: [Persistent, Ephemeral]}
YAML
    }
attachment() { k get volumeattachment -o json | jq -r ".items[] | select(.spec.source.persistentVolumeName == \"e2e-csi-att\") | $1"; }
# What an external attacher does, by hand: one volume is attached to its node.
attach() { k patch volumeattachment "$(attachment .metadata.name)" --subresource=status --type=merge -p '{"status":{"attached":true,"attachmentMetadata":{"disk":"vdb"}}}'; }
volume e2e-csi-att vol-att >/dev/null
pod att '[{name: v, persistentVolumeClaim: {claimName: e2e-csi-att}}]' >/dev/null
check_output "the controller asks for it" "^$DRIVER worker-1 false" eventually_output 15 worker-1 attachment '.spec.attacher + " " + .spec.nodeName + " " + (.status.attached | tostring)'
check_output "the pod waits meanwhile" 'Pending' kn get pod att -o jsonpath='{.status.phase}'
check_lacks "nothing is mounted yet" 'kubernetes.io~csi' mounts
check "the attacher attaches it" attach
check "the pod runs" ready att
comes_to "the node has it attached" "kubernetes.io/csi/$DRIVER.vol-att" k get node worker-1 -o jsonpath='{.status.volumesAttached[*].name}'
comes_to "and in use" "kubernetes.io/csi/$DRIVER.vol-att" k get node worker-1 -o jsonpath='{.status.volumesInUse[*]}'
check_output "the driver got what the attacher said" '^vdb$' on worker-1 sh -c "jq -r 'select(.method==\"NodeStageVolume\" and .volumeId==\"vol-att\") | .publishContext.disk' $LOG | tail -n 1"
check_output "and the pod has its event" 'SuccessfulAttachVolume' event pod att SuccessfulAttachVolume
kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: elsewhere}
spec:
  nodeName: worker-2
  volumes: [{name: v, persistentVolumeClaim: {claimName: e2e-csi-att}}]
  containers: [{name: main, image: $BUSYBOX, volumeMounts: [{name: v, mountPath: /data}]}]
YAML
check_output "another node cannot have it, too" 'Multi-Attach error for volume "e2e-csi-att"' event pod elsewhere Multi-Attach
stop_driver -9
kn delete pod att --force >/dev/null 2>&1
check_output "a pod that vanishes leaves it attached while it is mounted" worker-1 attachment .spec.nodeName
on worker-1 rm -f "$REGISTRY"
start_driver
detached() { [ "$(attachment .spec.nodeName)" = worker-2 ]; }
check "unmounted, it is detached, and the other node's turn" eventually 40 detached
check "the node tells no more of it" eventually 20 prints_nothing k get node worker-1 -o jsonpath='{.status.volumesInUse[*]}{.status.volumesAttached[*].name}'
kn delete pod elsewhere --force >/dev/null 2>&1
no_attachment() { prints_nothing attachment .metadata.name; }
check "without pods there is no attachment" eventually 20 no_attachment
k patch csidriver $DRIVER --type=merge -p '{"spec":{"attachRequired":false}}' >/dev/null 2>&1 || k delete csidriver $DRIVER >/dev/null
k get csidriver $DRIVER >/dev/null 2>&1 || k apply -f - >/dev/null <<YAML
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: $DRIVER, labels: {e2e: csi}}
spec: {attachRequired: false, podInfoOnMount: true, volumeLifecycleModes: [Persistent, Ephemeral]}
YAML

volume e2e-csi-broken broken >/dev/null
pod broken '[{name: v, persistentVolumeClaim: {claimName: e2e-csi-broken}}]' >/dev/null
check_output "the driver's errors are events" 'FailedMount.*this volume is broken' event pod broken 'is broken'
kn delete pod broken --wait=false >/dev/null
check "such a pod can be deleted" kn wait pod/broken --for=delete --timeout=20s
stop_driver
check "the driver leaves the CSINode" eventually 20 prints_nothing csinode '{.spec.drivers[*].name}'
finish
