# The provisioner gives the claim back. The pod gets the reason SchedulerError.
steps:
- {create: [{kind: CSIDriver, name: $ID.example.com, spec: {attachRequired: false}}, {kind: StorageClass, name: $ID-class,
        provisioner: other.example.com, volumeBindingMode: WaitForFirstConsumer}, {kind: PersistentVolumeClaim,
        name: c, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: $ID-class}}]}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], volumes: [
          {name: c, persistentVolumeClaim: {claimName: c}}]}}}
- {together: [{patch: PersistentVolumeClaim/c, with: {metadata: {annotations: {volume.kubernetes.io/selected-node: null}}}},
      {wait: 3}]}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CSIDriver/$ID.example.com": {"createdInStep": 1, "spec.attachRequired": false, "spec.fsGroupPolicy": "ReadWriteOnceWithFSType", "spec.podInfoOnMount": false, "spec.requiresRepublish": false, "spec.seLinuxMount": false, "spec.storageCapacity": false, "spec.volumeLifecycleModes.0": "Persistent"}
  "PersistentVolumeClaim/c": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
  "StorageClass/$ID-class": {"createdInStep": 1, "provisioner": "other.example.com", "reclaimPolicy": "Delete", "volumeBindingMode": "WaitForFirstConsumer"}
  "Waiting/c": {"WaitForFirstConsumer": "Normal"}
- step: 2
  "PersistentVolumeClaim/c": {"metadata.annotations.volume.beta.kubernetes.io/storage-provisioner": "other.example.com", "metadata.annotations.volume.kubernetes.io/selected-node": "$ID-n1", "metadata.annotations.volume.kubernetes.io/storage-provisioner": "other.example.com"}
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "c", "spec.volumes.0.persistentVolumeClaim.claimName": "c", "status.phase": "Pending", "status.qosClass": "BestEffort"}
  "Step": {"result.1": null, "result.2": null}
  "Waiting/c": null
- step: 3
  "Pod/p": {"status.conditions.PodScheduled.message": "running PreBind plugin \"VolumeBinding\": binding volumes: provisioning failed for PVC \"c\"", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.reason": "SchedulerError", "status.conditions.PodScheduled.status": "False"}
  "Step": {"result.0": null, "result.0.0": "ok"}
