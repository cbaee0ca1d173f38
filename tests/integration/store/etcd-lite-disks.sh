#!/bin/bash
# One, two and three of three members lose their disks and all come back, in every order: what a member knew to be committed stays,
# in the cluster or on the disk of a member that has stopped, from where it is restored. The last line is "N passed, N failed".
# suite: tier=ci seconds=20 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin disks 23100 plain
BIN=${BUILD:-build}/bin/etcd-lite
KEYS=50

all_keys() { # N: how many of them the member has
    post "$1" kv/range "{\"key\":\"$(b64 k/)\",\"range_end\":\"$(b64 k0)\",\"count_only\":true}" | jq -r '.count // 0'
}
has_all() { [ "$(all_keys "$1")" = $KEYS ]; }
serves() { post "$1" kv/put "{\"key\":\"$(b64 new)\"}" | grep -q revision; }
ended() { [ -z "${pid[$1]:-}" ] || ! kill -0 "${pid[$1]}" 2>/dev/null; }
said() { grep -q "$2" "$DIR/m$1.log"; }

store_start 1
store_start 2
store_start 3
check "three members serve" eventually 20 healthy 1 2 3 || { finish; exit; }
for i in $(seq $KEYS); do
    printf 'next\nurl = "%s/v3/kv/put"\ndata = "{\\"key\\":\\"%s\\",\\"value\\":\\"%s\\"}"\noutput = /dev/null\n' "$(client 1)" "$(b64 "k/$i")" "$(b64 "$i")"
done | sed 1d | curl -s -K -
for i in 1 2 3; do check "member $i has what was written" eventually 10 has_all $i; done
for i in 1 2 3; do # whoever leads
    check_output "a member's URLs are changed while nobody writes, asked of member $i" "updated in cluster" ctl "$i" --command-timeout=$((4 * PATIENCE))s \
        member update "$(printf %x "$(post 2 maintenance/status | jq -r .header.member_id)")" --peer-urls "$(peer 2)"
done
store_stop 1 2 3
mkdir "$DIR/disks"
mv "$DIR"/m[123] "$DIR/disks"

# Each comes back when the one before has started, or has ended.
come_back() { # ORDER: small letters have lost their disks
    local i n
    rm -rf "$DIR"/m[123] "$DIR"/m[123].log "$DIR/restored"
    for i in 1 2 3; do
        n=$(tr abcABC 123123 <<<"${1:i-1:1}")
        [[ ${1:i-1:1} == [abc] ]] || cp -a "$DIR/disks/m$n" "$DIR/m$n"
        store_start "$n"
        eventually 10 said_something "$n"
        # two that begin anew have a leader before the third one comes
        [[ $i != 2 || $1 != [abc][abc]* ]] || eventually 10 healthy "$n"
    done
}
said_something() { said "$1" 'Serving clients\|Looking for a healthy majority' || ended "$1"; }

check_restored() { # N: all is in the directory of the member, which does not run
    ended "$1" || store_stop "$1"
    STORE_CLUSTER=4 store_command 4
    check "$order: its directory is restored" "$BIN" restore "$DIR/m$1" --name m4 --data-dir "$DIR/restored" \
        --initial-cluster "$(cluster 4)" --initial-cluster-token new --initial-advertise-peer-urls "$(peer 4)"
    STORE_CLUSTER=4 store_start 4 --data-dir "$DIR/restored" --initial-cluster-token new
    check "$order: with all that was written" eventually 10 has_all 4
    store_stop 4
}

for order in aBC BaC BCa abC bCa Cab abc; do
    come_back $order
    lost=$(tr -d 'ABC\n' <<<$order | tr abc 123) kept=$(tr -d 'abc\n' <<<$order | tr ABC 123)
    case ${#lost} in
    1)
        check "$order: the two others serve" eventually 20 serves "${kept:0:1}"
        check "$order: with all that was written" has_all "${kept:1:1}"
        check "$order: who has lost its disk is repaired" eventually 20 has_all "$lost"
        check "$order: and says so" said "$lost" 'This member was replaced'
        ;;
    2)
        if [ $order = abC ]; then
            check "$order: who has the data ends" eventually 10 ended "$kept"
            check "$order: and says why" said "$kept" 'it may be the last good copy'
        else
            check "$order: who has lost its disk ends" eventually 10 ended "${lost:0:1}"
            check "$order: the other, too" eventually 10 ended "${lost:1:1}"
        fi
        check_restored "$kept"
        ;;
    3) check "$order: a new cluster serves" eventually 20 serves 1 ;;
    esac
    for i in 1 2 3; do ended $i || kill -9 "${pid[$i]}"; done
    wait "${pid[@]}" 2>/dev/null
done
finish
