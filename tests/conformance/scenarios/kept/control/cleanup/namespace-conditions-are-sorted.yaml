# The conditions list what remains in alphabetical order, and the other finalizers of the namespace end up sorted too.
nodes: 0
steps:
- {create: [{kind: Namespace, name: $ID-2, spec: {finalizers: [z.example.com/z, b.example.com/b]}}, {kind: Secret,
        metadata: {name: a, finalizers: [z.example.com/z, b.example.com/b]}}, {kind: Lease, metadata: {name: a,
          finalizers: [example.com/hold]}}]}
- {lag: 7, after: {delete: Namespace/*}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ConfigMap/$ID-2/kube-root-ca.crt": {"createdInStep": 1, "data.ca.crt": "<set>"}
  "Lease/a": {"createdInStep": 1, "metadata.finalizers.0": "example.com/hold", "spec": "{}"}
  "Namespace/$ID-2": {"createdInStep": 1, "metadata.labels.kubernetes.io/metadata.name": "$ID-2", "spec.finalizers.0": "z.example.com/z", "spec.finalizers.1": "b.example.com/b", "spec.finalizers.2": "kubernetes", "status.phase": "Active"}
  "Secret/a": {"createdInStep": 1, "metadata.finalizers.0": "z.example.com/z", "metadata.finalizers.1": "b.example.com/b", "type": "Opaque"}
  "ServiceAccount/$ID-2/default": {"createdInStep": 1}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
- step: 2
  "ConfigMap/$ID-2/kube-root-ca.crt": null
  "ConfigMap/kube-root-ca.crt": null
  "Lease/a": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>"}
  "Namespace/$ID": {"metadata.deletionTimestamp": "<time>", "status.conditions.NamespaceContentRemaining.message": "Some resources are remaining: leases.coordination.k8s.io has 1 resource instances, secrets. has 1 resource instances", "status.conditions.NamespaceContentRemaining.reason": "SomeResourcesRemain", "status.conditions.NamespaceContentRemaining.status": "True", "status.conditions.NamespaceDeletionContentFailure.message": "All content successfully deleted, may be waiting on finalization", "status.conditions.NamespaceDeletionContentFailure.reason": "ContentDeleted", "status.conditions.NamespaceDeletionContentFailure.status": "False", "status.conditions.NamespaceDeletionDiscoveryFailure.message": "All resources successfully discovered", "status.conditions.NamespaceDeletionDiscoveryFailure.reason": "ResourcesDiscovered", "status.conditions.NamespaceDeletionDiscoveryFailure.status": "False", "status.conditions.NamespaceDeletionGroupVersionParsingFailure.message": "All legacy kube types successfully parsed", "status.conditions.NamespaceDeletionGroupVersionParsingFailure.reason": "ParsedGroupVersions", "status.conditions.NamespaceDeletionGroupVersionParsingFailure.status": "False", "status.conditions.NamespaceFinalizersRemaining.message": "Some content in the namespace has finalizers remaining: b.example.com/b in 1 resource instances, example.com/hold in 1 resource instances, z.example.com/z in 1 resource instances", "status.conditions.NamespaceFinalizersRemaining.reason": "SomeFinalizersRemain", "status.conditions.NamespaceFinalizersRemaining.status": "True", "status.phase": "Terminating"}
  "Namespace/$ID-2": {"metadata.deletionTimestamp": "<time>", "spec.finalizers.0": "b.example.com/b", "spec.finalizers.1": "z.example.com/z", "spec.finalizers.2": null, "status.conditions.NamespaceContentRemaining.message": "All content successfully removed", "status.conditions.NamespaceContentRemaining.reason": "ContentRemoved", "status.conditions.NamespaceContentRemaining.status": "False", "status.conditions.NamespaceDeletionContentFailure.message": "All content successfully deleted, may be waiting on finalization", "status.conditions.NamespaceDeletionContentFailure.reason": "ContentDeleted", "status.conditions.NamespaceDeletionContentFailure.status": "False", "status.conditions.NamespaceDeletionDiscoveryFailure.message": "All resources successfully discovered", "status.conditions.NamespaceDeletionDiscoveryFailure.reason": "ResourcesDiscovered", "status.conditions.NamespaceDeletionDiscoveryFailure.status": "False", "status.conditions.NamespaceDeletionGroupVersionParsingFailure.message": "All legacy kube types successfully parsed", "status.conditions.NamespaceDeletionGroupVersionParsingFailure.reason": "ParsedGroupVersions", "status.conditions.NamespaceDeletionGroupVersionParsingFailure.status": "False", "status.conditions.NamespaceFinalizersRemaining.message": "All content-preserving finalizers finished", "status.conditions.NamespaceFinalizersRemaining.reason": "ContentHasNoFinalizers", "status.conditions.NamespaceFinalizersRemaining.status": "False", "status.phase": "Terminating"}
  "Secret/a": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>"}
  "ServiceAccount/$ID-2/default": null
  "ServiceAccount/default": null
  "Step": {"result.2": null}
