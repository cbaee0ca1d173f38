#!/usr/bin/env bash
# Least privilege: the default roles beside Kubernetes', what an upgrade removes, the controllers' accounts, and the view of pods.
# suite: tier=ci seconds=17 covers=apiserver,controller-manager
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
. tests/tools/kubectl.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
DATA=tests/integration/access/privileges
RBAC=rbac.authorization.k8s.io
MANAGER=system:kube-controller-manager
CP_SINGLE=1
CP_APISERVER_FLAGS=("--disable-admission-plugins=ServiceAccount,TaintNodesByCondition")
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-24880}"
start_apiserver() {
    control_plane_apiserver 0
    eventually 20 "${CURL[@]}" -f "$API/readyz"
}
restart_apiserver() { control_plane_kill "${CP_APISERVER[0]}" && start_apiserver; }
control_plane_member 0
start_apiserver || exit 1
can() { k auth can-i "$@"; }
cannot() { fails_with '^no' can "$@"; }
create() { k create -f - >/dev/null; }

echo "The default roles and the add-ons'"
k create --dry-run=client -o json -f deploy/addons -f deploy/node-image/root/kind/templates \
    -f deploy/node-image/root/kind/manifests/default-storage.yaml |
    jq -s "{items: map(select(.apiVersion == \"$RBAC/v1\"))}" >"$CP_DIR/manifests.json"
differences() {
    k get clusterroles,clusterrolebindings,roles,rolebindings -A -o json | jq -s '{items: map(.items[])}' - "$CP_DIR/manifests.json" |
        python3 $DATA/rights.py roles | python3 $DATA/rights.py compare role binding
}
check_empty "they grant what Kubernetes and kubeadm do, and what has a reason" differences

echo "An upgrade from skiff.7"
as_skiff_7() { # leaves the roles and bindings as that release's apiserver does
    k get clusterrolebindings,rolebindings -A -o json |
        jq --slurpfile roles $DATA/skiff.7-roles.jsonl --arg rbac $RBAC --arg user $MANAGER '
        "system:controller:service-ip-controller" as $retired | "\($rbac)/v1" as $version |
        .items |= [$roles[] | {apiVersion: $version, kind: "ClusterRole", metadata: {name}, rules}] +
            (. + [{apiVersion: $version, kind: "ClusterRoleBinding", metadata: {name: $retired},
                   roleRef: {apiGroup: $rbac, kind: "ClusterRole", name: $retired},
                   subjects: [{kind: "ServiceAccount", namespace: "kube-system", name: "service-ip-controller"}]}] |
             map(select(.metadata.name | test("^system:controller:(?!cloud-provider)")) | .subjects += [{kind: "User", name: $user}]))' |
        k apply --server-side --force-conflicts -f - >/dev/null
}
other_apiserver() { # put or deleterange: the lease of one that runs an earlier release
    "${CURL[@]}" -fo /dev/null "https://127.0.0.1:$CP_PORT/v3/kv/$1" -d "{\"key\": \"$(printf /registry/masterleases/192.0.2.7 | base64)\"}"
}
add() { k patch "$1" --type=json -p "[{op: add, path: /$2/-, value: $3}]" >/dev/null; }
BINDER=system:serviceaccount:kube-system:persistent-volume-binder
other_apiserver put
create <<<'{apiVersion: v1, kind: Node, metadata: {name: a, labels: {runs: agent}},
    status: {conditions: [{type: Ready, status: "True"}]}}'
as_skiff_7
add clusterrole/system:controller:persistent-volume-binder rules '{verbs: [get], apiGroups: [""], resources: [configmaps]}'
add clusterrolebinding/system:controller:job-controller subjects '{kind: User, name: jane}'
k annotate clusterrole system:kube-aggregator rbac.authorization.kubernetes.io/autoupdate=false --overwrite >/dev/null
restart_apiserver
check "while an earlier apiserver runs, its controller-manager keeps its rights" can create pods --as=$MANAGER
other_apiserver deleterange
restart_apiserver
check "then it loses them" eventually 10 cannot create pods --as=$MANAGER
check "while a Node is not upgraded, its kube-proxy can list pods" can list pods --as=system:kube-proxy
k annotate node a skiff.dev/release=8 >/dev/null
check "then it cannot, without a restart" eventually 15 cannot list pods --as=system:kube-proxy
check_equal "only the administrator's additions and the protected role are left" "\
without a reason: binding system:controller:job-controller User jane
without a reason: role system:controller:persistent-volume-binder core:configmaps get
without a reason: role system:kube-aggregator discovery.k8s.io:endpointslices get,list,watch" "$(differences)"
check "the retired role is deleted" not_found k get clusterrole system:controller:service-ip-controller
add clusterrole/system:controller:persistent-volume-binder rules '{verbs: [get, list], apiGroups: [""], resources: [secrets]}'
add clusterrolebinding/system:controller:route-controller subjects "{kind: User, name: '$MANAGER'}"

echo "The controllers' accounts"
# The DaemonSet, the volume and the token lead to reads that their controllers' roles allow only as a list, or not at all.
create <<YAML
{apiVersion: v1, kind: List, items: [
 {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: accounts}, spec: {
  matchConstraints: {resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*/*"]}], excludeResourceRules: [
   {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [serviceaccounts, serviceaccounts/token]}]},
  validations: [{expression: "request.userInfo.username != '$MANAGER'"}]}},
 {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: accounts},
  spec: {policyName: accounts, validationActions: [Deny]}},
 {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: set}, spec: {selector: {matchLabels: {app: set}}, podManagementPolicy: Parallel,
  template: {metadata: {labels: {app: set}}, spec: {containers: [{name: c, image: i}]}}}},
 {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: {selector: {matchLabels: {app: agent}},
  template: {metadata: {labels: {app: agent}}, spec: {nodeSelector: {runs: agent}, containers: [{name: c, image: i}]}}}},
 {apiVersion: v1, kind: PersistentVolume, metadata: {name: released, annotations: {pv.kubernetes.io/provisioned-by: skiff.dev/local-path}},
  spec: {capacity: {storage: 1Mi}, accessModes: [ReadWriteOnce], persistentVolumeReclaimPolicy: Delete, local: {path: /none},
   claimRef: {namespace: default, name: gone, uid: gone},
   nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: runs, operator: Exists}]}]}}}},
 {apiVersion: v1, kind: ServiceAccount, metadata: {name: old}, secrets: [{name: unused}]},
 {apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token,
  metadata: {name: unused, annotations: {kubernetes.io/service-account.name: old}}}]}
YAML
created=$(date +%s)
restart_apiserver
check "a former rule that the administrator adds afterwards stays" can get secrets --as=$BINDER
check "so does a former subject" can patch nodes --subresource=status --as=$MANAGER
k -n kube-system patch configmap kube-apiserver-legacy-service-account-token-tracking -p '{"data": {"since": "2020-01-01"}}' >/dev/null
has_aged() { (($(date +%s) > created)); }
eventually 5 has_aged
sed "s/user: {/user: {as: '$MANAGER', /" "$KUBECONFIG" >"$CP_DIR/manager.kubeconfig"
build/bin/controller-manager --kubeconfig="$CP_DIR/manager.kubeconfig" --leader-elect=false --secure-port=0 --node-startup-grace-period=1h \
    --node-monitor-grace-period=1h --legacy-service-account-token-clean-up-period=1ms 2>"$CP_DIR/controllers.log" &
CP_PIDS+=($!)
check "without the flag, and with a policy against the manager's user, a StatefulSet gets its pod" eventually 20 k get pod set-0
comes_to "Events are written by the accounts too" SuccessfulCreate k get events
comes_to "a DaemonSet gets its pod" agent- k get pods -l app=agent
check "a released local volume is deleted" eventually 20 not_found k get pv released
comes_to "an unused legacy token is invalidated" legacy-token-invalid-since k get secret unused --show-labels
k label node a runs- >/dev/null
check "a DaemonSet's pod leaves a node that no longer fits" eventually 20 prints_nothing k get pods -l app=agent -o name
check "an idle controller's account exists" eventually 20 k -n kube-system get serviceaccount cronjob-controller
accounts_without_role() {
    comm -23 <(k -n kube-system get serviceaccounts -o name | cut -d/ -f2 | sort) \
        <(k get clusterrolebindings -o name | sed 's/.*system:controller://' | sort)
}
check_equal "each account has a role" default "$(accounts_without_role)"
k -n kube-system delete serviceaccount statefulset-controller >/dev/null
k scale statefulset set --replicas=2 >/dev/null
check "a controller whose account is deleted goes on" eventually 20 k get pod set-1
openssl ecparam -name prime256v1 -genkey -noout -out "$CP_DIR/pki/sa.key"
openssl ec -in "$CP_DIR/pki/sa.key" -pubout -out "$CP_DIR/pki/sa.pub" 2>/dev/null
restart_apiserver
k scale statefulset set --replicas=3 >/dev/null
check "so does one whose token's key is replaced" eventually 20 k get pod set-2

echo "kube-proxy's view of pods"
k apply -f - >/dev/null <<<'{apiVersion: v1, kind: Pod, metadata: {name: p, labels: {app: shown}, annotations: {note: private}}, spec: {
    containers: [{name: c, image: private, args: [private], env: [{name: A, value: private}], ports: [{name: web, containerPort: 80}]}]}}'
VIEW=/apis/networking.skiff.dev/v1
as_proxy() { "${CURL[@]}" -H 'Impersonate-User: system:kube-proxy' -H "Accept: ${2:-application/json}" "${@:3}" "$API$1" | tr -d '\0'; }
shows_only_labels() { as_proxy "$@" >"$CP_DIR/view" && grep -aq shown "$CP_DIR/view" && ! grep -a private "$CP_DIR/view"; }
check_output "it has the ports" '"containerPort": ?80' as_proxy $VIEW/pods
META='g=meta.k8s.io;v=v1'
for form in application/{json,yaml,vnd.kubernetes.protobuf} "application/json;as=Table;$META" \
    application/{json,vnd.kubernetes.protobuf}";as=PartialObjectMetadataList;$META"; do
    check "a list in $form shows nothing private" shows_only_labels "$VIEW/pods?includeObject=Object" "$form, application/json"
done
check "nor does a page of one namespace" shows_only_labels "$VIEW/namespaces/default/pods?limit=1"
check "nor a watch" shows_only_labels "$VIEW/pods?watch=1&timeoutSeconds=1"
check_output "whole pods are refused" '"code": ?403' as_proxy /api/v1/pods
check_equal "not even an administrator can write through it" 405 "$(api_status $VIEW/namespaces/default/pods/p -X DELETE)"
finish
