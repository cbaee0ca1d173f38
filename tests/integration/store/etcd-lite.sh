#!/bin/bash
# etcd-lite as a cluster of three members over TLS, driven through its JSON API by curl: what it answers, and what survives
# when members are killed. Needs curl, jq, openssl. The last line is "N passed, N failed".
# suite: tier=quick seconds=32 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin etcd-lite "${ETCD_LITE_PORT:-21300}"
BIN=${BUILD:-build}/bin/etcd-lite
LONG=$((10 * PATIENCE)) # seconds for what must succeed
LIMIT=$LONG

start() { # MEMBER...
    local i
    for i; do store_start "$i"; done
}
put() { post "$1" kv/put "{\"key\":\"$(b64 "$2")\",\"value\":\"$(b64 "$3")\"}"; }
get() { post "$1" kv/range "{\"key\":\"$(b64 "$2")\"}" | jq -r '.kvs[0].value // "" | @base64d'; }
leader() { # the member that leads, as member 1 sees it; false during an election
    local want member
    want=$(post 1 maintenance/status | jq -r .leader)
    for member in 1 2 3; do
        [ "$(LIMIT=2 post $member maintenance/status | jq -r .header.member_id)" = "$want" ] && echo $member && return
    done
    return 1
}

started=$(date +%s%N)
start 1 2 3
check "three members elect a leader" eventually 10 healthy 1 2 3 || { finish; exit; }
echo "healthy after $((($(date +%s%N) - started) / 1000000)) ms (certificate checks and polling included)"
lead=$(eventually_output 10 '^[123]$' leader)
follow=$((lead % 3 + 1)); third=$((follow % 3 + 1))

# --- reads and writes through every member ---
r1=$(put "$lead" a 1 | jq -r .header.revision)
r2=$(put $follow a 2 | jq -r .header.revision)
check_equal "revisions grow by one, also through a follower" 1 "$((r2 - r1))"
check_equal "a follower reads what another member acknowledged" 2 "$(get $third a)"
put $third b 3 >/dev/null
check_equal "range with count, from a follower" '["2",2,"1"]' "$(post $follow kv/range "{\"key\":\"$(b64 a)\",\"range_end\":\"$(b64 c)\"}" | jq -c '[.count, (.kvs|length), .kvs[1].version]')"
check_equal "limit and more" '["2",true,1]' "$(post $follow kv/range "{\"key\":\"$(b64 a)\",\"range_end\":\"$(b64 c)\",\"limit\":1}" | jq -c '[.count, .more, (.kvs|length)]')"
check_equal "an old revision" 1 "$(post $third kv/range "{\"key\":\"$(b64 a)\",\"revision\":\"$r1\"}" | jq -r '.kvs[0].value|@base64d')"
check_equal "a future revision" '[11,"etcdserver: mvcc: required revision is a future revision"]' "$(post $third kv/range "{\"key\":\"$(b64 a)\",\"revision\":\"9999\"}" | jq -c '[.code,.error]')"
get "$lead" a >/dev/null # it may lead no more, and be behind
check_equal "serializable" 2 "$(post "$lead" kv/range "{\"key\":\"$(b64 a)\",\"serializable\":true}" | jq -r '.kvs[0].value|@base64d')"
check_equal "prev_kv" 2 "$(post $follow kv/put "{\"key\":\"$(b64 a)\",\"value\":\"$(b64 4)\",\"prev_kv\":true}" | jq -r '.prev_kv.value|@base64d')"
check_equal "an empty key" "etcdserver: key is not provided" "$(post $follow kv/put '{"value":"YQ=="}' | jq -r .message)"
check_equal "malformed JSON" 400 "$("${CURL[@]}" -o /dev/null -w '%{http_code}' "$(client 1)/v3/kv/put" -d '{"key":"YQ=="')"
check_equal "no path" 404 "$("${CURL[@]}" -o /dev/null -w '%{http_code}' "$(client 1)/v3/nothing" -d '{}')"
check_fails "without a client certificate" '^curl: \((35|52|55|56)\)' curl -sS --cacert "$DIR/ca.crt" -m $LONG "$(client 1)/v3/kv/range" -d '{"key":"YQ=="}'
head -c 4000000 /dev/zero | tr '\0' A >"$DIR/big"
check_equal "too large" "etcdserver: request is too large" "$(printf '{"key":"YQ==","value":"%s"}' "$(cat "$DIR/big")" | "${CURL[@]}" "$(client 1)/v3/kv/put" -d @- | jq -r .error)"
put_zeros() { # bytes
    printf '{"key":"YQ==","value":"%s"}' "$(head -c "$1" /dev/zero | base64 -w0)" | "${CURL[@]}" "$(client 1)/v3/kv/put" -d @-
}
check_output "a request just above 1.5 MiB is refused" 'request is too large' put_zeros $((1536 * 1024))

# --- transactions ---
create() { echo "{\"compare\":[{\"target\":\"CREATE\",\"key\":\"$(b64 "$1")\",\"create_revision\":\"0\"}],\"success\":[{\"request_put\":{\"key\":\"$(b64 "$1")\",\"value\":\"$(b64 "$2")\"}}],\"failure\":[{\"request_range\":{\"key\":\"$(b64 "$1")\"}}]}"; }
check_equal "txn creates" true "$(post $follow kv/txn "$(create t x)" | jq -r .succeeded)"
check_equal "txn does not create twice" '[null,"x"]' "$(post $third kv/txn "$(create t y)" | jq -c '[.succeeded, (.responses[0].response_range.kvs[0].value|@base64d)]')"
mod=$(post "$lead" kv/range "{\"key\":\"$(b64 t)\"}" | jq -r '.kvs[0].mod_revision')
update() { echo "{\"compare\":[{\"target\":\"MOD\",\"key\":\"$(b64 t)\",\"modRevision\":\"$1\"},{\"target\":\"VALUE\",\"result\":\"NOT_EQUAL\",\"key\":\"$(b64 t)\",\"value\":\"$(b64 q)\"}],\"success\":[{\"requestPut\":{\"key\":\"$(b64 t)\",\"value\":\"$(b64 z)\"}},{\"requestDeleteRange\":{\"key\":\"$(b64 b)\",\"prev_kv\":true}}]}"; }
check_equal "txn on the mod revision" '[true,"1",2]' "$(post $third kv/txn "$(update "$mod")" | jq -c '[.succeeded, .responses[1].response_delete_range.deleted, (.responses|length)]')"
check_equal "txn on a stale mod revision" '[null,null]' "$(post "$lead" kv/txn "$(update "$mod")" | jq -c '[.succeeded, .responses]')"
check_equal "a key twice in a txn" "etcdserver: duplicate key given in txn request" "$(post "$lead" kv/txn '{"success":[{"request_put":{"key":"YQ=="}},{"request_put":{"key":"YQ=="}}]}' | jq -r .error)"

# --- watches ---
watch_lines() { # MEMBER COUNT REQUEST: the first COUNT lines
    local line n p
    exec 8< <(exec "${CURL[@]}" -m $LONG -N "$(client "$1")/v3/watch" -d "$3")
    p=$!
    for ((n = 0; n < $2; n++)); do read -r line <&8 && echo "$line"; done
    kill $p
    exec 8<&-
}
events() { jq -c '.result.events[]? | [(.type // "PUT"), (.kv.key|@base64d), (.kv.value // "" | @base64d), (.prev_kv.value // "" | @base64d)]' | tr -d '\n'; }
get $follow t >/dev/null # now it has all events, and sends them in one line
check_equal "watch from the past, on a follower" '["PUT","a","1",""]["PUT","a","2","1"]["PUT","b","3",""]["PUT","a","4","2"]["PUT","t","x",""]["PUT","t","z","x"]["DELETE","b","","3"]' \
    "$(watch_lines $follow 2 "{\"create_request\":{\"key\":\"$(b64 a)\",\"range_end\":\"$(b64 u)\",\"start_revision\":\"$r1\",\"prev_kv\":true}}" | events)"
mkfifo "$DIR/live"
timeout $((2 * LONG)) "${CURL[@]}" -N "$(client "$third")/v3/watch" \
    -d "{\"create_request\":{\"key\":\"$(b64 live)\",\"filters\":[\"NODELETE\"]}}" >"$DIR/live" 2>/dev/null &
exec 7<"$DIR/live"
read -r -t $LONG line <&7
check_equal "watch is created" true "$(jq -r .result.created <<<"$line")"
put "$lead" live 1 >/dev/null
read -r -t $LONG line <&7
check_equal "watch hears of a change through another member" '["PUT","live","1",""]' "$(events <<<"$line")"
post $follow kv/deleterange "{\"key\":\"$(b64 live)\"}" >/dev/null
put $follow live 2 >/dev/null
read -r -t $LONG line <&7
check_equal "watch filter" '["PUT","live","2",""]' "$(events <<<"$line")"
exec 7<&-

# --- compaction ---
now=$(put "$lead" c 1 | jq -r .header.revision)
put "$lead" c 2 >/dev/null
check_equal "compaction" true "$(post $follow kv/compaction "{\"revision\":\"$now\"}" | jq -r '.header.revision|tonumber > 0')"
check_equal "compaction again" '[11,"etcdserver: mvcc: required revision has been compacted"]' "$(post $third kv/compaction "{\"revision\":\"$now\"}" | jq -c '[.code,.error]')"
check_equal "reading compacted history" 400 "$("${CURL[@]}" -o /dev/null -w '%{http_code}' "$(client "$third")/v3/kv/range" -d "{\"key\":\"YQ==\",\"revision\":\"$r1\"}")"
check_equal "reading at the compacted revision" 1 "$(post $third kv/range "{\"key\":\"$(b64 c)\",\"revision\":\"$now\"}" | jq -r '.kvs[0].value|@base64d')"
check_equal "watching compacted history" "[true,\"$now\"]" "$(watch_lines $follow 2 '{"create_request":{"key":"YQ==","start_revision":"2"}}' | tail -1 | jq -c '[.result.canceled,.result.compact_revision]')"

# --- leases ---
id=$(post $follow lease/grant '{"TTL":"600"}' | jq -r .ID)
post $third kv/put "{\"key\":\"$(b64 leased)\",\"value\":\"$(b64 x)\",\"lease\":\"$id\"}" >/dev/null
check_equal "lease keep-alive through a follower" "[\"$id\",\"600\"]" "$(post $third lease/keepalive "{\"ID\":\"$id\"}" | jq -c '[.result.ID,.result.TTL]')"
check_equal "lease time to live with keys" '["600","leased"]' "$(post $follow lease/timetolive "{\"ID\":\"$id\",\"keys\":true}" | jq -c '[.grantedTTL, (.keys[0]|@base64d)]')"
check_equal "leases" "[\"$id\"]" "$(post $follow lease/leases | jq -c '[.leases[].ID]')"
leased_briefly() { # false if the lease is over before the key has it
    id=$(post $follow lease/grant '{"TTL":"2"}' | jq -r .ID)
    post $third kv/put "{\"key\":\"$(b64 leased)\",\"value\":\"$(b64 x)\",\"lease\":\"$id\"}" | grep -q '"revision"'
}
eventually 10 leased_briefly
absent() { post "$1" kv/range "{\"key\":\"$(b64 "$2")\"}" | jq -en 'input | .header.revision and (.kvs // [] | length == 0)'; }
expired() { absent $third leased; }
check "the lease expires" eventually 6 expired
check_equal "an expired lease" -1 "$(post $follow lease/timetolive "{\"ID\":\"$id\"}" | jq -r .TTL)"
id=$(post "$lead" lease/grant '{"TTL":"100","ID":"77"}' | jq -r .ID)
post "$lead" kv/put "{\"key\":\"$(b64 leased)\",\"value\":\"$(b64 x)\",\"lease\":77}" >/dev/null
check_equal "grant of a number in use" "etcdserver: lease already exists" "$(post $follow lease/grant '{"TTL":"100","ID":"77"}' | jq -r .error)"
post $third kv/lease/revoke '{"ID":"77"}' >/dev/null
check "revoking deletes the keys" absent $follow leased
check_equal "an unknown lease" '[5,"etcdserver: requested lease not found"]' "$(post $follow kv/put '{"key":"YQ==","lease":"5"}' | jq -c '[.code,.error]')"
check_equal "members" '["m11","m21","m31"]' "$(post $follow cluster/member/list | jq -c '[.members[] | .name + (.clientURLs|length|tostring)] | sort')"
has_leader() { "${CURL[@]}" "$(client 1)/metrics" | grep '^etcd_server_has_leader 1'; }
check "metrics" eventually 10 has_leader

# --- nothing acknowledged is lost when leaders die ---
writer() { # NUMBER: writes until told to stop; notes what was acknowledged
    local i=0 m=$1
    while [ ! -e "$DIR/stop" ]; do
        i=$((i + 1))
        if LIMIT=9 put "$m" "w$1-$i" "$i" | grep -q '"revision"'; then echo "w$1-$i $i" >>"$DIR/acked$1"; else m=$((m % 3 + 1)); fi
    done
}
lease=$(post 1 lease/grant '{"TTL":"60"}' | jq -r .ID)
for w in 1 2 3; do writer $w & others+=($!); done
acked() { cat "$DIR"/acked* 2>/dev/null | wc -l; }
more_than() { [ "$(acked)" -gt "$1" ]; }
eventually 10 more_than 20
for _ in 1 2 3; do
    l=$(eventually_output 10 '^[123]$' leader)
    before=$(acked)
    store_kill "$l"
    check "writes go on after the leader's death" eventually 10 more_than $((before + 30))
    start "$l"
    check "member $l comes back" eventually 10 healthy "$l"
done
touch "$DIR/stop"
wait "${others[@]}"
others=()
total=$(acked)
dump() { post "$1" kv/range "{\"key\":\"$(b64 w)\",\"range_end\":\"$(b64 x)\"}" | jq -r '.kvs[] | (.key|@base64d) + " " + (.value|@base64d) + (if .version == "1" then "" else " written " + .version + " times" end)' | sort; }
cat "$DIR"/acked* | sort >"$DIR/want"
for i in 1 2 3; do
    dump $i >"$DIR/have$i"
    check_empty "acknowledged writes missing on member $i (of $total)" comm -23 "$DIR/want" "$DIR/have$i"
done
check_lacks "writes applied more than once" times cat "$DIR/have1"
check_equal "a lease survives leaders" 60 "$(post 2 lease/timetolive "{\"ID\":\"$lease\"}" | jq -r .grantedTTL)"

# --- all members lose power at once ---
put 1 last word >/dev/null
store_kill 1 2 3
started=$(date +%s%N)
start 1 2 3
check "the cluster comes back" eventually 10 healthy 1 2 3
echo "all three healthy again after $((($(date +%s%N) - started) / 1000000)) ms; $total acknowledged writes"
check_equal "the last word" word "$(get 2 last)"
for i in 1 2 3; do
    dump $i >"$DIR/have$i"
    check_empty "after power loss, missing on member $i" comm -23 "$DIR/want" "$DIR/have$i"
done
revision=$(post 1 kv/range '{"key":"YQ=="}' | jq -r .header.revision)
for i in 2 3; do
    get $i last >/dev/null
    check_equal "members hold the same" "$(post 1 maintenance/hash "{\"revision\":\"$revision\"}" | jq -r .hash)" "$(post $i maintenance/hash "{\"revision\":\"$revision\"}" | jq -r .hash)"
done

# --- another cluster's data ---
store_kill 3
check_fails "does not start with another cluster's data" "refusing to start with another cluster's data" timeout $LONG "$BIN" --name m3 --data-dir "$DIR/m3" --initial-cluster "m3=http://127.0.0.1:$((STORE_PORT + 40))" \
    --initial-advertise-peer-urls "http://127.0.0.1:$((STORE_PORT + 40))" --listen-peer-urls "http://127.0.0.1:$((STORE_PORT + 40))" \
    --listen-client-urls "http://127.0.0.1:$((STORE_PORT + 41))"
for i in 1 2; do kill -TERM "${pid[$i]}"; done
for i in 1 2; do wait "${pid[$i]}"; check_equal "exit status at SIGTERM" 0 $?; done

# --- damaged files, a single member ---
single() {
    "$BIN" --name s --data-dir "$DIR/s" --listen-client-urls "http://127.0.0.1:$((STORE_PORT + 30))" \
        --listen-peer-urls "http://127.0.0.1:$((STORE_PORT + 31))" >"$DIR/s.log" 2>&1 &
    pid[s]=$!
}
single_call() { curl -s -m $LONG "http://127.0.0.1:$((STORE_PORT + 30))/v3/$1" -d "$2"; }
single_healthy() { curl -s -m 2 "http://127.0.0.1:$((STORE_PORT + 30))/health" | grep -q '"true"'; }
single_dead() { ! kill -0 "${pid[s]}" 2>/dev/null; }
# Changes byte $2 of file $1.
damage() { printf '\xaa' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }
single_named() { single_call cluster/member/list '{}' | grep -q clientURLs; } # what it says of itself is in the log
single
eventually 10 single_named
for i in 1 2 3; do single_call kv/put "{\"key\":\"$(b64 k$i)\",\"value\":\"$(b64 "$(head -c 3000 /dev/zero | tr '\0' $i)")\"}" >/dev/null; done
store_kill s
tail=$(for f in "$DIR"/s/member/raft/open-*; do [ -n "$(head -c 4096 "$f" | tr -d '\0' | head -c 1)" ] && echo "$f"; done | head -1)
used=$(LC_ALL=C grep -obUaP '[^\x00]' "$tail" | tail -1 | cut -d: -f1)
damage "$tail" $((used - 40))
single
check "starts with a torn tail" eventually 10 single_healthy
check_equal "what stands before a torn tail" 2 "$(single_call kv/range "{\"key\":\"$(b64 k)\",\"range_end\":\"$(b64 l)\",\"keys_only\":true}" | jq -r .count)"
kill -TERM "${pid[s]}"; wait "${pid[s]}"
closed=$(printf '%s\n' "$DIR"/s/member/raft/0* | tail -1)
damage "$closed" $(($(stat -c %s "$closed") / 2))
single
check "does not start with a damaged log" eventually 10 single_dead
check_equal "a damaged log, and what to do" 1 "$(grep -c 'corrupted.*restore a backup' "$DIR/s.log")"
unset 'pid[s]'

finish
