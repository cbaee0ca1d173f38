#!/bin/bash
# libraft's calls reach the wrappers in etcd-lite/raft/aio.c, as strace sees them. Member 2 runs with --unsafe-no-fsync.
# suite: tier=ci seconds=1 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin disk-calls 23700 plain

writes() { post "$1" kv/put '{"key":"YQ==","value":"YQ=="}' | grep -q revision; }
destroyed_twice() { writes "$1" && (($(grep -c 'io_destroy(' "$DIR/calls$1") >= 2)); } # the first may be libraft's probe of the disk
trace() { # member, flags...
    STORE_CLUSTER=$1 store_command "$@" --snapshot-count=2
    strace -D -f -y -o "$DIR/calls$1" -e trace=io_setup,io_submit,io_destroy,fsync,fdatasync,openat,pwritev "${STORE_COMMAND[@]}" &>"$DIR/m$1.log" &
    pid[$1]=$!
    check "member $1 writes, and closes a segment of its log" eventually 60 destroyed_twice "$1"
    store_stop "$1"
}
threads_calling() { awk -v call="^($1)[(]" '$2 ~ call {print $1}' "$DIR/calls1" | sort -u; }
waiting_threads() { comm -12 <(threads_calling io_destroy) <(threads_calling 'io_setup|io_submit'); }

trace 1
check_empty "no thread that writes the log waits for io_destroy" waiting_threads
check "segments are written synchronously" grep -E 'open-[0-9]+".*O_DSYNC|RWF_DSYNC.*/open-[0-9]+>' "$DIR/calls1"
check "they are filled with zeros" grep -E 'pwritev\(.*/open-[0-9]+>' "$DIR/calls1"
check "libraft flushes its directory" grep -E 'fsync\(.*/member/raft>' "$DIR/calls1"
check "the store flushes its own" grep -E 'fsync\(.*/m1>' "$DIR/calls1"

trace 2 --unsafe-no-fsync
check_lacks "with --unsafe-no-fsync, nothing waits for the disk" 'sync\(|_D?SYNC' cat "$DIR/calls2"
finish
