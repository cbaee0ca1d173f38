#!/usr/bin/env bash
# A namespace opens all the sessions and log readers that a kubelet gives it, beside a bystander. They hold no threads,
# and end with their client or their pod.
# suite: tier=full seconds=40 needs=cluster covers=kubelet/server,common/cri-client
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-node-sessions
HOST=worker-2 OTHER=$NS-other WORK=$(mktemp -d) clients=()
KUBELET=$(component_pid $HOST kubelet)
FILES=$(on $HOST prlimit --pid "$KUBELET" --nofile --output=SOFT --noheadings --raw)
stop_clients() {
    kill "${clients[@]}" 2>/dev/null
    wait "${clients[@]}" 2>/dev/null
    clients=()
}
cleanup() {
    [ ${#clients[@]} = 0 ] || stop_clients
    on $HOST prlimit --pid "$KUBELET" --nofile="$FILES:"
    k delete ns "$NS" "$OTHER" --wait=false >/dev/null 2>&1
    rm -rf "$WORK"
}
trap cleanup EXIT

run_pod() { # namespace, name, script
    eventually 20 k -n "$1" run "$2" --image="$BUSYBOX" \
        --overrides="{\"spec\": {\"nodeName\": \"$HOST\", \"terminationGracePeriodSeconds\": 1}}" -- sh -c "$3" &&
        k -n "$1" wait "pod/$2" --for=condition=Ready --timeout=$((60 * PATIENCE))s
}
hold() { # name, count, method, path
    nsenter --target "$(<build/cluster/run/$HOST.pid)" --net python3 tests/e2e/node-sessions.py "${@:2}" >"$WORK/$1" 2>&1 &
    clients+=($!)
    eventually 90 test -s "$WORK/$1" >/dev/null
}
count_in_proc() { on $HOST sh -c "ls /proc/$KUBELET/$1 | wc -l"; }
has_fewer() { [ "$(count_in_proc "$1")" -lt "$2" ]; } # task|fd, count
inotify_instances() { on $HOST find "/proc/$KUBELET/fd" -lname 'anon_inode:inotify' | wc -l; }
open_logs() { on $HOST sh -c "find /proc/$KUBELET/fd -lname '*/${NS}_*.log*' 2>/dev/null | wc -l"; }
commands() { kn exec quiet -- sh -c 'ps | grep "[s]leep 777" | wc -l'; }
bystander_is_served() {
    output_matches '^marker$' k -n "$OTHER" exec bystander -- echo marker &&
        output_matches '^hello$' k -n "$OTHER" logs bystander -f --limit-bytes=6
}

k create ns "$OTHER" >/dev/null
prerequisite "a bystander runs" run_pod "$OTHER" bystander 'echo hello; exec sleep 1000'
prerequisite "a quiet pod runs" run_pod "$NS" quiet 'echo hello; exec sleep 1000'
prerequisite "a pod with a long log runs" run_pod "$NS" loud "yes $(printf '%01000d' 0) | head -n 9000; exec sleep 1000"
prerequisite "the kubelet has few descriptors, and so low limits" on $HOST prlimit --pid "$KUBELET" --nofile=1600:
check "the bystander is served" bystander_is_served
threads=$(count_in_proc task) descriptors=$(count_in_proc fd) instances=$(inotify_instances)

echo "-- limits"
hold attach 101 GET "/attach/$NS/quiet/quiet?output=1"
check_output "a namespace gets half of the sessions, and a refusal that names the limit" \
    "^50 accepted 429 too many exec, attach and port-forward sessions on this node. Its limit is 100, .*\"$NS\" has 50" cat "$WORK/attach"
hold follow 201 GET "/containerLogs/$NS/quiet/quiet?follow=true"
check_output "a namespace gets half of the log readers" '^200 accepted 429 too many log readers on this node. Its limit is 400' \
    cat "$WORK/follow"
check "the bystander is still served" bystander_is_served
check "sessions and followers hold no threads" eventually 20 has_fewer task $((threads + 20))
check "followers share an inotify instance" test "$(inotify_instances)" -le $((instances + 1))
stop_clients
check "they end with their clients" eventually 30 has_fewer fd $((descriptors + 20))

echo "-- /run"
hold run 5 POST "/run/$NS/quiet/quiet?cmd=sleep+777"
comes_to "commands run" '^5$' commands
stop_clients
comes_to "they end with their clients" '^0$' commands

echo "-- clients that do not read"
hold stalled-logs 30 GET "/containerLogs/$NS/loud/loud?follow=true"
hold stalled-execs 15 GET "/exec/$NS/loud/loud?output=1&command=yes"
hold forwards 15 GET "/portForward/$NS/loud?port=80"
check_output "they are accepted" '^30 accepted +15 accepted +15 accepted $' \
    paste -d ' ' "$WORK/stalled-logs" "$WORK/stalled-execs" "$WORK/forwards"
check_output "their logs are open" '^30$' open_logs
check "they hold no threads" eventually 20 has_fewer task $((threads + 20))
check "the bystander is served beside them" bystander_is_served
check "their pod is deleted" kn delete pod loud --timeout=$((90 * PATIENCE))s
check "its logs are closed" eventually 60 output_matches '^0$' open_logs
check "its sessions end" eventually 60 has_fewer fd $((descriptors + 50))
finish
