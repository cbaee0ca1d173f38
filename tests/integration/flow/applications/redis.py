"""Redis and its clients."""
from programs import *

case("redis-gained-password", "Redis was given a password that the client lacks", "NOAUTH|Authentication required|requirepass",
     *redis('--requirepass "$REDIS_PASSWORD"'), secret(REDIS_PASSWORD="example"), workload(every(f"{CLI} incr visits"), REDIS),
     then=[*up("redis", "web"), "sleep 8", "set env deployment/redis --from=secret/private", *up("redis")])
case("redis-full", "Redis is at its maxmemory and evicts nothing", "maxmemory|OOM command", *redis("--maxmemory 2mb"),
     workload(every(f"yes | head -c 400000 | {CLI} -x rpush mails"), REDIS), then=up("redis", "web"))
case("redis-writes-to-replica", "the Service was switched to the replica", "READONLY|read.only replica", redis(name="primary")[0], service("primary", "port: 6379"),
     redis("--replicaof primary 6379", name="follower")[0], service("redis", "port: 6379", app="primary"), workload(every(f"{CLI} set session 1"), REDIS),
     then=[*up("primary", "follower", "web"), "sleep 8", "set selector service/redis app=follower"])
case("redis-damaged-journal", "the backend's append-only file is damaged", "Bad file format|redis-check-aof",
     *redis("--appendonly yes --dir /data", mount("/data"), pod=SCRATCH, init=[container("echo rubbish >/data/appendonly.aof", mount("/data"), "restore")]),
     *node(ticks("require('net').connect(6379, env.CACHE_HOST).on('error', console.error).end()"), env(CACHE_HOST="redis")))
case("redis-cannot-save", "Redis cannot write its snapshot and so refuses writes", "MISCONF|Failed opening the temp RDB|Permission denied",
     *redis("--save 5 1", "securityContext: {runAsUser: 999}"), workload(every(f"{CLI} incr visits"), REDIS), then=up("redis", "web"), ask="deployment/redis", hint=True)
case("redis-no-slots", "cluster mode is on, but no cluster was formed", "CLUSTERDOWN|slot not served|cluster-enabled",
     *redis("--cluster-enabled yes", kind="StatefulSet"),
     workload(every(f"{CLI} -c get cart"), REDIS), then=up("sts/redis"))
case("redis-acl-prefix", "the user's ACL covers another key prefix", "NOPERM|no permissions", *redis("--user shop on '>example' '~shop:*' +@all"),
     thing("batch/v1", "CronJob", "task", spec={"schedule": "0 3 1 1 *", "jobTemplate": {
         "spec": job(f"{CLI} -e --user shop -a example del cache:prices", REDIS, spec="backoffLimit: 1")["spec"]}}),
     then=[*up("redis"), "sleep 4", "create job task-1 --from=cronjob/task"], ask="cronjob/task")
case("redis-replica-unsynced", "the replica has a wrong masterauth and gets no data", "WRONGPASS|masterauth|Unable to AUTH", *redis("--requirepass example"),
     *redis("--replicaof redis 6379 --masterauth former", name="follower"), then=up("redis", "follower"), ask="deployment/follower", hint=True)
case("redis-shared-key-type", "another program keeps a string under the queue's key", "WRONGTYPE|wrong kind", *redis(),
     workload(every(f"{CLI} set jobs 12"), REDIS, name="stats"), workload(every(f"{CLI} lpush $QUEUE mail"), f"{REDIS}, {env(QUEUE='jobs')}"), then=CACHE)
case("redis-group-never-made", "the stream's consumer group was never created", "NOGROUP|consumer group", *redis(),
     workload(every(f"{CLI} xreadgroup group billing $HOSTNAME streams orders '>'"), REDIS), then=CACHE)

case("redis-hardened-cache", "a locked-down cache evicts keys and warns at its start", HEALTHY,
     *redis("--save '' --maxmemory 2mb --maxmemory-policy allkeys-lru", "securityContext: {runAsUser: 999, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}"),
     workload(every(f"yes | head -c 150000 | {CLI} -x set page$RANDOM"), REDIS), then=up("redis"), ask="deployment/redis,")
case("redis-resynced", "the replica lost its primary for a while and has caught up", HEALTHY, *redis(), *redis("--replicaof redis 6379", name="follower"),
     then=[*up("redis", "follower"), "scale deployment/redis --replicas=0", "sleep 10", "scale deployment/redis --replicas=1", *up("redis")], ask="deployment/follower,")
case("redis-script-reload", "NOSCRIPT is answered by sending the script", HEALTHY, *redis(),
     workload(every(f"{CLI} evalsha {'a' * 40} 0; {CLI} eval \"return 'lock renewed'\" 0"), REDIS, init=awaits("redis", 6379)), then=CACHE)
