# Created in a new namespace after each exchange.
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: quota}, spec: {hard: {services: "5"}}}
- {apiVersion: v1, kind: Service, metadata: {name: new}, spec: {selector: {app: new}, ports: [{port: 80, targetPort: 8080}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: new}, spec: {minAvailable: 1, selector: {matchLabels: {app: new}}}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: claim}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
- {apiVersion: example.com/v1, kind: Boat, metadata: {name: new}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: new}
  spec:
    selector: {matchLabels: {app: new}}
    template:
      metadata: {labels: {app: new}}
      spec:
        terminationGracePeriodSeconds: 0
        containers: [{name: c, image: "skiff.local/busybox:1", command: [httpd, -f, -p, "8080", -h, /etc]}]
- apiVersion: batch/v1
  kind: Job
  metadata: {name: job}
  spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: "skiff.local/busybox:1", command: [echo, done]}]}}}
