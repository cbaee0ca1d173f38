#!/usr/bin/env bash
# With more than 1,000 pods the watch cache compresses them, and a restarted apiserver loads them in parallel. Every reader still gets
# the objects that were written.
# suite: tier=full seconds=26 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
. tests/bench/scale/lib/load.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1 CP_DIR=$(mktemp -d) CP_PORT=${SKIFF_TEST_PORT:-25800} CP_STORE=lite
API=https://127.0.0.1:$((CP_PORT + 10)) PODS=/api/v1/namespaces/many/pods COUNT=2700
control_plane_pki "$CP_DIR/pki"
CURL=(curl -sS --max-time 60 --cacert "$CP_DIR/pki/ca.crt" --cert "$CP_DIR/pki/admin.crt" --key "$CP_DIR/pki/admin.key")
control_plane_member 0
start_apiserver() { control_plane_apiserver 0 && eventually 30 "${CURL[@]}" -f "$API/readyz"; }
start_apiserver || exit 1

api_post /api/v1/namespaces '{"metadata":{"name":"many"}}' && api_post /api/v1/namespaces/many/serviceaccounts '{"metadata":{"name":"default"}}'
pod=$(pod_template web '"nodeName":"node-1","imagePullSecrets":[{"name":"pull-@"}],' |
    jq -c '.metadata += {name: "web-@", annotations: {number: "@"}}')
check "the pods are created" create_many "$PODS" "$COUNT" "$pod"
api_post /api/v1/namespaces/many/secrets '{"metadata":{"name":"pull-2600"}}'

intact='select(.metadata.name == "web-" + .metadata.annotations.number and .spec.imagePullSecrets[0].name == "pull-" + .metadata.annotations.number)'
accept() { echo "Accept: application/json;as=$1;g=meta.k8s.io;v=v1"; }
initial_events() { api_raw "$PODS?watch=true&timeoutSeconds=1&fieldSelector=metadata.name=web-2500" | jq -r ".object | $intact | .metadata.name"; }
node_reads() { curl -sSf --cacert "$CP_DIR/pki/ca.crt" --cert "$CP_DIR/pki/node.crt" --key "$CP_DIR/pki/node.key" "$API$1"; }
enforce_restricted() {
    "${CURL[@]}" -D - -o /dev/null -X PATCH -H 'Content-Type: application/merge-patch+json' \
        -d '{"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"restricted"}}}' "$API/api/v1/namespaces/many?dryRun=All"
}
check_readers() {
    check_output "$1: a list" "^$COUNT\$" api_get "$PODS" "[.items[] | $intact | select(.kind == null)] | length"
    check_output "$1: a short list" '^web-999$' api_get "$PODS?fieldSelector=metadata.name=web-999" ".items[] | $intact | .metadata.name"
    check_output "$1: a table" '^2500$' api_get "$PODS?fieldSelector=metadata.name=web-2500&includeObject=Object" \
        '.rows[0].object.metadata.annotations.number' -H "$(accept Table)"
    check_output "$1: one pod" '^web-2500$' api_get "$PODS/web-2500" "$intact | .metadata.name"
    check_output "$1: a watch's first events" '^web-2500$' initial_events
    check "$1: the node may read its pod's Secret" eventually 20 node_reads /api/v1/namespaces/many/secrets/pull-2600
}
check_readers "as written"
check_output "Pod Security admission examines them" "other pods.*allowPrivilegeEscalation" enforce_restricted
before=$(api_get "$PODS" .items | sha256sum)
control_plane_kill "${CP_APISERVER[0]}"
start_apiserver || exit 1
check_equal "a restarted apiserver has the same pods" "$before" "$(api_get "$PODS" .items | sha256sum)"
check_readers "as loaded"
check "a pod is changed" api_merge "$PODS/web-900" '{"metadata":{"labels":{"changed":"yes"}}}'
check_output "and found by its new label" '^web-900$' api_get "$PODS?labelSelector=changed" ".items[] | $intact | .metadata.name"

revision=$(api_get "$PODS?limit=1" .metadata.resourceVersion)
api_merge "$PODS/web-900" '{"metadata":{"labels":{"changed":null}}}'
api_post "$PODS" "$(jq -c '.metadata.labels.changed = "yes" | del(.spec.nodeName)' <<<"${pod//@/0}")" && api_delete "$PODS/web-0"
past_events() {
    api_raw "$PODS?watch=true&timeoutSeconds=1&labelSelector=changed&resourceVersion=$revision" |
        jq -r "select(.type != \"MODIFIED\") | .type, (.object | $intact | .metadata.name)" | xargs
}
comes_to "a watch resumes from compressed events" '^DELETED web-900 ADDED web-0 DELETED web-0$' past_events

api_post "$PODS" "$(pod_template web | jq -c '.metadata.name = "unbound"')"
unchanged='del(.metadata.resourceVersion, .spec.nodeName, .status.conditions)'
before=$(api_get "$PODS/unbound" "$unchanged")
api_post "$PODS/unbound/binding" '{"metadata":{"name":"unbound"},"target":{"name":"node-2"}}'
check_equal "a binding sets the node and keeps the rest of the pod" "$before" \
    "$(api_get "$PODS?fieldSelector=spec.nodeName=node-2" ".items[] | {kind: \"Pod\", apiVersion: \"v1\"} + . | $unchanged")"

# More than 8 MB of initial events are sent as fast as the client reads them.
padding=$(printf '%0100000d' 0)
create_many "$PODS" 300 "$(jq -c --arg padding "$padding" '.metadata += {name: "large-@", annotations: {padding: $padding}}' <<<"$pod")"
eventually 30 "${CURL[@]}" -fo /dev/null "$API$PODS?limit=1" # until the watch cache has caught up
watch_list="$PODS?watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan"
read_after_a_change() {
    local first
    read -r first && api_merge "$PODS/web-901" '{"metadata":{"labels":{"changed":"yes"}}}' >/dev/null &&
        { echo "$first" && sed '/^{"type":"MODIFIED"/q'; } | jq -r '.type // .message' | uniq -c | xargs
    api_merge "$PODS/web-902" '{"metadata":{"labels":{"changed":"yes"}}}' >/dev/null # so that curl notices the closed pipe
}
slow_watch() { read_after_a_change < <(exec "${CURL[@]}" -N "$API$watch_list" 2>/dev/null); }
check_output "a slow client gets all initial events, their end, and then what changed meanwhile" \
    "^$((COUNT + 301)) ADDED 1 BOOKMARK 1 MODIFIED\$" slow_watch
exec {stalled}< <(exec "${CURL[@]}" -N "$API$watch_list" 2>/dev/null)
read -r -u "$stalled" _
kill -TERM "${CP_APISERVER[0]}"
check "a client that has stopped reading them does not keep the apiserver from ending" eventually 20 has_ended "${CP_APISERVER[0]}"
exec {stalled}<&-
finish
