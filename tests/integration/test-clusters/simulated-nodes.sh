#!/usr/bin/env bash
# A chart on simulated nodes, slow pods, and a node that goes away. e2e-simulated-pods compares pods with real ones.
# suite: tier=ci seconds=12 covers=tools/skiff,tools/hollow-nodes
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
helm=$(tests/tools/helm) || exit 1
field() { k get "$1" -o "jsonpath={$2}"; }
plane_start --nodes 3

check "helm install --wait" "$helm" install --wait=legacy shop tests/integration/test-clusters/simulated-nodes/chart
check_output "helm test --logs" 'Phase: +Succeeded' "$helm" test --logs shop
check_output "the load balancer's address is on this machine" '^127\.' field service/shop '.status.loadBalancer.ingress[0].ip'
comes_to "a missing Secret is reported" 'secret "generated" not found' k get events --field-selector reason=MissingSecret
check_fails "a pod is not dialed" 'not on this machine' k get --raw /api/v1/namespaces/default/pods/shop-0:80/proxy/
k patch pvc unused -p '{"spec": {"resources": {"requests": {"storage": "2Gi"}}}}' >/dev/null
comes_to "a claim grows" '^2Gi$' field pvc/unused .status.capacity.storage
volume=$(field pvc/unused .spec.volumeName)
k delete pvc unused >/dev/null
check "its volume is deleted with it" eventually 10 not_found k get pv "$volume"
k create -f - >/dev/null <<'END'
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: own}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1}, hostPath: {path: /a}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: own}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}
END
comes_to "a test's own volume without a class is still used" '^own$' field pvc/own .spec.volumeName

simulate() { k annotate --overwrite "$1" "skiff.dev/simulate=$2" >/dev/null; }
k run slow --image=slow --annotations=skiff.dev/simulate=slow-start=1h >/dev/null
comes_to "a pod starts slowly" 'Pulling image' k get events --field-selector involvedObject.name=slow
check_output "  and waits meanwhile" ContainerCreating k get pod slow
simulate pod/slow 'slow-start=1s, slow-ready=1h'
comes_to "  then runs" '0/1 +Running' k get pod slow
simulate pod/slow slow-ready=1s
comes_to "  and becomes ready" '1/1 +Running' k get pod slow
simulate pod/slow 'out-of-memory times=1'
comes_to "a running pod can be made to fail" '^OOMKilled$' field pod/slow '.status.containerStatuses[0].lastState.terminated.reason'
k patch pod slow --subresource=status -p '{"status": {"phase": "Failed"}}' >/dev/null
comes_to "a pod that is marked as Failed stops, and stays so" '^Failed Completed$' field pod/slow '.status.phase} {.status.containerStatuses[0].state.terminated.reason'
k run typo --image=typo --annotations=skiff.dev/simulate=crahs >/dev/null
comes_to "a pod with a wrong annotation does not start" 'cannot have "crahs"' field pod/typo '.status.containerStatuses[0].state.waiting.message'

node=$(field pod/shop-0 .spec.nodeName)
k run impatient --image=a --overrides='{"spec": {"nodeName": "'"$node"'", "tolerations": [{"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 0}]}}' >/dev/null
simulate "node/$node" unreachable
comes_to "a node goes away" NotReady k get node "$node"
check "  its pods are not ready" k wait --for=condition=Ready=false pod/shop-0 --timeout=20s
comes_to "  and are evicted, but nobody removes them" Terminating k get pod impatient
k annotate "node/$node" skiff.dev/simulate- >/dev/null
check "it comes back with its pods" k wait --for=condition=Ready "node/$node" pod/shop-0 --timeout=20s
check "  and removes the evicted one" eventually 10 not_found k get pod impatient
finish
