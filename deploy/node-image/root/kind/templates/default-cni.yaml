# Skiff's pod network, under the name that kind's has. kind applies it unless disableDefaultCNI is set.
apiVersion: v1
kind: ServiceAccount
metadata: {name: kindnet, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kindnet}
rules:
  - {apiGroups: [""], resources: [nodes, pods, namespaces], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [get, list, watch]}
  - {apiGroups: [networking.skiff.dev], resources: [pods], verbs: [list, watch]}
  - {nonResourceURLs: [/flow/v1/traces], verbs: [post]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kindnet}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kindnet}
subjects: [{kind: ServiceAccount, name: kindnet, namespace: kube-system}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kindnet
  namespace: kube-system
  labels: {app: kindnet, k8s-app: kindnet, tier: node}
spec:
  selector:
    matchLabels: {app: kindnet}
  template:
    metadata:
      labels: {app: kindnet, k8s-app: kindnet, tier: node}
    spec:
      serviceAccountName: kindnet
      priorityClassName: system-node-critical
      hostNetwork: true
      nodeSelector: {kubernetes.io/os: linux}
      tolerations: [{operator: Exists}]
      volumes:
        - {name: programs, hostPath: {path: /usr}}
        - {name: cni-cfg, hostPath: {path: /etc/cni/net.d}}
        - {name: cni-bin, hostPath: {path: /opt/cni/bin}}
        - {name: cni-data, hostPath: {path: /var/lib/cni, type: DirectoryOrCreate}}
      containers:
        - name: kindnet-cni
          image: skiff.local/node-programs:1 # whose entrypoint is kube-proxy
          imagePullPolicy: IfNotPresent
          securityContext: {privileged: true}
          resources: {requests: {cpu: 20m}}
          env:
            - {name: SKIFF_PROXY_ONLY, value: pod-network}
            - {name: SKIFF_PROXY_FLOW, value: "true"}
            - {name: SKIFF_PROXY_CLUSTER_CIDR, value: "${POD_SUBNET}"}
            - {name: SKIFF_PROXY_HOSTNAME_OVERRIDE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: KUBERNETES_SERVICE_HOST, value: "${API_HOST}"}
            - {name: KUBERNETES_SERVICE_PORT, value: "${API_PORT}"}
            # For scripts that set the image to kind's own.
            - {name: POD_SUBNET, value: "${POD_SUBNET}"}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          volumeMounts:
            - {name: programs, mountPath: /node/usr, readOnly: true}
            - {name: cni-cfg, mountPath: /etc/cni/net.d}
            - {name: cni-bin, mountPath: /opt/cni/bin, readOnly: true}
            - {name: cni-data, mountPath: /var/lib/cni}
