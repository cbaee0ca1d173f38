# The status of a claim is charged, but is not refused when it exceeds the quota.
steps:
- {create: {kind: ResourceQuota, name: q, spec: {hard: {requests.storage: 2Gi}}}}
- {create: {kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}
- {explain: {patch: PersistentVolumeClaim/a, subresource: status, with: {status: {allocatedResources: {storage: 3Gi}}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.requests.storage": "2Gi", "status.hard.requests.storage": "2Gi", "status.used.requests.storage": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "PersistentVolumeClaim/a": {"createdInStep": 2, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "ResourceQuota/q": {"status.used.requests.storage": "1Gi"}
  "Waiting/a": {"FailedBinding": "Normal"}
- step: 3
  "PersistentVolumeClaim/a": {"status.allocatedResources.storage": "3Gi"}
  "ResourceQuota/q": {"status.used.requests.storage": "3Gi"}
  "Waiting/a": null
