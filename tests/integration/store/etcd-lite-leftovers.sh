#!/bin/bash
# Data directories in which the store of skiff.7 (commit 123a9bd) has left the traces of a fault:
#   m1 to m3  member 1 has failed to truncate the uncommitted write "stale", and has appended behind it
#   m4        it has failed to rename a segment, and has later overwritten "value" and deleted "deleted"
#   m5        its log holds a transaction with two requests in one operation, and the delete that then made it abort
# suite: tier=ci seconds=3 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
unset TEST_PORT # the directories hold their peer URLs
store_begin leftovers 24600 plain
tar xzf tests/integration/store/etcd-lite-leftovers.tar.gz -C "$DIR"
keys() { post "$1" kv/range '{"key":"AA==","range_end":"AA=="}' | jq -r '[.kvs[].key | @base64d] | join(" ")'; }

cp -a "$DIR/m4" "$DIR/unplaced" && rm "$DIR"/unplaced/member/raft/0*
check_fails "without a closed segment to place it by, a leftover is not restored" "its place in the log is not known" \
    "${BUILD:-build}/bin/etcd-lite" restore "$DIR/unplaced" --data-dir "$DIR/restored"

for start in first second; do
    for i in 4 5; do store_start $i --initial-cluster "$(cluster $i)"; done
    check "the single members run after their $start start" eventually 10 healthy 4 5
    check_equal "a segment that was left open is not applied again" "95 3821555130" \
        "$(post 4 maintenance/hashkv | jq -r '"\(.header.revision) \(.hash)"')"
    check_equal "a malformed transaction has the effect that it had" kept "$(keys 5)"
    store_kill 4 5
done

store_start 1 --initial-cluster "$(cluster 1 2 3)"
check "the forked member starts alone, and closes its segments" \
    eventually 10 fails_with 'No such file' sh -c "ls $DIR/m1/member/raft/open-?"
store_kill 1
for i in 2 3; do store_start $i --initial-cluster "$(cluster 1 2 3)"; done
check "two members of three run" eventually 10 healthy 2 3
store_start 1 --initial-cluster "$(cluster 1 2 3)"
check_equal "the first read on the forked member has the majority's keys" "before later meanwhile" "$(eventually_output 20 . keys 1)"
# The data matches if the leader happened to send its log from the beginning, which replaces the stale entry.
check_output "it has compared its data, although no flag asks for that" "This member was replaced|data matches" cat "$DIR/m1.log"
check "only once" eventually 10 test ! -e "$DIR/m1/member/unverified"
finish
