#!/bin/bash
# A new member of the store waits for a cluster that is down, and fetches its data over a narrow link.
# suite: tier=ci seconds=19 needs=host covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[[ ${1:-} == apart ]] || exec tests/tools/apart bash tests/integration/store/etcd-lite-slow.sh apart
. tests/tools/store.sh
store_begin slow 23500 plain
has_all_keys() { post "$1" kv/range '{"key":"AA==","range_end":"AA==","count_only":true}' | grep '"count":"110"'; }
received_bytes() { "${CURL[@]}" "$(client "$1")/metrics" | awk '/^etcd_network_peer_received_bytes_total/ {sum += $2} END {printf "%d", sum}'; }

STORE_CLUSTER=1 store_start 1 --snapshot-count 50
eventually 20 healthy 1
check "the first member gets 2 MB of data" post_each 1 'range(110) | ["kv/put", {key: "\(.)", value: ("x" * (if . < 40 then 50000 else 1 end))}]'
check_output "a second member is added" '"member"' post 1 cluster/member/add "{\"peerURLs\":[\"$(peer 2)\"]}"
store_stop 1
STORE_CLUSTER="1 2" store_start 2 --initial-cluster-state existing
check "the new member says that it waits for the cluster" eventually 20 grep -q 'Waiting for a member to answer' "$DIR/m2.log"

ip link set lo mtu 1500
check "the link is narrowed" tc qdisc add dev lo root tbf rate 3mbit burst 20kb latency 100ms
STORE_CLUSTER=1 store_start 1
check "the new member gets all data when the cluster returns" eventually 30 has_all_keys 2
check "the data came as a snapshot" grep 'Fetched a snapshot' "$DIR/m2.log"
check_output "no piece of it was sent twice" '^2[0-9]{6}$' received_bytes 2
finish
