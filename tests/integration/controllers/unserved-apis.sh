#!/usr/bin/env bash
# A controller-manager and a scheduler keep running, without flags of their own, while the apiserver is restarted with fewer and
# with more APIs.
# suite: tier=ci seconds=9 covers=controller-manager,scheduler,common/client
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-25980}"
control_plane_member 0
CORE=/api/v1/namespaces/default APPS=/apis/apps/v1/namespaces/default JOBS=/apis/batch/v1/namespaces/default/jobs
CONTAINERS='containers: [{name: c, image: x}]'

serve() { # the apiserver's flags
    [[ -z ${CP_APISERVER[0]:-} ]] || control_plane_kill "${CP_APISERVER[0]}"
    CP_APISERVER_FLAGS=(--disable-admission-plugins=TaintNodesByCondition "$@")
    control_plane_apiserver 0
    eventually 20 "${CURL[@]}" -f "$API/readyz" || exit 1
}
start_clients() {
    local flags=(--leader-elect=false --secure-port=0)
    build/bin/scheduler --kubeconfig="$CP_DIR/pki/scheduler.kubeconfig" "${flags[@]}" 2>"$CP_DIR/scheduler.log" &
    CLIENTS=($!)
    build/bin/controller-manager --kubeconfig="$KUBECONFIG" "${flags[@]}" --root-ca-file="$CP_DIR/pki/ca.crt" \
        --controllers='*,-nodelifecycle' 2>"$CP_DIR/controllers.log" &
    CLIENTS+=($!)
    CP_PIDS+=("${CLIENTS[@]}")
}
create_workload() { # kind, name
    api_apply "$APPS/${1,,}s/$2" "{apiVersion: apps/v1, kind: $1, metadata: {name: $2},
        spec: {selector: {matchLabels: {app: $2}}, template: {metadata: {labels: {app: $2}}, spec: {$CONTAINERS}}}}"
}
create_dependent() { # name, the owner's fields
    api_apply "$CORE/configmaps/$1" "{apiVersion: v1, kind: ConfigMap, metadata: {name: $1, ownerReferences: [{$2}]}}"
}
check_collection() {
    create_dependent ownerless "apiVersion: v1, kind: Secret, name: none, uid: '$RANDOM'"
    comes_to "garbage is collected" 404 api_status $CORE/configmaps/ownerless
}
pod_of() { api_get "$CORE/pods?labelSelector=$1" ".items[] | $2"; } # selector, filter
requests() { "${CURL[@]}" "$API/metrics" | awk "/^apiserver_request_total/ && $1 { n += \$2 } END { print n + 0 }"; }

echo "-- 1.34, without some stable groups"
serve --emulated-version=1.34 --runtime-config="$(printf '%s=false,' {batch,policy,{resource,storage,discovery,networking}.k8s.io}/v1)autoscaling/v2=false"
api_status /api/v1/nodes --json '{"metadata": {"name": "n"}, "status": {"allocatable": {"pods": "99"}}}' >/dev/null
start_clients
comes_to "the controllers start" 200 api_status $CORE/serviceaccounts/default
create_workload Deployment web
create_workload StatefulSet db
comes_to "a Deployment's pod is scheduled" '^n$' pod_of app=web .spec.nodeName
comes_to "its status lacks what the apiserver drops" '^\[1,null\]$' api_get $APPS/deployments/web '.status | [.replicas, .terminatingReplicas]'
comes_to "a StatefulSet has its pod" '^1$' api_get $APPS/statefulsets/db .status.replicas
check_collection
sleep 1.5 # the time that a loop gets to show
check "statuses are not written in a loop" test "$(requests '/group="apps"/ && /verb="PUT"/')" -lt 40
check_lacks "nothing is logged as a problem" '^[WE][0-9]' cat "$CP_DIR"/{scheduler,controllers}.log
stateful_state() { api_get $APPS/statefulsets/db '[.metadata.generation, .status.updateRevision]' && pod_of app=db .metadata.uid; }
before=$(stateful_state)

echo "-- 1.36, with beta versions"
serve --emulated-version=1.36 --runtime-config=api/beta=true --feature-gates=ClusterTrustBundle=true,StorageVersionMigrator=true
check_migration() { # version
    local path=/apis/storagemigration.k8s.io/$1/storageversionmigrations/$1
    api_apply "$path" "{apiVersion: storagemigration.k8s.io/$1, kind: StorageVersionMigration, metadata: {name: $1},
        spec: {resource: {group: apps, resource: statefulsets}}}"
    comes_to "a migration runs in $1" Succeeded api_get "$path" '[.status.conditions[]?.type]'
}
check_migration v1beta1
comes_to "the trust bundle is published" '^1$' api_get /apis/certificates.k8s.io/v1beta1/clustertrustbundles '.items | length'
api_apply $JOBS/work "{apiVersion: batch/v1, kind: Job, metadata: {name: work}, spec: {template: {spec: {restartPolicy: Never, $CONTAINERS}}}}"
comes_to "Jobs begin to work" '^n$' pod_of job-name=work .spec.nodeName
job=$(api_get $JOBS/work .metadata.uid)

echo "-- 1.37, without beta versions"
serve --runtime-config=api/beta=false
check_migration v1
api_status $CORE/pods/db-0/status -X PATCH -H 'Content-Type: application/merge-patch+json' \
    -d '{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}' >/dev/null
comes_to "the StatefulSet gets the new default" '^\[1,1\]$' api_get $APPS/statefulsets/db '[.status.readyReplicas, .spec.updateStrategy.rollingUpdate.maxUnavailable]'
check_equal "and keeps its generation, revision and pod" "$before" "$(stateful_state)"

echo "-- an owner's kind is hidden"
control_plane_kill "${CLIENTS[@]}"
start_clients
check_collection # so its discovery has Jobs
serve --runtime-config=batch/v1=false
create_dependent shared "apiVersion: batch/v1, kind: Job, name: work, uid: $job}, {apiVersion: v1, kind: Secret, name: none, uid: none"
create_dependent doubtful "apiVersion: batch/v1, kind: Job, name: other, uid: other"
for when in "while the controllers run" "when they start"; do
    check_collection
    check_equal "dependents stay $when" "200 200" "$(api_status $CORE/configmaps/shared) $(api_status $CORE/configmaps/doubtful)"
    check_equal "and the Job's pod is still tracked" '[null,1]' "$(pod_of job-name=work '.metadata | [.deletionTimestamp, (.finalizers | length)]')"
    kill "${CLIENTS[@]}"
    wait "${CLIENTS[1]}"
    check_equal "paused controllers stop on a signal" 0 $?
    [[ $when == *start ]] || start_clients
done
finish
