# PostgreSQL with a replica that follows it, each on a node and a volume of its own.
#
#   skiff example postgresql
#   kubectl exec -it postgresql-0 -- pg psql            takes writes; other pods reach it at postgresql-0.postgresql
#   kubectl exec -it postgresql-1 -- pg psql            answers queries, also while the other's node is down
#   kubectl get secret postgresql -o jsonpath='{.data.password}' | base64 -d
apiVersion: v1
kind: ConfigMap
metadata: {name: postgresql}
data:
  pg: |
    #!/bin/sh
    # pg: the server. pg PROGRAM...: one of its other programs, beside it.
    set -eu
    export PATH="$(echo /usr/lib/postgresql/*/bin):$PATH" PGDATA=/data/files PGHOST=/tmp PGUSER=postgres
    [ $# -eq 0 ] || exec "$@"
    new=$PGDATA.new pod=$(hostname)
    if [ ! -d "$PGDATA" ]; then # what was made half-way does not count
        rm -rf "$new"
        if [ "$pod" = postgresql-0 ]; then
            (umask 077; echo "$PGPASSWORD" >/tmp/password)
            initdb -D "$new" -U postgres --pwfile=/tmp/password --auth-local=trust --auth-host=scram-sha-256 -E UTF8 --locale=C
            rm /tmp/password
            echo 'host all,replication all all scram-sha-256' >>"$new/pg_hba.conf"
        else
            pg_basebackup -D "$new" --write-recovery-conf --dbname="host=postgresql-0.postgresql application_name=$pod"
        fi
        mv "$new" "$PGDATA"
    fi
    exec postgres -c listen_addresses='*' -c unix_socket_directories=/tmp -c jit=off -c wal_keep_size=256MB
---
apiVersion: v1
kind: Service
metadata: {name: postgresql}
spec:
  clusterIP: None
  selector: {app: postgresql}
  ports: [{name: postgresql, port: 5432}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: postgresql}
spec:
  serviceName: postgresql
  replicas: 2
  selector: {matchLabels: {app: postgresql}}
  template:
    metadata: {labels: {app: postgresql}}
    spec:
      securityContext: {runAsUser: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch} # PostgreSQL wants its files for itself
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: postgresql}}}
      containers:
      - name: postgresql
        image: skiff.local/postgresql:1
        command: [pg]
        env:
        - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: postgresql, key: password}}}
        readinessProbe: {exec: {command: [pg, pg_isready, -q]}, periodSeconds: 2}
        lifecycle: {preStop: {exec: {command: [pg, pg_ctl, stop, -m, fast]}}} # clients are not waited for
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: program, mountPath: /usr/bin/pg, subPath: pg}
      volumes:
      - {name: program, configMap: {name: postgresql, defaultMode: 0755}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
