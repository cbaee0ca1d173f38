# An owner reference may give the kind in lower case. One with a version that is not served keeps its object for ever.
nodes: 0
steps:
- {create: {kind: ConfigMap, metadata: {name: o}}}
- {create: [{kind: ConfigMap, metadata: {name: lower, ownerReferences: [{apiVersion: v1, kind: configmap, name: o,
              uid: $UID(ConfigMap/o)}]}}, {kind: ConfigMap, metadata: {name: old, ownerReferences: [{apiVersion: v1beta1,
              kind: ConfigMap, name: o, uid: $UID(ConfigMap/o)}]}}]}
- {delete: ConfigMap/o}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ConfigMap/o": {"createdInStep": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "ConfigMap/lower": {"createdInStep": 2, "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.kind": "configmap", "metadata.ownerReferences.0.name": "o", "metadata.ownerReferences.0.uid": "<uid of o>"}
  "ConfigMap/old": {"createdInStep": 2, "metadata.ownerReferences.0.apiVersion": "v1beta1", "metadata.ownerReferences.0.kind": "ConfigMap", "metadata.ownerReferences.0.name": "o", "metadata.ownerReferences.0.uid": "<uid of o>"}
  "Step": {"result.1": "ok"}
- step: 3
  "ConfigMap/lower": null
  "ConfigMap/o": null
  "Step": {"result.1": null}
