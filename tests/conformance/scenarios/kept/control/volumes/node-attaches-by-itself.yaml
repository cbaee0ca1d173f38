# The controller attaches volumes only to a node that asks for it.
nodes: 0
steps:
- create: {kind: Node, name: $ID-n1, labels: {scenario: $ID}, status: {capacity: {pods: '9'}, conditions: [{type: Ready, status: 'True'}]}}
- create:
  - {kind: PersistentVolume, name: $ID-v, spec: {capacity: {storage: 2Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID-c,
      csi: {driver: disk.$ID, volumeHandle: v}}}
  - {kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: $ID-c}}
- create: {kind: Pod, name: p, spec: {containers: [{name: c, image: app}], volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]}}
- together:
  - {lag: 1, after: {patch: Node/$ID-n1, with: {metadata: {annotations: {volumes.kubernetes.io/controller-managed-attach-detach: 'true'}}}}}
  - {patch: Pod/p, with: {metadata: {labels: {sync: a}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Node/$ID-n1": {"createdInStep": 1, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.labels.scenario": "$ID", "spec": "{}", "status.allocatable.pods": "9", "status.capacity.pods": "9", "status.conditions.Ready.status": "True"}
  "Step": {"result.0": "ok"}
- step: 2
  "PersistentVolume/$ID-v": {"createdInStep": 2, "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "2Gi", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "a", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of a>", "spec.csi.driver": "disk.$ID", "spec.csi.volumeHandle": "v", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Bound"}
  "PersistentVolumeClaim/a": {"createdInStep": 2, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-v", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "2Gi", "status.phase": "Bound"}
  "Step": {"result.1": "ok"}
- step: 3
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 3, "metadata.generation": 1, "spec.containers.0.image": "app", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "<any>", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "v", "spec.volumes.0.persistentVolumeClaim.claimName": "a", "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.1": null}
- step: 4
  "Events/p": {"Pod.SuccessfulAttachVolume": "Normal"}
  "Node/$ID-n1": {"metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "status.volumesAttached.0.devicePath": "", "status.volumesAttached.0.name": "kubernetes.io/csi/disk.$ID^v"}
  "Pod/p": {"metadata.labels.sync": "a"}
  "Step": {"result.0": null, "result.0.0": "ok", "result.1.0": "ok"}
  "VolumeAttachment/$ID-v-on-$ID-n1": {"createdInStep": 4, "spec.attacher": "disk.$ID", "spec.nodeName": "$ID-n1", "spec.source.persistentVolumeName": "$ID-v", "status.attached": true}
