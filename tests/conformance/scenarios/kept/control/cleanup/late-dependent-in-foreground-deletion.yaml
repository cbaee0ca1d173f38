# A dependent that is created while its owner waits is deleted when another dependent goes.
nodes: 0
steps:
- {create: {kind: ConfigMap, metadata: {name: o}}}
- {create: {kind: ConfigMap, metadata: {name: held, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o,
            uid: $UID(ConfigMap/o), blockOwnerDeletion: true}], finalizers: [example.com/hold]}}}
- {delete: ConfigMap/o, policy: Foreground}
- {create: {kind: ConfigMap, metadata: {name: late, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o,
            uid: $UID(ConfigMap/o), blockOwnerDeletion: true}]}}}
- {patch: ConfigMap/held, with: {metadata: {finalizers: null}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ConfigMap/o": {"createdInStep": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "ConfigMap/held": {"createdInStep": 2, "metadata.finalizers.0": "example.com/hold", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.kind": "ConfigMap", "metadata.ownerReferences.0.name": "o", "metadata.ownerReferences.0.uid": "<uid of o>"}
- step: 3
  "ConfigMap/held": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>"}
  "ConfigMap/o": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>", "metadata.finalizers.0": "foregroundDeletion"}
- step: 4
  "ConfigMap/late": {"createdInStep": 4, "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.kind": "ConfigMap", "metadata.ownerReferences.0.name": "o", "metadata.ownerReferences.0.uid": "<uid of o>"}
- step: 5
  "ConfigMap/held": null
  "ConfigMap/late": null
  "ConfigMap/o": null
