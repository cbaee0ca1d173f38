# A ReadWriteOnce volume is attached to the second node when the first has unmounted it.
nodes: 2
placement: true
mounts: true
steps:
- {create: [{kind: PersistentVolume, name: $ID-v, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce],
          storageClassName: $ID-c, csi: {driver: disk.$ID, volumeHandle: v}}}, {kind: PersistentVolumeClaim, name: a,
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: $ID-c}}]}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], nodeName: $ID-n1,
        volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]}}}
- {create: {kind: Pod, metadata: {name: q, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], nodeName: $ID-n2,
        volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]}}}
- {kubelets: pause}
- {delete: Pod/p, grace: 0}
- {kubelets: resume}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Events/$ID-n2": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "Node/$ID-n2": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n2", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "PersistentVolume/$ID-v": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "a", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of a>", "spec.csi.driver": "disk.$ID", "spec.csi.volumeHandle": "v", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Bound"}
  "PersistentVolumeClaim/a": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-c", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-v", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "Events/p": {"Pod.SuccessfulAttachVolume": "Normal"}
  "Node/$ID-n1": {"status.volumesAttached.0.devicePath": "", "status.volumesAttached.0.name": "kubernetes.io/csi/disk.$ID^v", "status.volumesInUse.0": "kubernetes.io/csi/disk.$ID^v"}
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "v", "spec.volumes.0.persistentVolumeClaim.claimName": "a", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.1": null}
  "VolumeAttachment/$ID-v-on-$ID-n1": {"createdInStep": 2, "spec.attacher": "disk.$ID", "spec.nodeName": "$ID-n1", "spec.source.persistentVolumeName": "$ID-v", "status.attached": true}
- step: 3
  "Events/q": {"Pod.FailedAttachVolume": "Warning"}
  "Node/$ID-n2": {"status.volumesInUse.0": "kubernetes.io/csi/disk.$ID^v"}
  "Pod/q": {"createdInStep": 3, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n2", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "v", "spec.volumes.0.persistentVolumeClaim.claimName": "a", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
- step: 4
  "Step": null
- step: 5
  "Pod/p": null
  "Step": {"result.0": "ok"}
- step: 6
  "Events/q": {"Pod.SuccessfulAttachVolume": "Normal"}
  "Node/$ID-n1": {"status.volumesAttached.0.devicePath": null, "status.volumesAttached.0.name": null, "status.volumesInUse.0": null}
  "Node/$ID-n2": {"status.volumesAttached.0.devicePath": "", "status.volumesAttached.0.name": "kubernetes.io/csi/disk.$ID^v"}
  "Step": null
  "VolumeAttachment/$ID-v-on-$ID-n1": null
  "VolumeAttachment/$ID-v-on-$ID-n2": {"createdInStep": 6, "spec.attacher": "disk.$ID", "spec.nodeName": "$ID-n2", "spec.source.persistentVolumeName": "$ID-v", "status.attached": true}
