#!/usr/bin/env bash
# --emulated-version, --feature-gates and --runtime-config: one store, whose apiserver is killed and started as each version in turn.
# suite: tier=quick seconds=14 covers=apiserver
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
. tests/tools/kubectl.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-27300}"
control_plane_member 0

CORE=/api/v1/namespaces/default
APPS=/apis/apps/v1/namespaces/default
POLICIES=/apis/admissionregistration.k8s.io

restart() { # flags
    [ ${#CP_APISERVER[@]} = 0 ] || control_plane_kill "${CP_APISERVER[0]}"
    : >"$CP_DIR/apiserver0.log"
    CP_APISERVER_FLAGS=(--disable-admission-plugins=ServiceAccount "$@")
    control_plane_apiserver 0
    eventually 20 "${CURL[@]}" -fo /dev/null "$API$CORE" || fail "the apiserver starts with $*"
}
send() { "${CURL[@]}" -i -A test -X "$1" -H "Content-Type: application/${4:-yaml}" --data-binary "$3" "$API$2"; } # method, path, body, type
try() { send POST "$1?dryRun=All${3:-}" "--- $2"; }
pod() { echo "{metadata: {name: p}, spec: {containers: [{name: c, image: i}], $1}}"; }
service() { try $CORE/services "{metadata: {name: $1}, spec: {ports: [port: 80], ${2:-}}}"; }
statuses() { for path; do api_status "/apis/$path" && echo; done | xargs; }
newer_resources() {
    statuses admissionregistration.k8s.io/v1/mutatingadmissionpolicies certificates.k8s.io/v1{,beta1}/clustertrustbundles \
        storagemigration.k8s.io/v1{,beta1} metrics.k8s.io/v1{,beta1}
}
published() { api_get /openapi/v3/api/v1 '.components.schemas["io.k8s.api.core.v1.PodSpec"].properties | keys
    | map(select(IN("workloadRef", "schedulingGroup", "evictionResponders"))) | join(" ")'; }

NEW_SPEC='{hostnameOverride: h, volumes: [{name: v, image: {reference: r}}], containers: [{name: c, image: i, restartPolicy: Never,
    restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: In, values: [1]}}]}]}'
SET="{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: new}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: $NEW_SPEC}}}"
DRIVERS=/apis/storage.k8s.io/v1/csidrivers
driver() { echo "{apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: $1}, spec: {preventPodSchedulingIfMissing: true}}"; }
stored() { for path in $APPS/replicasets/new $DRIVERS/new $CORE/services/1st; do api_get "$path" . | jq -Sc .spec; done; }

restart
check_equal "1.37 is the default" "37 37 v1.37.0" "$(api_get /version '"\(.minor) \(.emulationMinor) \(.gitVersion[:7])"')"
check_equal "it serves the new resources, and the beta versions of earlier releases" "200 200 200 200 200 200 200" "$(newer_resources)"
check_equal "and publishes its fields" "evictionResponders schedulingGroup" "$(published)"
check_output "an alpha field is dropped" '"emptyDir":\{\}' try $CORE/pods "$(pod 'volumes: [{name: v, emptyDir: {mode: 448}}]')" '&fieldValidation=Strict'
check_output "a template's image volume needs a reference" 'image.reference: Required value' try $APPS/replicasets "${SET/reference: r/}"
check_output "externalIPs is deprecated" 'spec.externalIPs is deprecated' service s 'externalIPs: [192.0.2.1]'
check_output "so is PreferClose" 'PreferClose.. is deprecated' service s 'trafficDistribution: PreferClose'
check_output "leading zeros are refused" 'must not have leading 0s' service s 'externalIPs: [192.0.2.01]'
check "a ReplicaSet uses new features" api_apply $APPS/replicasets/new "$SET"
check "so does a CSIDriver" api_apply $DRIVERS/new "$(driver new)"
check "and a Service" api_apply $CORE/services/1st '{apiVersion: v1, kind: Service, metadata: {name: 1st}, spec: {ports: [port: 80]}}'
check "an object has a new kind" api_apply $POLICIES/v1/mutatingadmissionpolicybindings/new \
    '{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding, metadata: {name: new}, spec: {policyName: p}}'
before=$(stored)

restart --emulated-version=kube=1.36
check_equal "1.36: resources" "200 404 404 404 404 404 200" "$(newer_resources)"
check_equal "1.36: fields" schedulingGroup "$(published)"
check "the APIService of a hidden version goes" eventually 10 not_found k get apiservice v1.storagemigration.k8s.io

restart --emulated-version=1.35
check_equal "1.35: resources" "404 404 404 404 404 404 200" "$(newer_resources)"
check_equal "1.35: fields" workloadRef "$(published)"
check_output "1.35: leading zeros draw a warning" 'non-standard IP address' service s 'externalIPs: [192.0.2.01]'
check_output "but do not hide a loopback address" 'loopback range' service s 'externalIPs: [127.0.0.01]'
check_output "1.35: a Service's name begins with a letter" DNS-1035 service 2nd
check_output "1.35: there is no RestartAllContainers" 'restartPolicyRules.0..action: Unsupported value' try $CORE/pods "{metadata: {name: p}, spec: $NEW_SPEC}"

SORTING="{metadata: {name: sorts}, spec: {matchConstraints: {resourceRules: [{apiGroups: [x], apiVersions: [v1], operations: [CREATE], resources: [y]}]},
    validations: [expression: '[2, 1].sort() == [1, 2]']}}"
check_output "1.35: CEL has the list extensions" ' 201' send POST $POLICIES/v1/validatingadmissionpolicies "--- $SORTING"

restart --emulated-version=1.34
check_output "1.34: a new expression cannot use them" "undeclared reference to 'sort'" try $POLICIES/v1/validatingadmissionpolicies "${SORTING/sorts/new}"
check "1.34: a stored policy that uses them can be changed" k patch validatingadmissionpolicy sorts -p '{"spec": {"failurePolicy": "Ignore"}}'
check_output "1.34: kubectl sees the version" 'Server Version: v1.34.0' k version
answer=$(try $CORE/pods "{metadata: {name: p}, spec: $NEW_SPEC}")
check_output "1.34: a pod with later features is accepted" '"kind":"Pod"' echo "$answer"
check_equal "without them" '[null,null,null,null]' "$(tail -n 1 <<<"$answer" | jq -c '.spec | [.hostnameOverride, .volumes, .containers[0]["restartPolicy", "restartPolicyRules"]]')"
check_output "a field of a later version is unknown" 'arning: .*unknown field .*preventPod' try $DRIVERS "$(driver other)"
check_output "to strict validation too" 'strict decoding error: unknown field' try $DRIVERS "$(driver other)" '&fieldValidation=Strict'
check_fails "and to apply" 'preventPodSchedulingIfMissing: field not declared in schema' api_apply $DRIVERS/other "$(driver other)"
check_output "and to a patch" 'strict decoding error: unknown field' \
    send PATCH "$APPS/replicasets/new?fieldValidation=Strict" '{"spec": {"template": {"spec": {"schedulingGroup": {}}}}}' merge-patch+json
check "stored objects can be patched" k label replicaset/new csidriver/new service/1st lowered=yes
check "replaced" k replace -f <(for object in replicaset/new csidriver/new service/1st; do k get -o json $object; done)
check "and applied again" api_apply $DRIVERS/new "$(driver new)"
check_equal "and they keep everything" "$before" "$(stored)"
owned() { try $CORE/pods "{metadata: {name: p, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: new, uid: $1, controller: true}]}, spec: $NEW_SPEC}" |
    tail -n 1 | jq -c '[.kind, (.spec | .hostnameOverride, .volumes[0].name, .containers[0].restartPolicyRules[0].action)]'; }
check_equal "so do the new pods of a stored ReplicaSet" '["Pod","h","v","RestartAllContainers"]' "$(owned "$(api_get $APPS/replicasets/new .metadata.uid)")"
check_equal "but not those of another one with its name" '["Pod",null,null,null]' "$(owned other)"

restart --emulated-version=1.34 --feature-gates=MutatingAdmissionPolicy=true,HostnameOverride=true --feature-gates=ContainerStopSignals=true,Imaginary=true \
    --runtime-config=admissionregistration.k8s.io/v1beta1,batch/v1/cronjobs=false,policy/v1=false,imaginary.k8s.io/v1alpha1=true
check_output "a gate turns a field on" '"hostnameOverride":"h"' try $CORE/pods "$(pod 'hostnameOverride: h')"
check_output "a field that Skiff only stores is named" 'stopSignal: this field has no effect' \
    try $CORE/pods '{metadata: {name: p}, spec: {os: {name: linux}, containers: [{name: c, image: i, lifecycle: {stopSignal: SIGINT}}]}}'
check_output "and so are its gate and an unknown one" 'ContainerStopSignals=true .Skiff lacks.*Imaginary=true .not a gate' cat "$CP_DIR/apiserver0.log"
check_output "and an API that Skiff lacks" 'entries="imaginary.k8s.io/v1alpha1 .Skiff lacks' cat "$CP_DIR/apiserver0.log"
check_equal "--runtime-config turns APIs off" "200 404 404" "$(statuses batch/v1/{jobs,cronjobs} policy/v1)"
check_equal "and a beta version on" "admissionregistration.k8s.io/v1beta1 p" "$(api_get $POLICIES/v1beta1/mutatingadmissionpolicybindings/new '"\(.apiVersion) \(.spec.policyName)"')"
check "which can be written" k label mutatingadmissionpolicybinding new beta=yes --cache-dir="$CP_DIR/cache"

restart --runtime-config=api/beta=true,resource.k8s.io/v1beta2/deviceclasses=false
check_equal "the closest entry counts, and a removed version stays off" "200 404 404" "$(statuses resource.k8s.io/v1beta2/{resourceslices,deviceclasses} networking.k8s.io/v1beta1)"
check_equal "raised again, the objects are whole" "$before yes" "$(stored) $(api_get $POLICIES/v1/mutatingadmissionpolicybindings/new .metadata.labels.beta)"

for program in apiserver scheduler controller-manager kubelet; do
    check_fails "$program refuses a version that it cannot emulate" 'emulates Kubernetes 1.34 to 1.37' "build/bin/$program" --emulated-version=1.33
done
check_fails "a malformed --runtime-config is refused" 'needs the value true or false' build/bin/apiserver --runtime-config=apps/v1=maybe
check_fails "and so is one that leaves nothing" 'must leave namespaces on' build/bin/skiff test --runtime-config api/all=false -- true
check "three groups are enough to run a pod" build/bin/skiff test --nodes 1 --runtime-config api/all=false,api/v1,coordination.k8s.io/v1,storage.k8s.io/v1 -- \
    sh -c 'build/tools/kubectl run p --image=i && build/tools/kubectl wait --for=condition=Ready pod/p'
finish
