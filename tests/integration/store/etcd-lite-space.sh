#!/bin/bash
# The store compacts and defragments itself, clears NOSPACE when there is room, and survives a full disk. Needs root for a small tmpfs.
# suite: tier=ci seconds=16 covers=etcd-lite
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
set -u
cd "$(dirname "$0")/../../.." || exit 1
[ "${1:-}" = unshared ] || exec unshare --mount bash "$0" unshared
. tests/lib.sh
. tests/tools/store.sh
store_begin space 24300 plain
mkdir "$DIR/disk" && mount -t tmpfs -o size=200m disk "$DIR/disk" || exit 1
trap 'umount -l "$DIR/disk"; store_end' EXIT

start() { STORE_CLUSTER=$1 store_start "$@"; }
put() { LIMIT=${LIMIT:-10} post "$1" kv/put "{\"key\":\"$(b64 "${2:-small}")\"}"; }
writes() { LIMIT=2 put "$1" | grep -q revision; }
metric() { curl -s "$(client "$1")/metrics" | awk -v name="$2" '$1 == name {print $2}'; }
compacted() { metric "$1" etcd_debugging_mvcc_compact_revision; }
alarms() { post "$1" maintenance/alarm | jq -r '[.alarms[]?.alarm] | join(",")'; }
printf '{"key":"%s","value":"%s"}' "$(b64 big)" "$(head -c 1000000 /dev/zero | base64 -w0)" >"$DIR/big"
put_big() { post "$1" kv/put "@$DIR/big"; }
until_refused() { for _ in $(seq 60); do put_big "$1" | grep -v revision && return; done; }
files_mb() { du -sm "$DIR/m$1/member/snap" | cut -f1; }

store_command 1
check_fails "a wrong retention is refused" 'soon.* is not a duration' "${STORE_COMMAND[@]}" --auto-compaction-retention=soon
check_fails "so is a wrong mode" 'must be periodic or revision' "${STORE_COMMAND[@]}" --auto-compaction-mode=never
start 1 --auto-compaction-mode=revision --auto-compaction-retention=5
start 2 --auto-compaction-retention=1s
start 3 --quota-backend-bytes=30000000
start 4 --data-dir "$DIR/disk/m4"
eventually 10 healthy 1 2 3 4
for i in 1 2; do post_each $i 'range(20) | ["kv/put", {key: "k", value: "\(.)"}]'; done

for _ in $(seq 27); do put_big 3; done >/dev/null
has_grown() { [ "$(files_mb "$1")" -gt 20 ]; }
check "the history is in the files" eventually 10 has_grown 3
check_output "overwriting one key exceeds the quota" 'database space exceeded' until_refused 3
comes_to "which raises the alarm" '^NOSPACE$' alarms 3

check "space is reserved for the log" eventually 10 test -s "$DIR/disk/m4/member/reserve"
fill() { cat /dev/zero >>"$DIR/disk/filler" 2>/dev/null; }
fill
# A snapshot may take some of the released space, and the number of writes would then depend on its timing.
mount --bind -o ro "$DIR/disk/m4/member/snap"{,}
for _ in $(seq 25); do put_big 4; done >"$DIR/answers"
umount -l "$DIR/disk/m4/member/snap"
check_equal "on a full disk, the reserve lets writes continue" 25 "$(grep -o revision "$DIR/answers" | wc -l)"
fill
check_output "until the log has no room" 'timed out|space exceeded' until_refused 4
comes_to "then writes are refused for lack of space" 'database space exceeded' put 4
check_output "reads continue" '"count":"1"' post 4 kv/range "{\"key\":\"$(b64 big)\",\"count_only\":true}"
check_output "/health gives the reason" '"false".*DISK FULL' curl -s "$(client 4)/health"
check_fails "etcdctl endpoint health fails" "unhealthy.*no space left" ctl 4 endpoint health
check_fails "etcdctl defrag fails" "no space left" ctl 4 defrag
fill
post 4 maintenance/snapshot | jq -r .result.blob | base64 -d >"$DIR/full.db"
check_output "backups continue" '"keys":1,' "${STORE_COMMAND[0]}" inspect "$DIR/full.db"
rm "$DIR/disk/filler"
check "writes resume when there is room" eventually 20 writes 4
check_equal "without a restart" 1 "$(grep -c 'Serving clients' "$DIR/m4.log")"
store_stop 4
rm -f "$DIR/disk/m4/member/reserve"
fill
: >"$DIR/m4.log"
start 4 --data-dir "$DIR/disk/m4"
comes_to "a member that starts on a full disk serves reads" '"count":"1"' post 4 kv/range "{\"key\":\"$(b64 big)\",\"count_only\":true}"
rm "$DIR/disk/filler"
check "and continues when there is room" eventually 20 writes 4

mkdir "$DIR/disk/tiny" && mount -t tmpfs -o size=64k tiny "$DIR/disk/tiny"
STORE_CLUSTER=5 store_command 5 --data-dir "$DIR/disk/tiny/m5"
check_fails "a new cluster without room for its log does not start" 'No space left' timeout $((10 * PATIENCE)) "${STORE_COMMAND[@]}"

comes_to "a number of revisions is retained" '^16$' compacted 1
comes_to "or a duration" '^21$' compacted 2
check "the store that exceeded its quota accepts writes again" eventually 20 writes 3
check_empty "has no alarm" alarms 3
has_shrunk() { # to less than twice its data and 8 MiB, which is not worth a new base
    local data files
    data=$(post 3 maintenance/status | jq -r .dbSizeInUse) files=$(cat "$DIR"/m3/member/snap/* | wc -c)
    echo "$data bytes of data in $files bytes of files"
    ((data < 3000000 && files < 2 * data + (8 << 20)))
}
check "and has shrunk its files" eventually 20 has_shrunk
check_output "with the latest value" '"count":"1"' post 3 kv/range "{\"key\":\"$(b64 big)\",\"count_only\":true}"
raft_index() { post 3 maintenance/status | jq -ern 'input | .raftIndex'; }
is_idle() { # for longer than the pause between the snapshots that remove old files
    local before
    before=$(raft_index) && sleep 1.2 && [ "$(raft_index)" = "$before" ]
}
check "after shrinking, the store stops writing to its log" eventually 20 is_idle
finish
