#!/bin/bash
# A leader that gets SIGTERM hands over before it exits, so that nobody waits for an election timeout.
# suite: tier=ci seconds=1 covers=etcd-lite
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin hand-over 24700 plain
for i in 1 2 3; do store_start $i; done
store_endpoints 1 2 3

# The term is the third number in the newer of libraft's two metadata files.
stored_term() { od -An -v -w32 -t u8 "$DIR/m$1"/member/raft/metadata[12] | awk '$3 > term {term = $3} END {print term}'; }
# The leader waits only briefly for its successor, so on a busy machine this may take several attempts.
for ((attempt = 0, term = 0, last_term = 0; last_term <= term && attempt < 3 * PATIENCE; attempt++)); do
    eventually 20 healthy 1 2 3 || break
    leader=$(store_leader)
    [ -n "$leader" ] || continue
    term=$(stored_term "$leader")
    store_stop "$leader"
    last_term=$(stored_term "$leader")
    store_start "$leader"
done
check "a leader that is stopped takes part in its successor's election" test "$last_term" -gt "$term"
check "it joins again" eventually 20 healthy 1 2 3
finish
