# Files, and a copy of them each night; the last seven are kept.
#
#   kubectl apply -f deploy/examples/backup.yaml
#   kubectl create job backup-now --from=cronjob/backup       one at once
#   kubectl create job restore-now --from=cronjob/restore     the newest copy comes back; what was made since stays
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: files}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 100Mi}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 500Mi}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup}
spec:
  schedule: "30 2 * * *"
  timeZone: Europe/Rome
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600 # a night that was missed is made up for within the hour
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        spec:
          restartPolicy: Never
          containers:
          - name: backup
            image: skiff.local/busybox:1
            command:
            - sh
            - -ec
            - |
              name=$(date -u +%Y-%m-%dT%H%M%S).tar.gz
              tar -czf /backups/unfinished -C /files .
              mv /backups/unfinished "/backups/$name" # whole, or not there
              ls /backups/*.tar.gz | sort -r | tail -n +8 | xargs -r rm
              echo "$name: $(tar -tzf "/backups/$name" | grep -vc '/$') files"
            volumeMounts:
            - {name: files, mountPath: /files, readOnly: true}
            - {name: backups, mountPath: /backups}
          volumes:
          - {name: files, persistentVolumeClaim: {claimName: files}}
          - {name: backups, persistentVolumeClaim: {claimName: backups}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: restore}
spec:
  schedule: "@yearly"
  suspend: true # by hand only
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          - name: restore
            image: skiff.local/busybox:1
            command: [sh, -ec, 'tar -xzvf "$(ls /backups/*.tar.gz | sort | tail -n 1)" -C /files']
            volumeMounts:
            - {name: files, mountPath: /files}
            - {name: backups, mountPath: /backups, readOnly: true}
          volumes:
          - {name: files, persistentVolumeClaim: {claimName: files}}
          - {name: backups, persistentVolumeClaim: {claimName: backups}}
