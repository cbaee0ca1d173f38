# shellcheck shell=bash
# The image's tags, and the settings of kind that choose features and APIs.

node_versions() { kubectl get nodes -o 'jsonpath={..kubeletVersion}'; }

check_tag_under_kind() {
    check "a tag, gates and an API" up 'featureGates: {MutatingAdmissionPolicy: true, EnvFiles: true}
runtimeConfig: {admissionregistration.k8s.io/v1beta1: "true"}
nodes: [{role: control-plane}, {role: worker}]' --image skiff.invalid/node:v1.34.0 --wait 2m || return
    check_output "the API has the tag's version" '"gitVersion": ?"v1.34.0' kubectl get --raw /version
    check_equal "so have the nodes" 'v1.34.0 v1.34.0' "$(node_versions)"
    check_equal "and the components' pods" 5 "$(system get pods -o yaml | grep -c -- '- --emulated-version=v1.34.0')"
    check_output "and kubeadm's ConfigMap" 'kubernetesVersion: "?v1.34.0' system get configmap kubeadm-config -o 'jsonpath={.data.ClusterConfiguration}'
    check "the API is served" kubectl get mutatingadmissionpolicies.v1beta1.admissionregistration.k8s.io
    comes_to "the worker's kubelet has the gate" 'name="EnvFiles".* 1$' kubectl get --raw /api/v1/nodes/kind-worker/proxy/metrics
    check_empty "no setting was ignored" ignored_settings
    check "an application starts" start_web_and_client && comes_to "and answers" '^web-' in_client wget -qO- http://web/hostname
    check "a claim gets its volume" write_to_claim data standard
    remove_containers
}

check_version_patches() {
    check "kubeadm's patches" up 'kubeadmConfigPatches:
  - "{kind: ClusterConfiguration, kubernetesVersion: v1.35.0, apiServer: {extraArgs: {emulated-version: \"1.36\"}}}"' || return
    check_equal "set the cluster's version" v1.35.0 "$(node_versions)"
    check_output "and one component's" '"gitVersion": ?"v1.36.0' kubectl get --raw /version
    remove_containers
}

step_versions() {
    local TAG
    check_equal "all tags share one layer" 1 "$(docker inspect --format '{{index .RootFS.Layers 0}}' skiff.invalid/node:{latest,v1.34.0,v1.35,1.36} | sort -u | wc -l)"
    check_tag_under_kind && check_version_patches || return
    docker volume rm --force skiff >/dev/null
    for TAG in v1.35.0 v1.37.0; do
        check "docker run of $TAG, with one volume" run_node || return
        comes_to "has that version" "^$TAG\$" node_versions
    done
    remove_containers && docker volume rm skiff >/dev/null
}
