#!/usr/bin/env bash
# Admission webhooks, with servers of Node.js in a pod (webhooks/server.js): they change and refuse writes, are asked again, and harm nobody
# else when they hang, lie, die or answer megabytes.
# suite: tier=ci seconds=63 needs=cluster covers=apiserver
. "$(dirname "$0")/../tools/cluster.sh"
WORK=$(mktemp -d)
configurations() { k delete validatingwebhookconfiguration,mutatingwebhookconfiguration -l e2e=webhooks --ignore-not-found >/dev/null 2>&1; }
configurations
test_namespace e2e-webhooks
trap 'configurations; k delete crd roads.e2e.skiff.dev --ignore-not-found --wait=false >/dev/null 2>&1; k delete ns "$NS" --wait=false >/dev/null 2>&1; rm -rf "$WORK"' EXIT
k label ns "$NS" e2e=webhooks >/dev/null

# --- the server, with a certificate of an authority of its own ---
new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2)
"${new[@]}" -subj /CN=hooks-ca -keyout "$WORK/ca.key" -out "$WORK/ca.crt" 2>/dev/null
"${new[@]}" -subj /CN=hooks -CA "$WORK/ca.crt" -CAkey "$WORK/ca.key" -addext "subjectAltName=DNS:hooks.$NS.svc" \
    -addext basicConstraints=critical,CA:FALSE -keyout "$WORK/tls.key" -out "$WORK/tls.crt" 2>/dev/null
CA=$(base64 -w0 "$WORK/ca.crt")
kn create configmap server --from-file=server.js=tests/e2e/webhooks/server.js --from-file="$WORK/tls.key" --from-file="$WORK/tls.crt" >/dev/null
kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: hooks, labels: {app: hooks}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - {name: c, image: $DEMO_IMAGE, command: [node, /server/server.js], ports: [{containerPort: 8443}], resources: {requests: {cpu: 50m}},
     readinessProbe: {tcpSocket: {port: 8443}, periodSeconds: 1}, volumeMounts: [{name: server, mountPath: /server}]}
  volumes: [{name: server, configMap: {name: server}}]
---
apiVersion: v1
kind: Service
metadata: {name: hooks}
spec: {selector: {app: hooks}, ports: [{name: https, port: 443, targetPort: 8443}, {name: http, port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: nobody}
spec: {selector: {app: nobody}, ports: [{port: 443}]}
YAML
check "the server is there" kn wait pod/hooks --for=condition=Ready --timeout=30s
HOOKS=$(bracketed "$(service_ip hooks)")
reachable() { on cp-1 curl -sf --max-time 2 "http://$HOOKS/calls/x" && on cp-2 curl -sf --max-time 2 "http://$HOOKS/calls/x" && on cp-3 curl -sf --max-time 2 "http://$HOOKS/calls/x"; }
check "from the API servers, too" eventually 10 reachable
calls() { on cp-1 curl -s "http://$HOOKS/calls/$1"; }
last() { on cp-1 curl -s "http://$HOOKS/last/$1" | jq -r "$2"; }

PKI=/etc/kubernetes/pki
# heard PATH: all API servers know what was written there, for a list is answered when the cache has caught up with the store.
heard() {
    local host
    for host in "${CONTROL_PLANES[@]}"; do
        eventually 10 on "$host" curl -sSf --max-time 20 --cacert $PKI/ca.crt --cert $PKI/apiserver-kubelet-client.crt \
            --key $PKI/apiserver-kubelet-client.key "https://127.0.0.1:6443/apis/$1?labelSelector=e2e%3Dwebhooks"
    done
}
hooks_heard() { heard 'admissionregistration.k8s.io/v1/{mutating,validating}webhookconfigurations'; }

# hook Validating|Mutating PATH RESOURCES OPERATIONS [more of the webhook]: the webhook PATH.e2e.skiff.dev, in effect on all API servers.
SELECTED='{matchLabels: {e2e: webhooks}}' SERVICE=hooks
hook() {
    k apply -f - >/dev/null <<YAML
apiVersion: admissionregistration.k8s.io/v1
kind: $1WebhookConfiguration
metadata: {name: e2e-$2, labels: {e2e: webhooks}}
webhooks:
- name: $2.e2e.skiff.dev
  clientConfig: {service: {name: $SERVICE, namespace: $NS, path: /$2}, caBundle: $CA}
  rules: [{operations: [$4], apiGroups: ["*"], apiVersions: ["*"], resources: [$3]}]
  namespaceSelector: $SELECTED
  sideEffects: None
  admissionReviewVersions: [v1]
  ${5:-}
YAML
    hooks_heard
}
unhook() { configurations && hooks_heard; }
config() { kn create configmap "$1" "${@:2}" 2>&1; }
label() { kn get "$1" -o jsonpath="{.metadata.labels.$2}"; }

# --- answers ---
hook Mutating label configmaps CREATE
config one >/dev/null
check_equal "a webhook changes what is made" yes "$(label cm/one hooked)"
check_equal "it is asked in Kubernetes' words" "CREATE v1/ConfigMap configmaps one $NS system:masters CreateOptions false null" \
    "$(last label '.request | [.operation, .kind.version + "/" + .kind.kind, .resource.resource, .name, .namespace, .userInfo.groups[0], .options.kind, .dryRun, .oldObject] | map(tostring) | join(" ")')"
k -n default create configmap e2e-other >/dev/null
check_empty "other namespaces are not selected" k -n default get cm e2e-other -o jsonpath='{.metadata.labels}'
k -n default delete cm e2e-other >/dev/null

hook Mutating count configmaps CREATE 'reinvocationPolicy: IfNeeded'
config two >/dev/null
check_equal "who wants to hear of later changes is asked again" "2 yes" "$(label cm/two seen) $(label cm/two ofhooked)"
unhook

hook Validating deny 'configmaps, pods, pods/exec, pods/eviction, pods/binding, deployments/scale' '"*"'
check_fails "a refusal, with who, what and why" 'admission webhook "deny.e2e.skiff.dev" denied the request: .* may not CREATE configmaps three' config three
check_fails "of a change" 'may not UPDATE configmaps one' kn label cm one a=b
echo "{apiVersion: v1, kind: ConfigMap, metadata: {name: one}, data: {a: b}}" >"$WORK/one.yaml"
check_fails "of an applied one" 'may not UPDATE configmaps one' kn apply --server-side -f "$WORK/one.yaml"
check_fails "of a deletion" 'may not DELETE configmaps one' kn delete cm one
check_equal "whose object is the old one" "null one DeleteOptions" "$(last deny '.request | [.object, .oldObject.metadata.name, .options.kind] | map(tostring) | join(" ")')"
check_fails "of a collection's" 'may not DELETE configmaps' kn delete cm --all
check_fails "of a connection" 'may not CONNECT pods/exec hooks' kn exec hooks -- true
check_equal "with its options" 'PodExecOptions ["true"] true' "$(last deny '.request.object | [.kind, (.command | tostring), (.stdout | tostring)] | join(" ")')"
echo '{"kind":"Eviction","apiVersion":"policy/v1","metadata":{"name":"hooks"}}' >"$WORK/eviction.json"
check_fails "of an eviction" 'may not CREATE pods/eviction hooks' k create --raw "/api/v1/namespaces/$NS/pods/hooks/eviction" -f "$WORK/eviction.json"
kn create deployment sized --image="$BUSYBOX" --replicas=0 >/dev/null
check_fails "of a scale" 'may not UPDATE deployments/scale sized' kn scale deploy sized --replicas=1
check_equal "which is seen as such" "autoscaling/v1 Scale 0 1" "$(last deny '.request | [.object.apiVersion, .object.kind, (.oldObject.spec.replicas // 0 | tostring), (.object.spec.replicas | tostring)] | join(" ")')"
unhook
hook Validating reason configmaps CREATE
check_fails "with a code and a reason" 'admission webhook "reason.e2e.skiff.dev" denied the request: come back later' config three
unhook
hook Validating silent configmaps CREATE
check_fails "without a word" 'admission webhook "silent.e2e.skiff.dev" denied the request without explanation' config three
unhook
hook Validating warn configmaps CREATE
check_output "warnings reach the client" 'Warning: mind the gap' config three
check_output "a dry run is told as such" 'created \(server dry run\)' config dry --dry-run=server
check_equal "to the webhook" true "$(last warn .request.dryRun)"
unhook
hook Mutating sidecar pods CREATE
kn run with-sidecar --image="$BUSYBOX" --restart=Never -- sleep 1000 >/dev/null
check_equal "what a webhook adds to a pod is completed like all else" "2 IfNotPresent /var/run/secrets/kubernetes.io/serviceaccount" \
    "$(kn get pod with-sidecar -o json | jq -r '.spec.containers | [length, .[1].imagePullPolicy, .[1].volumeMounts[0].mountPath] | map(tostring) | join(" ")')"
unhook

# --- what is no answer ---
try() { # PATH, what is wanted, kind, seconds
    hook "${3:-Validating}" "$1" configmaps CREATE "timeoutSeconds: ${4:-30}"
    "${outcome:-check_fails}" "$1" "$2" config "$1"
    unhook
}
failed='failed calling webhook "[a-z]*.e2e.skiff.dev": '
try hang "$failed"'failed to call webhook: Post "https://hooks.*\.svc:443/hang\?timeout=1s": context deadline exceeded' Validating 1
try die "$failed"'failed to call webhook: Post .*: EOF'
try cut "$failed"'failed to call webhook: Post .*: unexpected EOF'
outcome=check_output try unframed 'configmap/unframed created'
try error "$failed"'failed to call webhook: an error on the server \("it does not work today"\) has prevented the request from succeeding'
try page "$failed"'failed to call webhook: .*invalid character .<. looking for beginning of value'
try empty "$failed"'failed to call webhook: 0-length response'
try lie "$failed"'received invalid webhook response: expected response.uid='
try huge "$failed"'failed to call webhook: .*the answer is longer than'
outcome=check_output try warnings '^Warning: 0 0 0 '
try impossible 'replace operation does not apply: doc is missing path: /metadata/labels/missing: missing value' Mutating
try wrongtype 'cannot unmarshal string into Go struct field ConfigMap.data of type map' Mutating
hook Validating error configmaps CREATE 'failurePolicy: Ignore'
check_output "a failure may be ignored" 'configmap/ignored created' config ignored
unhook
SERVICE=nobody hook Validating allow configmaps CREATE
check_fails "nobody behind the Service" "$failed"'failed to call webhook: Post .*: dial tcp (10[0-9.]*|.fd00[0-9a-f:]*.):443: connect: connection refused' config refused
unhook
SERVICE=missing hook Validating allow configmaps CREATE
check_fails "no Service" "$failed"'failed to call webhook: Post .*: service "missing" not found' config refused
unhook

# --- nobody else waits ---
hook Validating hang configmaps CREATE 'timeoutSeconds: 14'
post() { # RESOURCE SECONDS HOW-MANY: to one API server, all at once; prints the answers' codes
    on cp-1 curl -sZ --parallel-immediate --parallel-max 100 -o /dev/null --max-time "$2" -w '%{http_code}\n' --cacert $PKI/ca.crt \
        --cert $PKI/apiserver-kubelet-client.crt --key $PKI/apiserver-kubelet-client.key -H 'Content-Type: application/json' \
        -d '{"metadata":{"generateName":"many-"}}' "https://127.0.0.1:6443/api/v1/namespaces/$NS/$1?n=[1-$3]" 2>/dev/null | sort | uniq -c | xargs
}
post configmaps 60 60 >"$WORK/held" &
held=$!
sleep 1
check_equal "60 writes wait for a webhook that hangs, and others go on" "6 201" "$(post secrets 11 6)"
wait "$held"
check_equal "those that waited have failed" "60 500" "$(cat "$WORK/held")"
unhook

# --- versions of custom resources ---
define() { # PATH, version that is stored
    V1=false V2=false
    declare "V${2#v}=true"
    PATH_OF=$1 NS=$NS SERVICE=hooks CA=$CA V1=$V1 V2=$V2 perl -pe 's/\$PATH\b/\/$ENV{PATH_OF}/g; s/\$(\w+)/$ENV{$1}/g' tests/e2e/webhooks/definition.yaml | k apply -f - >/dev/null
    k wait crd/roads.e2e.skiff.dev --for=condition=Established --timeout=10s >/dev/null
    heard apiextensions.k8s.io/v1/customresourcedefinitions
    sleep 0.5 # each serves it a moment later
}
road() { printf 'apiVersion: e2e.skiff.dev/v%s\nkind: Road\nmetadata: {name: %s}\nspec: %s\n' "$1" "$2" "$3" >"$WORK/road.yaml"; kn "${4:-create}" -f "$WORK/road.yaml"; }
shown() { kn get "roads.$1.e2e.skiff.dev" "${@:2}" -o json | jq -c 'if .items then [.items[].spec] else .spec end'; }
define convert v1
road 1 old '{hostPort: "a:1"}' >/dev/null
road 2 new '{host: b, port: "2"}' >/dev/null
check_equal "an object in its version" '{"hostPort":"a:1"}' "$(shown v1 old)"
check_equal "and in another" '{"host":"a","port":"1"}' "$(shown v2 old)"
check_equal "a list" '[{"host":"b","port":"2"},{"host":"a","port":"1"}]' "$(shown v2)"
check_equal "selected by a member of that version" '[{"host":"b","port":"2"}]' "$(shown v2 --field-selector spec.host=b)"
check_output "as a table" 'old +a +1' kn get roads.v2.e2e.skiff.dev
kn patch roads.v2.e2e.skiff.dev old --type=merge -p '{"spec":{"port":"3"}}' >/dev/null
check_equal "a change in another version than the stored one" '{"hostPort":"a:3"}' "$(shown v1 old)"
kn get roads.v2.e2e.skiff.dev --watch -o json >"$WORK/watch" 2>&1 &
watch=$!
eventually 10 grep -q '"name": "old"' "$WORK/watch"
road 1 later '{hostPort: "c:4"}' >/dev/null
kn delete roads.v1.e2e.skiff.dev new >/dev/null
watched() { jq -c '[.metadata.name, .spec.host]' "$WORK/watch" | sort -u | xargs; }
check "a watch" eventually 5 sh -c "grep -q '\"host\": \"c\"' '$WORK/watch'"
check_equal "of what there is, comes and goes" '[later,c] [new,b] [old,a]' "$(watched)"
kill "$watch"
define convert v2
check_equal "another version is stored from now on" '{"host":"a","port":"3"}' "$(shown v2 old)"
. build/cluster/etcdctl.env
versions() { on cp-1 etcdctl --dial-timeout=30s --command-timeout=30s get --prefix --print-value-only /registry/e2e.skiff.dev/roads/ | grep -o '^{"kind":"Road","apiVersion":"[^"]*' | grep -o 'v.$' | xargs; }
check_equal "what lies in the store stays" "v1 v1" "$(versions)"
kn get roads.v2.e2e.skiff.dev -o yaml >"$WORK/all.yaml"
kn replace -f "$WORK/all.yaml" >/dev/null
check_equal "until it is written again" "v2 v2" "$(versions)"
define refuse v2
check_fails "a webhook that refuses" 'conversion webhook for e2e.skiff.dev/v2, Kind=Road failed: no way' kn get roads.v1.e2e.skiff.dev old
check_equal "what needs none is there" '{"host":"a","port":"3"}' "$(shown v2 old)"
define rename v2
check_fails "one that does mischief" 'returned invalid converted object at index 0: must have the same name: old != another' kn get roads.v1.e2e.skiff.dev old
k delete crd roads.e2e.skiff.dev >/dev/null

# --- a webhook that refuses everything can be taken away again ---
SELECTED='{}' hook Validating deny '"*/*"' '"*"'
check "webhooks do not see their own configurations" k delete validatingwebhookconfiguration -l e2e=webhooks
finish
