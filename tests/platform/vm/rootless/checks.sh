# shellcheck shell=bash disable=SC2154
# Sourced by tests/platform/vm/rootless.sh: what must work in every cluster. `node` names the control plane's container.
in_node() { as_owner "$engine exec -i $node $1"; }
from_client() { k exec client -- timeout "$PATIENCE" wget -qO- "http://$1/"; }
published() { on laptop "curl -sS --max-time $PATIENCE http://127.0.0.1:$1/"; }
pods_ready() { k wait --for=condition=Ready --timeout=30s pod "$@" || { k events --types=Warning && return 1; }; }

start_pods() {
    eventually 20 k get serviceaccount default
    k apply -f tests/platform/vm/rootless/pods.yaml >/dev/null
    check "pods start" pods_ready web client
}

check_containers() {
    check_output "they are of all QoS classes" '^BestEffort Burstable Guaranteed$' k get pods client greedy web -o 'jsonpath={.items[*].status.qosClass}'
    comes_to "one runs as an ordinary user, and has logs" 'uid=65534.*groups=.*2000' k logs web
    check "a privileged one mounts a file system" k exec client -- mount -t tmpfs tmpfs /tmp
    check_output "images are mounted, not copied" '^overlay / ' k exec web -- cat /proc/mounts
    comes_to "a memory limit is enforced" OOMKilled k get pod greedy
    check_output "and a CPU limit" '^nr_throttled [1-9]' k exec web -- sh -c 'timeout 3 yes >/dev/null; cat /sys/fs/cgroup/cpu.stat'
    check_output "a container may use all of the node's threads" '^max$' k exec web -- cat /sys/fs/cgroup/pids.max
    check "and can signal its processes" k exec web -- sh -c 'sleep 9 & kill $!'
    comes_to "kubectl top shows pods" '^web +[0-9]+m +[0-9]+Mi' k top pods
    comes_to "and nodes" ' [1-9][0-9]*m .* [1-9][0-9]*Mi' k top nodes
}

check_network() {
    local forwarder
    comes_to "a Service answers under its name" '^hello$' from_client web
    comes_to "the computer's name server answers" '192\.0\.2\.80' k exec client -- nslookup -type=a shop.example.
    comes_to "a pod reaches another computer" '^outside$' from_client 192.0.2.1:8001
    comes_to "a published node port" '^hello$' published 30080
    comes_to "a published host port" '^hello$' published 8081
    "$KUBECTL" port-forward pod/web 8082:80 &>/dev/null &
    forwarder=$!
    comes_to "port-forward" '^hello$' curl -sS --max-time "$PATIENCE" http://127.0.0.1:8082/
    kill $forwarder
    k create -f - >/dev/null <<<'{"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"}, "spec": {"podSelector": {}}}'
    check "a NetworkPolicy blocks the Service" eventually 10 fails_with 'exit code 143' from_client web
    k delete networkpolicy deny >/dev/null
    comes_to "until it is deleted" '^hello$' from_client web
}

check_ingress() { comes_to "ingress answers on a published port" '^hello$' published 8080; }

check_restart() {
    check "the node stops" as_owner "$engine stop --time $((10 * PATIENCE)) $node"
    check "and starts" as_owner "$engine start $node" || return
    check "the Service answers again" eventually 40 from_client web
    comes_to "a pod got SIGTERM, and its volume has kept that" SIGTERM k exec web -- cat /data/signals
}

expect_event() { # what, pod, fields of its spec, regex
    k run "$2" --image="$BUSYBOX" --overrides="{\"spec\": {$3}}" -- sleep 9999 >/dev/null
    comes_to "$1" "$4" k events --for "pod/$2"
    k delete pod "$2" --now --wait=false >/dev/null
}

check_missing_ids() {
    [[ $owner != root ]] || return 0
    expect_event "an ID beyond the user's is explained" high '"securityContext": {"fsGroup": 1000000}' 'fsGroup 1000000 does not exist.*/etc/subgid'
    expect_event "and so is hostUsers: false" nested '"hostUsers": false' 'needs ID-mapped mounts'
}
