#!/usr/bin/env bash
# kubernetesVersion and featureGates on a control plane and a worker: the cluster begins at the oldest version, is raised and lowered,
# and keeps its pods and the objects that the oldest version hides.
# suite: tier=ci seconds=75 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
mapfile -t versions < <(deploy/kubernetes-versions)
oldest=${versions[0]} newest=${versions[-1]}
number=${oldest#v} && number=${number%.*}
BINDING=/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicybindings/kept
change() { echo "$1" >"$(settings_file)" && on one skiff upgrade "${@:2}"; }
containers() { k get pods --all-namespaces -o 'jsonpath={..containerID}'; }
all_versions() { k get --raw /version | jq -j '.gitVersion | sub("\\+.*"; " ")' && k get nodes -o 'jsonpath={..kubeletVersion}'; }
check_version() {
    on two systemctl restart skiff-agent # instead of waiting a minute for its next pass
    comes_to "the API and both nodes are $1" "^$1 $1 $1\$" all_versions
}

start_machines one=192.0.2.10 two=192.0.2.20
check_fails "init refuses a version that Skiff lacks" 'kubernetesVersion: Skiff emulates' on one skiff init --kubernetes-version 1.20
mkdir -p "$MACHINES/one/etc/kubernetes" && echo "kubernetesVersion: $number" >"$(settings_file)"
must "init with a version without quotes" on one skiff init
must "a worker joins" join_cluster two
check_equal "with that version" "$oldest $oldest $oldest" "$(all_versions)"
for component in controller-manager scheduler kube-proxy; do
    check "$component has it too" runs_with one $component "--emulated-version=$number"
done
must "a pod runs on the worker" start_pod steady two Always 0
on one systemctl restart skiff-agent
comes_to "DNS has a pod for each node" '^2$' k get deployments --namespace kube-system -o 'jsonpath={..readyReplicas}'
check "the add-ons and the network work" eventually 30 on one skiff status
check "all pods are ready" k wait pods --all --all-namespaces --for=condition=Ready --timeout=$((60 * PATIENCE))s
before=$(containers)

echo "-- raised"
check_fails "1.90 is not taken for 1.9" 'not "1.90"' change 'kubernetesVersion: 1.90'
check_output "a gate that Skiff lacks is named" 'featureGates: .*Imaginary' change 'featureGates: {Imaginary: true}' --dry-run
must "no version, and a gate" change '{featureGates: {EnvFiles: false}, apiServer: {extraArgs: {feature-gates: ContainerRestartRules=false}}}'
check_version "$newest"
check_equal "the gate adds to those of extraArgs" 2 "$(k get --raw /metrics | grep -cE '^kubernetes_feature_enabled.name="(EnvFiles|ContainerRestartRules)".* 0$')"
check "and reaches the worker" eventually 10 runs_with two kube-proxy --feature-gates=EnvFiles=false
echo '{apiVersion: admissionregistration.k8s.io/v1,
    kind: MutatingAdmissionPolicyBinding, metadata: {name: kept}, spec: {policyName: none}}' >"$MACHINES/one/root/binding"
check "an object of a newer kind is created" k create -f /root/binding

echo "-- lowered"
must "skiff rollback" on one skiff rollback --yes
check_version "$oldest"
check_fails "the object is hidden" 'NotFound' k get --raw $BINDING
check "the worker's status is clean" eventually 30 on two skiff status
check_equal "no container was restarted" "$before" "$(containers)"
check "the key is rotated" on one skiff rotate-key
check "a backup is restored" on one sh -c 'skiff restore --yes "$(skiff backup)"'
must "the version is raised again" change "kubernetesVersion: $newest"
check "the object is back" k get --raw $BINDING

echo "-- a worker that differs"
k patch configmap skiff-config --namespace kube-system --patch '{"data": {"settings": "{\"kubernetesVersion\": 1.99, \"later\": 1}"}}' >/dev/null
on two systemctl restart skiff-agent
check "it reports a later release's version" eventually 20 fails_with 'Skiff emulates .*1.99' on two skiff status
echo "kubernetesVersion: ${versions[1]}" >>"$MACHINES/two/etc/kubernetes/skiff.yaml"
check "it gets a version of its own" on two skiff upgrade
comes_to "which overrides the cluster's" "^$newest $newest ${versions[1]}\$" all_versions
finish
