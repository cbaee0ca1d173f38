#!/usr/bin/env bash
# HorizontalPodAutoscalers: real pods under real load, the example that shows them, kubectl autoscale, custom resources.
# suite: tier=full seconds=48 needs=cluster covers=controller-manager
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-autoscaling
trap 'k delete crd fleets.example.com --wait=false >/dev/null 2>&1; k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
hpa() { kn get hpa "$1" -o jsonpath="{.status.$2}"; }
replicas() { kn get "$1" -o jsonpath='{.spec.replicas}'; }
replicas_are() { [ "$(replicas "$1")" = "$2" ]; }
at_least() { [ "$(replicas "$1")" -ge "$2" ]; }
events() { kn get events --field-selector "involvedObject.name=$1,reason=$2" -o jsonpath='{range .items[*]}{.message}{"\n"}{end}'; }
condition() { hpa "$1" "conditions[?(@.type==\"$2\")].reason"; }

check_output "the example is applied" 'horizontalpodautoscaler.autoscaling/worker created' kn apply -f deploy/examples/queue-worker.yaml
check "its queue answers" kn rollout status deployment/queue --timeout=30s
check_output "there is much to do" 'waiting [0-9]+' kn exec deploy/queue -- queue add=10

# Meanwhile: bounds need no metrics.
web web 1 >/dev/null
kn autoscale deployment web --min=2 --max=3 --cpu-percent=70 >/dev/null 2>&1
check "kubectl autoscale: never fewer than its minimum" eventually 10 replicas_are deploy/web 2
check_equal "which is told" "New size: 2; reason: Current number of replicas below Spec.MinReplicas" "$(eventually_output 5 New events web SuccessfulRescale)"
check_equal "the old version knows its target" 70 "$(kn get horizontalpodautoscalers.v1.autoscaling web -o jsonpath='{.spec.targetCPUUtilizationPercentage}')"
kn scale deployment web --replicas=5 >/dev/null
kn patch hpa web --type=merge -p '{"spec":{"minReplicas":4,"maxReplicas":4}}' >/dev/null
check "and never more than its maximum" eventually 10 replicas_are deploy/web 4

k apply -f - >/dev/null <<YAML
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: fleets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: fleets, singular: fleet, kind: Fleet}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}, scale: {specReplicasPath: .spec.ships, statusReplicasPath: .status.ships}}
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
YAML
check "a definition of ships" k wait crd/fleets.example.com --for=condition=Established --timeout=10s
kn apply -f - >/dev/null <<YAML
apiVersion: example.com/v1
kind: Fleet
metadata: {name: north}
spec: {ships: 1}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: north}
spec: {scaleTargetRef: {apiVersion: example.com/v1, kind: Fleet, name: north}, minReplicas: 3, maxReplicas: 4}
YAML
ships_are() { [ "$(kn get fleet north -o jsonpath='{.spec.ships}')" = "$1" ]; }
check "custom resources are scaled, too" eventually 30 ships_are 3

# As much work as it takes on this machine, and no more.
added=10
scales_under_load() {
    local waiting
    waiting=$(kn exec deploy/queue -- queue | sed -n 's/^waiting //p')
    if [ "${waiting:-9}" -lt 5 ] && kn exec deploy/queue -- queue add=5; then added=$((added + 5)); fi
    at_least deploy/worker 2 || { sleep 2; false; }
}
eventually 90 scales_under_load
check "the load makes more workers" at_least deploy/worker 2
comes_to "and tells why" 'New size: [2-5]; reason: cpu resource utilization \(percentage of request\) above target' events worker SuccessfulRescale
comes_to "metrics are there" ValidMetricFound condition worker ScalingActive
all_done() { kn exec deploy/queue -- queue | tee /dev/stderr | grep -qx "done $added"; }
check "all is done, nothing twice" eventually 90 all_done
use_below() { [ "$(hpa "$1" 'currentMetrics[0].resource.current.averageUtilization')" -lt "$2" ]; }
check "the workers rest" eventually 60 use_below worker 50
kn patch hpa worker --type=merge -p '{"spec":{"behavior":{"scaleDown":{"stabilizationWindowSeconds":0}}}}' >/dev/null
check "and become fewer" eventually 60 replicas_are deploy/worker 1
finish
