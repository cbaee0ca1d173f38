#!/usr/bin/env bash
# Nodes that a test creates can ask to be simulated, also without --nodes.
# suite: tier=full seconds=17 covers=tools/skiff,tools/hollow-nodes
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
field() { k get "$1" -o "jsonpath={$2}"; }
add_node() { # name, annotations, status
    k create -f - >/dev/null <<<"{apiVersion: v1, kind: Node,
        metadata: {name: $1, labels: {pool: $1}, annotations: {$2}}, status: {${3:-}}}"
}
run_on() { k run "$1" --image=shop --overrides="{\"spec\": {\"nodeSelector\": {\"pool\": \"$2\"}}}" >/dev/null; }
bind_to() { k run "$1" --image=shop --overrides="{\"spec\": {\"nodeName\": \"$2\"}}" >/dev/null; }
is_ready() { k wait --for=condition=Ready --timeout=20s "$@"; }
simulate() { k annotate --overwrite "node/$1" "skiff.dev/simulate=$2" >/dev/null; }
lease() { k get lease -n kube-node-lease "$1" -o "jsonpath={$2}"; }
set_capacity() { k patch node "$1" --subresource=status -p "{\"status\": {\"capacity\": {\"example.com/device\": $2}}}" >/dev/null; }

plane_start --controllers garbagecollector --save "$work/saved"
add_node own ''
bind_to on-own own
bind_to early added
add_node added 'skiff.dev/simulate: ready' 'capacity: {cpu: "4"}, nodeInfo: {architecture: arm64}'
check "an added Node becomes ready, and so does a pod that was bound to it before" is_ready node/added pod/early
check_output "it keeps its capacity and gets the rest" '^4 110$' field node/added '.status.allocatable.cpu} {.status.allocatable.pods'
check_output "it keeps its architecture, also as a label" '^arm64 arm64$' \
    field node/added '.status.nodeInfo.architecture} {.metadata.labels.kubernetes\.io/arch'
renewed=$(lease added .spec.renewTime)
run_on web added
check "pods are scheduled to it, even without the node lifecycle controller" is_ready pod/web
check_empty "their logs are empty" k logs web
add_node fake 'skiff.dev/simulate: ready'
run_on on-fake fake
check "so are those of a second Node" is_ready pod/on-fake
add_node down 'skiff.dev/simulate: unreachable'
comes_to "a Node can be unreachable from the start" '^Unknown$' field node/down '.status.conditions[?(@.type=="Ready")].status'
was_renewed() { [[ $(lease added .spec.renewTime) > $renewed ]]; }
check "its Lease is renewed" eventually 20 was_renewed
check_empty "a Node without the annotation gets no status" field node/own '.status.conditions}{.status.capacity'
check_empty "the pods of a Node without the annotation are left alone" field pod/on-own .status.startTime

k delete node added >/dev/null
add_node added ''
bind_to late added
run_on after-late fake
is_ready pod/after-late >/dev/null
check_empty "deleting a Node ends its simulation" field pod/late .status.startTime
simulate added ready
check "the annotation can be added later" is_ready node/added pod/late
check_output "the Lease belongs to the new Node" "^$(field node/added .metadata.uid)$" lease added '.metadata.ownerReferences[0].uid'
add_node a-last 'skiff.dev/simulate: ready'
is_ready node/a-last >/dev/null
addresses() { k get pods web on-fake -o 'jsonpath={.items[*].status.podIP} {.items[*].status.hostIP}'; }
before=$(addresses)
plane_stop

plane_start --from "$work/saved" --nodes 1
run_on restored added
run_on restored-fake fake
check "added Nodes are simulated in a copy" is_ready pod/restored pod/restored-fake
check_equal "their pods keep their addresses" "$before" "$(addresses)"
simulate added unreachable
check "the pods of an unreachable added Node are not ready" k wait --for=condition=Ready=false pod/restored --timeout=20s
simulate added ready
check "an added Node comes back with its pods" is_ready node/added pod/restored
for node in node-0 added; do
    set_capacity $node 4
    comes_to "$node: allocatable follows capacity" '^4$' field node/$node '.status.allocatable.example\.com/device'
    set_capacity $node null
    check "$node: a removed resource is no longer allocatable" eventually 20 lacks example.com field node/$node .status.allocatable
done
finish
