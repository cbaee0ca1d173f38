# kube-proxy, with the names that kubeadm gives it. tools/skiff/kubeadm/objects.c fills in the values.
apiVersion: v1
kind: ServiceAccount
metadata: {name: kube-proxy, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "kubeadm:node-proxier"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:node-proxier"}
subjects: [{kind: ServiceAccount, name: kube-proxy, namespace: kube-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "skiff:kube-proxy-flow"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:flow:reporter"}
subjects: [{kind: ServiceAccount, name: kube-proxy, namespace: kube-system}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kube-proxy
  namespace: kube-system
  labels: {app: kube-proxy}
data:
  config.conf: "${PROXY_CONFIG}"
  kubeconfig.conf: "${PROXY_KUBECONFIG}"
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-proxy
  namespace: kube-system
  labels: {k8s-app: kube-proxy}
spec:
  selector:
    matchLabels: {k8s-app: kube-proxy}
  template:
    metadata:
      labels: {k8s-app: kube-proxy}
    spec:
      serviceAccountName: kube-proxy
      priorityClassName: system-node-critical
      hostNetwork: true
      nodeSelector: {kubernetes.io/os: linux}
      tolerations: [{operator: Exists}]
      volumes:
        - {name: kube-proxy, configMap: {name: kube-proxy}}
        - {name: programs, hostPath: {path: /usr}}
      containers:
        - name: kube-proxy
          image: skiff.local/node-programs:1
          imagePullPolicy: IfNotPresent
          command: [/usr/local/bin/kube-proxy, --config=/var/lib/kube-proxy/config.conf, --hostname-override=$(NODE_NAME), "${VERSION_FLAG}"]
          args: "${PROXY_ARGUMENTS}"
          securityContext: {privileged: true}
          resources: {requests: {cpu: 20m}}
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: SKIFF_PROXY_ONLY, value: services}
            - {name: SKIFF_PROXY_FLOW, value: "true"}
          volumeMounts:
            - {name: kube-proxy, mountPath: /var/lib/kube-proxy}
            - {name: programs, mountPath: /node/usr, readOnly: true}
