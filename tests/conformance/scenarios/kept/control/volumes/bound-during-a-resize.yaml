# A claim that is bound to a volume with an unfinished resize waits for the resizer.
steps:
- create: {kind: PersistentVolume, name: $ID-v, annotations: {volume.alpha.kubernetes.io/pre-resize-capacity: 1Gi},
    spec: {capacity: {storage: 2Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID-c,
      csi: {driver: disk.$ID, volumeHandle: v}}}
- create: {kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: $ID-c}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "PersistentVolume/$ID-v": {"createdInStep": 1, "metadata.annotations.volume.alpha.kubernetes.io/pre-resize-capacity": "1Gi", "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "2Gi", "spec.csi.driver": "disk.$ID", "spec.csi.volumeHandle": "v", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Available"}
  "Step": {"result.0": "ok"}
- step: 2
  "Events/a": {"PersistentVolumeClaim.ExternalExpanding": "Normal"}
  "PersistentVolume/$ID-v": {"metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "a", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of a>", "status.phase": "Bound"}
  "PersistentVolumeClaim/a": {"createdInStep": 2, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-v", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
