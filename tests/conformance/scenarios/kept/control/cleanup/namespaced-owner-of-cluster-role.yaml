# A cluster-scoped object with namespaced owners stays, and gets an Event for the one that exists. A namespaced object
# with the same missing owner is deleted.
nodes: 0
steps:
- {create: {kind: ConfigMap, metadata: {name: o}}}
- {create: {kind: ClusterRole, metadata: {name: $ID, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: x,
            uid: $ID-1}, {apiVersion: v1, kind: ConfigMap, name: o, uid: $UID(ConfigMap/o)}]}}}
- {create: {kind: ConfigMap, metadata: {name: d, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: x, uid: $ID-1}]}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ConfigMap/o": {"createdInStep": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "ClusterRole/$ID": {"createdInStep": 2, "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.kind": "ConfigMap", "metadata.ownerReferences.0.name": "x", "metadata.ownerReferences.0.uid": "$ID-1", "metadata.ownerReferences.1.apiVersion": "v1", "metadata.ownerReferences.1.kind": "ConfigMap", "metadata.ownerReferences.1.name": "o", "metadata.ownerReferences.1.uid": "<uid of o>"}
  "Events/$ID": {"ClusterRole.OwnerRefInvalidNamespace": "Warning"}
- step: 3
