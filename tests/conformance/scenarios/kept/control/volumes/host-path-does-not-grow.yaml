# A claim's capacity does not follow a hostPath volume that is declared larger.
steps:
- {create: [{kind: StorageClass, name: $ID-c, provisioner: absent.$ID, allowVolumeExpansion: true}, {kind: PersistentVolume,
        name: $ID-v, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID-c, hostPath: {
            path: /data}}}]}
- {create: {kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}},
        storageClassName: $ID-c}}}
- {patch: PersistentVolumeClaim/a, with: {spec: {resources: {requests: {storage: 2Gi}}}}}
- {patch: PersistentVolume/$ID-v, with: {spec: {capacity: {storage: 2Gi}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "PersistentVolume/$ID-v": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.hostPath.path": "/data", "spec.hostPath.type": "", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Available"}
  "Step": {"result.0": "ok", "result.1": "ok"}
  "StorageClass/$ID-c": {"allowVolumeExpansion": true, "createdInStep": 1, "provisioner": "absent.$ID", "reclaimPolicy": "Delete", "volumeBindingMode": "Immediate"}
- step: 2
  "PersistentVolume/$ID-v": {"metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "a", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of a>", "status.phase": "Bound"}
  "PersistentVolumeClaim/a": {"createdInStep": 2, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-v", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
  "Step": {"result.1": null}
- step: 3
  "Events/a": {"PersistentVolumeClaim.ExternalExpanding": "Normal"}
  "PersistentVolumeClaim/a": {"spec.resources.requests.storage": "2Gi"}
- step: 4
  "PersistentVolume/$ID-v": {"spec.capacity.storage": "2Gi"}
