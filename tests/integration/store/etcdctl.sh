#!/bin/bash
# etcd's own client against etcd-lite: a cluster of three members over TLS with client certificates, driven through gRPC by
# etcdctl. Needs etcdctl, jq, openssl, curl. The last line is "N passed, N failed".
# suite: tier=quick seconds=35 covers=etcd-lite
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
set -u
cd "$(dirname "$0")/../../.."
BIN=${BUILD:-build}/bin/etcd-lite
PORT=${TEST_PORT:-21500}
DIR=$(mktemp -d "${TMPDIR:-/tmp}/etcdctl.XXXXXX")
passed=0 failed=0
declare -A pid=()

cleanup() {
    exec 2>/dev/null
    for p in "${pid[@]}" ${others:-}; do kill -9 "$p"; done
    wait
    if [ "$failed" = 0 ]; then rm -rf "$DIR"; else echo "logs are in $DIR"; fi
}
trap cleanup EXIT

ok() { passed=$((passed + 1)); }
bad() { failed=$((failed + 1)); printf '  FAIL  %s\n        | at %s:%s\n' "$*" "$0" "${BASH_LINENO[-2]}"; }
# check NAME ACTUAL EXPECTED
check() { if [ "$2" == "$3" ]; then ok; else bad "$1: got '$2', want '$3'"; fi; }
# like NAME ACTUAL PATTERN
# shellcheck disable=SC2053
like() { if [[ "$2" == $3 ]]; then ok; else bad "$1: got '$2', want like '$3'"; fi; }
# await SECONDS COMMAND...: until it succeeds
await() {
    local end=$((SECONDS + $1 * ${PATIENCE:-4})); shift
    until "$@"; do
        [ $SECONDS -ge $end ] && return 1
        read -rt 0.02 <> <(:) || :
    done
}
has() { [ "$(wc -l <"$1")" -ge "$2" ]; } # FILE LINES

tls() {
    cd "$DIR" || exit 1
    local n
    for n in ca other-ca; do
        openssl ecparam -genkey -name prime256v1 -noout -out $n.key
        openssl req -x509 -new -key $n.key -subj /CN=$n -days 2 -out $n.crt
    done
    for n in server client stranger; do
        local ca=ca
        [ $n = stranger ] && ca=other-ca
        openssl ecparam -genkey -name prime256v1 -noout -out $n.key
        openssl req -new -key $n.key -subj /CN=$n -out $n.csr
        openssl x509 -req -in $n.csr -CA $ca.crt -CAkey $ca.key -CAcreateserial -days 2 -out $n.crt \
            -extfile <(printf 'subjectAltName=IP:127.0.0.1,DNS:localhost\nextendedKeyUsage=serverAuth,clientAuth\n')
    done
    cd - >/dev/null || exit 1
}
tls 2>/dev/null

cluster=
for i in 1 2 3; do cluster+="${cluster:+,}m$i=https://127.0.0.1:$((PORT + 10 + i))"; done
start() { # MEMBER...: with the flags in $more
    local i
    for i in "$@"; do
        "$BIN" --name "m$i" --data-dir "$DIR/m$i" --initial-cluster "$cluster" --initial-cluster-token "$DIR" \
            --listen-client-urls "https://127.0.0.1:$((PORT + i)),unix://$DIR/m$i.sock" --advertise-client-urls "https://127.0.0.1:$((PORT + i))" \
            --listen-peer-urls "https://127.0.0.1:$((PORT + 10 + i))" --initial-advertise-peer-urls "https://127.0.0.1:$((PORT + 10 + i))" \
            --cert-file "$DIR/server.crt" --key-file "$DIR/server.key" --trusted-ca-file "$DIR/ca.crt" --client-cert-auth \
            --peer-cert-file "$DIR/server.crt" --peer-key-file "$DIR/server.key" --peer-trusted-ca-file "$DIR/ca.crt" ${more:-} \
            >>"$DIR/m$i.log" 2>&1 &
        pid[$i]=$!
    done
}
CURL=(curl -s --cacert "$DIR/ca.crt" --cert "$DIR/client.crt" --key "$DIR/client.key")
healthy() { [ "$("${CURL[@]}" -m 2 "https://127.0.0.1:$((PORT + $1))/health" | jq -r .health 2>/dev/null)" = true ]; }
all_healthy() { healthy 1 && healthy 2 && healthy 3; }
rss() { awk '/VmRSS/ {print $2}' "/proc/${pid[$1]}/status"; }

start 1 2 3
await 10 all_healthy || bad "the cluster does not come up"

export ETCDCTL_API=3 ETCDCTL_CACERT=$DIR/ca.crt ETCDCTL_CERT=$DIR/client.crt ETCDCTL_KEY=$DIR/client.key
export ETCDCTL_ENDPOINTS=https://127.0.0.1:$((PORT + 1)),https://127.0.0.1:$((PORT + 2)),https://127.0.0.1:$((PORT + 3))
export ETCDCTL_DIAL_TIMEOUT=$((10 * ${PATIENCE:-4}))s ETCDCTL_COMMAND_TIMEOUT=$((10 * ${PATIENCE:-4}))s
E() { etcdctl "$@" 2>&1; }
one() { ETCDCTL_ENDPOINTS=https://127.0.0.1:$((PORT + $1)) etcdctl "${@:2}" 2>&1; } # MEMBER ...
# A member may be behind the one that has answered; after a linearizable read it is not.
catch_up() { local i; for i; do "${CURL[@]}" -o /dev/null "https://127.0.0.1:$((PORT + i))/v3/kv/range" -d '{"key":"AA=="}'; done; }
# Lines as one: a,b,c
flat() { tr '\n' ',' | sed 's/,$//'; }

idle=$(rss 1)

# --- keys ---
check put "$(E put k1 v1)" OK
check get "$(E get k1 | flat)" k1,v1
check "another member" "$(one 2 get k1 --print-value-only)" v1
check "by a Unix socket, without TLS" "$(env -u ETCDCTL_CACERT -u ETCDCTL_CERT -u ETCDCTL_KEY ETCDCTL_ENDPOINTS="unix://$DIR/m2.sock" etcdctl get k1 --print-value-only 2>&1)" v1
check "which is for this user alone" "$(stat -c %a "$DIR/m2.sock")" 600
catch_up 1 2 3
check "serializable get" "$(E get k1 --consistency=s --print-value-only)" v1
check "put with the value before" "$(E put k1 v2 --prev-kv | flat)" OK,k1,v1
check "ignore value" "$(E put k1 --ignore-value | flat)" OK
check "its value" "$(E get k1 --print-value-only)" v2
like "ignore value of no key" "$(E put none --ignore-value)" "*etcdserver: key not found*"
for i in 1 2 3 4 5; do E put "p/$i" "x$((6 - i))" >/dev/null; done
check prefix "$(E get p/ --prefix --keys-only | grep . | flat)" p/1,p/2,p/3,p/4,p/5
check range "$(E get p/2 p/4 --print-value-only | flat)" x4,x3
check limit "$(E get p/ --prefix --limit=2 --print-value-only | flat)" x5,x4
check "sorted by value" "$(E get p/ --prefix --sort-by=VALUE --order=ASCEND --print-value-only | flat)" x1,x2,x3,x4,x5
check descending "$(E get p/ --prefix --order=DESCEND --keys-only | grep . | flat)" p/5,p/4,p/3,p/2,p/1
check "from a key" "$(E get p/4 --from-key --keys-only | grep . | flat)" p/4,p/5
check count "$(E get p/ --prefix --limit=1 -w json | jq .count)" 5
check "all keys" "$(E get "" --prefix --keys-only | grep -c .)" 6
rev=$(E get k1 -w json | jq .header.revision)
E put k1 v3 >/dev/null
check "an old revision" "$(E get k1 --rev="$rev" --print-value-only)" v2
like "a future revision" "$(E get k1 --rev=100000)" "*etcdserver: mvcc: required revision is a future revision*"
check "json" "$(E get k1 -w json | jq -r '.kvs[0] | [(.key | @base64d), (.value | @base64d), .version] | @csv')" '"k1","v3",4'
check delete "$(E del p/1)" 1
check "delete with values before" "$(E del p/2 --prev-kv | flat)" 1,p/2,x4
check "delete a prefix" "$(E del p/ --prefix)" 3
check "nothing to delete" "$(E del p/ --prefix)" 0
like "an empty key" "$(E put "" x)" "*etcdserver: key is not provided*"
head -c 1000000 /dev/urandom | base64 -w0 | head -c 1000000 >"$DIR/big"
check "a value of 1 MB" "$(E put big <"$DIR/big")" OK
check "read again" "$(E get big --print-value-only | head -c 1000000 | cmp - "$DIR/big" && echo same)" same
head -c 1800000 /dev/zero | tr '\0' x >"$DIR/too-big"
like "a value too large" "$(E put big <"$DIR/too-big")" "*etcdserver: request is too large*"
check "the gateway sees the same" "$("${CURL[@]}" "https://127.0.0.1:$((PORT + 3))/v3/kv/range" -d '{"key":"azE="}' |
    jq -r '.kvs[0].value | @base64d')" v3

# --- transactions ---
check "txn that holds" "$(printf 'value("k1") = "v3"\n\nput t1 yes\nget k1\n\nput t1 no\n\n' | E txn | flat)" SUCCESS,,OK,,k1,v3
check "txn that does not" "$(printf 'mod("k1") = "1"\n\nput t1 yes\n\nput t1 no\nget t1\n\n' | E txn | flat)" FAILURE,,OK,,t1,no
check "comparisons" "$(printf 'version("k1") > "1"\ncreate("k1") < "100"\nvalue("t1") != "yes"\n\ndel t1\n\n\n' | E txn | flat)" \
    SUCCESS,,1
like "a key twice" "$(printf '\nput a 1\nput a 2\n\n\n' | E txn)" "*etcdserver: duplicate key given in txn request*"

# --- watches ---
others='' watcher=''
watch() { # FILE ARGUMENTS...: watches in the background
    etcdctl watch "${@:2}" >"$1" 2>&1 </dev/null &
    others+=" $!"
    watcher=$!
}
end_watch() { kill "$watcher"; wait "$watcher"; } 2>/dev/null
rev=$(E get k1 -w json | jq .header.revision)
watch "$DIR/w1" w/ --prefix --prev-kv --rev $((rev + 1))
E put w/1 a >/dev/null
E put w/1 b >/dev/null
E del w/1 >/dev/null
E put other x >/dev/null
await 5 has "$DIR/w1" 13 || bad "watch a prefix: $(flat <"$DIR/w1")"
check "watch a prefix, with values before" "$(flat <"$DIR/w1")" PUT,w/1,a,PUT,w/1,a,w/1,b,DELETE,w/1,b,w/1,
end_watch
watch "$DIR/w2" w/1 --rev $((rev + 1))
await 5 has "$DIR/w2" 9
check "watch from the past" "$(flat <"$DIR/w2")" PUT,w/1,a,PUT,w/1,b,DELETE,w/1,
end_watch
# Several watchers on one stream.
mkfifo "$DIR/in"
etcdctl watch -i <"$DIR/in" >"$DIR/w3" 2>&1 &
others+=" $!"
watcher=$!
exec 7>"$DIR/in"
printf 'watch --rev=%s i/1\nwatch --rev=%s i/2\n' $((rev + 1)) $((rev + 1)) >&7
for i in 1 2 3; do E put i/$i "n$i" >/dev/null; done
await 5 has "$DIR/w3" 6
check "several watchers" "$(sort "$DIR/w3" | flat)" PUT,PUT,i/1,i/2,n1,n2
exec 7>&-
end_watch
# Many events in one go, larger than a message may be.
for i in 1 2 3 4; do E put "f/$i" <"$DIR/big" >/dev/null; done
watch "$DIR/w4" f/ --prefix --rev $((rev + 1))
await 10 has "$DIR/w4" 12
check "large events" "$(wc -c <"$DIR/w4")" $((4 * 1000000 + 4 * (4 + 4 + 1)))
end_watch
E del f/ --prefix >/dev/null

# --- leases ---
like grant "$(E lease grant 3600)" "lease * granted with TTL(3600s)"
lease=$(E lease grant 100 | awk '{print $2}')
E put l1 v --lease="$lease" >/dev/null
like "time to live" "$(E lease timetolive "$lease" --keys)" "lease $lease granted with TTL(100s), remaining(*s), attached keys(\[l1\])"
like list "$(E lease list | flat)" "found 2 leases,*$lease*"
like "keep alive once" "$(E lease keep-alive --once "$lease")" "lease $lease keepalived with TTL(100)"
check revoke "$(E lease revoke "$lease")" "lease $lease revoked"
check "its key is gone" "$(E get l1)" ""
like "revoke again" "$(E lease revoke "$lease")" "*etcdserver: requested lease not found*"
like "put with no such lease" "$(E put x y --lease=1234)" "*etcdserver: requested lease not found*"
like "time to live of none" "$(E lease timetolive 1234)" "lease 0*1234 already expired"
renewed_or_lost() { has "$DIR/keepalive" 5 || ! kill -0 "$keeper" 2>/dev/null; }
for ttl in 2 12; do # five renewals take longer than either; the first may run out while a process waits for its turn
    short=$(E lease grant $ttl | awk '{print $2}')
    E put l2 v --lease="$short" >/dev/null
    : >"$DIR/keepalive"
    etcdctl lease keep-alive "$short" >"$DIR/keepalive" 2>&1 &
    others+=" $!"
    keeper=$!
    await 20 renewed_or_lost
    kept=$(E get l2 --print-value-only)
    { kill $keeper; wait $keeper; } 2>/dev/null
    has "$DIR/keepalive" 5 && [ "$kept" = v ] && break
done
has "$DIR/keepalive" 5 || bad "keep alive: $(flat <"$DIR/keepalive")"
check "kept alive" "$kept" v
gone() { [ -z "$(E get l2)" ]; }
await $((ttl + 6)) gone && ok || bad "the lease did not expire"

# --- cluster ---
check "member list" "$(E member list -w json | jq -r '[.members[].name] | sort | join(",")')" m1,m2,m3
check "health" "$(E endpoint health | grep -c 'is healthy: successfully committed proposal')" 3
check "status" "$(E endpoint status -w json | jq -r '[.[].Status.version] | unique | join(",")')" 3.5.16
one_leads() { [ "$(E endpoint status -w json | jq '[.[].Status | select(.leader == .header.member_id)] | length')" = 1 ]; }
await 10 one_leads && ok || bad "one leader: $(E endpoint status)"
catch_up 1 2 3
check "hashes agree" "$(E endpoint hashkv -w json | jq '[.[].HashKV.hash] | unique | length')" 1
check "alarm list" "$(E alarm list)" ""
members() { E endpoint status | awk -F', ' -v leads="$1" '$5 == leads {print $2}'; } # true|false: identities
for _ in 1 2 3; do # an election may come between
    leader=$(members true)
    heir=$(members false | head -n 1)
    said=$(E move-leader "$heir")
    leads=$(members true)
    refusal=$(E move-leader 1234)
    [[ $said == *"from $leader to $heir" && $leads == "$heir" && $refusal == *transferee* ]] && break
    await 10 one_leads
done
like "move-leader" "$said" "*Leadership transferred from $leader to $heir"
check "the new leader" "$leads" "$heir"
like "move-leader to nobody" "$refusal" "*etcdserver: bad leader transferee*"
check "writes go on" "$(E put k1 v4)" OK
check defrag "$(E defrag | grep -c '^Finished defragmenting')" 3
rev=$(E get k1 -w json | jq .header.revision)
check compaction "$(E compaction "$rev")" "compacted revision $rev"
like "compaction again" "$(E compaction "$rev")" "*etcdserver: mvcc: required revision has been compacted*"
like "a compacted revision" "$(E get k1 --rev=2)" "*etcdserver: mvcc: required revision has been compacted*"
catch_up 1 2 3
watch "$DIR/w5" k1 --rev 2
await 5 has "$DIR/w5" 1
like "watch a compacted revision" "$(cat "$DIR/w5")" "*required revision has been compacted*"

used=$(rss 1)
# --- backup: of etcd's own format, restored into etcd ---
for i in $(seq 40); do E put "s/$((i % 7))" "n$i" >/dev/null; done
E del s/3 >/dev/null
lease=$(E lease grant 5000 | awk '{print $2}')
E put leased v --lease="$lease" >/dev/null
E put big <"$DIR/big" >/dev/null
rev=$(E get k1 -w json | jq .header.revision)
catch_up 2
like "snapshot save" "$(one 2 snapshot save "$DIR/backup")" "*Snapshot saved at $DIR/backup"
status_of() { etcdctl snapshot status "$1" -w json 2>/dev/null | jq -c "$2"; } # FILE FILTER; from 3.5 on it warns that etcdutl does this
check "snapshot status" "$(status_of "$DIR/backup" .revision)" "$rev"
# The same as a stream of JSON documents.
"${CURL[@]}" "https://127.0.0.1:$((PORT + 2))/v3/maintenance/snapshot" -d '{}' >"$DIR/backup.json"
while read -r blob; do base64 -d <<<"$blob"; done < <(jq -r .result.blob "$DIR/backup.json") >"$DIR/backup2"
check "a snapshot as JSON, in pieces" "$(jq -s 'length > 10' "$DIR/backup.json")" true
check "the bytes that remain" "$(jq -r '.result.remaining_bytes // "0"' "$DIR/backup.json" | head -n 1)" \
    $(($(stat -c %s "$DIR/backup2") - 32 - 131072))
check "its end is its SHA-256" "$(tail -c 32 "$DIR/backup2" | od -An -v -tx1 | tr -d ' \n')" "$(head -c -32 "$DIR/backup2" | sha256sum | cut -d' ' -f1)"
check "its status" "$(status_of "$DIR/backup2" '[.revision, .totalKey]')" "[$rev,$(status_of "$DIR/backup" .totalKey)]"
# One who goes away half-way, or reads nothing, harms nobody.
timeout 1 "${CURL[@]}" --limit-rate 1k "https://127.0.0.1:$((PORT + 2))/v3/maintenance/snapshot" -d '{}' >/dev/null
"${CURL[@]}" "https://127.0.0.1:$((PORT + 2))/v3/maintenance/snapshot" -d '{}' | head -c 1000 >/dev/null
check "the member goes on" "$(one 2 get k1 --print-value-only)" v4
E snapshot restore "$DIR/backup2" --data-dir "$DIR/etcd" >/dev/null
etcd --data-dir "$DIR/etcd" --listen-client-urls "http://127.0.0.1:$((PORT + 31))" --advertise-client-urls "http://127.0.0.1:$((PORT + 31))" \
    --listen-peer-urls "http://127.0.0.1:$((PORT + 32))" >"$DIR/etcd.log" 2>&1 &
others+=" $!"
peer=$!
R() { env -u ETCDCTL_CACERT -u ETCDCTL_CERT -u ETCDCTL_KEY ETCDCTL_ENDPOINTS="http://127.0.0.1:$((PORT + 31))" etcdctl "$@" 2>&1; }
restored() { [ "$(R get k1 --print-value-only)" = v4 ]; }
await 10 restored && ok || bad "etcd does not start from the backup"
same() { # NAME ARGUMENTS...: both answer the same
    check "$1" "$(R "${@:2}" | sha256sum)" "$(E "${@:2}" | sha256sum)"
}
same "all keys, restored" get "" --prefix
same "an old revision, restored" get s/ --prefix --rev=$((rev - 20))
same "what was deleted" get s/3 --rev=$((rev - 5))
like "leases, restored" "$(R lease timetolive "$lease" --keys)" "lease $lease granted with TTL(5000s), remaining(*s), attached keys(\[leased\])"
check "versions, restored" "$(R get s/1 -w json | jq -c '.kvs[0]')" "$(E get s/1 -w json | jq -c '.kvs[0]')"
{ kill $peer; wait $peer; } 2>/dev/null

# --- locks and elections ---
check "lock" "$(etcdctl lock room echo inside 2>&1 | flat)" inside
etcdctl lock room >"$DIR/lock1" 2>&1 &
others+=" $!"
first=$!
await 5 has "$DIR/lock1" 1 && ok || bad "the first does not get the lock"
etcdctl lock room >"$DIR/lock2" 2>&1 &
others+=" $!"
second=$!
waiting() { [ "$(E get room/ --prefix --keys-only | grep -c .)" = 2 ]; }
await 5 waiting
check "the second waits" "$(cat "$DIR/lock2")" ""
kill -INT $first
await 5 has "$DIR/lock2" 1 && ok || bad "the second does not get the lock"
kill -INT $second
etcdctl elect office me >"$DIR/elect" 2>&1 &
others+=" $!"
await 5 has "$DIR/elect" 2
like "elect" "$(flat <"$DIR/elect")" "office/*,me*"
etcdctl elect -l office >"$DIR/listen" 2>&1 &
others+=" $!"
watcher=$!
await 10 has "$DIR/listen" 2
like "listen" "$(flat <"$DIR/listen")" "office/*,me*"
end_watch

# --- who may ---
briefly() { ETCDCTL_DIAL_TIMEOUT=1s ETCDCTL_COMMAND_TIMEOUT=2s timeout $((10 * ${PATIENCE:-4})) etcdctl "$@" 2>&1; }
like "no certificate" "$(ETCDCTL_CERT='' ETCDCTL_KEY='' briefly get k1)" "*rror*"
like "another CA's certificate" "$(ETCDCTL_CERT=$DIR/stranger.crt ETCDCTL_KEY=$DIR/stranger.key briefly get k1)" "*rror*"
# As etcd answers where there are no users.
check "no users" "$(E user list)" ""
check "no roles" "$(E role list)" ""
like "a user that is not there" "$(E user get root)" "*etcdserver: user name not found*"
like "no role can be granted to it" "$(E user grant-role me root)" "*etcdserver: user name not found*"
like "a role that is not there" "$(E role get root)" "*etcdserver: role name not found*"
like "authentication cannot be enabled without root" "$(E auth enable)" "*etcdserver: root user does not exist*"
like "disabling changes nothing" "$(E auth disable)" "Authentication Disabled"
like "a password is of no use" "$(E --user=root:x get k1)" "*etcdserver: authentication is not enabled*"
like "users cannot be added" "$(E user add me:secret)" "*etcdserver: users and roles are not supported*"
like "nor roles" "$(E role add mine)" "*etcdserver: users and roles are not supported*"
like "as JSON" "$("${CURL[@]}" "https://127.0.0.1:$((PORT + 1))/v3/auth/enable" -d '{}' | jq -c '[.code, .message]')" \
    '\[9,"etcdserver: root user does not exist"\]'
check "status as JSON" "$("${CURL[@]}" "https://127.0.0.1:$((PORT + 1))/v3/auth/status" -d '{}' | jq -c '[.enabled, .authRevision]')" '[null,"1"]'
check "curl that offers h2 gets HTTP/1.1" "$("${CURL[@]}" --http2 -o /dev/null -w '%{http_code} %{http_version}' \
    "https://127.0.0.1:$((PORT + 1))/health")" "200 1.1"

# --- members that die ---
watch "$DIR/w6" d/ --prefix
heard() { E put d/0 x >/dev/null; has "$DIR/w6" 3; } # it may not be there yet
await 5 heard
victim=1
kill -9 "${pid[$victim]}"
{ wait "${pid[$victim]}"; } 2>/dev/null
for i in 1 2 3; do E put d/$i x >/dev/null; done
went_on() { grep -q d/3 "$DIR/w6"; }
await 15 went_on || bad "the watch does not go on: $(flat <"$DIR/w6")"
check "a watch goes on at another member" "$(grep -c 'd/[123]' "$DIR/w6")" 3
start $victim
await 10 healthy $victim
end_watch
check "the member is back" "$(one $victim get d/3 --print-value-only)" x
# One that is asked to stop does so at once, in spite of open watches.
watch "$DIR/w7" d/ --prefix
E get k1 >/dev/null
for i in 1 2 3; do kill -TERM "${pid[$i]}"; done
ended() { ! kill -0 "${pid[1]}" && ! kill -0 "${pid[2]}" && ! kill -0 "${pid[3]}"; } 2>/dev/null
await 5 ended && ok || bad "members do not stop"
for i in 1 2 3; do
    { wait "${pid[$i]}"; } 2>/dev/null
    check "exit code of $i" $? 0
    unset "pid[$i]"
done

# --- a full store ---
more=--quota-backend-bytes=8000000
start 1 2 3
await 10 all_healthy || bad "the members do not start with a quota"
fill() { ! E put fill <"$DIR/big" >"$DIR/fill"; }
await 20 fill
like "the quota is exceeded" "$(cat "$DIR/fill")" "*etcdserver: mvcc: database space exceeded*"
raised() { [[ "$(E alarm list)" == *"alarm:NOSPACE"* ]]; }
await 5 raised && ok || bad "no alarm: $(E alarm list)"
like "small writes are refused" "$(E put small x)" "*etcdserver: mvcc: database space exceeded*"
like "also in transactions" "$(printf '\nput small x\n\n\n' | E txn)" "*etcdserver: mvcc: database space exceeded*"
like "leases too" "$(E lease grant 10)" "*etcdserver: mvcc: database space exceeded*"
check "reads go on" "$(E get k1 --print-value-only)" v4
check "deletions too" "$(E del fill)" 1
like "status tells" "$(E endpoint status)" "*memberID:* alarm:NOSPACE*"
catch_up 2
check "health tells" "$("${CURL[@]}" "https://127.0.0.1:$((PORT + 2))/health" | jq -r .reason)" "ALARM NOSPACE"
# The alarm outlives restarts.
for i in 1 2 3; do kill -9 "${pid[$i]}"; done
for i in 1 2 3; do { wait "${pid[$i]}"; } 2>/dev/null; done
start 1 2 3
await 10 raised && ok || bad "the alarm is forgotten: $(E alarm list)"
like "compaction" "$(E compaction "$(E get k1 -w json | jq .header.revision)")" "compacted revision *"
E defrag >/dev/null
small() { [ "$(E endpoint status -w json | jq '[.[].Status.dbSize] | max')" -lt 4000000 ]; }
await 5 small && ok || bad "compaction frees nothing"
E alarm disarm >/dev/null && ok || bad "disarm fails" # the store may have cleared the alarm already
check "no alarm" "$(E alarm list)" ""
check "writes again" "$(E put small x)" OK
catch_up 2
check "healthy again" "$("${CURL[@]}" "https://127.0.0.1:$((PORT + 2))/health" | jq -r .health)" true

echo "resident memory of a member: $idle KB before the first gRPC client, $used KB after"
echo "$passed passed, $failed failed"
[ $failed = 0 ]
