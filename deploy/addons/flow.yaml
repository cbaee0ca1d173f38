# The rights that the flow collector and those who talk to it need. The collector itself is a
# service on each control plane machine, not a pod.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: system:flow:collector
rules:
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  - apiGroups: [""]
    resources: [endpoints]
    resourceNames: [kubernetes]
    verbs: [get]
  - nonResourceURLs: [/flow/v1/relay]
    verbs: [post]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: system:flow:collector
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:flow:collector"}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: User, name: "system:flow"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: system:flow:reporter
rules:
  - nonResourceURLs: [/flow/v1/traces]
    verbs: [post]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: system:flow:reporter
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:flow:reporter"}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: User, name: "system:kube-scheduler"}
  - {apiGroup: rbac.authorization.k8s.io, kind: User, name: "system:kube-controller-manager"}
  - {apiGroup: rbac.authorization.k8s.io, kind: User, name: "system:kube-proxy"}
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:nodes"}
  - {kind: ServiceAccount, namespace: ingress-nginx, name: ingress-nginx}
  - {kind: ServiceAccount, namespace: kube-system, name: coredns}
  - {kind: ServiceAccount, namespace: kube-system, name: dns} # in clusters of earlier releases
---
# Everybody may ask. The collector answers with what the user's other rights allow.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: system:flow:viewer
rules:
  - nonResourceURLs: [/flow/v1/tree, /flow/v1/steps, /flow/v1/components]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: system:flow:viewer
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:flow:viewer"}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated"}
