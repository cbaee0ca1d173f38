#!/bin/bash
# The store waits for the disk, as strace sees it. Member 2 runs with --unsafe-no-fsync.
# suite: tier=ci seconds=1 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin disk-calls 23700 plain

writes() { post "$1" kv/put '{"key":"YQ==","value":"YQ=="}' | grep -q revision; }
closed_twice() { writes "$1" && (($(grep -c 'rename.*/open-[0-9]*", ' "$DIR/calls$1") >= 2)); }
trace() { # member, flags...
    STORE_CLUSTER=$1 store_command "$@" --snapshot-count=2
    strace -D -f -y -o "$DIR/calls$1" -e trace=/^rename,fsync,fdatasync,openat,pwritev "${STORE_COMMAND[@]}" &>"$DIR/m$1.log" &
    pid[$1]=$!
    check "member $1 writes, and closes a segment of its log" eventually 60 closed_twice "$1"
    store_stop "$1"
}

trace 1
check "segments are written synchronously" grep -E 'open-[0-9]+".*O_DSYNC' "$DIR/calls1"
check "they are filled with zeros" grep -E 'pwritev\(.*/tmp-segment>' "$DIR/calls1"
check "the log's directory is flushed" grep -E 'fsync\(.*/member/raft>' "$DIR/calls1"
check "the data directory is flushed" grep -E 'fsync\(.*/m1>' "$DIR/calls1"

STORE_CLUSTER=3 store_start 3 --snapshot-count=2
eventually 10 writes 3
writes_without_spare() { for _ in {1..10}; do rm -f "$DIR"/m3/member/raft/tmp-segment && writes 3 || return; done; }
check "a spare segment that was deleted is made again" writes_without_spare

trace 2 --unsafe-no-fsync
check_lacks "with --unsafe-no-fsync, nothing waits for the disk" 'sync\(|_D?SYNC' cat "$DIR/calls2"
finish
