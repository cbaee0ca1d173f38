#!/bin/bash
# Leaders of etcd-lite are killed while a change of membership is half-way: each change is completed or was never made, the
# cluster comes back, and every acknowledged write is there. Needs etcdctl, jq, curl. The last line is "N passed, N failed".
# suite: tier=ci seconds=15 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin half-way 22100 plain
RANDOM=${SEED:-$$}
start() { # N: a member of the first cluster; 4 joins it
    # shellcheck disable=SC2046
    if [ "$1" -gt "$FIRST" ]; then
        store_start "$1" --initial-cluster "$(cluster $(seq "$FIRST") "$1")" --initial-cluster-token "$DIR" --initial-cluster-state existing
    else
        STORE_CLUSTER=$(seq "$FIRST") store_start "$1"
    fi
}
E() { etcdctl --command-timeout="${LIMIT:-3}s" "$@" 2>/dev/null; }
id() { E member list | awk -F', ' -v u="$(peer "$1")" '$4 == u {print $1}'; }
listed() { E member list | grep -q "$(peer "$1")"; }
unlisted() { E member list >"$DIR/list" && [ -s "$DIR/list" ] && ! grep -q "$(peer "$1")" "$DIR/list"; }
: >"$DIR/acked"
writes() { # some, each until it is acknowledged
    local i n
    for i in 1 2 3; do
        n=$(($(wc -l <"$DIR/acked") + 1))
        put_one() { E put "w/$n" "v$n" | grep -q OK; }
        eventually 15 put_one || return 1
        echo "w/$n v$n" >>"$DIR/acked"
    done
}
missing() { LIMIT=$((10 * PATIENCE)) E get w/ --prefix -w json | jq -r '.kvs[]? | (.key | @base64d) + " " + (.value | @base64d)' | sort | comm -13 - <(sort "$DIR/acked") | wc -l; }
wait_ms() { read -rt "$(printf '0.%03d' "$1")" <> <(:) || :; }
# kill_leader_during MS COMMAND...: the leader dies that long after the command has begun, and is started again
kill_leader_during() {
    local lead
    lead=$(store_leader)
    "${@:2}" >/dev/null 2>&1 &
    local command=$!
    wait_ms "$1"
    [ -n "$lead" ] && store_kill "$lead"
    { wait $command; } 2>/dev/null
    [ -n "$lead" ] && start "$lead"
    return 0
}
# One round: member 4 is added, starts and is made a voter, and is removed again.
round() { # MEMBERS...
    store_endpoints "$@"
    kill_leader_during $((RANDOM % 60 + 20)) E member add m4 --peer-urls "$(peer 4)"
    added() { listed 4 || { E member add m4 --peer-urls "$(peer 4)" && listed 4; }; }
    check "added, though the leader died" eventually 15 added || return 1
    rm -rf "$DIR/m4"
    start 4
    kill_leader_during $((RANDOM % 200 + 10)) true
    joined() { healthy 4 && E member list | grep "$(peer 4)" | grep -q started; }
    kill -0 "${pid[4]}" 2>/dev/null || start 4
    check "joined, though the leader died" eventually 20 joined || return 1
    check "writes go on" writes
    kill_leader_during $((RANDOM % 80 + 5)) E member remove "$(id 4)"
    removed() { unlisted 4 || { E member remove "$(id 4)" && unlisted 4; }; }
    check "removed, though the leader died" eventually 15 removed || return 1
    gone() { ! kill -0 "${pid[4]}"; }
    check "it ends by itself" eventually 15 gone
    wait "${pid[4]}"
    unset "pid[4]"
    check "writes go on" writes
    check_equal "acknowledged writes that are missing" 0 "$(missing)"
}

echo "seed ${SEED:-$$}"
# Of three members, another leads at once; of one, the dead one itself must find its way back.
FIRST=3
for i in 1 2 3; do start $i; done
store_endpoints 1 2 3
check "three members" eventually 10 healthy 3
check "writes" writes
for _ in 1 2; do round 1 2 3; done
for i in 1 2 3; do store_kill $i; done
rm -rf "$DIR"/m?

echo "-- a snapshot replaces a log with a change that the member has not seen committed"
for i in 1 2; do store_start $i --snapshot-count 30; done
store_start 3 --snapshot-count 100000
check "three members" eventually 10 healthy 1 2 3
add_learner() { listed 4 || ctl 3 member add m4 --learner --peer-urls "$(peer 4)"; }
remove_learner() { unlisted 4 || ctl 3 member remove "$(id 4)"; }
store_endpoints 1 2 3
check "a learner is added" eventually 10 add_learner
check "and removed" eventually 10 remove_learner
store_kill 3
check "two members go on" eventually 10 healthy 1 2
check "and write more than their logs keep" post_each 1 'range(400) | ["kv/put", {key: "k/\(.)", value: "v"}]'
: >"$DIR/m3.log"
store_start 3
check "the third fetches a snapshot" eventually 10 grep -q 'Fetched a snapshot' "$DIR/m3.log"
leads() { [ "$(store_leader)" = "$1" ] || { ctl "$(store_leader)" move-leader "$(id "$1")" && false; }; }
check "it becomes the leader" eventually 10 leads 3
check "it adds a learner" eventually 10 add_learner
check "also to Raft's configuration" eventually 10 grep -q 'change="add"' "$DIR/m3.log"
for i in 1 2 3; do store_kill $i; done
rm -rf "$DIR"/m?

FIRST=1
: >"$DIR/acked"
start 1
store_endpoints 1
check "one member" eventually 10 healthy 1
check "writes" writes
for _ in 1 2; do round 1; done

finish
