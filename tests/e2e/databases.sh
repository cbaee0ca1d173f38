#!/usr/bin/env bash
# The examples that keep data: PostgreSQL and Redis with a replica each, logs collected from all nodes. A pod is killed, then a node: the data is there,
# and the replicas go on.
# suite: tier=full seconds=69 needs=cluster,examples covers=deploy/examples,kubelet,addons/local-path-provisioner
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-databases
lost=
trap '[ -z "$lost" ] || deploy/host-start "$lost"; k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
example() { NAMESPACE=$NS deploy/example "$@"; }
sql() { kn exec "postgresql-$1" -- pg psql -Atqc "$2"; }
redis() { kn exec "redis-$1" -- redis-cli "${@:2}"; }
rows() { sql "$1" 'SELECT string_agg(who, $$ $$ ORDER BY who) FROM guests' 2>/dev/null; }
rows_are() { [ "$(rows "$1")" = "$2" ]; }
# May be tried again: an exec can fail after its row is written.
invite() { sql 0 "INSERT INTO guests SELECT '$1' WHERE NOT EXISTS (SELECT 1 FROM guests WHERE who = '$1')"; }
node_of() { kn get pod "$1" -o jsonpath='{.spec.nodeName}'; }

check "PostgreSQL, Redis and the log collector are installed" example postgresql redis logs
sql 0 'CREATE TABLE guests (who text)' >/dev/null
sql 0 "INSERT INTO guests VALUES ('anna')" >/dev/null
check "the replica has what is written" eventually 10 rows_are 1 anna
check_fails "and takes no writes" 'cannot execute INSERT in a read-only transaction' sql 1 "INSERT INTO guests VALUES ('nobody')"
check_fails "nobody gets in without the password" 'password authentication failed' \
    kn exec postgresql-1 -- sh -c 'PGPASSWORD=guess pg psql -h postgresql-0.postgresql -c "SELECT 1"'
check_output "Redis takes a value" '^OK$' redis 0 set greeting hello
check_output "its replica has it" '^hello$' eventually_output 10 '^hello$' redis 1 get greeting

kn delete pod postgresql-0 redis-0 --timeout=60s >/dev/null
check "a pod that was killed comes back" eventually 60 invite bert
check "with its data, and its replica follows it again" eventually 30 rows_are 1 "anna bert"
check_output "so does Redis'" '^hello$' eventually_output 30 '^hello$' redis 0 get greeting

lost=$(node_of postgresql-0)
deploy/host-stop --power-off "$lost"
check_equal "the node is gone, the replica answers" "anna bert" "$(rows 1)"
deploy/host-start "$lost"
lost=
check "the node is back, and the database takes writes" eventually 60 invite carl
check "which the replica has, with all before" eventually 40 rows_are 1 "anna bert carl"

kn run speaker --image="$BUSYBOX" --restart=Never -- echo "the moon is full" >/dev/null
said() { kn exec logs-0 -- sh -c "cat /data/${NS}_speaker_*.log"; }
check_output "what a pod said can be read when it has ended" 'the moon is full' eventually_output 30 'the moon is full' said
finish
