# A queue of jobs, and workers that become more while there is much to do.
#
#   kubectl apply -f deploy/examples/queue-worker.yaml
#   kubectl exec deploy/queue -- queue add=500
#   kubectl get hpa worker --watch
apiVersion: v1
kind: ConfigMap
metadata: {name: queue}
data:
  queue: |
    #!/bin/sh
    # add=NUMBER, take, done=JOB; always tells how many jobs there are. Jobs are files: of several who take, one gets it.
    cd /jobs && mkdir -p waiting taken done
    ask=${QUERY_STRING:-$1} job=$(basename "${ask#*=}")
    [ -z "$REQUEST_METHOD" ] || printf '\n'
    case $ask in
    add=*) for i in $(seq "$job"); do mktemp waiting/XXXXXX >/dev/null; done ;;
    done=*) mv "taken/$job" done ;;
    take)
        find taken -type f -mmin +2 -exec mv {} waiting \; # their workers have died
        for job in $(ls waiting); do mv "waiting/$job" taken 2>/dev/null && touch "taken/$job" && echo "$job" && exit; done
        exit ;;
    esac
    for state in waiting taken done; do echo "$state $(ls $state | wc -l)"; done
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: queue}
spec:
  selector: {matchLabels: {app: queue}}
  template:
    metadata: {labels: {app: queue}}
    spec:
      containers:
      - name: queue
        image: skiff.local/busybox:1
        command: [httpd, -f, -p, "8080", -h, /www]
        readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2}
        resources: {requests: {cpu: 200m}} # or busy workers leave it no processor
        volumeMounts:
        - {name: program, mountPath: /www/cgi-bin}
        - {name: program, mountPath: /usr/bin/queue, subPath: queue}
        - {name: jobs, mountPath: /jobs}
      volumes:
      - {name: program, configMap: {name: queue, defaultMode: 0755}}
      - {name: jobs, emptyDir: {}}
---
apiVersion: v1
kind: Service
metadata: {name: queue}
spec:
  selector: {app: queue}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker}
spec:
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      containers:
      - name: worker
        image: skiff.local/busybox:1
        command:
        - sh
        - -c
        - |
          trap 'stop=1' TERM # ends when the job is done
          while [ -z "$stop" ]; do
              job=$(wget -qO- http://queue/cgi-bin/queue?take)
              [ -n "$job" ] || { sleep 1; continue; }
              head -c 1m /dev/urandom | bzip2 >/dev/null # the work
              until wget -qO- "http://queue/cgi-bin/queue?done=$job" >/dev/null || [ -n "$stop" ]; do sleep 1; done
          done
        resources: {requests: {cpu: 100m}, limits: {cpu: 200m}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: worker}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: worker}
  minReplicas: 1
  maxReplicas: 5
  metrics:
  - type: Resource
    resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}
  behavior:
    scaleDown: {stabilizationWindowSeconds: 30} # else 5 minutes
