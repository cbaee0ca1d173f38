# All references to a UID are removed if one of them is wrong, and one that blocks is enough to block.
nodes: 0
steps:
- {create: {kind: ConfigMap, metadata: {name: o}}}
- {create: [{kind: ConfigMap, metadata: {name: wrong, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: other,
              uid: $UID(ConfigMap/o)}, {apiVersion: v1, kind: ConfigMap, name: o, uid: $UID(ConfigMap/o)}]}}, {
        kind: ConfigMap, metadata: {name: held, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: $UID(ConfigMap/o)},
            {apiVersion: v1, kind: ConfigMap, name: o, uid: $UID(ConfigMap/o), blockOwnerDeletion: true}], finalizers: [
            example.com/hold]}}]}
- {delete: ConfigMap/o, policy: Foreground}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ConfigMap/o": {"createdInStep": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "ConfigMap/held": {"createdInStep": 2, "metadata.finalizers.0": "example.com/hold", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.kind": "ConfigMap", "metadata.ownerReferences.0.name": "o", "metadata.ownerReferences.0.uid": "<uid of o>", "metadata.ownerReferences.1.apiVersion": "v1", "metadata.ownerReferences.1.blockOwnerDeletion": true, "metadata.ownerReferences.1.kind": "ConfigMap", "metadata.ownerReferences.1.name": "o", "metadata.ownerReferences.1.uid": "<uid of o>"}
  "ConfigMap/wrong": {"createdInStep": 2}
  "Step": {"result.1": "ok"}
- step: 3
  "ConfigMap/held": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>"}
  "ConfigMap/o": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>", "metadata.finalizers.0": "foregroundDeletion"}
  "Step": {"result.1": null}
