#!/usr/bin/env bash
# Pods whose volumes are very deep or wide, beside a bystander: limits are enforced, usage is reported, and deletion completes.
# suite: tier=full seconds=20 needs=cluster covers=kubelet
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/kubelet-flags.sh
test_namespace e2e-pod-files
HOST=worker-2
cleanup() {
    kubelet_flags $HOST >/dev/null 2>&1
    k delete ns "$NS" --wait=false >/dev/null 2>&1
}
trap cleanup EXIT

pod() { # name, sizeLimit, script that runs in the volume
    jq -n --arg name "$1" --arg limit "$2" --arg script "cd /v && $3 && touch /tmp/done; exec sleep 1000" --arg image "$BUSYBOX" \
        --arg node $HOST '{apiVersion: "v1", kind: "Pod", metadata: {name: $name}, spec: {nodeName: $node, terminationGracePeriodSeconds: 1,
            volumes: [{name: "v", emptyDir: {sizeLimit: $limit}}], containers: [{name: "c", image: $image, command: ["sh", "-c", $script],
            volumeMounts: [{name: "v", mountPath: "/v"}], readinessProbe: {exec: {command: ["ls", "/tmp/done"]}, periodSeconds: 1}}]}}' |
        kn create -f -
}
field() { kn get pod "$1" -o "jsonpath=$2"; }
volume_stat() { # pod, field
    k get --raw /api/v1/nodes/$HOST/proxy/stats/summary |
        jq --arg ns "$NS" --arg pod "$1" ".pods[] | select(.podRef | .namespace == \$ns and .name == \$pod) |
            .volume[] | select(.name == \"v\") | .$2"
}
# Makes the directory a, 5,001 levels deep, with an open file at the bottom.
# shellcheck disable=SC2016
DIG='mkdir a && exec 3>a/file && p=$(printf "d/%.0s" $(seq 999)) && for i in 1 2 3 4 5; do mkdir -p b/$p && mv a b/$p && mv b a; done'

prerequisite "the kubelet checks limits every second" kubelet_flags $HOST --housekeeping-interval=1s
check "a pod writes beyond its limit at the bottom of a deep tree" pod hides 60Mi "$DIG && head -c 70000000 /dev/zero >&3"
check "a pod with a deep tree stays below its limit" pod deep 60Mi "$DIG"
check "a pod has a wide directory, and one file under many names" pod wide 10Mi \
    "seq 20000 | xargs touch && head -c 2000000 /dev/zero >big && for i in 1 2 3 4 5 6 7 8; do ln big big\$i; done"
check "a pod writes beyond its limit deep in its container's layer" kn run layer --image="$BUSYBOX" --override-type=strategic \
    --overrides='{"spec": {"nodeName": "'$HOST'",
        "containers": [{"name": "layer", "resources": {"limits": {"ephemeral-storage": "60Mi"}}}]}}' \
    -- sh -c "cd /tmp && $DIG && head -c 70000000 /dev/zero >&3; exec sleep 1000"
check "a bystander exceeds its limit" pod bystander 1Mi 'head -c 2000000 /dev/zero >file'

for name in bystander hides; do
    check "the pod $name is evicted" eventually 90 output_matches '^Evicted Usage of EmptyDir volume "v" exceeds the limit' \
        field $name '{.status.reason} {.status.message}'
done
check "the pod with the deep layer is evicted" eventually 90 output_matches '^Evicted .*exceeds the total limit of containers 60Mi' \
    field layer '{.status.reason} {.status.message}'
check "the pods below their limits are ready" kn wait pod/deep pod/wide --for=condition=Ready --timeout=$((60 * PATIENCE))s
check "every level of the deep tree is counted" eventually 60 output_matches '^5003$' volume_stat deep inodesUsed
check "hard links are counted once" eventually 60 output_matches '^20002$' volume_stat wide inodesUsed
check_output "neither is evicted" '^Running Running$' kn get pod deep wide -o 'jsonpath={.items[*].status.phase}'

uid=$(field deep '{.metadata.uid}')
check "the deep pod's directory exists" on $HOST test -d "/var/lib/kubelet/pods/$uid"
check "the pods are deleted" kn delete pods --all --timeout=$((90 * PATIENCE))s
check "the deep pod's directory is gone" on $HOST test ! -e "/var/lib/kubelet/pods/$uid"
finish
