# Redis with a replica, each with a volume that has every write within a second.
#
#   skiff example redis
#   kubectl exec redis-0 -- redis-cli set greeting hello      takes writes; other pods reach it at redis-0.redis
#   kubectl exec redis-1 -- redis-cli get greeting            follows it
apiVersion: v1
kind: ConfigMap
metadata: {name: redis}
data:
  run: |
    #!/bin/sh
    umask 077
    printf 'requirepass %s\nmasterauth %s\n' "$REDISCLI_AUTH" "$REDISCLI_AUTH" >/tmp/redis.conf
    [ "$(hostname)" = redis-0 ] || echo replicaof redis-0.redis 6379 >>/tmp/redis.conf
    exec redis-server /tmp/redis.conf --dir /data --appendonly yes
---
apiVersion: v1
kind: Service
metadata: {name: redis}
spec:
  clusterIP: None
  selector: {app: redis}
  ports: [{name: redis, port: 6379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis}
spec:
  serviceName: redis
  replicas: 2
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      securityContext: {runAsUser: 1000, fsGroup: 1000}
      containers:
      - name: redis
        image: skiff.local/redis:1
        command: [/program/run]
        env:
        - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: redis, key: password}}} # redis-cli reads it, too
        readinessProbe: {exec: {command: [redis-cli, ping]}, periodSeconds: 2}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: program, mountPath: /program}
      volumes:
      - {name: program, configMap: {name: redis, defaultMode: 0755}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
