#!/bin/bash
# tests/platform/debian/store.sh ROOT PROGRAM: members of the store on this Debian release and on another one (PROGRAM, built in ROOT) make one
# cluster, and each opens what the other has written. The last line is "N passed, N failed".
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
unset TEST_PORT # restored-at-index-1.tar.gz has the peer URL of member 8
store_begin debian 23300 plain
# shellcheck disable=SC2034 # start names them
HERE=${BUILD:-build}/bin/etcd-lite THERE=$DIR/there
printf '#!/bin/bash\nexec %q %q %q "$@"\n' "$PWD/tests/platform/debian/in" "$1" "$2" >"$THERE"
chmod +x "$THERE"
start() { # HERE|THERE N...
    local i
    for i in "${@:2}"; do STORE_PROGRAM=${!1} store_start "$i" --snapshot-count 100; done
}
put() { # N PREFIX COUNT
    post_each "$1" "range($3) | [\"kv/put\", {key: \"$2/\(.)\", value: (\"0\" * 200 + tostring)}]"
}
count() { post "$1" kv/range "{\"key\":\"AA==\",\"range_end\":\"AA==\",\"count_only\":true}" | jq -r .count; }
has() { [ "$(count "$1")" = "$2" ]; }
hash() { post "$1" maintenance/hashkv "{\"revision\":\"$2\"}" | jq -r .hash; }
same() { # WHAT: all members have the same
    local revision
    revision=$(post 1 kv/range '{"key":"AA=="}' | jq -r .header.revision)
    { count 2; count 3; } >/dev/null # a read waits for that revision, a sum does not
    check_equal "$1" "$(hash 1 "$revision") $(hash 1 "$revision")" "$(hash 2 "$revision") $(hash 3 "$revision")"
}

start HERE 1 2
start THERE 3
check "members of both releases make a cluster" eventually 20 healthy 1 2 3 || { finish; exit; }
check "one of here leads" eventually 10 store_lead 1
check "writes through each" eval 'put 1 a 150 && put 3 b 150'
check "one of there leads" eventually 10 store_lead 3
check "writes through each" eval 'put 2 c 150 && put 3 d 150'
same "all have the same"
store_kill 2
put 3 e 300
start HERE 2
check "a member of here catches up by files from there" eventually 20 has 2 900
check "one of here leads again" eventually 10 store_lead 1
store_kill 3
put 1 f 300
start THERE 3
check "a member of there catches up by files from here" eventually 20 has 3 1200
same "all have the same again"

store_kill 1 2 3
start THERE 1 2
start HERE 3
check "each opens the other's data directory" eventually 20 healthy 1 2 3
check_equal "with all that was written" "1200 1200 1200" "$(count 1) $(count 2) $(count 3)"
check "and goes on writing" eval 'put 1 g 50 && put 2 h 50 && put 3 i 50'
same "all have the same in the end"

# What was restored is in no entry of the log.
store_kill 1 2 3
add() { post "$1" cluster/member/add "{\"peerURLs\":[\"$(peer "$2")\"]}" | grep -q '"member"'; }
restore() { # HERE|THERE N: the data of member 1, for $STORE_CLUSTER
    # shellcheck disable=SC2086 # one word a member
    "${!1}" restore "$DIR/m1" --name "m$2" --data-dir "$DIR/m$2" --initial-cluster "$(cluster $STORE_CLUSTER)" --initial-cluster-token "$DIR" \
        --initial-advertise-peer-urls "$(peer "$2")" 2>>"$DIR/m$2.log"
}
check_joins() { # WHAT KEYS HERE|THERE N: member 8, which runs alone, gets that one, which then has so many keys
    eventually 20 add 8 "$4"
    STORE_CLUSTER="8 $4" STORE_PROGRAM=${!3} store_start "$4" --initial-cluster-state existing
    eventually 20 healthy "$4"
    check_equal "a member that joins $1 gets what was restored" "$2" "$(count "$4")"
    store_kill 8 "$4"
    rm -r "$DIR/m8" "$DIR/m$4"
}
for releases in "HERE THERE" "THERE HERE"; do
    read -r first second <<<"$releases"
    STORE_CLUSTER=8
    restore "$first" 8
    start "$first" 8
    check_joins "a restored one of ${first,,}" 1350 "$second" 9

    # As restore wrote it in early builds of 1.36.0-skiff.1, with the snapshot at the log's first entry.
    mkdir "$DIR/m8"
    tar xzf tests/platform/debian/restored-at-index-1.tar.gz -C "$DIR/m8"
    STORE_PROGRAM=${!first} store_start 8 --initial-cluster "$(cluster 8)" --initial-cluster-token restored
    check_joins "one of ${first,,} that a former release has restored" 72 "$second" 9

    STORE_CLUSTER="4 5 6"
    restore "$first" 4
    restore "$first" 5
    start "$first" 4 5
    start "$second" 6
    check "a member of ${second,,} that was not restored gets the others' data" eventually 20 has 6 1350
    store_kill 4 5 6
    rm -r "$DIR"/m[456]
done
finish
