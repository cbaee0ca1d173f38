#!/bin/bash
# The membership of etcd-lite changes while clients write: 1 -> 3 -> 5 -> 1 members over TLS, driven by etcdctl; every write that
# was acknowledged must be there in the end. Needs etcdctl, jq, openssl, curl. The last line is "N passed, N failed".
# suite: tier=quick seconds=34 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin membership 21700
export ETCDCTL_COMMAND_TIMEOUT=$((10 * PATIENCE))s
writers=()
# Runs member N until it ends by itself.
try() { store_command "$@" && timeout $((20 * PATIENCE)) "${STORE_COMMAND[@]}"; }
endpoints() { # MEMBER...: whom etcdctl and the writers ask from now on
    store_endpoints "$@"
    echo "$@" >"$DIR/targets.new" && mv "$DIR/targets.new" "$DIR/targets"
}
id() { etcdctl member list 2>/dev/null | awk -F', ' -v n="$1" '$3 == n {print $1}'; }
id_by_url() { etcdctl member list 2>/dev/null | awk -F', ' -v u="$(peer "$1")" '$4 == u {print $1}'; }
# A member may be behind the one that has answered; after a linearizable read it is not.
catch_up() { local i; for i; do post "$i" kv/range '{"key":"AA=="}' >/dev/null; done; }
leader() { eventually_output 10 . store_leader; } # there is none during an election
names() { etcdctl member list 2>/dev/null | awk -F', ' '{print $3}' | sort | xargs; }
at() { ETCDCTL_ENDPOINTS=$(client "$1") etcdctl "${@:2}"; } # MEMBER ARGUMENTS...

# --- writers: each writes its own keys, one after the other, wherever it is answered; what was acknowledged stands in its file ---
writer() {
    local n=$(($1 * 10000000)) url targets puts # eight digits are base64 as they stand; d3cv is "ww/"
    while [ ! -e "$DIR/stop" ]; do
        read -ra targets <"$DIR/targets"
        url=$(client "${targets[RANDOM % ${#targets[@]}]}")/v3/kv/put
        puts=()
        for _ in {1..8}; do # starting curl costs more than all these writes
            n=$((n + 1))
            puts+=(--next "${CURL[@]:1}" -f -m 2 -o /dev/null -w "%{http_code} d3cv$n $n\n" -d "{\"key\":\"d3cv$n\",\"value\":\"$n\"}" "$url")
        done
        curl --fail-early --rate 10/s "${puts[@]:1}" | sed -un 's/^200 //p' >>"$DIR/acked.$1"
        [ "${PIPESTATUS[0]}" -eq 0 ] || sleep 0.2
    done
}
acked() { cat "$DIR"/acked.* 2>/dev/null | wc -l; }
more_acked() { [ "$(acked)" -ge "$want" ]; }
writes_go_on() { # SECONDS: some more writes are acknowledged
    want=$(($(acked) + 20))
    eventually "$1" more_acked
}
missing() { # MEMBER: acknowledged writes that it does not have
    at "$1" get w --prefix -w json | jq -r '.kvs[]? | .key + " " + .value' | sort >"$DIR/have"
    cat "$DIR"/acked.* | sort | comm -23 - "$DIR/have" | wc -l
}

# --- one member ---
endpoints 1
store_start 1 --initial-cluster "$(cluster 1)" --initial-cluster-token one
check "a single member starts" eventually 10 healthy 1
for w in 1 2 3; do
    writer $w &
    writers+=($!) others+=($!)
done
check "writes" writes_go_on 10
check_fails "the last member cannot be removed" "re-configuration failed due to not enough started members" etcdctl member remove "$(id m1)"
check_fails "no such member" "member not found" etcdctl member remove 1234
check_fails "update no such member" "member not found" etcdctl member update 1234 --peer-urls "$(peer 9)"
check_fails "promote a voter" "can only promote a learner member" etcdctl member promote "$(id m1)"

# --- 1 -> 3 ---
check_output "a voter is added" 'ETCD_INITIAL_CLUSTER_STATE="existing"' etcdctl member add m2 --peer-urls "$(peer 2)"
check_output "it is listed as not started" "unstarted, , $(peer 2)" etcdctl member list
check_fails "another while it has not started" "re-configuration failed due to not enough started members" etcdctl member add m3 --peer-urls "$(peer 3)"
check_output "a URL that is none" "given member URLs are invalid" post 1 cluster/member/add '{"peerURLs":["nonsense"]}'
check_output "no URL" "given member URLs are invalid" post 1 cluster/member/add '{}'
check "until it starts it is needed for nothing" writes_go_on 5
check_fails "one that was not added cannot join" 'add it first' timeout $((20 * PATIENCE)) "${BUILD:-build}/bin/etcd-lite" --name m3 --data-dir "$DIR/none" --initial-cluster "$(cluster 1 3)" --initial-cluster-state existing \
    --listen-peer-urls "$(peer 3)" --initial-advertise-peer-urls "$(peer 3)" --listen-client-urls "$(client 3)" \
    --peer-cert-file "$DIR/server.crt" --peer-key-file "$DIR/server.key" --peer-trusted-ca-file "$DIR/ca.crt" \
    --cert-file "$DIR/server.crt" --key-file "$DIR/server.key"
store_start 2 --initial-cluster "$(cluster 1 2)" --initial-cluster-state existing
check "it joins" eventually 10 healthy 2
endpoints 1 2
two_vote() { grep -q "let vote" "$DIR/m1.log"; }
check "it votes" eventually 10 two_vote
learner_added() { post 1 cluster/member/add "{\"peerURLs\":[\"$(peer 3)\"],\"isLearner\":true}" | grep '"isLearner":true'; }
check "a learner is added, over JSON" eventually 10 learner_added
catch_up 1 2
check_fails "the peer URL of another" "Peer URLs already exists" etcdctl member add m9 --peer-urls "$(peer 2)"
check_fails "a second learner" "too many learner members in cluster" etcdctl member add m4 --learner --peer-urls "$(peer 4)"
check_fails "promoted before it has started" "can only promote a learner member which is in sync with leader" etcdctl member promote "$(id_by_url 3)"
store_start 3 --initial-cluster "$(cluster 1 2 3)" --initial-cluster-state existing
named3() { [ -n "$(id m3)" ]; }
check "the learner joins" eventually 10 named3
catch_up 1 2
comes_to "status tells a learner" '"isLearner":true' post 3 maintenance/status '{}'
check_fails "a learner takes no writes" "rpc not supported for learner" at 3 put x y
check_output "nor watches by JSON" "rpc not supported for learner" post 3 watch '{"create_request":{"key":"eA=="}}'
check_output "a learner serves what it has" '"count"' post 3 kv/range '{"key":"dw==","range_end":"eA==","serializable":true,"count_only":true}'
promoted() { etcdctl member promote "$(id m3)"; }
check "it is promoted" eventually 10 promoted
check_fails "and then it is none" "can only promote a learner member" etcdctl member promote "$(id m3)"
endpoints 1 2 3
catch_up 1 2 3
check_equal "three members" "m1 m2 m3" "$(names)"
check_output "health" "is healthy" etcdctl endpoint health --cluster
check_equal "all healthy" 3 "$(etcdctl endpoint health --cluster 2>&1 | grep -c 'is healthy')"
check "writes go on with three" writes_go_on 5
# A majority of three is enough, so all three vote.
store_kill 1
check "one of three may die" writes_go_on 10
store_start 1
check "it is back, with the flags of its first start" eventually 10 healthy 1

# --- 3 -> 5 ---
for i in 4 5; do
    added() { etcdctl member add "m$i" --peer-urls "$(peer "$i")"; }
    check "member $i is added" eventually 10 added
    # shellcheck disable=SC2046
    store_start $i --initial-cluster "$(cluster $(seq $i))" --initial-cluster-state existing
    check "member $i joins" eventually 10 healthy $i
done
endpoints 1 2 3 4 5
comes_to "five members" '^m1 m2 m3 m4 m5$' names
catch_up 1 2 3 4 5
check "writes go on with five" writes_go_on 5
check_equal "status of all" 5 "$(etcdctl endpoint status --cluster 2>/dev/null | wc -l)"

# --- what etcdctl does with a cluster ---
for _ in 1 2 3; do # an election may come between
    heir=$(($(leader) % 5 + 1))
    said=$(E move-leader "$(id m$heir)")
    leads=$(leader)
    [[ $said != *transferred* || $leads != "$heir" ]] || break
done
check_output "move-leader" "Leadership transferred" echo "$said"
check_equal "it leads" "$heir" "$leads"
check_output "lock" "^inside$" etcdctl lock room echo inside
etcdctl elect office me >"$DIR/elect" 2>&1 &
writers+=($!) others+=($!)
check_output "elect" '^me$' up_to 10 '^me$' etcdctl elect -l office
check_output "update peer URLs" "updated in cluster" etcdctl member update "$(id m2)" --peer-urls "$(peer 2),$(peer 12)"
catch_up 1 2 3 4 5
check_output "they are listed" "$(peer 2),$(peer 12)" etcdctl member list
check_fails "another member's URL" "Peer URLs already exists" etcdctl member update "$(id m2)" --peer-urls "$(peer 3)"

# --- a dead member is replaced by one with a new disk ---
victim=$(($(leader) % 5 + 1))
store_kill $victim
rm -rf "$DIR/m$victim"
check "writes go on without it" writes_go_on 10
check_fails "its disk is lost: without repair, it is not taken back with an empty one" 'has been started before' try $victim --auto-repair=false --initial-cluster "$(cluster 1 2 3 4 5)" --initial-cluster-state existing
check_output "the dead member is removed" "removed from cluster" etcdctl member remove "$(id m$victim)"
added6() { etcdctl member add m6 --peer-urls "$(peer 6)"; }
check "a fresh one is added" eventually 10 added6
alive=()
for i in 1 2 3 4 5; do [ "$i" = "$victim" ] || alive+=("$i"); done
store_start 6 --initial-cluster "$(cluster "${alive[@]}" 6)" --initial-cluster-state existing
check "it joins" eventually 10 healthy 6
alive+=(6)
endpoints "${alive[@]}"
hashes() { [ "$(etcdctl endpoint hashkv --cluster -w json 2>/dev/null | jq '[.[].HashKV | select(.compact_revision == 0 or true)] | length')" = 5 ]; }
check "hashkv of all" eventually 10 hashes
catch_up "${alive[@]}"

# --- the leader is removed: another leads first, and it ends in order ---
old=$(leader)
rest=()
for i in "${alive[@]}"; do [ "$i" = "$old" ] || rest+=("$i"); done
check_output "the leader is removed" "removed from cluster" etcdctl member remove "$(id "m$old")"
endpoints "${rest[@]}"
ended() { ! kill -0 "${pid[$old]}" 2>/dev/null; }
check "it ends" eventually 10 ended
wait "${pid[$old]}"
check_equal "in order" 0 $?
unset "pid[$old]"
check_output "and says why" "was removed from the cluster" cat "$DIR/m$old.log"
check "writes go on" writes_go_on 10
: >"$DIR/again.log"
# shellcheck disable=SC2086
try "$old" ${STORE_FLAGS[$old]} >"$DIR/again.log" 2>&1
check_equal "started again, it ends in order" 0 $?
check_output "and says why again" "was removed from the cluster" cat "$DIR/again.log"
# One that was down when it was removed hears of it from the others.
down=${rest[0]}
[ "$down" = "$(leader)" ] && down=${rest[1]}
store_kill "$down"
check_output "a member that is down is removed" "removed from cluster" etcdctl member remove "$(id "m$down")"
# shellcheck disable=SC2086
try "$down" ${STORE_FLAGS[$down]} >"$DIR/down.log" 2>&1
check_equal "started later, it ends in order" 0 $?
check_output "and says why, too" "was removed from the cluster" cat "$DIR/down.log"

# --- -> 1 ---
left=()
for i in "${rest[@]}"; do [ "$i" = "$down" ] || left+=("$i"); done
endpoints "${left[@]}"
while [ ${#left[@]} -gt 1 ]; do
    go=${left[0]}
    removed() { etcdctl member remove "$(id "m$go")"; }
    check "down to $((${#left[@]} - 1)) members" eventually 10 removed
    left=("${left[@]:1}")
    endpoints "${left[@]}"
done
check "writes go on with one" writes_go_on 10
touch "$DIR/stop"
for p in "${writers[@]:0:3}"; do wait "$p"; done
kill "${writers[3]}" 2>/dev/null
last=${left[0]}
check_equal "one member is left" "m$last" "$(names)"
check_equal "acknowledged writes that are missing ($(acked) in all)" 0 "$(missing "$last")"
store_kill "$last"
store_start "$last"
check "it starts alone, whatever its flags say" eventually 10 healthy "$last"
check_equal "and has all" 0 "$(missing "$last")"

# --- another cluster's data ---
store_kill "$last"
mv "$DIR/m$last" "$DIR/m8"
store_start 9 --initial-cluster "$(cluster 9)" --initial-cluster-token two
check "another cluster" eventually 10 healthy 9
check_fails "a member with another cluster's data refuses to start" 'cluster ID mismatch.*member add' try 8 --initial-cluster "$(cluster 8 9)" --initial-cluster-state existing

finish
