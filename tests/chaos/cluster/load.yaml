# The applications beside the PostgreSQL example. Their pods leave an unreachable node after 5 seconds instead of 300.
apiVersion: v1
kind: Namespace
metadata: {name: ledger}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {greeting: hello}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  revisionHistoryLimit: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}, annotations: {version: "0"}}
    spec:
      terminationGracePeriodSeconds: 1
      tolerations:
      - {key: node.kubernetes.io/unreachable, effect: NoExecute, operator: Exists, tolerationSeconds: 5}
      - {key: node.kubernetes.io/not-ready, effect: NoExecute, operator: Exists, tolerationSeconds: 5}
      containers:
      - name: web
        image: skiff.local/busybox:1
        command: [httpd, -f, -p, "8080", -h, /www]
        readinessProbe: {httpGet: {path: /greeting, port: 8080}, periodSeconds: 2, timeoutSeconds: 5}
        volumeMounts: [{name: www, mountPath: /www}]
      volumes:
      - name: www
        projected:
          sources:
          - configMap: {name: web}
          - downwardAPI: {items: [{path: version, fieldRef: {fieldPath: "metadata.annotations['version']"}}]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, targetPort: 8080, nodePort: 30100}]}
---
apiVersion: v1
kind: Service
metadata: {name: primary}
spec: {type: NodePort, selector: {statefulset.kubernetes.io/pod-name: postgresql-0}, ports: [{port: 5432, nodePort: 30101}]}
---
apiVersion: v1
kind: Service
metadata: {name: replica}
spec: {type: NodePort, selector: {statefulset.kubernetes.io/pod-name: postgresql-1}, ports: [{port: 5432, nodePort: 30102}]}
---
# Its pods have no volumes, so they can move between nodes, and they ignore SIGTERM, so they are slow to stop.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: member}
spec:
  serviceName: member
  replicas: 3
  podManagementPolicy: Parallel
  revisionHistoryLimit: 2
  selector: {matchLabels: {app: member}}
  template:
    metadata: {labels: {app: member}}
    spec:
      terminationGracePeriodSeconds: 3
      tolerations:
      - {key: node.kubernetes.io/unreachable, effect: NoExecute, operator: Exists, tolerationSeconds: 5}
      - {key: node.kubernetes.io/not-ready, effect: NoExecute, operator: Exists, tolerationSeconds: 5}
      containers:
      - name: member
        image: skiff.local/busybox:1
        command: [sleep, "1000000"]
        env:
        - {name: CHAOS_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: CHAOS_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: edge}
spec:
  selector: {matchLabels: {app: edge}}
  template:
    metadata: {labels: {app: edge}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: edge
        image: skiff.local/busybox:1
        command: [httpd, -f, -p, "8080", -h, /www]
        ports: [{containerPort: 8080, hostPort: 8100}]
        volumeMounts: [{name: www, mountPath: /www}]
      volumes: [{name: www, configMap: {name: web}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec:
  podSelector: {matchLabels: {app: web}}
  ingress: [{ports: [{port: 8080}]}]
