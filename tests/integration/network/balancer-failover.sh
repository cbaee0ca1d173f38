#!/usr/bin/env bash
# The load balancers of the sandbox and of Compose, in front of three mock nodes that freeze, lose power or have no majority.
# suite: tier=full seconds=95 needs=host,ipv4 covers=deploy/sandbox,deploy/node-image
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[ "${1:-}" = inside ] || exec tests/tools/apart tests/integration/network/balancer-failover.sh inside
. tests/tools/control-plane.sh
trap - EXIT # all processes end with the namespace
WORK=$PWD/build/cluster
declare -A node

# Prints the nodes that answer six connections, and fails if one of those fails.
ask() {
    local names
    names=$(ip netns exec skiff-worker-1 curl -sSk --noproxy '*' --fail-early --max-time $((2 + PATIENCE)) "$1/[1-6]") &&
        sort -u <<<"$names" | xargs
}
check_ports() { # what, the nodes
    local url
    for url in https://10.89.0.1:6443 https://127.0.0.1:{6443,8443} http://127.0.0.1:8080; do
        check "$1: $url" eventually 5 output_matches "^$2\$" ask "$url"
    done
}

self_signed "$WORK/server" localhost
deploy/sandbox/network up
deploy/sandbox/network host worker-1
for host in cp-1 cp-2 cp-3; do
    deploy/sandbox/network host $host
    ip netns exec skiff-$host /usr/bin/python3 tests/integration/network/sandbox-balancer/apiserver.py "$WORK" $host 2>/dev/null &
    node[$host]=$!
done
PATIENCE=1 deploy/sandbox/haproxy-config >"$WORK/haproxy.cfg"
haproxy -db -f "$WORK/haproxy.cfg" >>"$WORK/sandbox.log" 2>&1 &
TMPDIR=$WORK ip netns exec skiff-worker-1 deploy/node-image/root/usr/local/lib/skiff-node/load-balancer 10.89.0.1{1,2,3} \
    >>"$WORK/compose.log" 2>&1 &
check_ports "all nodes are used" 'cp-1 cp-2 cp-3'

kill -STOP "${node["cp-3"]}"
check_ports "a frozen node is avoided" 'cp-1 cp-2'
touch "$WORK/cp-1.slow"
ip -n skiff link set v-cp-2 down
check "the last node fails the readiness check" eventually 5 grep 'ready/cp-1 is DOWN.*Layer7 timeout' "$WORK/sandbox.log"
check_ports "it is used, though it is not ready" cp-1
touch "$WORK/cp-1.no-proxy"
check "its kube-proxy fails the check" eventually 5 grep 'http-checked/10.89.0.11 is DOWN.*Layer7 invalid' "$WORK/compose.log"
check_ports "it is used without kube-proxy" cp-1

rm "$WORK"/cp-1.{slow,no-proxy}
ip -n skiff link set v-cp-2 up
kill -CONT "${node["cp-3"]}"
check_ports "the nodes return" 'cp-1 cp-2 cp-3'

truncate --size 0 "$WORK"/{sandbox,compose}.log
kill -STOP "${node[@]}"
for log in sandbox compose; do
    check "all checks fail: $log" eventually 5 grep "'answers' has no server" "$WORK/$log.log"
done
(sleep 1 && kill -CONT "${node[@]}") &
ask https://10.89.0.1:6443 >/dev/null &
asking=$!
check_output "a connection still waits for a slow node of Compose" '^cp-' ask http://127.0.0.1:8080
wait $asking
check_equal "and for one of the sandbox" 0 $?

kill -STOP "${node[@]}"
declare -A upload
for address in 10.89.0.1 127.0.0.1; do
    ip netns exec skiff-worker-1 bash -c "exec 3<>/dev/tcp/$address/6443; cat /dev/zero >&3 & exec cat <&3" 2>/dev/null &
    upload[$address]=$!
done
sleep 40 # longer than either load balancer waits for a node that is off
for address in "${!upload[@]}"; do
    check "an upload through $address waits for a node that does not read" kill -0 "${upload[$address]}"
done
for host in "${!node[@]}"; do ip -n skiff link set "v-$host" down; done
for address in "${!upload[@]}"; do
    check "the upload through $address ends when the node is off" eventually 20 has_ended "${upload[$address]}"
done
finish
