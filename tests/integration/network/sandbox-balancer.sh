#!/usr/bin/env bash
# The sandbox's haproxy in front of three mock apiservers that are slow, hang or lose power.
# suite: tier=full seconds=25 needs=host covers=deploy/sandbox
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[ "${1:-}" = inside ] || exec tests/tools/apart tests/integration/network/sandbox-balancer.sh inside
. tests/tools/control-plane.sh
trap - EXIT # all processes end with the namespace
WORK=$PWD/build/cluster
CURL=(curl -sSkN --noproxy '*')
declare -A watch

ask() { "${CURL[@]}" --max-time 30 "https://127.0.0.1:6443/[1-6]" | sort -u | xargs; }
logged() { grep -E "$1" "$WORK/haproxy.log"; }
is_down() { logged "ready/$1 is (UP|DOWN)" | tail -n 1 | grep DOWN; }
all_are_down() { is_down cp-1 && is_down cp-2 && is_down cp-3; }
watch_each_server() {
    local name
    read -r name < <(exec "${CURL[@]}" https://127.0.0.1:6443/watch) && watch[$name]=$!
    [ ${#watch[@]} -eq 3 ]
}

self_signed "$WORK/server" localhost
deploy/sandbox/network up
for host in cp-1 cp-2 cp-3; do
    deploy/sandbox/network host $host
    ip netns exec skiff-$host /usr/bin/python3 tests/integration/network/sandbox-balancer/apiserver.py "$WORK" $host 2>/dev/null &
done
PATIENCE=1 deploy/sandbox/haproxy-config >"$WORK/haproxy.cfg"
haproxy -db -f "$WORK/haproxy.cfg" >"$WORK/haproxy.log" 2>&1 &
comes_to "connections go to all apiservers" '^cp-1 cp-2 cp-3$' ask
eventually 20 watch_each_server

touch "$WORK"/cp-{1,2,3}.slow
check "all checks fail" eventually 20 all_are_down
check_output "slow apiservers get new connections" '^cp-1 cp-2 cp-3$' ask

ip -n skiff link set v-cp-3 down
check "the sessions of a host without power end" eventually 10 has_ended "${watch["cp-3"]}"
comes_to "new connections avoid the host without power" '^cp-1 cp-2$' ask
for host in cp-1 cp-2; do check "the slow apiserver of $host keeps its sessions" kill -0 "${watch[$host]}"; done

rm "$WORK/cp-1.slow"
comes_to "a ready apiserver gets all new connections" '^cp-1$' ask
check "an apiserver that hangs beside a ready one loses its sessions" eventually 30 has_ended "${watch["cp-2"]}"
check "the ready apiserver keeps its sessions" kill -0 "${watch["cp-1"]}"
finish
