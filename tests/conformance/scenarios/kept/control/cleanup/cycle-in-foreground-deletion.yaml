# Two objects that block each other are both deleted.
nodes: 0
steps:
- {create: {kind: ConfigMap, metadata: {name: a}}}
- {create: {kind: ConfigMap, metadata: {name: b, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: a, uid: $UID(ConfigMap/a),
            blockOwnerDeletion: true}]}}}
- {patch: ConfigMap/a, with: {metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: b, uid: $UID(ConfigMap/b),
            blockOwnerDeletion: true}]}}}
- {delete: ConfigMap/a, policy: Foreground}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ConfigMap/a": {"createdInStep": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "ConfigMap/b": {"createdInStep": 2, "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.kind": "ConfigMap", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>"}
- step: 3
  "ConfigMap/a": {"metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.kind": "ConfigMap", "metadata.ownerReferences.0.name": "b", "metadata.ownerReferences.0.uid": "<uid of b>"}
- step: 4
  "ConfigMap/a": null
  "ConfigMap/b": null
