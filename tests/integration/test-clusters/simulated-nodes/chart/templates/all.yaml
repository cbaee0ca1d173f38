# What charts commonly wait for: claims, a load balancer, a Secret that a hook would generate, and a test.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers: [{name: app, image: shop, envFrom: [{secretRef: {name: generated}}]}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: unused}
spec: {accessModes: [ReadWriteMany], volumeMode: Block, resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {type: LoadBalancer, selector: {app: shop}, ports: [{port: 443}]}
---
apiVersion: v1
kind: Pod
metadata: {name: check, annotations: {helm.sh/hook: "pre-install,test"}}
spec: {restartPolicy: Never, containers: [{name: app, image: check}]}
