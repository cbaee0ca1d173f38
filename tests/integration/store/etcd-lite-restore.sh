#!/bin/bash
# Disaster recovery: backups of etcd and of etcd-lite, each restored into a new cluster of etcd-lite (of one member and of three)
# and of etcd. Needs etcd, etcdctl, jq, curl. The last line is "N passed, N failed".
# suite: tier=quick seconds=23 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin restore 21900 plain
BIN=${BUILD:-build}/bin/etcd-lite
export ETCDCTL_COMMAND_TIMEOUT=$((10 * PATIENCE))s
at() { ctl "$@"; } # MEMBER ARGUMENTS...
answers() { at "$1" get nothing >/dev/null; }
run_member() { STORE_PROGRAM=$2 store_start "$1" "${@:3}"; } # N PROGRAM FLAGS...
restore() { # N BACKUP CLUSTER TOKEN [FLAGS...]
    "$BIN" restore "$2" --name "m$1" --data-dir "$DIR/m$1" --initial-cluster "$3" --initial-cluster-token "$4" \
        --initial-advertise-peer-urls "$(peer "$1")" "${@:5}"
}
same() { # WHAT MEMBER MEMBER ARGUMENTS...: both answer etcdctl the same
    check_equal "$1" "$(at "$2" "${@:4}" | sha256sum)" "$(at "$3" "${@:4}" | sha256sum)"
}
compare() { # A B REVISION: the second has all that the first had at the revision
    local r
    same "all keys" "$1" "$2" get "" --prefix --rev="$3"
    for r in 400 220 130; do same "history at $r" "$1" "$2" get "" --prefix --rev="$r"; done
    check_equal "revisions and versions of keys" "$(at "$1" get k/ --prefix --rev="$3" -w json | jq -c '[.kvs[] | [.create_revision, .mod_revision, .version]]')" \
        "$(at "$2" get k/ --prefix --rev="$3" -w json | jq -c '[.kvs[] | [.create_revision, .mod_revision, .version]]')"
    check_fails "what was compacted is gone" "required revision has been compacted" at "$2" get k/1 --rev=50
    check_output "leases and their keys" "lease $lease granted with TTL\(5000s\), remaining\([0-9]+s\), attached keys\(\[leased\]\)" at "$2" lease timetolive "$lease" --keys
}

# --- a backup of etcd ---
run_member 1 etcd --initial-cluster "m1=$(peer 1)"
check "etcd starts" eventually 10 answers 1
# 450 revisions of 90 keys, some deleted, over one connection.
post_each 1 'range(1; 451) | if . % 9 == 0 then ["kv/deleterange", {key: "k/\(. % 90 - 3)"}] else ["kv/put", {key: "k/\(. % 90)", value: "value \(.)"}] end'
head -c 1000000 /dev/urandom | base64 -w0 | head -c 1000000 >"$DIR/big"
at 1 put big <"$DIR/big" >/dev/null
lease=$(at 1 lease grant 5000 | awk '{print $2}')
at 1 put leased v --lease="$lease" >/dev/null
at 1 compaction 120 >/dev/null
for i in 1 2 3; do at 1 put "k/$i" last >/dev/null; done
rev=$(at 1 get k/1 -w json | jq .header.revision)
check_output "etcd is saved" "Snapshot saved" at 1 snapshot save "$DIR/etcd.db"

# --- into one member ---
check "restored into one member" restore 2 "$DIR/etcd.db" "m2=$(peer 2)" one
run_member 2 "$BIN" --initial-cluster "m2=$(peer 2)" --initial-cluster-token one
check "it starts" eventually 10 answers 2
compare 1 2 "$rev"
watched() { # MEMBER: the events up to the last revision
    up_to 10 "\"mod_revision\":\"$rev\"" curl -sN "$(client "$1")/v3/watch" \
        -d "{\"create_request\":{\"key\":\"$(b64 k/)\",\"range_end\":\"$(b64 k0)\",\"start_revision\":200}}" | jq -c '.result.events[]?' | sort | sha256sum
}
check_equal "a watch brings history" "$(watched 1)" "$(watched 2)"
at 2 put new x >/dev/null
check_equal "revisions go on" $((rev + 1)) "$(at 2 get new -w json | jq '.kvs[0].mod_revision')"
check_equal "one member, of a new cluster" "m2" "$(at 2 member list | awk -F', ' '{print $3}')"
store_stop 2
run_member 2 "$BIN" --initial-cluster "m2=$(peer 2)" --initial-cluster-token one
check "and again after a restart" eventually 10 answers 2
same "all is there" 1 2 get k/ --prefix

# --- into three ---
three="m3=$(peer 3),m4=$(peer 4),m5=$(peer 5)"
for i in 3 4 5; do check "restored into member $i of three" restore $i "$DIR/etcd.db" "$three" three; done
for i in 3 4 5; do run_member $i "$BIN" --initial-cluster "$three" --initial-cluster-token three; done
for i in 3 4 5; do check "member $i starts" eventually 10 answers $i; done
compare 1 5 "$rev"
check_equal "all hold the same" 1 "$(for i in 3 4 5; do post $i maintenance/hash "{\"revision\":\"$rev\"}" | jq -r .hash; done | sort -u | wc -l)"
kill -9 "${pid[3]}"
{ wait "${pid[3]}"; } 2>/dev/null
check_output "writes with two of three" "OK" at 4 put after x
run_member 3 "$BIN" --initial-cluster "$three" --initial-cluster-token three
check "the third is back" eventually 10 answers 3
check_equal "and has what it missed" x "$(at 3 get after --print-value-only)"
added() { at 3 member add m6 --peer-urls "$(peer 6)" | grep "added to cluster"; }
check "a fourth member is added" eventually 10 added
run_member 6 "$BIN" --initial-cluster "$three,m6=$(peer 6)" --initial-cluster-state existing
check "it starts" eventually 15 answers 6
same "it has all, with history" 1 6 get "" --prefix --rev="$rev"

# --- on too few of the members ---
forgetful=$(cluster 14 15 16)
start_forgetful() { local i; for i; do run_member "$i" "$BIN" --initial-cluster "$forgetful" --initial-cluster-token forgetful; done; }
for i in 14 15; do check "restored into member $i of three" restore $i "$DIR/etcd.db" "$forgetful" forgetful; done
start_forgetful 14 15 16
check "the one that was not restored starts" eventually 10 answers 16
same "it gets all from the others" 1 16 get "" --prefix --rev="$rev"
store_kill 14 15 16
rm -r "$DIR"/m1[456]
check "restored into one of three alone" restore 14 "$DIR/etcd.db" "$forgetful" forgetful
start_forgetful 15 16
check "the others begin without it" eventually 10 answers 15
start_forgetful 14
comes_to "it does not take part in their cluster" "other members have started again without their data" cat "$DIR/m14.log"
store_kill 14 15 16 2>/dev/null

# --- a backup of etcd-lite, under load, into etcd and into etcd-lite ---
(while [ ! -e "$DIR/stop" ]; do post 4 kv/put "{\"key\":\"$(b64 "load/$RANDOM")\",\"value\":\"eA==\"}"; done) >/dev/null 2>&1 &
pid[load]=$!
check_output "etcd-lite is saved while clients write" "Snapshot saved" at 3 snapshot save "$DIR/lite.db"
touch "$DIR/stop"
wait "${pid[load]}"
unset "pid[load]"
saved=$(etcdctl snapshot status "$DIR/lite.db" -w json | jq .revision)
check "restored into etcd" etcdctl snapshot restore "$DIR/lite.db" --name m7 --data-dir "$DIR/m7" --initial-cluster "m7=$(peer 7)" --initial-advertise-peer-urls "$(peer 7)"
run_member 7 etcd --initial-cluster "m7=$(peer 7)"
check "etcd starts from it" eventually 10 answers 7
compare 4 7 "$saved"
check_output "etcd is saved again" "Snapshot saved" at 7 snapshot save "$DIR/again.db"
check "restored into etcd-lite" restore 8 "$DIR/again.db" "m8=$(peer 8)" eight
run_member 8 "$BIN" --initial-cluster "m8=$(peer 8)" --initial-cluster-token eight
check "it starts" eventually 10 answers 8
compare 4 8 "$saved"

# --- what is refused ---
store_stop 8
check_fails "a directory that has data" "already holds a member's data" restore 8 "$DIR/lite.db" "m8=$(peer 8)" eight
head -c 100000 "$DIR/lite.db" >"$DIR/short.db"
check_fails "a backup cut short" 'the backup has no hash' restore 9 "$DIR/short.db" "m9=$(peer 9)" nine
cp "$DIR/lite.db" "$DIR/bad.db"
printf '\xaa\x55' | dd of="$DIR/bad.db" bs=1 seek=30000 conv=notrunc status=none
check_fails "a damaged backup" 'its hash does not match' restore 9 "$DIR/bad.db" "m9=$(peer 9)" nine
check_fails "no backup at all" 'not an etcd database file' restore 9 /bin/true "m9=$(peer 9)" nine --skip-hash-check
check_fails "what was not finished does not start" 'that was not finished' timeout 10 "$BIN" --name m9 --data-dir "$DIR/m9" --initial-cluster "m9=$(peer 9)" \
    --listen-peer-urls "$(peer 9)" --initial-advertise-peer-urls "$(peer 9)" --listen-client-urls "$(client 9)"
store_stop 7
check "a database file without a hash, if one insists" restore 10 "$DIR/m7/member/snap/db" "m10=$(peer 10)" ten --skip-hash-check

# --- what a former release has stored: 139 revisions compacted at 50, two leases, two snapshots and log behind them ---
stored() { # N WHAT: as it was then
    check_equal "$2: the sum over all" 3826287777 "$(post "$1" maintenance/hashkv '{"revision":"139"}' | jq .hash)"
    check_equal "$2: keys" 72 "$(at "$1" get "" --prefix --keys-only | grep -c .)"
    check_equal "$2: history" 7134b977ad65dbddb35b0ff2c509a22cc7eb4c36a44fd3d143a8ec37fd9c55e4 "$(at "$1" get "" --prefix --rev=60 | sha256sum | cut -d' ' -f1)"
    check_equal "$2: leases" 2 "$(at "$1" lease list | grep -cE '^[0-9a-f]{16}$')"
}
for n in 11 12; do
    mkdir "$DIR/m$n"
    tar xzf tests/integration/store/etcd-lite-format-1.tar.gz -C "$DIR/m$n"
done
run_member 11 "$BIN" --initial-cluster "m11=$(peer 11)" --initial-cluster-token format-1
check "data of format 1 is opened" eventually 10 answers 11
stored 11 "format 1"
check_output "and written to" OK at 11 put new x
check_fails "the directory of a member that runs is not restored" 'stop it first' restore 13 "$DIR/m11" "m13=$(peer 13)" thirteen
check "the directory of one that does not run is" restore 13 "$DIR/m12" "m13=$(peer 13)" thirteen
run_member 13 "$BIN" --initial-cluster "m13=$(peer 13)" --initial-cluster-token thirteen
check "a new cluster begins with it" eventually 10 answers 13
stored 13 "restored"

# --- format 2: the same directory, after 300 long values were added and all was written anew, compressed ---
mkdir "$DIR/m17"
tar xzf tests/integration/store/etcd-lite-format-2.tar.gz -C "$DIR/m17"
run_member 17 "$BIN" --initial-cluster "m17=$(peer 17)" --initial-cluster-token format-1 --snapshot-compression-bytes=-1
check "data of format 2 is opened" eventually 10 answers 17
long_values() { at 17 get /registry/ --prefix --print-value-only | sha256sum; }
written=$(for ((n = 100; n < 400; n++)); do printf '%0500d\n' $n; done | sha256sum)
check_equal "format 2: the compressed values" "$written" "$(long_values)"
check_equal "format 2: the sum over what format 1 had" 3826287777 "$(post 17 maintenance/hashkv '{"revision":"139"}' | jq .hash)"
at 17 defrag >/dev/null
no_compressed_file() { ! compgen -G "$DIR/m17/member/snap/*.lz4" >/dev/null; }
check "without compression, a defragmentation returns to format 1" eventually 20 no_compressed_file
check_equal "and keeps the values" "$written" "$(long_values)"

finish
