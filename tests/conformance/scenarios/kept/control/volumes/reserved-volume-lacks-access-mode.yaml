# The scheduler takes a volume that names the claim although it lacks the claim's access mode, so none is provisioned.
steps:
- create:
  - {kind: StorageClass, name: $ID-c, provisioner: dynamic.$ID, volumeBindingMode: WaitForFirstConsumer}
  - {kind: PersistentVolume, name: $ID-v, spec: {capacity: {storage: 2Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID-c,
      csi: {driver: disk.$ID, volumeHandle: v}, claimRef: {namespace: $ID, name: a}}}
- create: {kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}, storageClassName: $ID-c}}
- create: {kind: Pod, name: p, spec: {containers: [{name: c, image: app}], volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "PersistentVolume/$ID-v": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "2Gi", "spec.claimRef.name": "a", "spec.claimRef.namespace": "$ID", "spec.csi.driver": "disk.$ID", "spec.csi.volumeHandle": "v", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Available"}
  "Step": {"result.0": "ok", "result.1": "ok"}
  "StorageClass/$ID-c": {"createdInStep": 1, "provisioner": "dynamic.$ID", "reclaimPolicy": "Delete", "volumeBindingMode": "WaitForFirstConsumer"}
- step: 2
  "PersistentVolumeClaim/a": {"createdInStep": 2, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteMany", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "Step": {"result.1": null}
  "Waiting/a": {"WaitForFirstConsumer": "Normal"}
- step: 3
  "PersistentVolume/$ID-v": {"spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.uid": "<uid of a>"}
  "Pod/p": {"createdInStep": 3, "metadata.generation": 1, "spec.containers.0.image": "app", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "v", "spec.volumes.0.persistentVolumeClaim.claimName": "a", "status.phase": "Pending", "status.qosClass": "BestEffort"}
  "Waiting/a": null
