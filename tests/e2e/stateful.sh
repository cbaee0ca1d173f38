#!/usr/bin/env bash
# StatefulSets and DaemonSets with real pods: names, data that outlives pods, revisions with kubectl rollout, nodes drained, controllers killed as they work.
# suite: tier=ci seconds=39 needs=cluster covers=controller-manager
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-stateful
get() { kn get "$1" "$2" -o jsonpath="$3"; }
becomes() { [ "$(get "$1" "$2" "$3")" = "$4" ]; }
uids() { kn get "$1" -l "app=$2" -o jsonpath='{range .items[*]}{.metadata.name}={.metadata.uid}{"\n"}{end}' | sort; }
rolled() { kn rollout status "$1" --timeout=60s; }

# --- StatefulSets ---
kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {clusterIP: None, selector: {app: db}, ports: [{name: http, port: 8080}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, labels: {app: db}, annotations: {kubernetes.io/change-cause: first}}
spec:
  serviceName: db
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: $BUSYBOX
        command: [sh, -c, 'hostname >>/data/starts; exec httpd -f -p 8080 -h /data']
        readinessProbe: {httpGet: {path: /starts, port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
YAML
check "a StatefulSet with claims gets ready" rolled sts/db
check_equal "its status" "2 2 2 2 0" "$(get sts db '{.status.replicas} {.status.readyReplicas} {.status.updatedReplicas} {.status.availableReplicas} {.status.collisionCount}')"
check_output "its pods know each other by name" '^db-0$' eventually_output 20 '^db-0$' kn exec db-1 -- wget -qO- http://db-0.db:8080/starts
claims=$(uids pvc db)
kn delete pod db-0 --wait=false >/dev/null
check_output "a pod comes back with its data" '^db-0 db-0$' eventually_output 30 '^db-0 db-0$' kn exec db-0 -- sh -c 'echo $(cat /data/starts)'
check "and the set is complete" rolled sts/db

kn annotate sts db kubernetes.io/change-cause=broken --overwrite >/dev/null
kn set image sts/db web=skiff.local/absent:1 >/dev/null
check "a broken template stops at the first pod" eventually 20 becomes pod db-1 '{.spec.containers[0].image}' skiff.local/absent:1
check_equal "the others stay" "$BUSYBOX" "$(get pod db-0 '{.spec.containers[0].image}')"
check_output "rollout history" 'broken' kn rollout history sts/db
check_output "undo" 'rolled back' kn rollout undo sts/db
check "brings the good template back, without a hand on the broken pod" rolled sts/db
check_equal "all claims are the same" "$claims" "$(uids pvc db)"

# The leader is killed again and again while the set grows and shrinks.
leader() { k -n kube-system get lease kube-controller-manager -o jsonpath='{.spec.holderIdentity}' | cut -d_ -f1; }
for size in 4 1 3; do
    kn scale sts db --replicas=$size >/dev/null
    host=$(leader)
    on "$host" kill -9 "$(component_pid "$host" controller-manager)"
    sleep 0.5
done
check "controllers that are killed leave the right number of pods" eventually 60 becomes sts db \
    '{.status.observedGeneration} {.status.availableReplicas} {.status.replicas}' "$(get sts db '{.metadata.generation}') 3 3"
# The status also counts a pod that was deleted for the size 1, as long as that is ready.
check "with the right names, and none terminating" eventually 60 becomes pods --selector=app=db \
    '{.items[*].metadata.name}{.items[*].metadata.deletionTimestamp}' "db-0 db-1 db-2"
check_equal "and the first claims" "$claims" "$(uids pvc db | grep -E 'db-[01]=')"
kn patch sts db -p '{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete","whenDeleted":"Delete"}}}' >/dev/null
kn scale sts db --replicas=1 >/dev/null
left() { kn get pvc data-db-0 data-db-1 data-db-2 --ignore-not-found -o name | paste -sd' '; }
left_is() { [ "$(left)" = "$1" ]; }
check "claims go with their pods, if so asked" eventually 30 left_is persistentvolumeclaim/data-db-0
kn delete sts db >/dev/null
check "and with the set" eventually 30 left_is ""

# --- DaemonSets ---
kn apply -f - >/dev/null <<YAML
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec:
  selector: {matchLabels: {app: agent}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: main, image: $BUSYBOX, command: [sleep, "100000"], env: [{name: V, value: "1"}]}
YAML
nodes() { kn get pods -l app=agent -o jsonpath='{range .items[*]}{.spec.nodeName}{"\n"}{end}' | sort | paste -sd' '; }
check "a DaemonSet gets ready" rolled ds/agent
check_equal "one pod a node" "worker-1 worker-2" "$(nodes)"
kn set env ds/agent V=2 >/dev/null
check "a new template is rolled out" rolled ds/agent
check_output "undo" 'rolled back' kn rollout undo ds/agent
check "goes back" rolled ds/agent
check_equal "to the first template" 1 "$(get ds agent '{.spec.template.spec.containers[0].env[0].value}')"
eventually_output 30 '^worker-1 worker-2$' nodes >/dev/null # a rollout is over before the old pods are gone
trap 'k uncordon worker-2 >/dev/null; k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
check "drain leaves daemons alone" k drain worker-2 --ignore-daemonsets --pod-selector=app=agent --timeout=20s
check_equal "they stay" "worker-1 worker-2" "$(nodes)"
kn delete pod -l app=agent --wait=false >/dev/null
check "and come back on the cordoned node" eventually 30 becomes ds agent '{.status.numberAvailable} {.status.numberMisscheduled}' "2 0"
kn patch ds agent -p '{"spec":{"template":{"spec":{"nodeSelector":{"kubernetes.io/hostname":"worker-1"}}}}}' >/dev/null
on_first_alone() { [ "$(nodes)" = worker-1 ]; }
check "a selector takes them from other nodes" eventually 30 on_first_alone
finish
