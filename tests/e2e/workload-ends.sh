#!/usr/bin/env bash
# Workloads that end or cannot start: a pod is not finished before its sidecars are, and repeated failures to create a pod are one event.
# suite: tier=ci seconds=6 needs=cluster covers=controller-manager,kubelet
# shellcheck source=tests/tools/cluster.sh
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-workload-ends

# A pod spec whose sidecar, once it has been told to stop, runs until the file /tmp/release exists.
pod_spec() { # the main container's command, further fields
    cat <<YAML
{restartPolicy: Never, terminationGracePeriodSeconds: 300, $2
      containers: [{name: main, image: "$BUSYBOX", command: [sh, -c, '$1']}],
      initContainers: [{name: sidecar, image: "$BUSYBOX", restartPolicy: Always,
        startupProbe: {exec: {command: [test, -e, /tmp/up]}, periodSeconds: 1, failureThreshold: 300},
        command: [sh, -c, 'trap "echo stopping; told=1" TERM; touch /tmp/up;
          until [ "\$told" ] && [ -e /tmp/release ]; do sleep 0.1; done; echo flushed']}]}
YAML
}
kn create -f - >/dev/null <<YAML
apiVersion: batch/v1
kind: Job
metadata: {name: flush}
spec:
  template:
    spec: $(pod_spec true '')
---
apiVersion: v1
kind: Pod
metadata: {name: late}
spec: $(pod_spec 'trap "exit 0" TERM; echo up; while :; do sleep 0.1; done' '')
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: refused}
spec:
  selector: {matchLabels: {app: refused}}
  template:
    metadata: {labels: {app: refused}}
    spec: {serviceAccountName: missing, containers: [{name: main, image: "$BUSYBOX"}]}
YAML
state() { kn get "$1" -o jsonpath='{.status.phase} {.status.containerStatuses[0].state.terminated.reason} {.status.reason}'; }
release() { kn exec "$1" -c sidecar -- touch /tmp/release >/dev/null 2>&1; } # the container may exit before the command does

pod=$(eventually_output 60 '^pod/' kn get pods -l job-name=flush -o name)
comes_to "a Job's main container completes" 'Completed' state "$pod"
comes_to "its sidecar is told to stop" '^stopping$' kn logs "$pod" -c sidecar
check_equal "meanwhile the pod is still running" "Running Completed " "$(state "$pod")"
comes_to "and the Job is still active" '^1$' kn get job flush -o jsonpath='{.status.active}'
release "$pod"
check "the Job completes when the sidecar exits" kn wait --for=condition=complete job/flush --timeout=60s
check_output "which has finished its work" '^flushed$' kn logs "$pod" -c sidecar

comes_to "another pod runs" '^up$' kn logs late -c main
kn patch pod late -p '{"spec":{"activeDeadlineSeconds":1}}' >/dev/null
comes_to "past its deadline, its main container exits with 0" '^Running Completed' state pod/late
release late
comes_to "the pod fails nevertheless, when its sidecar has exited" '^Failed Completed DeadlineExceeded$' state pod/late

refusals() { kn get events --field-selector involvedObject.name=refused,reason=FailedCreate -o jsonpath='{range .items[*]}{.count} {.message}{"\n"}{end}'; }
comes_to "failures to create a pod are counted" '^([2-9]|[0-9]{2,}) Error creating: pods "refused-" is forbidden' refusals
check_equal "in one event" 1 "$(refusals | wc -l)"
finish
