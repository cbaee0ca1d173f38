#!/usr/bin/env bash
# Workloads whose controller would replace what it has created as fast as it can: each is slowed down, and follows a corrected spec.
# suite: tier=full seconds=20 needs=cluster covers=controller-manager/workloads,controller-manager/framework
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-runaway-workloads

workload() { # kind, name, a filter for jq
    jq -n --arg kind "$1" --arg name "$2" --arg image "$BUSYBOX" '{app: $name} as $labels | {apiVersion: "apps/v1", kind: $kind,
        metadata: {name: $name}, spec: {selector: {matchLabels: $labels}, template: {metadata: {labels: $labels}, spec: {
            terminationGracePeriodSeconds: 0, containers: [{name: "c", image: $image, command: ["sleep", "1000"]}]}}}} | '"$3" |
        kn create -f -
}
REJECTED='.spec.template.spec |= (.nodeName = "worker-1" | .containers[0].resources.requests.memory = "7Ei")'
PENDING='.spec.template.spec.schedulingGates = [{name: "never"}]'
selecting() { echo "$PENDING | (.spec.selector.matchLabels, .spec.template.metadata.labels)[\"$1\"] = \"0\""; }
warnings() { kn get events --field-selector "reason=ReplacedTooOften,involvedObject.name=$1" -o name; }
are_reported() { for name; do check "the workload $name is reported" eventually 40 output_matches '^event/' warnings "$name"; done; }
count() { kn get "$1" -l "app=$2" -o name | wc -l; }

# The StatefulSets come first. Each deletion of a claim lists the namespace's pods, and the other workloads pile those up. On a slow
# machine, that would hold the loop below the rate at which it is reported.
check "a StatefulSet has pods that the node rejects" workload StatefulSet restarted "$REJECTED"
check "a StatefulSet has claims that the garbage collector deletes" workload StatefulSet collected "$PENDING"' |
    .spec.volumeClaimTemplates = [{metadata: {name: "v", ownerReferences: [{apiVersion: "v1", kind: "Pod", name: "gone", uid: "gone"}]},
        spec: {accessModes: ["ReadWriteOnce"], resources: {requests: {storage: "1"}}}}]'
are_reported restarted collected

began=$SECONDS
check "a ReplicaSet has pods that the node rejects" workload ReplicaSet rejected "$REJECTED"
check "a Deployment does not select its ReplicaSets" workload Deployment hashed "$(selecting pod-template-hash)"
check "a DaemonSet does not select its pods" workload DaemonSet released "$(selecting controller-revision-hash)"
are_reported rejected released
for counted in 'pods rejected' 'pods released'; do
    read -r resource name <<<"$counted"
    created=$(count "$resource" "$name")
    check "$name keeps to its allowance of $resource ($created)" test "$created" -le $((120 + SECONDS - began))
done
comes_to "the Deployment says why it creates nothing" 'selector does not match' kn get deployment hashed -o 'jsonpath={.status.conditions}'
check_equal "and has no ReplicaSet" 0 "$(count replicasets hashed)"

check "the StatefulSet's requests are corrected" kn set resources statefulset/restarted --requests=memory=1Mi
comes_to "its pod runs" '^Running$' kn get pod restarted-0 -o 'jsonpath={.status.phase}'
finish
