#!/bin/bash
# A store that stalls during the alarm NOSPACE still compacts all the history that filled it.
# suite: tier=full seconds=23 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin space-stall 24350 plain
STORE_CLUSTER=1 store_start 1 --quota-backend-bytes=30000000
prerequisite "the store starts" eventually 10 healthy 1

printf '{"key":"%s","value":"%s"}' "$(b64 big)" "$(head -c 1000000 /dev/zero | base64 -w0)" >"$DIR/big"
overwrite() { for _ in $(seq "$1"); do post 1 kv/put "@$DIR/big" | grep -v revision && return; done || true; }
has_one_value() { post 1 maintenance/status | jq -en 'input | .dbSizeInUse | tonumber | debug < 3000000'; }

# Compacting these first values makes room. The stall then lets the alarm end while the others are still too recent to compact.
overwrite 10
sleep 8
check_output "overwriting one key exceeds the quota" 'database space exceeded' overwrite 60
sleep 2
kill -STOP "${pid[1]}" && sleep 6 && kill -CONT "${pid[1]}"
check "after a stall, only the latest value remains" eventually 20 has_one_value
finish
