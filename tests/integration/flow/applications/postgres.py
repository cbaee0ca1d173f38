"""PostgreSQL and its clients."""
from programs import *

case("pg-rotated-password", "the Secret was changed, but the database keeps its first password", "password authentication failed|[Oo]ld password|Secret private.*changed",
     secret(POSTGRES_PASSWORD="first-one", PGPASSWORD="first-one"), claim(), *postgres(text=FROM_SECRET, pod=CLAIMED, spec="strategy: {type: Recreate}"),
     workload(every(f"{PSQL} -U postgres -c 'select 1'"), f"image: 'postgres:1', {FROM_SECRET}"),
     then=[*up("db"), patch("secret/private", "stringData: {POSTGRES_PASSWORD: second-one, PGPASSWORD: second-one}"), *restart("db"), *restart()])
case("pg-public-schema", "the migration's role may not create tables in public", "permission denied for schema", *postgres("create user shop password 'example'"),
     job(f"{PSQL} -c 'drop table if exists tmp' -c 'create table orders (id int)'", login("shop"), spec="backoffLimit: 1", init=awaits("db", 5432)),
     ask="job/task", then=up("db"))
case("pg-slots-taken", "another client's idle pool takes all connections", "connection slots|too many clients|max_connections",
     *postgres("create user shop password 'example'", "-c max_connections=6"),
     workload(f"for i in 1 2 3; do sleep 9999 | {PSQL} & done; wait", login("shop"), name="reports", init=awaits("db", 5432)),
     workload("sleep 12; " + every(f"{PSQL} -c 'select 1'"), login("shop"), init=awaits("db", 5432)), then=up("db", "web"))
case("pg-hba-subnet", "pg_hba.conf admits only Docker's subnet, as only the server logs", "pg_hba",
     *postgres(before="echo 'host all all 172.17.0.0/16 scram-sha-256' >$PGDATA/pg_hba.conf"),
     workload(f"until {PSQL} -c 'select 1' 2>/dev/null; do echo 'Postgres is unavailable - sleeping'; sleep 4; done; {SERVE}", f"{login()}, {READY}"), then=up("db"))
case("pg-major-upgrade", "the data directory is of PostgreSQL 13", "incompatible with server|version 13", claim(),
     *postgres(pod=CLAIMED, kind="StatefulSet", init=[container("mkdir -pm 700 /data/files; cd /data/files; echo 13 >PG_VERSION; touch postgresql.conf",
                                                                mount("/data") + ", securityContext: {runAsUser: 1000}", "restore")]), ask="sts/db")
case("pg-lost-tables", "the data were in an emptyDir and went with the pod", 'orders" does not exist|emptyDir', *postgres(),
     job(f"{PSQL} -c 'create table orders (id int)'", login(), init=awaits("db", 5432)), workload(every(f"{PSQL} -c 'select count(*) from orders'"), login()),
     then=["wait job/task --for=condition=Complete --timeout=240s", "sleep 8", *restart("db")], ask="")
case("pg-database-case", "the unquoted database name was folded to lower case", 'ShopDB" does not exist', *postgres("create database ShopDB"),
     workload(f"cat /app/.env; {PSQL} -c 'select 1' && {IDLE}", login(PGDATABASE="ShopDB"), init=awaits("db", 5432)), then=up("db"))
case("pg-ssl-required", "the ConfigMap now requires SSL, which the server lacks", "does not support SSL|PGSSLMODE|sslmode", *postgres(),
     settings({"PGSSLMODE": "prefer"}),
     workload(every(f"{PSQL} -c 'select 1'"), f"{login()}, {FROM_SETTINGS}"), then=[*up("db", "web"), patch("configmap/settings", "data: {PGSSLMODE: require}"),
     *restart()])
case("pg-expired-role", "the role's password has expired, as only the server logs", "expired", *postgres("create user shop password 'example' valid until '2024-01-01'"),
     workload(every(f"{PSQL} -c 'select 1'"), login("shop")), then=up("db"))
case("pg-open-transaction", "the migration waits silently for another session's lock", "AccessExclusiveLock|holding the lock|idle in transaction",
     *postgres("create table orders (id int)", "-c log_lock_waits=on"),
     workload(f"(echo 'begin; select count(*) from orders;'; sleep 9999) | {PSQL}", login(), name="reports", init=awaits("db", 5432)),
     job(f"sleep 12; echo applying 0007; {PSQL} -c 'alter table orders add note text'", login(), init=awaits("db", 5432)), then=up("db", "reports"), ask="job/task", hint=True)
case("pg-as-root", "the database refuses to run as root", "cannot be run as root|unprivileged", *postgres(user=0),
     workload(every(f"{PSQL} -c 'select 1'"), login(PGHOST="db")))
case("pg-renamed-column", "a migration renamed a column that the client reads; only the server says so", 'total" does not exist',
     *postgres("create table orders (total int)"),
     workload(every(f"{PSQL} -c 'select count(total) from orders' 2>/dev/null || echo 'ERROR could not build the report'"), login()),
     then=[*up("db", "web"), "sleep 8", "exec deployment/db -- /app/bin/psql -h /tmp -U postgres -c 'alter table orders rename total to amount'"], ask="")
case("pg-sequence-spent", "the id's sequence is at its maximum", "maximum value of sequence", *postgres("create table events (id serial); select setval('events_id_seq', 2147483647)"),
     workload(every(f"{PSQL} -c 'insert into events default values'"), login(), init=awaits("db", 5432)), then=DB)
case("pg-extension-absent", "the server lacks the extension vector; the notice of a missing table is harmless", "vector", *postgres(),
     workload(init=[*awaits("db", 5432), container(f"{PSQL} -c 'drop table if exists embeddings' -c 'create extension vector'", login(), "migrate")]), then=up("db"))
case("pg-statement-limit", "statement_timeout is 30 ms, where seconds were meant", "statement.timeout", *postgres(flags="-c statement_timeout=30"),
     workload(every(f"{PSQL} -c 'select pg_sleep(0.3)' 2>/dev/null || echo 'report failed'"), login(), init=awaits("db", 5432)), then=DB)
case("pg-row-security", "row-level security has no policy for the role; the table that exists already is harmless", "row-level security",
     *postgres("create user shop password 'example'"),
     workload(f"{PSQL} -U postgres -c 'create table orders (id int); grant all on orders to shop; alter table orders enable row level security' -c 'create table orders (id int)'; " + every(f"{PSQL} -c 'insert into orders values (1)'"), login("shop"), init=awaits("db", 5432)), then=DB)

case("pg-duplicates", "a unique key drops repeated events, as designed", HEALTHY, *postgres("create table seen (id int primary key)"),
     workload(every(f'i=$((i+1)); {PSQL} -c "insert into seen values ($((i/2)))" 2>/dev/null || echo already processed'), login()), then=up("db"), ask="deployment/db,")
case("pg-probe-role", "pg_isready makes the server log FATAL at every probe", HEALTHY,
     *postgres(text=env(POSTGRES_PASSWORD="example") + ", " + probe("exec: {command: [/app/bin/pg_isready, -h, /tmp]}, failureThreshold: 40", "liveness")),
     workload(every(f"{PSQL} -c 'select 1'"), login()), then=up("db"), ask="deployment/db,deployment/web")
case("pg-schema-exists", "the start script's tables exist already, and it serves", HEALTHY, *postgres("create table orders (id int)"), service(),
     workload(f"{PSQL} -c 'create table orders (id int)'; {SERVE}", f"{login()}, {READY}", init=awaits("db", 5432)), then=up("db", "web"), ask="deployment/web,")
case("pg-crash-recovered", "the database recovered from an unclean stop", HEALTHY,
     *postgres(before="/app/bin/postgres -h '' -k /tmp & sleep 4; kill -QUIT $!; wait"), workload(every(f"{PSQL} -c 'select 1'"), login(), init=awaits("db", 5432)), then=DB, ask="deployment/db,")
case("pg-idle-reaped", "the server ends idle sessions with FATAL, and every query succeeds", HEALTHY, *postgres(flags="-c idle_session_timeout=2s"),
     workload(every(f"(echo 'select 1;'; sleep 4) | {PSQL}"), login(), init=awaits("db", 5432)), then=DB, ask="deployment/db,")
