# These must run through all exchanges without a restart. The "&&" is escaped in the revisions that Kubernetes compares byte by byte.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  strategy: {rollingUpdate: {maxUnavailable: 0}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: page, configMap: {name: page}}, {name: scratch, emptyDir: {}}]
      containers:
      - name: web
        image: skiff.local/busybox:1
        command: [sh, -c, "echo kept >/scratch/file && exec httpd -f -p 8080 -h /page"]
        volumeMounts: [{name: page, mountPath: /page}, {name: scratch, mountPath: /scratch}]
        readinessProbe: {httpGet: {port: 8080}, periodSeconds: 2, timeoutSeconds: 5}
---
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: ConfigMap, metadata: {name: page}, data: {index.html: "hello\n"}}
- {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: database}
  spec:
    selector: {matchLabels: {app: database}}
    template:
      metadata: {labels: {app: database}}
      spec: &sleeper
        terminationGracePeriodSeconds: 1
        containers: [{name: c, image: "skiff.local/busybox:1", command: [sh, -c, "true && exec sleep 9999"]}]
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: agent}
  spec:
    selector: {matchLabels: {app: agent}}
    template: {metadata: {labels: {app: agent}}, spec: *sleeper}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: boats.example.com}
  spec:
    group: example.com
    scope: Namespaced
    names: {plural: boats, kind: Boat}
    versions:
    - name: v1
      served: true
      storage: true
      additionalPrinterColumns: [{name: Oars, type: integer, jsonPath: .oars}]
      schema: {openAPIV3Schema: {type: object, properties: {oars: {type: integer, default: 2}}}}
