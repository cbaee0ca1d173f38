# The node has no room for a volume. The kubelet asks the driver for its limit again, and fails the pod after two minutes.
world: node
cluster:
  flags:
    apiserver: [--feature-gates=MutableCSINodeAllocatableCount=true]
    kubelet: [--feature-gates=MutableCSINodeAllocatableCount=true]
steps:
- together:
  - {driver: [STAGE_UNSTAGE_VOLUME], limit: 5}
  - create:
    - {kind: CSIDriver, name: $ID.csi, spec: {nodeAllocatableUpdatePeriodSeconds: 3600}}
    - kind: PersistentVolume
      name: $ID-a
      spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: $ID.csi, volumeHandle: v}}
    - {kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeName: $ID-a}}
  - {until: PersistentVolumeClaim/a, is: Bound}
- together:
  - driver-is-full: 1
  - create:
      kind: Pod
      name: p
      spec: &spec
        nodeName: node
        volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]
        containers: [{name: c, image: app:1, volumeMounts: [{name: v, mountPath: /v}]}]
  - wait: 100
  # Kubernetes keeps a failed pod's volume in use until the pod is deleted. A second pod keeps it in use on both sides.
  - create: {kind: Pod, name: q, spec: *spec}
  - wait: 20
  - {until: Pod/p, is: Failed}
  - wait: 12
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CSIDriver/$ID.csi": {"createdInStep": 1, "spec.attachRequired": true, "spec.fsGroupPolicy": "ReadWriteOnceWithFSType", "spec.nodeAllocatableUpdatePeriodSeconds": 3600, "spec.podInfoOnMount": false, "spec.requiresRepublish": false, "spec.seLinuxMount": false, "spec.storageCapacity": false, "spec.volumeLifecycleModes.0": "Persistent"}
  "Csi/node": {"drivers.0.allocatable.count": 5, "drivers.0.name": "$ID.csi", "drivers.0.nodeID": "id", "id": "id", "inUse": "[]", "labels": "{}", "registered": true}
  "PersistentVolume/$ID-a": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "a", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of a>", "spec.csi.driver": "$ID.csi", "spec.csi.volumeHandle": "v", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Bound"}
  "PersistentVolumeClaim/a": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-a", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
  "Step": {"result.1.0": "ok", "result.1.1": "ok", "result.1.2": "ok"}
- step: 2
  "Csi/node": {"drivers.0.allocatable.count": 1, "inUse": null, "inUse.0": "kubernetes.io/csi/$ID.csi^v"}
  "Events/p": {"Pod.FailedAttachVolume": "Warning", "Pod.VolumeAttachmentLimitExceeded": "Warning"}
  "Events/q": {"Pod.FailedAttachVolume": "Warning"}
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.volumeMounts.0.mountPath": "/v", "spec.containers.0.volumeMounts.0.name": "v", "spec.nodeName": "node", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "v", "spec.volumes.0.persistentVolumeClaim.claimName": "a", "status.conditions.ContainersReady.observedGeneration": "current", "status.conditions.ContainersReady.reason": "PodFailed", "status.conditions.ContainersReady.status": "False", "status.conditions.Initialized.observedGeneration": "current", "status.conditions.Initialized.status": "True", "status.conditions.PodReadyToStartContainers.observedGeneration": "current", "status.conditions.PodReadyToStartContainers.status": "False", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.observedGeneration": "current", "status.conditions.Ready.reason": "PodFailed", "status.conditions.Ready.status": "False", "status.containerStatuses.0.image": "app:1", "status.containerStatuses.0.imageID": "", "status.containerStatuses.0.name": "c", "status.containerStatuses.0.ready": false, "status.containerStatuses.0.restartCount": 0, "status.containerStatuses.0.started": false, "status.containerStatuses.0.state.terminated.exitCode": 137, "status.containerStatuses.0.state.terminated.message": "The container could not be located when the pod was terminated", "status.containerStatuses.0.state.terminated.reason": "ContainerStatusUnknown", "status.containerStatuses.0.volumeMounts.0.mountPath": "/v", "status.containerStatuses.0.volumeMounts.0.name": "v", "status.hostIP": "<ip of the node>", "status.hostIPs.0.ip": "<ip of the node>", "status.message": "Pod was rejected: Node has reached its volume attachment limit, rejecting pod.", "status.observedGeneration": "current", "status.phase": "Failed", "status.qosClass": "BestEffort", "status.reason": "VolumeAttachmentLimitExceeded", "status.startTime": "<time>"}
  "Pod/q": {"createdInStep": 2, "metadata.generation": 1, "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.volumeMounts.0.mountPath": "/v", "spec.containers.0.volumeMounts.0.name": "v", "spec.nodeName": "node", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "v", "spec.volumes.0.persistentVolumeClaim.claimName": "a", "status.conditions.ContainersReady.message": "containers with unready status: [c]", "status.conditions.ContainersReady.observedGeneration": "current", "status.conditions.ContainersReady.reason": "ContainersNotReady", "status.conditions.ContainersReady.status": "False", "status.conditions.Initialized.observedGeneration": "current", "status.conditions.Initialized.status": "True", "status.conditions.PodReadyToStartContainers.observedGeneration": "current", "status.conditions.PodReadyToStartContainers.status": "False", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.message": "containers with unready status: [c]", "status.conditions.Ready.observedGeneration": "current", "status.conditions.Ready.reason": "ContainersNotReady", "status.conditions.Ready.status": "False", "status.containerStatuses.0.image": "app:1", "status.containerStatuses.0.imageID": "", "status.containerStatuses.0.name": "c", "status.containerStatuses.0.ready": false, "status.containerStatuses.0.restartCount": 0, "status.containerStatuses.0.started": false, "status.containerStatuses.0.state.waiting.reason": "ContainerCreating", "status.containerStatuses.0.volumeMounts.0.mountPath": "/v", "status.containerStatuses.0.volumeMounts.0.name": "v", "status.hostIP": "<ip of the node>", "status.hostIPs.0.ip": "<ip of the node>", "status.observedGeneration": "current", "status.phase": "Pending", "status.qosClass": "BestEffort", "status.startTime": "<time>"}
  "Step": {"result.1.1": null, "result.1.2": null, "result.3.0": "ok"}
  "VolumeAttachment/$ID-a-on-node": {"createdInStep": 2, "spec.attacher": "$ID.csi", "spec.nodeName": "node", "spec.source.persistentVolumeName": "$ID-a", "status.attachError.errorCode": 8, "status.attachError.message": "full", "status.attached": false}
