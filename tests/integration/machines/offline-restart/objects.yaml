apiVersion: v1
kind: Secret
metadata: {name: from-env}
stringData: {VALUE: from-env}
---
apiVersion: v1
kind: Secret
metadata: {name: from-file}
stringData: {VALUE: from-file}
---
apiVersion: v1
kind: Secret
metadata: {name: never-saved}
stringData: {VALUE: never-saved}
---
apiVersion: v1
kind: Secret
metadata: {name: of-stranger}
stringData: {VALUE: of-stranger}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: from-map}
data: {VALUE: from-map}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, type: NodePort, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}
---
apiVersion: v1
kind: Service
metadata: {name: members}
spec: {selector: {app: web}, clusterIP: None}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec:
  podSelector: {matchLabels: {app: web}}
  ingress:
    - from: [{podSelector: {matchLabels: {app: client}}}, {ipBlock: {cidr: 198.51.100.0/24}}]
    - from: [{namespaceSelector: {}, podSelector: {matchLabels: {app.kubernetes.io/name: ingress-nginx, app.kubernetes.io/component: controller}}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: client}
spec:
  podSelector: {matchLabels: {app: client}}
  egress:
    - to: [{podSelector: {matchLabels: {app: web}}}]
    - to: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  nodeSelector: {kubernetes.io/hostname: site}
  terminationGracePeriodSeconds: 1
  hostname: web
  subdomain: members
  initContainers: [{name: init, image: "skiff.local/busybox:1", command: ["true"]}]
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data}}
    - {name: secret, secret: {secretName: from-file}}
    - {name: map, configMap: {name: from-map}}
    - {name: absent, configMap: {name: absent, optional: true}}
  containers:
    - name: main
      image: skiff.local/busybox:1
      command: [sh, -c, 'echo start >>/data/starts; echo site $VALUE `cat /secret/VALUE` `cat /map/VALUE` `cat /data/starts` >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']
      envFrom: [{secretRef: {name: from-env}}]
      readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2, timeoutSeconds: 10}
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: secret, mountPath: /secret}
        - {name: map, mountPath: /map}
        - {name: absent, mountPath: /absent}
---
apiVersion: v1
kind: Pod
metadata: {name: web-elsewhere, labels: {app: web}}
spec:
  nodeSelector: {kubernetes.io/hostname: one}
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: skiff.local/busybox:1
      command: [sh, -c, 'echo one >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
apiVersion: v1
kind: Pod
metadata: {name: client, labels: {app: client}}
spec:
  nodeSelector: {kubernetes.io/hostname: site}
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: skiff.local/busybox:1
      command: [sh, -c, 'exec sleep 3600']
---
apiVersion: v1
kind: Pod
metadata: {name: stranger}
spec:
  nodeSelector: {kubernetes.io/hostname: site}
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: skiff.local/busybox:1
      command: [sh, -c, 'exec sleep 3600']
      envFrom: [{secretRef: {name: of-stranger}}]
---
apiVersion: v1
kind: Pod
metadata: {name: once}
spec:
  nodeSelector: {kubernetes.io/hostname: site}
  terminationGracePeriodSeconds: 1
  restartPolicy: OnFailure
  containers:
    - name: main
      image: skiff.local/busybox:1
      command: [sh, -c, 'exec sleep 3600']
---
apiVersion: v1
kind: Pod
metadata: {name: excluded, annotations: {skiff.dev/offline-restart: "false"}}
spec:
  nodeSelector: {kubernetes.io/hostname: site}
  terminationGracePeriodSeconds: 1
  volumes: [{name: scratch, emptyDir: {}}]
  containers:
    - name: main
      image: skiff.local/busybox:1
      command: [sh, -c, 'echo start >>/scratch/starts; exec sleep 3600']
      envFrom: [{secretRef: {name: never-saved}}]
      volumeMounts: [{name: scratch, mountPath: /scratch}]
