# A block volume is staged and published below plugins/kubernetes.io/csi/volumeDevices, without tokens and without a mount group.
world: node
steps:
- together:
  - driver: [STAGE_UNSTAGE_VOLUME, VOLUME_MOUNT_GROUP]
  - create:
    - {kind: CSIDriver, name: $ID.csi, spec: {attachRequired: false, podInfoOnMount: true, tokenRequests: [{audience: a}]}}
    - kind: PersistentVolume
      name: $ID-a
      spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], volumeMode: Block, csi: {driver: $ID.csi, volumeHandle: v}}
    - kind: PersistentVolumeClaim
      name: a
      spec: {accessModes: [ReadWriteOnce], volumeMode: Block, storageClassName: "", resources: {requests: {storage: 1Gi}}, volumeName: $ID-a}
  - {until: PersistentVolumeClaim/a, is: Bound}
  - {driver-answers: DEADLINE_EXCEEDED, to: Publish}
  - create:
      kind: Pod
      name: p
      spec:
        nodeName: node
        securityContext: {fsGroup: 7}
        volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]
        containers: [{name: c, image: app:1, volumeDevices: [{name: v, devicePath: /v/a}]}]
- together: [{delete: Pod/p}, {until: Pod/p, is: gone}]
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CSIDriver/$ID.csi": {"createdInStep": 1, "spec.attachRequired": false, "spec.fsGroupPolicy": "ReadWriteOnceWithFSType", "spec.podInfoOnMount": true, "spec.requiresRepublish": false, "spec.seLinuxMount": false, "spec.storageCapacity": false, "spec.tokenRequests.0.audience": "a", "spec.volumeLifecycleModes.0": "Persistent"}
  "Csi/node": {"drivers.0.name": "$ID.csi", "drivers.0.nodeID": "id", "id": "id", "inUse": "[]", "labels": "{}", "registered": true}
  "Csi/v": {"Publish.staging_target_path": "/var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices/staging/$ID-a", "Publish.target_path": "/var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices/publish/$ID-a/<uid of p>", "Publish.volume_capability.access_mode.mode": "SINGLE_NODE_WRITER", "Publish.volume_capability.block": "{}", "Publish.volume_context.csi.storage.k8s.io/ephemeral": "false", "Publish.volume_context.csi.storage.k8s.io/pod.name": "p", "Publish.volume_context.csi.storage.k8s.io/pod.namespace": "$ID", "Publish.volume_context.csi.storage.k8s.io/pod.uid": "<uid of p>", "Publish.volume_context.csi.storage.k8s.io/serviceAccount.name": "", "Publish.volume_id": "v", "Stage.staging_target_path": "/var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices/staging/$ID-a", "Stage.volume_capability.access_mode.mode": "SINGLE_NODE_WRITER", "Stage.volume_capability.block": "{}", "Stage.volume_id": "v", "order": "Stage Publish"}
  "Events/p": {"Pod.FailedMapVolume": "Warning"}
  "PersistentVolume/$ID-a": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "a", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of a>", "spec.csi.driver": "$ID.csi", "spec.csi.volumeHandle": "v", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.volumeMode": "Block", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Bound"}
  "PersistentVolumeClaim/a": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "", "spec.volumeMode": "Block", "spec.volumeName": "$ID-a", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.volumeDevices.0.devicePath": "/v/a", "spec.containers.0.volumeDevices.0.name": "v", "spec.nodeName": "node", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.securityContext.fsGroup": 7, "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "v", "spec.volumes.0.persistentVolumeClaim.claimName": "a", "status.conditions.ContainersReady.message": "containers with unready status: [c]", "status.conditions.ContainersReady.observedGeneration": "current", "status.conditions.ContainersReady.reason": "ContainersNotReady", "status.conditions.ContainersReady.status": "False", "status.conditions.Initialized.observedGeneration": "current", "status.conditions.Initialized.status": "True", "status.conditions.PodReadyToStartContainers.observedGeneration": "current", "status.conditions.PodReadyToStartContainers.status": "False", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.message": "containers with unready status: [c]", "status.conditions.Ready.observedGeneration": "current", "status.conditions.Ready.reason": "ContainersNotReady", "status.conditions.Ready.status": "False", "status.containerStatuses.0.image": "app:1", "status.containerStatuses.0.imageID": "", "status.containerStatuses.0.name": "c", "status.containerStatuses.0.ready": false, "status.containerStatuses.0.restartCount": 0, "status.containerStatuses.0.started": false, "status.containerStatuses.0.state.waiting.reason": "ContainerCreating", "status.hostIP": "<ip of the node>", "status.hostIPs.0.ip": "<ip of the node>", "status.observedGeneration": "current", "status.phase": "Pending", "status.qosClass": "BestEffort", "status.startTime": "<time>"}
  "Step": {"result.1.0": "ok", "result.1.1": "ok", "result.1.2": "ok", "result.4.0": "ok"}
- step: 2
  "Csi/v": {"Unpublish.target_path": "/var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices/publish/$ID-a/<uid of p>", "Unpublish.volume_id": "v", "Unstage.staging_target_path": "/var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices/staging/$ID-a", "Unstage.volume_id": "v", "order": "Stage Publish Unpublish Unstage"}
  "Pod/p": null
  "Step": {"result.0.0": "ok", "result.1.0": null, "result.1.1": null, "result.1.2": null, "result.4.0": null}
