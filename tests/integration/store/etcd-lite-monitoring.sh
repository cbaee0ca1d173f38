#!/bin/bash
# The store with kubeadm's flags: its probes, the metrics of etcd's alerts and dashboard, and watches that require a leader.
# suite: tier=full seconds=18 covers=etcd-lite
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin monitoring 24100
export ETCDCTL_COMMAND_TIMEOUT=$((10 * PATIENCE))s

monitor() { curl -s -m $((5 * PATIENCE)) -w ' %{http_code}' "http://127.0.0.1:$((STORE_PORT + 40 + $1))$2" "${@:3}" | tr '\n' ' '; }
metrics() { curl -s -m $((5 * PATIENCE)) "http://127.0.0.1:$((STORE_PORT + 40 + $1))/metrics"; }
value() { metrics "$1" | awk -v series="^$2" '$1 ~ series {sum += $2} END {printf "%.0f\n", sum}'; }
open_watches() { echo $(($(value 1 'grpc_server_started_total.*Watch') - $(value 1 'grpc_server_handled_total.*Watch'))); }
json_watch() { "${CURL[@]}" -N "$(client 1)/v3/watch" -d "{\"create_request\":{\"key\":\"$(b64 quiet)\",\"progress_notify\":true}}" "$@"; }
has_lines() { [ "$(wc -l <"$2")" -ge "$1" ]; }

store_command 1
check_fails "an unknown feature gate is refused" 'unrecognized feature gate: Nope' "${STORE_COMMAND[@]}" --feature-gates=Nope=true
check_fails "so is a gate without a value" 'needs the value true or false' "${STORE_COMMAND[@]}" --feature-gates=InitialCorruptCheck
for i in 1 2 3; do
    store_start $i --feature-gates=InitialCorruptCheck=true,LeaseCheckpoint=true --snapshot-count=10 --watch-progress-notify-interval=200ms \
        --listen-metrics-urls=http://127.0.0.1:$((STORE_PORT + 40 + i))
done
for i in 1 2 3; do comes_to "member $i becomes ready" '^ok  200$' monitor $i /readyz; done
comes_to "InitialCorruptCheck compares the data" 'matches the other|could not be compared' cat "$DIR/m1.log"
check_output "a gate without effect is reported" 'no effect.*LeaseCheckpoint' cat "$DIR/m1.log"
check_output "the liveness probe passes" '^ok  200$' monitor 1 /livez
comes_to "checks are listed on request" '\[\+\]linearizable_read ok.*200$' monitor 1 '/readyz?verbose'
check_output "the metrics URL does not serve the API" ' 404$' monitor 1 /v3/kv/range -d '{"key":"YQ=="}'

for i in $(seq 20); do post 1 kv/put "{\"key\":\"$(b64 "k$i")\"}"; done >/dev/null
ctl 1 put k v >/dev/null
ctl 1 get k --rev 999 >/dev/null
check_equal "JSON and gRPC calls are counted together" 21 "$(value 1 'grpc_server_handled_total.*unary.*"Put".*"OK"')"
check_equal "and timed" 21 "$(value 1 'grpc_server_handling_seconds_count.*"Put"')"
check_equal "a failure is counted under its code" 1 "$(value 1 'grpc_server_handled_total.*"Range".*"OutOfRange"')"
check_equal "the quota is reported" $((2 << 30)) "$(value 1 etcd_server_quota_backend_bytes)"
for name in etcd_server_{has_leader,leader_changes_seen_total} etcd_disk_{wal_fsync,backend_commit}_duration_seconds_count \
    etcd_mvcc_db_total_size_in{,_use_in}_bytes etcd_network_{client_grpc,peer}_{sent,received}_bytes_total \
    etcd_network_peer_round_trip_time_seconds_count process_resident_memory_bytes; do
    comes_to "$name is positive" '^[1-9]' value 1 "$name"
done

json_watch >"$DIR/plain" &
others+=($!)
json_watch -H 'Grpc-Metadata-Hasleader: true' >"$DIR/json" &
others+=($!)
ctl 1 watch quiet >"$DIR/grpc" &
others+=($!)
comes_to "open watch streams are counted" '^3$' open_watches
check "an idle watcher is sent its progress again and again" eventually 10 has_lines 4 "$DIR/plain"

failures=$(value 1 etcd_network_peer_sent_failures_total)
store_kill 2 3
comes_to "without a leader, etcdctl's watch ends" 'etcdserver: no leader' cat "$DIR/grpc"
comes_to "and so does a JSON watch that requires one" '"error".*etcdserver: no leader' cat "$DIR/json"
comes_to "the other watch stays" '^1$' open_watches
check_output "a new watch that requires a leader is refused" 'etcdserver: no leader' json_watch -m $((5 * PATIENCE)) -H 'Grpc-Metadata-Hasleader: true'
check_output "the member is not ready" '\[-\]linearizable_read failed.*503$' monitor 1 /readyz
check_output "but alive" ' 200$' monitor 1 /livez
check_output "also by the probe of older kubeadm releases" '"true".* 200$' monitor 1 '/health?exclude=NOSPACE&serializable=true'
check "failed sends are counted" test "$(value 1 etcd_network_peer_sent_failures_total)" -gt "$failures"
check_equal "no proposal has failed so far" 0 "$(value 1 etcd_server_proposals_failed_total)"
LIMIT=1 post 1 kv/put "{\"key\":\"$(b64 k)\"}"
comes_to "a proposal that times out is counted" '^1$' value 1 etcd_server_proposals_failed_total

# etcd's clients give a watch up if they are refused when they move it from a killed leader to another member.
store_kill 1
for i in 1 2 3; do store_start $i --election-timeout=50000 --listen-metrics-urls=http://127.0.0.1:$((STORE_PORT + 40 + i)); done
comes_to "the members start with a long election timeout" '^ok  200$' monitor 1 /readyz
check "the second one leads" store_lead 2
store_kill 3 2
comes_to "a killed leader is missed at once" '^0$' value 1 etcd_server_has_leader
json_watch -H 'Grpc-Metadata-Hasleader: true' >"$DIR/electing" &
others+=($!)
comes_to "during the election, a watch that requires a leader is accepted" '"created":true' cat "$DIR/electing"
finish
