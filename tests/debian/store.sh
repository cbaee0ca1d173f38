#!/bin/bash
# tests/debian/store.sh ROOT PROGRAM: members of the store on this Debian release and on another one (PROGRAM, built in ROOT) make one
# cluster, and each opens what the other has written. The last line is "N passed, N failed".
set -u
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin debian 23300 plain
# shellcheck disable=SC2034 # start names them
HERE=${BUILD:-build}/bin/etcd-lite THERE=$DIR/there
printf '#!/bin/bash\nexec %q %q %q "$@"\n' "$PWD/tests/debian/in" "$1" "$2" >"$THERE"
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
leads() { [ "$(post "$1" maintenance/status | jq -r '.leader == .header.member_id')" = true ]; }
id() { post "$1" maintenance/status | jq -r .header.member_id; }
lead() { # N
    local i
    leads "$1" && return
    for i in 1 2 3; do leads "$i" && post "$i" maintenance/transfer-leadership "{\"targetID\":\"$(id "$1")\"}"; done
    leads "$1"
}

start HERE 1 2
start THERE 3
check "members of both releases make a cluster" eventually 20 healthy 1 2 3 || { finish; exit; }
check "one of here leads" eventually 10 lead 1
check "writes through each" eval 'put 1 a 150 && put 3 b 150'
check "one of there leads" eventually 10 lead 3
check "writes through each" eval 'put 2 c 150 && put 3 d 150'
same "all have the same"
store_kill 2
put 3 e 300
start HERE 2
check "a member of here catches up by files from there" eventually 20 has 2 900
check "one of here leads again" eventually 10 lead 1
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
joins_restored() { # HERE|THERE N HERE|THERE N: a cluster of the first alone gets the second
    "${!1}" restore "$DIR/m1" --name "m$2" --data-dir "$DIR/m$2" --initial-cluster "$(cluster "$2")" --initial-cluster-token "$DIR" \
        --initial-advertise-peer-urls "$(peer "$2")" 2>>"$DIR/m$2.log"
    STORE_CLUSTER=$2 start "$1" "$2"
    eventually 20 add "$2" "$4"
    STORE_CLUSTER="$2 $4" STORE_PROGRAM=${!3} store_start "$4" --initial-cluster-state existing
    eventually 20 healthy "$4"
    check_equal "a member that joins a restored one of ${1,,} gets what was restored" 1350 "$(count "$4")"
    store_kill "$2" "$4"
}
joins_restored HERE 4 THERE 5
joins_restored THERE 6 HERE 7
finish
