#!/usr/bin/env bash
# `skiff test` as each Kubernetes version, as Helm and the nodes show it; its gates and APIs; and what snapshots remember of them.
# suite: tier=ci seconds=13 covers=tools/skiff,tools/hollow-nodes
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
helm=$(tests/tools/helm) || exit 1
export HOME=$work
unset SKIFF_KUBERNETES_VERSION
mapfile -t versions < <(deploy/kubernetes-versions)
oldest=${versions[0]} second=${versions[1]} newest=${versions[-1]}
NODE_VERSION=("$KUBECTL" get node node-0 -o 'jsonpath={..kubeletVersion}')
BETA=admissionregistration.k8s.io/v1beta1

mkdir -p "$work"/{any,picky}/templates
echo '{apiVersion: v2, name: any, version: 1.0.0}' >"$work/any/Chart.yaml"
echo "{apiVersion: v2, name: picky, version: 1.0.0, kubeVersion: '~${second#v}'}" >"$work/picky/Chart.yaml"
echo '{{ with .Capabilities }}{{ .KubeVersion.Minor }} {{ .APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}{{ end }}' \
    >"$work/any/templates/NOTES.txt"
echo '{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}}}' >"$work/any/templates/web.yaml"

for version in "${versions[@]}"; do
    IFS=. read -r _ minor _ <<<"$version"
    has_policies=$( ((minor >= 36)) && echo true || echo false)
    plane_start --nodes 1 --kubernetes-version "1.$minor"
    check_output "1.$minor: a chart rolls out, and sees the version and its APIs" "^$minor $has_policies\$" "$helm" install --wait any "$work/any"
    if [[ $version == "$second" ]]; then
        check "a chart that needs it installs" "$helm" install picky "$work/picky"
    else
        check_fails "a chart for another version refuses" "incompatible with Kubernetes $version" "$helm" install picky "$work/picky"
    fi
    check_output "the node has it" "^$version\$" "${NODE_VERSION[@]}"
    check_equal "and so have all four components" 4 "$(pgrep -cP "$PLANE" -f -- "--emulated-version 1.$minor ")"
    plane_stop
done

echo "-- options"
check_output "the default is the newest" "^$newest\$" "$SKIFF" test --nodes 1 -- "${NODE_VERSION[@]}"
check_output "the variable works too" "^$oldest\$" env SKIFF_KUBERNETES_VERSION="$oldest" "$SKIFF" test --nodes 1 -- "${NODE_VERSION[@]}"
check_output "an option overrides it, also for envtest" "^$second\$" \
    env SKIFF_KUBERNETES_VERSION="$oldest" "$SKIFF" test --emulated-version "$second" -- printenv SKIFF_KUBERNETES_VERSION
check_fails "another version is refused" '^skiff: Skiff emulates Kubernetes .*not "1.20"' "$SKIFF" test --kubernetes-version 1.20 -- true
check_fails "so is a gate without a value" '^skiff: --feature-gates: .*needs the value' "$SKIFF" test --feature-gates ImageVolume -- true
check_output "a gate that Skiff lacks is named" 'Imaginary=true' "$SKIFF" test --feature-gates Imaginary=true -- true
check_output "so is an API" 'example.com/v1' "$SKIFF" test --runtime-config example.com/v1 -- true

echo "-- snapshots"
copy() { "$SKIFF" test --from "$work/snapshot" "$@"; }
echo "{apiVersion: $BETA, kind: MutatingAdmissionPolicyBinding, metadata: {name: kept}, spec: {policyName: none}}" >"$work/binding"
BINDING=("$KUBECTL" get --raw "/apis/$BETA/mutatingadmissionpolicybindings/kept")
check "a gate and --runtime-config turn an API on" "$SKIFF" test --nodes 1 --kubernetes-version "$oldest" --save "$work/snapshot" \
    --feature-gates MutatingAdmissionPolicy=true --runtime-config $BETA=true -- "$KUBECTL" create -f "$work/binding"
check_output "a copy has the version" "^$oldest\$" copy -- "${NODE_VERSION[@]}"
check "and the API" copy --feature-gates ImageVolume=true -- "${BINDING[@]}"
check_output "or another version" "^$newest\$" copy --kubernetes-version "$newest" -- "${NODE_VERSION[@]}"
check "it is saved again without the gate" copy --feature-gates MutatingAdmissionPolicy=false --save "$work/snapshot" -- true
check_fails "which hides the object" 'NotFound' copy -- "${BINDING[@]}"
check "but has not lost it" copy --feature-gates MutatingAdmissionPolicy=true -- "${BINDING[@]}"
finish
