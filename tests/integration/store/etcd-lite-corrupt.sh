#!/usr/bin/env bash
# One byte of a member's memory changes, as bad hardware does it: no checksum can tell, only members that compare what they have.
# The cluster finds it after a compaction, and takes no more writes; the member finds it when it starts. It is replaced.
# Needs etcd, etcdctl, jq, curl, gcc. The last line is "N passed, N failed".
# suite: tier=ci seconds=15 covers=etcd-lite
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin etcd-lite-corrupt 22300
export ETCDCTL_COMMAND_TIMEOUT=$((10 * PATIENCE))s
CHECK=(--auto-repair=false --experimental-compact-hash-check-time=300ms)
for i in 1 2 3; do store_start $i "${CHECK[@]}"; done
check "three members start" eventually 15 healthy 1 2 3
store_endpoints 1 2 3

gcc -O2 -std=c2x -o "$DIR/damage" tests/tools/damage.c || exit 1
damage() { "$DIR/damage" "${pid[$1]}" "$2" "$3"; } # MEMBER OLD NEW
# A member may be behind the one that has answered; after a linearizable read it is not.
catch_up() { local i; for i; do post "$i" kv/range '{"key":"AA=="}' >/dev/null; done; }
leader() { eventually_output 10 . store_leader; } # there is none during an election
hashes() { catch_up 1 2 3; etcdctl endpoint hashkv -w json 2>/dev/null | jq -c "[.[].HashKV | .hash] | unique | length"; }
compact() { E compaction "$(E get nothing -w json | jq .header.revision)"; }
id() { etcdctl member list 2>/dev/null | awk -F', ' -v n="m$1" '$3 == n {print $1}'; }
raised() { E alarm list | grep -q 'alarm:CORRUPT'; }

# --- the sum is etcd's own number ---
for i in $(seq 30); do E put "k/$((i % 7))" "value $i" >/dev/null; done
E del k/3 >/dev/null
printf '\nput t/1 a\nput t/2 b\ndel k/4\n\n\n' | E txn >/dev/null
lease=$(E lease grant 5000 | awk '{print $2}')
E put leased v --lease="$lease" >/dev/null
check_equal "all members have the same sum" 1 "$(hashes)"
revision() { E get nothing -w json | jq .header.revision; }
check_like_etcd() { # WHAT: an etcd that is restored from a backup has the same sums, at several revisions
    local now at wanted got
    now=$(revision)
    catch_up 1
    ctl 1 snapshot save "$DIR/backup" >/dev/null
    rm -rf "$DIR/restored" "$DIR/m9"
    etcdctl snapshot restore "$DIR/backup" --data-dir "$DIR/m9" --name m9 --initial-cluster "$(cluster 9)" --initial-advertise-peer-urls "$(peer 9)" >/dev/null 2>&1
    STORE_PROGRAM=etcd store_start 9 --initial-cluster "$(cluster 9)" --log-level=error
    check "etcd starts from a backup" eventually 15 healthy 9
    wanted= got=
    for at in "$now" $((now - 1)) $((now - 4)) $((now - 7)); do
        wanted+=$(ctl 9 endpoint hashkv --rev="$at" -w json | jq -r '.[0].HashKV.hash')\ 
        got+=$(ctl 1 endpoint hashkv --rev="$at" -w json 2>/dev/null | jq -r '.[0].HashKV.hash')\ 
    done
    check_equal "$1: etcd's number ($now: $got)" "$wanted" "$got"
    store_kill 9
}
check_like_etcd "before a compaction"
E compaction $(($(revision) - 12)) >/dev/null
for i in $(seq 5); do E put "k/$i" "later $i" >/dev/null; done
E del t/1 >/dev/null
check_like_etcd "after a compaction"
check_fails "a compacted revision has no sum" "required revision has been compacted" ctl 1 endpoint hashkv --rev=5
check_fails "nor has one to come" "required revision is a future revision" ctl 1 endpoint hashkv --rev=100000
check_empty "no alarm" E alarm list

# --- a follower is damaged ---
leader=$(leader)
victim=$((leader % 3 + 1))
other=$((victim % 3 + 1))
[ $other != "$leader" ] || other=$((other % 3 + 1))
secret=3141592653589793
E put precious "$secret" >/dev/null
catch_up "$victim"
# Started again, it has the value in its store, and no more in a buffer that it might write to the log.
store_stop "$victim"
store_start "$victim"
check "the member starts again" eventually 15 healthy "$victim"
have() { [ "$(ctl "$victim" get precious --consistency=s --print-value-only)" = "$1" ]; }
check "the member has the value" eventually 10 have $secret
check "a bit of its memory changes" damage "$victim" $secret 3141592653589792
check "it answers with the wrong value" have 3141592653589792
check_equal "sums differ" 2 "$(hashes)"
compact >/dev/null
check "after a compaction the alarm is raised" eventually 20 raised
check_equal "it names the member" "$(printf 'memberID:%u alarm:CORRUPT' "0x$(id "$victim")")" "$(E alarm list | xargs)"
for i in 1 2 3; do
    check_fails "no put at member $i" "etcdserver: corrupt cluster" ctl $i put x y
done
check_fails "no deletion" "etcdserver: corrupt cluster" E del precious
check_fails "no transaction" "etcdserver: corrupt cluster" bash -c "printf '\nput x y\n\n\n' | etcdctl txn"
check_fails "no lease" "etcdserver: corrupt cluster" E lease grant 10
check_fails "no revocation" "etcdserver: corrupt cluster" E lease revoke "$lease"
check_fails "no compaction" "etcdserver: corrupt cluster" compact
check_equal "the code is etcd's" 15 "$(post 1 kv/put '{"key":"eA==","value":"eA=="}' | jq .code)"
check_equal "reads go on" $secret "$(ctl "$leader" get precious --print-value-only)"
check_equal "health tells" "ALARM CORRUPT" "$("${CURL[@]}" "$(client "$other")/health" | jq -r .reason)"
check_output "status tells" "alarm:CORRUPT" E endpoint status -w json

# --- it finds so itself when it starts ---
ctl "$victim" defrag >/dev/null # what is in memory is written to disk, under good checksums
base() { ls "$DIR/m$victim/member/snap/"*.base; }
check "the damage is on disk" eventually 20 base
snapshot() { E put x y && false || ls "$DIR/m$victim/member/raft/snapshot-"*.meta; } # also an entry that is refused is one
check "and will be read from there" eventually 20 snapshot
store_kill 1 2 3
# The others do not compare: a leader that found it first would raise the alarm again.
for i in 1 2 3; do [ $i = "$victim" ] || store_start $i --experimental-compact-hash-check-time=1h; done
check "the others start again" eventually 20 raised
check_output "disarm" "alarm:CORRUPT" E alarm disarm
ended() { ! kill -0 "${pid[$victim]}"; } 2>/dev/null
check_start_fails() { # WHEN
    : >"$DIR/m$victim.log"
    store_start "$victim" "${CHECK[@]}" --experimental-initial-corrupt-check
    eventually 10 ended || kill -9 "${pid[$victim]}"
    { wait "${pid[$victim]}"; } 2>/dev/null
    check_equal "$1: the damaged member does not stay" 1 $?
    unset "pid[$victim]"
    check_output "$1: it says why, and what to do" "differ from those of other members.*replace this member" cat "$DIR/m$victim.log"
    check_lacks "$1: it has served nobody" "Serving clients" cat "$DIR/m$victim.log"
}
check_start_fails "at the others' revision"
store_endpoints "$leader" "$other"
check "the others go on" eventually 10 bash -c '[ "$(etcdctl put x y)" = OK ]'
check "and compact what it could compare" compact
check_start_fails "behind a compaction"
store_stop "$leader" "$other"
for i in "$leader" "$other"; do store_start "$i" "${CHECK[@]}"; done
check "the others start again, and compare as before" eventually 15 healthy "$leader" "$other"

# --- it is replaced ---
check_output "the member is removed" "removed from cluster" E member remove "$(id "$victim")"
rm -rf "$DIR/m$victim"
check_output "and added anew" "added to cluster" E member add "m$victim" --peer-urls "$(peer "$victim")"
store_start "$victim" "${CHECK[@]}" --experimental-initial-corrupt-check --initial-cluster "$(cluster 1 2 3)" --initial-cluster-token "$DIR" --initial-cluster-state existing
check "it starts" eventually 30 healthy "$victim"
store_endpoints 1 2 3
same() { [ "$(hashes)" = 1 ]; }
check "all have the same data" eventually 20 same
comes_to "it has compared them itself" "data matches the other members" cat "$DIR/m$victim.log"
check_equal "the value is right" $secret "$(ctl "$victim" get precious --consistency=s --print-value-only)"
compact >/dev/null
check_empty "no alarm" E alarm list

# --- the leader is damaged ---
leader=$(leader)
heir=$((leader % 3 + 1))
store_stop $heir
store_start $heir
check "a member starts again" eventually 15 healthy $heir
leads() { [ "$(store_leader)" = "$heir" ] || { ctl "$(store_leader)" move-leader "$(id $heir)" && false; }; }
check "and leads" eventually 15 leads
leader=$heir
E put x z >/dev/null
check "a bit of the leader's memory changes" damage "$leader" $secret 3141592653589792
compact >/dev/null
check "a follower's word is taken: the alarm is raised" eventually 20 raised
check_equal "it names the leader" "$(printf 'memberID:%u alarm:CORRUPT' "0x$(id "$leader")")" "$(E alarm list | xargs)"

# --- by default, the member repairs itself ---
store_stop "$leader"
store_start "$leader" --experimental-initial-corrupt-check
check "the alarm is cleared" eventually 30 prints_nothing E alarm list
check "the member serves again" eventually 30 healthy "$leader"
check "with the others' data" eventually 20 same
finish
