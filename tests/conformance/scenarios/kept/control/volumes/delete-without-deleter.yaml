# Volumes that nothing can delete fail, each with its message.
steps:
- {create: [{kind: PersistentVolume, name: $ID-v, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce],
          storageClassName: $ID-c, persistentVolumeReclaimPolicy: Delete, hostPath: {path: /data}}}, {kind: PersistentVolume,
        name: $ID-w, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID-c, persistentVolumeReclaimPolicy: Delete,
          nfs: {server: 192.0.2.1, path: /}}}, {kind: PersistentVolume, name: $ID-x, spec: {capacity: {storage: 1Gi},
          accessModes: [ReadWriteOnce], storageClassName: $ID-c, persistentVolumeReclaimPolicy: Delete, local: {
            path: /d}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: scenario, operator: Exists}]}]}}}}]}
- {create: [{kind: PersistentVolumeClaim, name: v, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}},
          storageClassName: $ID-c, volumeName: $ID-v}}, {kind: PersistentVolumeClaim, name: w, spec: {accessModes: [
            ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: $ID-c, volumeName: $ID-w}},
      {kind: PersistentVolumeClaim, name: x, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}},
          storageClassName: $ID-c, volumeName: $ID-x}}]}
- {delete: PersistentVolumeClaim/*}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "PersistentVolume/$ID-v": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.hostPath.path": "/data", "spec.hostPath.type": "", "spec.persistentVolumeReclaimPolicy": "Delete", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Available"}
  "PersistentVolume/$ID-w": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.nfs.path": "/", "spec.nfs.server": "192.0.2.1", "spec.persistentVolumeReclaimPolicy": "Delete", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Available"}
  "PersistentVolume/$ID-x": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.local.path": "/d", "spec.nodeAffinity.required.nodeSelectorTerms.0.matchExpressions.0.key": "scenario", "spec.nodeAffinity.required.nodeSelectorTerms.0.matchExpressions.0.operator": "Exists", "spec.persistentVolumeReclaimPolicy": "Delete", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Available"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
- step: 2
  "PersistentVolume/$ID-v": {"metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "v", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of v>", "status.phase": "Bound"}
  "PersistentVolume/$ID-w": {"metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "w", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of w>", "status.phase": "Bound"}
  "PersistentVolume/$ID-x": {"metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "x", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of x>", "status.phase": "Bound"}
  "PersistentVolumeClaim/v": {"createdInStep": 2, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-v", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
  "PersistentVolumeClaim/w": {"createdInStep": 2, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-w", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
  "PersistentVolumeClaim/x": {"createdInStep": 2, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-x", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
- step: 3
  "Events/$ID-v": {"PersistentVolume.VolumeFailedDelete": "Warning"}
  "Events/$ID-w": {"PersistentVolume.VolumeFailedDelete": "Warning"}
  "Events/$ID-x": {"PersistentVolume.VolumeFailedDelete": "Warning"}
  "PersistentVolume/$ID-v": {"status.message": "host_path deleter only supports /tmp/.+ but received provided /data", "status.phase": "Failed"}
  "PersistentVolume/$ID-w": {"status.message": "error getting deleter volume plugin for volume \"$ID-w\": no deletable volume plugin matched", "status.phase": "Failed"}
  "PersistentVolume/$ID-x": {"status.message": "error getting deleter volume plugin for volume \"$ID-x\": no volume plugin matched", "status.phase": "Failed"}
  "PersistentVolumeClaim/v": null
  "PersistentVolumeClaim/w": null
  "PersistentVolumeClaim/x": null
