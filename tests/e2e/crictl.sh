#!/usr/bin/env bash
# crictl against a node's containerd: lists, statuses, logs, exec, removals and pruning.
# suite: tier=ci seconds=9 needs=cluster covers=runtime/crictl,common/cri-client
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-crictl
HOST=worker-2
work=$(mktemp -d)
crictl() { on $HOST "$PWD/build/bin/crictl" "$@"; }
ctr() { on $HOST ctr -n k8s.io "$@"; }
query() { crictl "${@:2}" | jq -cr "$1"; }
protected=()
cleanup() {
    for image in "${protected[@]}"; do ctr images label "$image" io.cri-containerd.pinned= >/dev/null; done
    k delete ns "$NS" --wait=false >/dev/null 2>&1
    ctr images rm skiff.local/crictl-{used,unused,pinned}:1 &>/dev/null
    rm -rf "$work"
}
trap cleanup EXIT

# The pruning below must leave the images of other suites.
mapfile -t protected < <(query '.images[] | select(.pinned | not) | .repoTags[0] // .id' images -o json)
for image in "${protected[@]}"; do ctr images label "$image" io.cri-containerd.pinned=pinned >/dev/null; done
mkdir -p "$work/root/bin"
cp /bin/busybox "$work/root/bin/"
for tool in sh sleep cat md5sum stty test touch; do ln -s busybox "$work/root/bin/$tool"; done
for name in used unused pinned; do
    deploy/images/mkimage "$work/root" "skiff.local/crictl-$name:1" "{\"Env\": [\"PATH=/bin\", \"NAME=$name\"]}" "$work/image.tar"
    ctr images import - <"$work/image.tar" >/dev/null
done
ctr images label skiff.local/crictl-pinned:1 io.cri-containerd.pinned=pinned >/dev/null
kn create -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: subject, labels: {suite: crictl}}
spec:
  nodeName: $HOST
  terminationGracePeriodSeconds: 0
  containers:
  - name: talker
    image: skiff.local/crictl-used:1
    command: [sh, -c, 'echo one; echo trouble >&2; sleep 0.1; echo two; until test -e /stop; do sleep 0.1; done; echo last; exit 7']
  - {name: sleeper, image: "$BUSYBOX", command: [sleep, "1000"]}
YAML
check "a pod with two containers" kn wait pod/subject --for=condition=Ready --timeout=30s
id_of() { kn get pod subject -o jsonpath="{.status.containerStatuses[?(@.name==\"$1\")].containerID}" | cut -d/ -f3; }
talker=$(id_of talker) sleeper=$(id_of sleeper)
pod=$(crictl pods -q --namespace "^$NS\$")

echo "-- the runtime"
check_output "version" '^RuntimeName:  containerd$' crictl version
check_output "--version" '^crictl version v1\.[0-9]+\.' crictl --version
check_equal "info has the conditions and the parsed configuration" '[true,"object"]' "$(query '[.status.conditions[0].status, (.config | type)]' info)"
check_output "imagefsinfo" '^/.*snapshotter' query '.status.imageFilesystems[0].fsId.mountpoint' imagefsinfo
check_fails "a socket that is not there" 'level=fatal msg=".*dial unix /run/crictl-none.sock: No such file' crictl -r unix:///run/crictl-none.sock ps
check "config writes a file" crictl -c "$work/crictl.yaml" config --set runtime-endpoint=unix:///run/crictl-file.sock
check_fails "whose endpoint is used" 'crictl-file.sock' crictl -c "$work/crictl.yaml" ps
CONTAINER_RUNTIME_ENDPOINT=/run/containerd/containerd.sock check "unless the variable is set" crictl -c "$work/crictl.yaml" ps
check_fails "an unknown command" 'has no command "runp"' crictl runp
check_fails "an unknown option" 'flag provided but not defined: -colour' crictl ps --colour

echo "-- lists"
check_output "ps has crictl's columns" '^CONTAINER {11}IMAGE +CREATED +STATE +NAME +ATTEMPT +POD ID +POD +NAMESPACE$' crictl ps
check_output "and a row" "^${talker:0:13} +[0-9a-f]{13} +[A-Za-z0-9 ]+ ago +Running +talker +0 +${pod:0:13} +subject +$NS\$" crictl ps
check_output "--no-trunc and -r" "^$talker +skiff.local/crictl-used:1 .* $pod " crictl ps --no-trunc -r
check_equal "--pod, the newest first" "$sleeper $talker" "$(crictl ps -q --pod "${pod:0:13}" | xargs)"
check_equal "--name and --namespace" "$talker" "$(crictl ps -q --name '^ta\w+r$' --namespace "$NS")"
check_equal "--label" "$sleeper" "$(crictl ps -q --label "io.kubernetes.pod.namespace=$NS" --label io.kubernetes.container.name=sleeper)"
check_equal "--image" "$talker" "$(crictl ps -aq --image skiff.local/crictl-used:1)"
check_equal "--latest" "$sleeper" "$(crictl ps -ql --pod "$pod")"
check_empty "--state" crictl ps -q --state Exited --pod "$pod"
check_equal "JSON has enums by name and 64-bit numbers as strings" '["CONTAINER_RUNNING","string",0]' \
    "$(query '.containers[] | [.state, (.createdAt | type), .metadata.attempt]' ps -o json --id "$talker")"
check_output "pods" "^${pod:0:13} +[A-Za-z0-9 ]+ ago +Ready +subject +$NS +0 +\(default\)\$" crictl pods --label suite=crictl --state ready
check_output "in YAML" '^  state: SANDBOX_READY$' crictl pods -o yaml --id "$pod"
check_output "images" '^skiff.local/crictl-used +1 +[0-9a-f]{13} +[0-9.]+[kM]B$' crictl img
check_output "--pinned" '^skiff.local/pause +1 .* true$' crictl images --pinned skiff.local/pause
check_output "stats" "^${talker:0:13} +talker +[0-9]+\.[0-9]{2} +[0-9.]+[kM]B " crictl stats -s 0 "$talker"

echo "-- statuses"
check_equal "inspect has the runtime's process" "$(container_pid $HOST "$sleeper")" "$(crictl inspect -o go-template --template '{{.info.pid}}' "${sleeper:0:13}")"
check_output "and times in RFC 3339" '^20[-0-9]{8}T[0-9:.]+(Z|[-+][0-9:]+) 0001-01-01T00:00:00Z$' query '.status | "\(.startedAt) \(.finishedAt)"' inspect "$talker"
check_equal "of several containers, an array" '["talker","sleeper"]' "$(query 'map(.status.metadata.name)' inspect "$talker" "$sleeper")"
check_fails "of none, an error" 'code = NotFound' crictl inspect 0123456789abcdef
check_equal "inspectp" "$(kn get pod subject -o jsonpath='{.status.podIP}')" "$(query .status.network.ip inspectp "$pod")"
check_output "as a table" '^Status: SANDBOX_READY$' crictl inspectp -o table "$pod"
image=$(query .status.id inspecti skiff.local/crictl-used:1)
check_equal "inspecti, as kind uses it" '["skiff.local/crictl-used:1"]' "$(query .status.repoTags inspecti "$image")"
check_equal "by the start of an ID" "$image" "$(query .status.id inspecti "${image:7:13}")"
check_fails "of an absent image" 'no such image .*absent:1.* present' crictl inspecti absent:1

echo "-- exec"
check_equal "output and exit code" 'out 5' "$(crictl exec "$talker" sh -c 'echo -n out; echo err >&2; exit 5' 2>"$work/errors"; echo " $?")"
check_equal "stderr stays apart" err "$(head -n 1 "$work/errors")"
head -c 3000000 /dev/urandom >"$work/input"
check_equal "-i carries 3 MB there and back" "$(md5sum <"$work/input")" "$(crictl exec -i "$talker" cat <"$work/input" | md5sum)"
check_output "-it has a terminal of our size" '^33 101' on $HOST python3 -c 'import pty, sys; pty.spawn(["sh", "-c", sys.argv[1]])' \
    "stty rows 33 cols 101; $PWD/build/bin/crictl exec -it $talker sh -c 'until stty size 2>&1 | busybox grep 101; do sleep 0.1; done'"
check_fails "but needs one" 'input is not a terminal' crictl exec -it "$talker" sh
check_equal "-s" 'out 3' "$(crictl exec -s "$talker" sh -c 'echo out; exit 3' 2>/dev/null | xargs echo -n; echo " ${PIPESTATUS[0]}")"
check_fails "a command that is not there" 'execing command in container .*OCI runtime exec failed' crictl exec "$talker" nowhere

echo "-- logs"
check_equal "stdout" 'one two' "$(crictl logs "$talker" 2>"$work/errors" | xargs)"
check_equal "stderr" trouble "$(<"$work/errors")"
check_output "--tail and -t" '^20[-0-9]{8}T[0-9:.]+(Z|[-+][0-9:]+) two$' crictl logs --tail 1 -t "$talker"
check_empty "--since" crictl logs --since 1ms "$talker"
check_fails "-p before a restart" 'previous terminated container talker not found' crictl logs -p "$talker"
crictl logs -f "$talker" >"$work/followed" 2>/dev/null &
follower=$!
eventually 10 grep -q two "$work/followed"
crictl exec "$talker" touch /stop &>/dev/null
check "-f ends with the container" eventually 10 has_ended $follower
check_equal "and has its last line" 'one two last' "$(xargs <"$work/followed")"
comes_to "the container is restarted" 'Running +talker +1 ' crictl ps --pod "$pod"
check_output "-p then shows the earlier log" '^last$' crictl logs -p "$(crictl ps -q --pod "$pod" --name talker)"
check_equal "which exited with its code" 7 "$(query .status.exitCode inspect "$talker")"

echo "-- removals"
check_output "rmi --prune removes what is unused" '^Deleted: skiff.local/crictl-unused:1$' crictl rmi --prune
check_equal "and keeps what is pinned or in use" 'skiff.local/crictl-pinned:1 skiff.local/crictl-used:1' \
    "$(query '.images[].repoTags[]' images -o json -f reference=crictl- | xargs)"
check_fails "rmi names a missing image" 'no such image absent:1' crictl rmi absent:1 skiff.local/crictl-pinned:1
check_empty "and removes the others" crictl images -q skiff.local/crictl-pinned
log=$(query .status.logPath inspect "$talker")
check_equal "rm" "$talker" "$(crictl rm "$talker")"
check "removes the log too" on $HOST test ! -e "$log"
check_fails "but not a running container" 'is running, please stop it first' crictl rm "$sleeper"
check_equal "stop" "$sleeper" "$(crictl stop "$sleeper")"
check_fails "rmp refuses a running pod" 'pod sandbox .* is running, please stop it first' crictl rmp "$pod"
check_output "rmp -f stops it first" "^Stopped sandbox $pod\$" crictl rmp -f "$pod"
check_empty "and it is gone" crictl pods -q --id "$pod"
comes_to "the kubelet makes a new one" 'Ready +subject' crictl pods --namespace "$NS" --state ready
finish
