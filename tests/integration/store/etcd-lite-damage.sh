#!/bin/bash
# What power cuts and bad disks do to the store: torn first writes, zeroed sectors, lost metadata, and disks that stall.
# suite: tier=ci seconds=17 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin damage 23900 plain
raft=$DIR/m4/member/raft

keys() { post "$1" kv/range "{\"key\":\"$(b64 k/)\",\"range_end\":\"$(b64 k0)\",\"count_only\":true}" | jq -r .count; }
writes() { LIMIT=2 post "$1" kv/put "{\"key\":\"$(b64 other)\",\"value\":\"$(b64 "$(printf %3000s x)")\"}" | grep -q revision; }
start_single() { STORE_CLUSTER=4 store_start 4; }
save() { store_kill 4 && cp -r "$DIR/m4" "$DIR/$1"; }
load() { rm -rf "$DIR/m4" "$DIR/m4.log" && cp -r "$DIR/$1" "$DIR/m4"; }
segment() { echo "$raft"/open-*; }
overwrite() { dd if="$1" of="$(segment)" bs=512 seek="$2" count=1 conv=notrunc status=none; } # source, sector
is_marked() { od -An -v -tu8 -w512 "$DIR/m$1/member/committed" | awk -v n="$2" '$1 >= n {found = 1} END {exit !found}'; } # member, index; a slot in each sector
yes garbage | head -c 512 >"$DIR/garbage"

start_single
eventually 10 healthy 4
post_each 4 'range(100) | ["kv/put", {key: "k/\(.)", value: ("v" * 500)}]'
eventually 10 is_marked 4 "$(post 4 maintenance/status | jq -r .raftAppliedIndex)" # member/committed is written later
save long
start_single # closes that segment and begins another
eventually 10 writes 4
save short

for source in /dev/zero "$DIR/garbage"; do
    load short
    overwrite "$source" 0
    cp "$DIR/long/member/committed" "$DIR/m4/member/" # as it was before that write
    start_single
    comes_to "starts with all earlier keys when a segment's first write is torn (${source##*/})" '^100$' keys 4
    check_output "and logs what it discards" 'Discarding the end of the log.*open-' cat "$DIR/m4.log"
    store_kill 4
done
for sector in 0 60; do
    load long
    overwrite /dev/zero $sector
    sum=$(cksum <"$(segment)")
    STORE_CLUSTER=4 store_command 4
    check_fails "refuses to start when sector $sector of acknowledged writes is zeroed" 'open-[0-9]+ is corrupted at byte.*restore a backup' \
        timeout $((10 * PATIENCE)) "${STORE_COMMAND[@]}"
    check_equal "and leaves the segment as it is" "$sum" "$(cksum <"$(segment)")"
done
load long
dd if=/dev/zero of="$(segment)" bs=512 seek=100 count=100 conv=notrunc status=none
check_fails "refuses to start when the last acknowledged writes are zeroed" 'corrupted at byte.*restore a backup' \
    timeout $((10 * PATIENCE)) "${STORE_COMMAND[@]}"
rm "$raft"/open-*
check_fails "or when their segment is missing" 'the log ends at entry 1, but.*restore a backup' timeout $((10 * PATIENCE)) "${STORE_COMMAND[@]}"
load long
printf x | dd of="$(segment)" bs=1 seek="$(grep -abo vvvv "$(segment)" | tail -n 1 | cut -d: -f1)" conv=notrunc status=none
start_single
comes_to "starts without the last write if only that is damaged" '^99$' keys 4
check_output "and reports the loss" 'writes are lost although they were acknowledged' cat "$DIR/m4.log"
store_kill 4
load long
head -c 32 "$DIR/garbage" >"$raft/metadata1"
start_single
comes_to "starts with a torn metadata file" '^100$' keys 4
store_kill 4
load long
truncate -s 0 "$raft"/metadata*
start_single
check "accepts writes after losing its metadata" eventually 10 writes 4
check_equal "has all keys" 100 "$(keys 4)"
check_output "and reports the damage" 'metadata files are damaged' cat "$DIR/m4.log"
store_kill 4

gcc -D_GNU_SOURCE -shared -fPIC -o "$DIR/preload.so" tests/integration/store/stalled-disk/preload.c || exit 1
for i in 1 2 3; do STALL_FILE=$DIR/stall$i LD_PRELOAD=$DIR/preload.so store_start $i; done
eventually 10 writes 1
store_endpoints 1 2 3
leader=$(eventually_output 10 '^[123]$' store_leader)
touch "$DIR/stall$leader"
check "writes resume when the leader's disk stalls" eventually 10 writes $((leader % 3 + 1))
touch "$DIR"/stall{1,2,3}
writes $((leader % 3 + 1))
sleep 8 # ten seconds in all
rm "$DIR"/stall?
for i in 1 2 3; do check "member $i accepts writes after all disks have stalled" eventually 10 writes $i; done
check_equal "none has restarted" 3 "$(cat "$DIR"/m[123].log | grep -c 'Serving clients')"
finish
