# shellcheck shell=bash
# Sourced after cluster.sh: claims with volumes of their own, and pods on worker-1 that use them.

# bound_claim NAME SOURCE [ACCESS MODES] [MORE METADATA OF THE VOLUME]: the volume is called $NS-NAME.
bound_claim() {
    kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: {name: $NS-$1, labels: {e2e: $NS}, ${4:-}}
spec: {capacity: {storage: 1Gi}, accessModes: [${3:-ReadWriteOnce}], storageClassName: $NS, $2}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1}
spec: {accessModes: [${3:-ReadWriteOnce}], resources: {requests: {storage: 1Gi}}, storageClassName: $NS, volumeName: $NS-$1}
YAML
}

# volume_pod NAME VOLUME [MORE OF THE SPEC] [MORE OF THE MOUNT] [MORE OF THE CONTAINER]: VOLUME is a claim's name or a
# source, and is mounted at /data. The container exits when /tmp/exit appears.
volume_pod() {
    local source=$2
    [[ $source == *:* ]] || source="persistentVolumeClaim: {claimName: $2}"
    kn create -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: ${NODE:-worker-1}
  terminationGracePeriodSeconds: 1
  automountServiceAccountToken: false
  volumes: [{name: v, $source}, {name: tmp, emptyDir: {}}]
  ${3:-}
  containers:
  - name: main
    image: $BUSYBOX
    command: [sh, -c, 'trap exit TERM; until rm /tmp/exit 2>/dev/null; do sleep 1 & wait; done']
    volumeMounts: [{name: v, mountPath: /data, ${4:-}}, {name: tmp, mountPath: /tmp}]
    ${5:-}
YAML
}

pods_ready() { patiently kn wait "${@/#/pod/}" --for=condition=Ready --timeout=40s; }
pod_directory() { echo "/var/lib/kubelet/pods/$(kn get pod "$1" -o jsonpath='{.metadata.uid}')"; }
pod_events() { kn get events --field-selector "involvedObject.name=$1" -o jsonpath='{range .items[*]}{.reason} {.message}{"\n"}{end}'; }
pod_state() { kn get pod "$1" -o jsonpath='{.status.containerStatuses[0].restartCount} {.status.containerStatuses[0].state}'; }
sync_pod() { kn annotate pod "$1" --overwrite "sync=$RANDOM" >/dev/null; }
# Removes an object whatever protects it.
force_delete() {
    kn delete "$1" --wait=false
    kn patch "$1" -p '{"metadata":{"finalizers":null}}'
    eventually 10 not_found kn get "$1"
} >/dev/null 2>&1

# restart_kubelet [COMMAND...]: kills worker-1's kubelet. COMMAND runs just before, while it is stopped.
restart_kubelet() {
    local old
    old=$(component_pid worker-1 kubelet)
    on worker-1 kill -STOP "$old" || return
    "$@"
    on worker-1 kill -KILL "$old" && eventually 15 component_restarted worker-1 kubelet "$old" &&
        eventually 20 on worker-1 curl -sf --max-time 2 http://127.0.0.1:10248/readyz
}
