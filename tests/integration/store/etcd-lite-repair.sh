#!/bin/bash
# A member with any kind of damage repairs itself from a healthy majority, and says what to do if there is none.
# suite: tier=ci seconds=42 covers=etcd-lite
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin repair 24200
export ETCDCTL_COMMAND_TIMEOUT=$((10 * PATIENCE))s
COMMON=(--snapshot-count 30 --snapshot-compression-bytes 0 --experimental-initial-corrupt-check --initial-cluster-token "$DIR")
KEYS=0

add_keys() { # member, count
    local i
    for i in $(seq "$2"); do
        printf 'next\nurl = "%s/v3/kv/put"\ndata = "{\\"key\\":\\"%s\\",\\"value\\":\\"%s\\"}"\nfail\noutput = /dev/null\n' \
            "$(client "$1")" "$(b64 "k/$((KEYS + i))")" "$VALUE"
        printf 'cacert = %s\ncert = %s\nkey = %s\n' "$DIR/ca.crt" "$DIR/client.crt" "$DIR/client.key"
    done | sed 1d | curl -s --fail-early -K - && KEYS=$((KEYS + $2))
}
VALUE=$(b64 "$(printf 'value%.0s' {1..100})")
keys() { LIMIT=1 post "$1" kv/range "{\"key\":\"$(b64 k/)\",\"range_end\":\"$(b64 k0)\"}" | jq "[.kvs[] | select(.value == \"$VALUE\")] | length"; }
id_of() { post "$1" maintenance/status | jq -r .header.member_id; }
started_members() { post "$1" cluster/member/list | jq '[.members[] | select(.name and (.isLearner | not))] | length'; }
is_replaced() { [ "$(keys "$1")" = $KEYS ] && [ "$(id_of "$1")" != "$2" ] && [ "$(started_members "$1")" = 3 ] && healthy "$1"; }
ended() { ! kill -0 "${pid[$1]}" 2>/dev/null; }
overwrite() { dd if="${3:-/dev/urandom}" of="$1" bs=1 seek="$2" count=64 conv=notrunc status=none; } # file, offset
last_of() { printf '%s\n' "$@" | tail -n 1; }
in_use() { grep -l value "$member"/raft/open-* | head -n 1; }
last_value_in() { grep -abo valuevalue "$1" | tail -n 1 | cut -d: -f1; }
is_marked() { od -An -v -tu8 -w512 "$DIR/m$1/member/committed" | awk -v n="$2" '$1 >= n {found = 1} END {exit !found}'; } # member, index; a slot in each sector

damage() { # the kind of damage to $member
    case $1 in
    "an open segment") overwrite "$(in_use)" 600 ;;
    "the last write") dd if=/dev/zero of="$(in_use)" bs=512 seek=$(($(last_value_in "$(in_use)") / 512)) count=4 conv=notrunc status=none ;;
    "a closed segment") overwrite "$(last_of "$member"/raft/0*)" 100 ;;
    "a missing segment") rm "$(in_use)" ;;
    "a snapshot file") overwrite "$(last_of "$member"/snap/*.changes.lz4)" 100 ;;
    "missing snapshot files") rm "$member"/snap/* ;;
    "the snapshot's list") for file in "$member"/raft/snapshot-*[0-9]; do overwrite "$file" 24; done ;;
    "the votes") truncate -s 0 "$member"/raft/metadata* ;;
    "the identity") overwrite "$member/identity.json" 0 /dev/zero ;;
    "the directory's ID") rm "$member/data.json" ;;
    "an emptied directory") rm -r "$member" ;;
    esac
}

# As `skiff` and kubeadm build a cluster: the first member's flags name only itself.
store_start 1 "${COMMON[@]}" --initial-cluster "$(cluster 1)"
eventually 10 healthy 1
for i in 2 3; do
    eventually 10 ctl 1 member add "m$i" --peer-urls "$(peer $i)"
    store_start $i "${COMMON[@]}" --initial-cluster "$(cluster $(seq $i))" --initial-cluster-state existing
    eventually 10 healthy $i
done
eventually 10 add_keys 1 100

victim=0
for kind in "an emptied directory" "an open segment" "the last write" "a closed segment" "a missing segment" "a snapshot file" \
    "missing snapshot files" "the snapshot's list" "the votes" "an emptied directory" "the identity" "the directory's ID"; do
    victim=$((victim % 3 + 1)) member=$DIR/m$victim/member
    old=$(id_of $victim)
    # Afterwards the member has closed segments, a snapshot of its own, and values in its open segment.
    eventually 10 add_keys $victim 40
    store_stop $victim
    flags=${STORE_FLAGS[$victim]}
    store_start $victim "$flags" --snapshot-count 1000
    STORE_FLAGS[$victim]=$flags
    eventually 10 healthy $victim
    eventually 10 add_keys $victim 5
    eventually 10 is_marked $victim "$(post $victim maintenance/status | jq -r .raftAppliedIndex)" # member/committed is written later
    store_kill $victim
    damage "$kind"
    : >"$DIR/m$victim.log"
    store_start $victim
    check "member $victim repairs $kind" eventually 20 is_replaced $victim "$old" || break
    check_equal "and serves no client before that" 1 "$(grep -c 'Serving clients' "$DIR/m$victim.log")"
done
check_equal "only the latest damaged data is kept" "damaged member" "$(cd "$DIR/m3" && echo *)"
check "it can be restored from" "${BUILD:-build}/bin/etcd-lite" restore "$DIR/m3/damaged" --data-dir "$DIR/from-damaged"

old=$(id_of 2)
store_stop 2
store_start 2 # now its values are read from the files
eventually 10 healthy 2
for file in "$DIR"/m2/member/snap/*; do grep -q valuevalue "$file" && overwrite "$file" "$(last_value_in "$file")"; done
check "a running member repairs a value that is damaged on disk" eventually 20 is_replaced 2 "$old"
old=$(id_of 3)
store_stop 3
store_start 3
eventually 10 healthy 3
truncate -s 0 "$DIR"/m3/member/snap/*
check "and a file that can no longer be read" eventually 20 is_replaced 3 "$old"
old=$(id_of 2)
post 1 maintenance/alarm "{\"action\":\"ACTIVATE\",\"memberID\":\"$old\",\"alarm\":\"CORRUPT\"}" >/dev/null
check "a member that the alarm CORRUPT names is repaired" eventually 20 is_replaced 2 "$old"
check_empty "which clears the alarm" ctl 1 alarm list

# Member 3 misses a write that only 1 and 2 have, and then 2 loses it.
store_kill 3
eventually 10 add_keys 2 1
old=$(id_of 2)
store_kill 1
store_stop 2
rm "$(last_of "$DIR"/m2/member/raft/0*)"
before=$(cd "$DIR/m2" && find . -type f ! -name damage -exec cksum {} + | sort)
store_start 2
store_start 3
check "without a healthy majority, a damaged member exits" eventually 20 ended 2
check_output "and says what is damaged and how to recover" 'the log ends at entry.*no healthy majority.*etcd-lite restore' cat "$DIR/m2.log"
check_equal "its data is untouched" "$before" "$(cd "$DIR/m2" && find . -type f ! -name damage -exec cksum {} + | sort)"
check_lacks "it has helped nobody to lead" 'role="leader"' sed -n '/Serving clients/h;//!H;${x;p}' "$DIR/m3.log"
store_start 1
eventually 10 healthy 1 3
store_start 2
check "with a majority it is repaired, and has the write" eventually 20 is_replaced 2 "$old"

old=$(id_of 1)
store_kill 1 2 3
rm -r "$DIR/m1"
store_start 1
eventually 10 healthy 1
store_start 2
store_start 3
check "a first member that started empty while the others were down returns to them" eventually 20 is_replaced 1 "$old"
finish
