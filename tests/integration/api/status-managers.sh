#!/usr/bin/env bash
# managedFields in deletions and in writes to the status, which parse only the entries that they need (apiserver/apply/unparsed.h).
# suite: tier=ci seconds=4 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
control_plane_prepare "$(mktemp -d -t skiff-status-managers-XXXXXX)" "${SKIFF_TEST_PORT:-24300}" "${STORE:-lite}"
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_APISERVER_FLAGS=(--endpoint-reconciler-type=none)
CP_SINGLE=1 control_plane_member 0
CP_SINGLE=1 control_plane_apiserver 0
POD=/api/v1/namespaces/default/pods/a ADMISSION=/apis/admissionregistration.k8s.io/v1
eventually 20 api_apply /api/v1/namespaces/default/serviceaccounts/default '{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}'
check "a pod is created" api_apply $POD '{apiVersion: v1, kind: Pod, metadata: {name: a, labels: {a: b}, finalizers: [example.com/a]},
    spec: {containers: [{name: a, image: a}]}}'

patch_status() { # manager, patch, jq's filter, [type of patch]
    api_get "$POD/status?fieldManager=$1" "$3" -X PATCH -H "Content-Type: application/${4:-strategic-merge}-patch+json" -d "$2"
}
owners() { echo "[.metadata.managedFields[] | select(.fieldsV1.\"f:${1//./\".\"f:}\").manager] | join(\" \")"; } # dotted path

check_equal "a writer owns the status that it writes" one "$(patch_status one '{"status":{"message":"1"}}' "$(owners status.message)")"
check_equal "the spec keeps its value and its owner" 'a test' "$(api_get $POD ".spec.containers[0].image, ($(owners spec))" | xargs)"
check_equal "a label is taken from its owner" two "$(patch_status two '{"metadata":{"labels":{"a":"c"}}}' "$(owners metadata.labels.a)")"
check_equal "a field of the status too" two "$(patch_status two '{"status":{"message":"2"}}' "$(owners status.message)")"
check_equal "and its writer keeps the label" two "$(api_get $POD "$(owners metadata.labels.a)")"
check_equal "a patch that changes nothing is not written" "$(api_get $POD .metadata.resourceVersion)" \
    "$(patch_status two '{"status":{"message":"2"}}' .metadata.resourceVersion)"
check_equal "a malformed spec in a patch of the status is refused" 422 "$(patch_status two '{"spec":{"containers":7}}' .code merge)"
check_equal "a JSON patch can test a field set" Pod \
    "$(patch_status two '[{"op":"test","path":"/metadata/managedFields/1/fieldsV1/f:status/f:message","value":{}}]' .kind json)"
for i in {10..21}; do patch_status "writer-$i" "{\"status\":{\"conditions\":[{\"type\":\"c$i\",\"status\":\"True\"}]}}" empty; done
check_equal "the oldest entries are merged with their fields" ancient-changes "$(api_get $POD "$(owners metadata.labels.a)")"

configure() { # kind, members
    local plural=${1/%y/ie}s
    api_apply "$ADMISSION/${plural,,}/a" "{apiVersion: admissionregistration.k8s.io/v1, kind: $1, metadata: {name: a}, $2}"
}
RULES='[{apiGroups: [""], apiVersions: [v1], operations: [UPDATE, DELETE], resources: [pods, pods/status]}]'
SEES_SETS="[object, oldObject].all(o, o == null || 'f:spec' in o.metadata.managedFields[0].fieldsV1)"
check_equal "a deletion returns the field sets" test "$(api_get $POD "$(owners spec)" -X DELETE)"
check "a webhook that nobody serves is configured" configure ValidatingWebhookConfiguration "webhooks: [{name: a.example.com, rules: $RULES,
    sideEffects: None, admissionReviewVersions: [v1], clientConfig: {service: {namespace: default, name: absent}},
    matchConditions: [{name: a, expression: \"$SEES_SETS\"}]}]"
comes_to "its condition sees the field sets" 'failed calling webhook' patch_status two '{"status":{"message":"3"}}' .message
check "a policy is configured" configure ValidatingAdmissionPolicy \
    "spec: {matchConstraints: {resourceRules: $RULES}, validations: [{expression: \"!$SEES_SETS\", message: seen}]}"
check "and bound" configure ValidatingAdmissionPolicyBinding 'spec: {policyName: a, validationActions: [Deny]}'
comes_to "it sees the field sets in a write to the status" 'denied request: seen' patch_status two '{"status":{"message":"4"}}' .message
check "another pod is created" api_apply ${POD}2 '{apiVersion: v1, kind: Pod, metadata: {name: a2}, spec: {containers: [{name: a, image: a}]}}'
check_output "and in its deletion" 'denied request: seen' api_get ${POD}2 .message -X DELETE
finish
