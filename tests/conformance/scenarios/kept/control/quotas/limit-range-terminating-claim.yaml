# A claim that violates a newer LimitRange can still be deleted, although that removes a finalizer.
steps:
- {create: {kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}}}
- {create: {kind: LimitRange, name: l, spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 1Gi}}]}}}
- {delete: PersistentVolumeClaim/a}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "PersistentVolumeClaim/a": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "2Gi", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "Step": {"result.0": "ok"}
  "Waiting/a": {"FailedBinding": "Normal"}
- step: 2
  "LimitRange/l": {"createdInStep": 2, "spec.limits.0.max.storage": "1Gi", "spec.limits.0.type": "PersistentVolumeClaim"}
  "Waiting/a": null
- step: 3
  "PersistentVolumeClaim/a": null
