# A user's application, installed before the upgrade. It uses only kinds that every release has controllers for.
apiVersion: v1
kind: ConfigMap
metadata: {name: shop}
data: {greeting: "Grüß Gott"}
---
apiVersion: v1
kind: Secret
metadata: {name: shop}
data: {password: c3dvcmRmaXNo}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: shop
        image: shop:1
        ports: [{name: http, containerPort: 8080}]
        resources: {requests: {cpu: 10m}}
        volumeMounts:
        - {name: settings, mountPath: /etc/greeting, subPath: greeting}
        - {name: secret, mountPath: /secret}
      volumes:
      - {name: settings, configMap: {name: shop}}
      - {name: secret, secret: {secretName: shop}}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec:
  selector: {app: shop}
  ports: [{port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ledger}
spec:
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: ledger
        image: skiff.local/busybox:1
        command: [sleep, "100000"]
        volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: ledger}}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: ledger}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Mi}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: orders.shop.example.com}
spec:
  group: shop.example.com
  scope: Namespaced
  names: {plural: orders, kind: Order}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              item: {type: string}
              count: {type: integer}
