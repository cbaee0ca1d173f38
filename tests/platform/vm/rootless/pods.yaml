# What tests/platform/vm/rootless.sh runs in each cluster. With two nodes, web and client are on different ones.
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
  tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
  securityContext: {runAsUser: 65534, runAsGroup: 65534, fsGroup: 2000, seccompProfile: {type: RuntimeDefault}}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data}}
    - {name: page, configMap: {name: page}}
    - {name: memory, emptyDir: {medium: Memory}}
  containers:
    - name: guaranteed
      image: skiff.local/busybox:1
      command: [sh, -c, 'trap "echo SIGTERM >>/data/signals; exit" TERM; id | tee /memory/id && httpd -f -p 80 -h /www & wait']
      ports: [{containerPort: 80, hostPort: 8081}]
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      resources: {limits: {cpu: 500m, memory: 64Mi}}
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: memory, mountPath: /memory}
        - {name: page, mountPath: /www/index.html, subPath: index.html}
---
apiVersion: v1
kind: Pod
metadata: {name: client, labels: {app: client}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - {name: best-effort, image: "skiff.local/busybox:1", command: [sleep, "9999"], securityContext: {privileged: true}}
---
apiVersion: v1
kind: Pod
metadata: {name: greedy}
spec:
  restartPolicy: Never
  hostNetwork: true
  hostPID: true
  containers:
    - name: burstable
      image: skiff.local/busybox:1
      command: [dd, if=/dev/zero, of=/dev/null, bs=100M, count=1]
      resources: {limits: {memory: 32Mi}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: page}
data: {index.html: "hello\n"}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, nodePort: 30080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx
  rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]
