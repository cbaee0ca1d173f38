#!/usr/bin/env bash
# Pods whose fields, as the runtime lists them, are larger together than gRPC's usual limit: the kubelet still works on the others.
# suite: tier=full seconds=25 needs=cluster covers=kubelet/cri,common/cri-client
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/kubelet-flags.sh
test_namespace e2e-large-pods
HOST=worker-2

pod() { # name, kilobytes of its hook
    jq -n --arg name "$1" --argjson size "$2" --arg image "$BUSYBOX" --arg node $HOST '{apiVersion: "v1", kind: "Pod",
        metadata: {name: $name}, spec: {nodeName: $node, terminationGracePeriodSeconds: 1, containers: [{name: "c", image: $image,
            command: ["sleep", "1000"], lifecycle: {preStop: {exec: {command: ["true", (range($size) | "x" * 1000)]}}}}]}}'
}
large_pods() { for i in {1..15}; do pod "large-$i" 1200; done | kn create -f -; }
small_pod() { pod "$1" 0 | kn create -f - && kn wait "pod/$1" --for=condition=Ready --timeout=30s; }
running_pods() { k get --raw /api/v1/nodes/$HOST/proxy/runningpods/ | jq -r '.items[].metadata.name'; }

prerequisite "a small pod runs" small_pod before
prerequisite "15 pods of 1.2 MB are created" large_pods
check "they run" kn wait pods --all --for=condition=Ready --timeout=60s
check_output "the kubelet lists its containers" '^before$' running_pods
check "the kubelet restarts" kubelet_flags $HOST
check "a new pod starts" small_pod after
check_output "the old pod was not restarted" '^0$' kn get pod before -o 'jsonpath={.status.containerStatuses[0].restartCount}'
check "all are deleted" kn delete pods --all --timeout=60s
finish
