#!/bin/bash
# A member that cannot write or is far behind says so, takes no part in elections, and keeps its memory and descriptors.
# suite: tier=ci seconds=20 needs=uninstrumented covers=etcd-lite
# It needs uninstrumented programs, because it measures their memory.
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
. tests/tools/fail-calls.sh
store_begin health 24650 plain
build_fail_calls "$DIR"

writes() { LIMIT=2 post "$1" kv/put '{"key":"YQ=="}' | grep -q revision; }
printf '{"key":"YQ==","value":"%s"}' "$(head -c 1000000 /dev/zero | base64 -w0)" >"$DIR/megabyte"
write_megabytes() { for _ in $(seq "$2"); do eventually 10 post_succeeds "$1" kv/put "@$DIR/megabyte" || return; done; }
post_succeeds() { post "$@" | grep -q revision; }
health() { curl -s "$(client "$1")/health"; }
status() { post "$1" maintenance/status | jq -r "$2"; }
megabytes() { awk '/RssAnon/ {print int($2 / 1024)}' "/proc/${pid[$1]}/status"; }
fail_calls() { echo "$1 1 1000000000 ${2:-}" >"$DIR/rule"; }
start_victim() {
    store_command 1
    "$FAIL_CALLS" "$DIR/rule" "$DIR/m1" "${STORE_COMMAND[@]}" 2>"$DIR/m1.log" &
    pid[1]=$!
}

start_victim
for i in 2 3; do store_start $i; done
prerequisite "three members start" eventually 10 healthy 1 2 3

check "member 1 leads" eventually 10 store_lead 1
fail_calls EIO
check "when its disk fails, the others take over" eventually 10 writes 2
comes_to "/health says that it cannot write" '"false".*DISK FAILURE' health 1
check_output "/readyz says so" 'replication failed.*cannot write' curl -s "$(client 1)/readyz"
check_fails "etcdctl endpoint health says so" 'unhealthy.*cannot write' ctl 1 endpoint health
check_output "its status says so" 'cannot write' status 1 .errors
comes_to "it refuses writes" 'cannot write' post 1 kv/put '{"key":"YQ=="}'
check "the others take 60 MB" write_megabytes 2 60
check "which it does not keep in memory" test "$(megabytes 1)" -lt 25
store_kill 3
comes_to "it gives no vote" '^null$' status 2 .leader
sleep 1
check_equal "so the other member is not elected" null "$(status 2 .leader)"
rm "$DIR/rule"
check "when the disk works, it votes and catches up" eventually 20 writes 1
check_equal "without a restart" 1 "$(grep -c 'Serving clients' "$DIR/m1.log")"
store_start 3
check "member 2 leads" eventually 20 store_lead 2

fail_calls ENOSPC '* member/snap/*'
check "the others take 10 MB" write_megabytes 2 10
comes_to "a member that cannot save a snapshot is not healthy" '"false".*DISK FULL' health 1
check "the others take 100 MB" write_megabytes 2 100
check "its log stops growing" test "$(status 1 .raftIndex)" -lt "$(($(status 2 .raftIndex) - 10))"
rm "$DIR/rule"
check "it catches up when there is room" eventually 20 writes 1
store_stop 1
check "the others take 70 MB, which is more than they keep as log" write_megabytes 2 70
fail_calls EIO "write member/snap/*-$(printf %016x "$(status 2 .leader)" | cut -c9-).*" # a name ends with its author's ID
start_victim
comes_to "a member that cannot fetch the leader's snapshot is far behind" '"false".*RAFT BEHIND' health 1
rm "$DIR/rule"
check "it recovers" eventually 20 healthy 1
store_kill 1 2 3

(ulimit -n 400 && STORE_CLUSTER=4 store_command 4 --listen-metrics-urls "$(client 5)" && exec "${STORE_COMMAND[@]}") 2>"$DIR/m4.log" &
pid[4]=$!
eventually 10 healthy 4
crowd() { # prints how many of 20 large writes succeed on an earlier connection, and the status of a monitor's request
    python3 - "$((STORE_PORT + 4))" "$DIR/megabyte" <<'END'
import http.client, socket, sys, time, urllib.request
port, body = int(sys.argv[1]), open(sys.argv[2]).read()
writer = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
def put():
    writer.request("POST", "/v3/kv/put", body)
    return b"revision" in writer.getresponse().read()
put()
idle = [socket.create_connection(("127.0.0.1", port)) for _ in range(450)]
time.sleep(0.5)
print(sum(put() for _ in range(20)), urllib.request.urlopen(f"http://127.0.0.1:{port + 1}/health", timeout=5).status)
END
}
check_output "more clients than descriptors stop neither the log nor the monitors" '^20 200$' crowd
check "new clients are served once they have left" eventually 10 writes 4

# shellcheck disable=SC2046 # one word a member
store_command 6 --initial-cluster "$(cluster $(seq 6 21))"
check_fails "--initial-cluster takes as many members as the manual says" \
    "too many members \(at most $(grep -oP 'can have up to \K\d+' docs/reference/store.md)\)" "${STORE_COMMAND[@]}"
finish
