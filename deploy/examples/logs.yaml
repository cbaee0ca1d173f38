# What all containers of the cluster say, in one place: a collector on each node reads their logs and sends them to a store, which keeps a file
# for each pod.
#
#   skiff example logs
#   kubectl exec logs-0 -- ls /data
apiVersion: v1
kind: ConfigMap
metadata: {name: logs}
data:
  collector: | # where it stopped, and what the store has not taken yet, are on the node's disk
    global(workDirectory="/state" maxMessageSize="64k")
    module(load="imfile")
    input(type="imfile" file="/var/log/pods/*/*/*.log" tag="pod" addMetadata="on" ruleset="send")
    template(name="line" type="string" string="%$.pod% %msg%\n")
    ruleset(name="send") {
        set $.pod = field($!metadata!filename, "/", 5); # /var/log/pods/NAMESPACE_POD_UID/CONTAINER/0.log
        action(type="omfwd" target="logs" port="5140" protocol="tcp" template="line" action.resumeRetryCount="-1"
            queue.type="LinkedList" queue.filename="unsent" queue.saveOnShutdown="on")
    }
  store: | # a line's first word names its file
    global(maxMessageSize="64k")
    module(load="imptcp")
    input(type="imptcp" port="5140" ruleset="keep")
    template(name="file" type="string" string="/data/%rawmsg:F,32:1:secpath-replace%.log")
    template(name="line" type="string" string="%rawmsg%\n")
    ruleset(name="keep") { action(type="omfile" dynaFile="file" template="line") }
---
apiVersion: v1
kind: Service
metadata: {name: logs}
spec:
  selector: {app: logs}
  ports: [{name: lines, port: 5140}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: logs}
spec:
  serviceName: logs
  selector: {matchLabels: {app: logs}}
  template:
    metadata: {labels: {app: logs}}
    spec:
      securityContext: {runAsUser: 1000, fsGroup: 1000}
      containers:
      - name: store
        image: skiff.local/logs:1
        command: [rsyslogd, -n, -i, NONE, -f, /settings/store]
        readinessProbe: {tcpSocket: {port: 5140}, periodSeconds: 2}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: settings, mountPath: /settings}
      volumes:
      - {name: settings, configMap: {name: logs}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: log-collector}
spec:
  selector: {matchLabels: {app: log-collector}}
  template:
    metadata: {labels: {app: log-collector}}
    spec:
      tolerations: [{operator: Exists}] # nodes that others avoid have logs, too
      containers:
      - name: collector
        image: skiff.local/logs:1
        command: [rsyslogd, -n, -i, NONE, -f, /settings/collector]
        volumeMounts:
        - {name: pods, mountPath: /var/log/pods, readOnly: true}
        - {name: state, mountPath: /state}
        - {name: settings, mountPath: /settings}
      volumes:
      - {name: pods, hostPath: {path: /var/log/pods}}
      - {name: state, hostPath: {path: /var/lib/log-collector, type: DirectoryOrCreate}}
      - {name: settings, configMap: {name: logs}}
