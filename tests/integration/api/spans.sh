#!/usr/bin/env bash
# The spans that the control plane sends to an OpenTelemetry collector, and client-go's metrics.
# OTLP_DECODER=official PYTHON=PATH also decodes them with opentelemetry-proto, which that Python must have.
# suite: tier=full seconds=15 covers=apiserver,scheduler,controller-manager
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
CP_DIR=$(mktemp -d) CP_PORT=${PORT:-26700} CP_STORE=lite CP_SINGLE=1
API=https://127.0.0.1:$((CP_PORT + 10)) SPANS=$CP_DIR/spans
CURL=(curl -sS --max-time 30 --cacert "$CP_DIR/pki/ca.crt" --cert "$CP_DIR/pki/admin.crt" --key "$CP_DIR/pki/admin.key")
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
control_plane_pki "$CP_DIR/pki"

start() { # program, flags...
    "build/bin/$1" --kubeconfig="$CP_DIR/pki/admin.kubeconfig" "${@:2}" >>"$CP_DIR/$1.log" 2>&1 &
    CP_PIDS+=($!)
}
post() { "${CURL[@]}" -H 'Content-Type: application/json' -d "$2" "$API$1"; }
patch() { "${CURL[@]}" -X PATCH -H 'Content-Type: application/merge-patch+json' -d "$2" "$API$1"; }
spans() { head -n "$(wc -l <"$SPANS")" "$SPANS" | jq -src "$1"; } # the collector may be in the middle of a line
# writes RESOURCE NAME FILTER: the filter's output for each write of the object, on one line.
writes() { spans "map(select(.name == \"write\" and .\"k8s.object.resource\" == \"$1\" and .\"k8s.object.name\" == \"$2\") | $3 | tostring) | join(\" \")"; }
threads() { cat /proc/"$1"/task/*/comm; }

"${PYTHON:-/usr/bin/python3}" -B tests/tools/otlp_collector.py "127.0.0.1:$((CP_PORT + 20))" "$SPANS" 2>"$CP_DIR/collector.log" &
CP_PIDS+=($!)
eventually 20 test -e "$SPANS"
control_plane_member 0
control_plane_apiserver 1
UNTRACED=${CP_APISERVER[1]}
export OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:$((CP_PORT + 20)) OTEL_EXPORTER_OTLP_HEADERS='Authorization=Bearer%20abc'
control_plane_apiserver 0
check "the API server is ready" eventually 30 "${CURL[@]}" -f "$API/readyz"
start controller-manager --secure-port=$((CP_PORT + 21)) --client-ca-file="$CP_DIR/pki/ca.crt" --bind-address=127.0.0.1 --leader-elect=false
MANAGER=$!
start scheduler --secure-port=0 --leader-elect=false
post /api/v1/nodes '{"metadata":{"name":"node-1"},"status":{"allocatable":{"cpu":"4","memory":"4Gi","pods":"10"},"conditions":[{"type":"Ready","status":"True"}]}}' >/dev/null
check "the default ServiceAccount exists" eventually 30 "${CURL[@]}" -f "$API/api/v1/namespaces/default/serviceaccounts/default"

check_lacks "without a collector there is no thread for spans" '^spans$' threads "$UNTRACED"
check_lacks "and libcurl is not loaded" libcurl cat "/proc/$UNTRACED/maps"

# --- causes ---
WEB=/apis/apps/v1/namespaces/default/deployments/web
api_apply $WEB '{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 1, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {tolerations: [{operator: Exists}], containers: [{name: app, image: "web:1"}]}}}}'
# From a span back to the user's request: a write links to its step, and a step's parent is a write.
chain() {
    spans 'INDEX(.id) as $by_id | first(.[] | select('"$1"')) | [recurse($by_id[if .name == "write" then .links[0] // "" else .parent end] // empty)]
        | reverse | map("\(."skiff.verb" // ."skiff.controller"):\(."k8s.object.kind")") | join(" ")'
}
comes_to "a pod's creation leads back to the Deployment" \
    '^create:Deployment deployment:Deployment create:ReplicaSet replicaset:ReplicaSet create:Pod$' \
    chain '."k8s.object.kind" == "Pod" and ."skiff.verb" == "create" and ."skiff.subresource" == null'
check_output "steps and writes agree on revisions, IDs and owners" '^true$' spans 'INDEX(.id) as $by_id | first(.[] | select(."skiff.controller" == "replicaset"))
    | $by_id[.parent] as $cause | . as $step | first($by_id[] | select(."skiff.revision" == $step."skiff.wrote"[0])) as $effect
    | $cause."skiff.revision" == ."skiff.woken_by"[0] and $cause.trace == .trace and $effect.links == [.id] and ."skiff.queue.wait_us" > 0
      and $effect."k8s.object.owner.uid" == ."k8s.object.uid" and $effect.start >= .start and .end >= .start'
check_output "a step says what it did" '^created a Pod' spans 'first(.[] | select(."skiff.controller" == "replicaset"))."skiff.summary"'
check_output "the configured headers are sent" '^Bearer abc$' spans '.[0].authorization'
patch $WEB '{"spec":{"replicas":30}}' >/dev/null
comes_to "a write says who changed what" '^kubernetes-admin \[\{"path":"spec.replicas","old":1,"new":30\}\]$' \
    writes deployments web 'select(."skiff.verb" == "patch" and ."skiff.subresource" == null) | ."user.name", ."skiff.changes"'
comes_to "pods that are created in parallel belong to their step" '^30$' \
    spans 'INDEX(.id) as $by_id | map(select(."k8s.object.kind" == "Pod" and ."skiff.verb" == "create" and ."skiff.subresource" == null and $by_id[.links[0] // ""]."skiff.controller" == "replicaset")) | length'
"${CURL[@]}" -o /dev/null -X DELETE "$API$WEB"
comes_to "a deletion leads to the garbage collector" '^delete:Deployment garbage-collector:ReplicaSet delete:ReplicaSet$' \
    chain '."k8s.object.kind" == "ReplicaSet" and ."skiff.removed"'

# --- refusals ---
post /api/v1/namespaces '{"metadata":{"name":"strict","labels":{"pod-security.kubernetes.io/enforce":"restricted"}}}' >/dev/null
api_apply /apis/apps/v1/namespaces/strict/replicasets/refused '{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: refused}, spec: {selector: {matchLabels: {a: b}},
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: app, image: web}]}}}}'
comes_to "a refused write has the reason and its step" '^create:ReplicaSet replicaset:ReplicaSet create:Pod$' \
    chain '.name == "write" and ."skiff.revision" == null and (.error // "" | contains("violates PodSecurity"))'
check_output "the step does not repeat what the API said about another object" '^could not create pods: Forbidden$' \
    spans 'first(.[] | select(."k8s.object.name" == "refused" and .error)).error'
"${CURL[@]}" -o /dev/null -X DELETE "$API/apis/apps/v1/namespaces/strict/replicasets/refused"
api_apply /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/absent '{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration,
  metadata: {name: absent}, webhooks: [{name: absent.example.com, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {url: "https://127.0.0.1:'$((CP_PORT + 22))'"},
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [limitranges]}]}]}'
webhook_phase() {
    post /api/v1/namespaces/default/limitranges '{"metadata":{"generateName":"l"}}' >/dev/null
    spans 'INDEX(.id) as $by_id | first(.[] | select(.name == "webhook")) | "\(."skiff.summary") \($by_id[.parent].name)"'
}
comes_to "a webhook's call is a phase of the write" '^absent.example.com write$' webhook_phase

# --- Secrets ---
SECRETS=/api/v1/namespaces/default/secrets
post $SECRETS '{"metadata":{"name":"s","annotations":{"kubectl.kubernetes.io/last-applied-configuration":"hunter2","copy":"hunter2"}},"stringData":{"hunter2":"hunter2"}}' >/dev/null
patch $SECRETS/s '{"metadata":{"annotations":{"copy":"hunter2!"}},"stringData":{"hunter2":"hunter2!"}}' >/dev/null
check_output "the API quotes a Secret in this refusal" hunter2 patch $SECRETS/s '{"data":{"x":["hunter2"]}}'
token=$(post /api/v1/namespaces/default/serviceaccounts/default/token '{"spec":{}}' | jq -r .status.token)
post '/api/v1/namespaces/default/configmaps?dryRun=All' '{"metadata":{"name":"dry"}}' >/dev/null
"${CURL[@]}" -o /dev/null -X DELETE "$API$SECRETS/s"
comes_to "a Secret's writes name its fields and nothing else" \
    '^create \[\{"path":"type"\}\] patch \[\{"path":"metadata.annotations"\},\{"path":"data"\}\] patch Invalid delete$' writes secrets s '."skiff.verb", (."skiff.changes", .error | values)'
check_lacks "no request has its keys, its values or a token" "hunter2|aHVudGVyM|${token: -20}" strings "$SPANS.raw"
check_output "Events, Leases, tokens and dry runs are not recorded" '^0$' \
    spans 'map(select(."k8s.object.kind" == "Event" or ."k8s.object.kind" == "Lease" or ."skiff.subresource" == "token" or ."k8s.object.name" == "dry")) | length'
check_empty "the collector has refused nothing" cat "$CP_DIR/collector.log"

# --- metrics ---
manager_metrics() { "${CURL[@]}" -k "https://127.0.0.1:$((CP_PORT + 21))/metrics"; }
for line in 'workqueue_adds_total\{name="deployment"\} [1-9]' 'workqueue_depth\{name="cronjob"\} 0' 'workqueue_retries_total\{name="replicaset"\} [1-9]' \
    'workqueue_unfinished_work_seconds\{name="cronjob"\} 0' 'workqueue_longest_running_processor_seconds\{name="cronjob"\} 0' \
    'workqueue_work_duration_seconds_bucket\{name="deployment",le="10"\} [1-9]' \
    "rest_client_requests_total\\{code=\"403\",host=\"${API#https://}\",method=\"POST\"\\} [1-9]" \
    "rest_client_request_duration_seconds_bucket\\{host=\"${API#https://}\",verb=\"POST\",le=\"60\"\\} [1-9]"; do
    check_output "the controller manager serves ${line%%\\*}" "^$line" manager_metrics
done

# --- a collector that hangs ---
touch "$SPANS.hang"
many() { "${CURL[@]}" -Z --parallel-max 16 -o /dev/null -w '%{http_code}\n' -H 'Content-Type: application/json' -d '{"metadata":{"generateName":"m"}}' \
    "$API/api/v1/namespaces/default/configmaps?n=[1-7000]" 2>/dev/null | grep -c '^201$'; }
check_output "writes go on while the collector hangs" '^7000$' many
comes_to "and what does not fit is counted" '^skiff_spans_dropped_total\{collector="otlp"\} [1-9]' "${CURL[@]}" "$API/metrics"
api_apply $WEB '{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 0, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: "web:2"}]}}}}'
comes_to "controllers go on too" '^1$' api_get $WEB .status.observedGeneration
kill "$MANAGER"
wait "$MANAGER"
check_equal "and stop cleanly meanwhile" 0 $?
rm "$SPANS.hang"
last_drops() {
    post /api/v1/namespaces/default/configmaps '{"metadata":{"generateName":"m"}}' >/dev/null
    tail -n 1 "$SPANS" | jq '."skiff.spans.dropped"'
}
comes_to "the collector is told how many spans it has missed" '^[1-9]' last_drops
finish
