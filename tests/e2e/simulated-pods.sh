#!/usr/bin/env bash
# The same pods, and the same changes to them, on a real kubelet and on a simulated node: statuses and Events must be equal.
# Each pod has a command for the real node, and an annotation that asks the simulated one for the same.
# suite: tier=full seconds=68 needs=cluster covers=tools/hollow-nodes
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-simulated
. tests/tools/test-plane.sh
real=$KUBECONFIG
trap 'KUBECONFIG=$real k delete ns "$NS" --wait=false >/dev/null 2>&1; plane_cleanup' EXIT
plane_start --nodes 1
k create namespace "$NS" >/dev/null && eventually 10 kn get serviceaccount default || exit 1
on_both() { kn "$@" >/dev/null && KUBECONFIG=$real kn "$@" >/dev/null || fail "kubectl $*"; }

runs() { echo "image: $BUSYBOX, command: [sh, -c, '$1']"; }
serves=$(runs 'trap "exit 0" TERM; sleep 9999 & wait')
declare -A expected
pod() { # name, what `kubectl get` comes to show, annotation, container, rest of the spec
    expected[$1]=$2
    printf '%s\n' --- "{apiVersion: v1, kind: Pod, metadata: {name: $1, annotations: {skiff.dev/simulate: '$3'}, finalizers: [${finalizer:-}]},
        spec: {containers: [{name: app, $4}], ${5:-}}}" >>"$work/pods.yaml"
}
never='restartPolicy: Never'
pod plain '1/1 +Running' '' "$serves, resources: {requests: {cpu: 10m}}"
pod host '1/1 +Running' '' "$serves" 'hostNetwork: true'
pod sidecar '2/2 +Running' '' "$serves" "initContainers: [{name: first, $(runs true)}, {name: side, restartPolicy: Always, $serves}]"
pod gated '1/1 +Running' '' "$serves" 'readinessGates: [{conditionType: example.com/open}]'
pod completes Completed complete "$(runs true)" "$never"
pod fails Error crash=3 "$(runs 'exit 3')" "$never"
pod crashes CrashLoopBackOff crash "$(runs false)"
pod recovers '1/1 +Running +1' 'crash times=1' "$(runs 'mkdir /state/ran && exit 1; sleep 9999'), volumeMounts: [{name: state, mountPath: /state}]" \
    'volumes: [{name: state}], terminationGracePeriodSeconds: 1'
pod init-fails Init:Error 'crash container=first' "$serves" "$never, initContainers: [{name: first, $(runs false)}]"
pod init-hangs Init:0/1 'run container=first' "$serves" "initContainers: [{name: first, $serves}]"
pod memory OOMKilled out-of-memory "$(runs 'sleep 2; exec tail /dev/zero'), resources: {limits: {memory: 32Mi}}" "$never"
pod unready '0/1 +Running' never-ready "$serves, readinessProbe: {exec: {command: ['false']}, timeoutSeconds: 60}"
pod no-image ImagePullBackOff missing-image 'image: "127.0.0.1:1/absent:1"'
pod never-pull ErrImageNeverPull missing-image 'image: absent, imagePullPolicy: Never'
pod bad-image InvalidImageName '' 'image: Capital'
pod no-variable CreateContainerConfigError '' "$serves, envFrom: [{configMapRef: {name: late}}]"
pod no-volume ContainerCreating missing-config=wait "$serves, volumeMounts: [{name: keys, mountPath: /keys}]" 'volumes: [{name: keys, secret: {secretName: absent}}]'
pod empty-tag InvalidImageName '' 'image: "shop:"'
pod bad-volume-image InvalidImageName '' "$serves, volumeMounts: [{name: v, mountPath: /v}]" 'volumes: [{name: v, image: {reference: "data:"}}]'
pod root CreateContainerConfigError '' "$serves, securityContext: {runAsNonRoot: true}" 'securityContext: {runAsUser: 0}'
pod probe-port '0/1 +Running' '' "$serves, readinessProbe: {httpGet: {port: http}}"
pod startup-port '0/1 +Running' '' "$serves, startupProbe: {tcpSocket: {port: http}}"
pod hook-port Error '' "$(runs 'sleep 9999'), lifecycle: {postStart: {httpGet: {port: http}}}" "$never, terminationGracePeriodSeconds: 1"
pod subpath CreateContainerConfigError '' "$serves, volumeMounts: [{name: v, mountPath: /v, subPathExpr: '\$(A)'}]" 'volumes: [{name: v}]'
pod medium ContainerCreating '' "$serves, volumeMounts: [{name: v, mountPath: /v}]" 'volumes: [{name: v, emptyDir: {medium: memory}}]'
pod long-name ContainerCreating '' "$serves" "setHostnameAsFQDN: true, subdomain: $(printf 'a%.0s' {1..40})"
pod sysctl SysctlForbidden '' "$serves" 'securityContext: {sysctls: [{name: kernel.msgmax, value: "1"}]}'
pod windows PodOSNotSupported '' "$serves" 'os: {name: windows}'
for name in marked deadline new-image debugged; do pod $name Running '' "$serves"; done
finalizer=example.com/keep pod deleted Running '' "$serves"
finalizer=example.com/keep pod killed Running slow-stop=1m "$(runs 'sleep 9999')" 'terminationGracePeriodSeconds: 1'

describe() { kn get pods,events -o json | jq --sort-keys --arg name "$1" -f tests/e2e/simulated-pods/summary.jq; }
is_equal() { kn get pod "$1" | grep -E "$2" && diff -U4 <(KUBECONFIG=$real describe "$1") <(describe "$1"); }
compare() { check "$1: ${3:-$2}" eventually 30 is_equal "$1" "$2"; }
on_both create -f "$work/pods.yaml"
# This one comes first. A kubelet that has reported 25 events for a pod drops the next ones, which would hide its start.
compare no-variable "${expected[no-variable]}"
on_both create configmap late
compare no-variable Running "its ConfigMap is created"
unset 'expected[no-variable]'
for name in "${!expected[@]}"; do compare "$name" "${expected[$name]}"; done

on_both patch pod gated --subresource=status -p '{"status": {"conditions": [{"type": "example.com/open", "status": "True"}]}}'
on_both patch pod marked --subresource=status -p '{"status": {"phase": "Failed"}}'
on_both patch pod deadline -p '{"spec": {"activeDeadlineSeconds": 1}}'
on_both patch pod plain --subresource=resize -p '{"spec": {"containers": [{"name": "app", "resources": {"requests": {"cpu": "20m"}}}]}}'
on_both debug debugged --quiet --profile=general --image="$BUSYBOX" --container=debugger -- sh -c 'trap "exit 0" TERM; sleep 9999 & wait'
on_both delete pod deleted killed --wait=false
compare gated Running "its readiness gate opens"
compare marked Completed "it is marked as Failed"
compare deadline 'Completed|DeadlineExceeded' "its deadline passes"
compare plain Running "it is resized"
on_both set image pod/new-image app=Capital
compare new-image InvalidImageName "its image changes"
compare debugged Running "it gets an ephemeral container"
compare deleted Completed "it is deleted"
compare killed Error "it outlasts its grace period"
on_both patch pod deleted killed --type=merge -p '{"metadata": {"finalizers": null}}'
finish
