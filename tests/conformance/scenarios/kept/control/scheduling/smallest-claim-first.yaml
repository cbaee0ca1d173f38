# Claims that wait for their pod are matched with volumes from the smallest up.
nodes: {n1: {capacity: {cpu: '4', memory: 4Gi}}}
steps:
- {create: [{kind: CSIDriver, name: $ID.example.com, spec: {attachRequired: false}}, {kind: StorageClass, name: $ID-class,
        provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer}, {kind: PersistentVolume,
        name: $ID-v5, spec: {capacity: {storage: 5Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID-class,
          csi: {driver: $ID.example.com, volumeHandle: v5}}}, {kind: PersistentVolume, name: $ID-v9, spec: {capacity: {
            storage: 9Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID-class, csi: {driver: $ID.example.com,
            volumeHandle: v9}}}, {kind: PersistentVolumeClaim, name: big, spec: {accessModes: [ReadWriteOnce], resources: {
            requests: {storage: 4Gi}}, storageClassName: $ID-class}}, {kind: PersistentVolumeClaim, name: small,
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: $ID-class}}]}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], volumes: [
          {name: big, persistentVolumeClaim: {claimName: big}}, {name: small, persistentVolumeClaim: {claimName: small}}]}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "4", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "4Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "4", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "4Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CSIDriver/$ID.example.com": {"createdInStep": 1, "spec.attachRequired": false, "spec.fsGroupPolicy": "ReadWriteOnceWithFSType", "spec.podInfoOnMount": false, "spec.requiresRepublish": false, "spec.seLinuxMount": false, "spec.storageCapacity": false, "spec.volumeLifecycleModes.0": "Persistent"}
  "PersistentVolume/$ID-v5": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "5Gi", "spec.csi.driver": "$ID.example.com", "spec.csi.volumeHandle": "v5", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Available"}
  "PersistentVolume/$ID-v9": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "9Gi", "spec.csi.driver": "$ID.example.com", "spec.csi.volumeHandle": "v9", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Available"}
  "PersistentVolumeClaim/big": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "4Gi", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "PersistentVolumeClaim/small": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok", "result.3": "ok", "result.4": "ok", "result.5": "ok"}
  "StorageClass/$ID-class": {"createdInStep": 1, "provisioner": "kubernetes.io/no-provisioner", "reclaimPolicy": "Delete", "volumeBindingMode": "WaitForFirstConsumer"}
  "Waiting/big": {"WaitForFirstConsumer": "Normal"}
  "Waiting/small": {"WaitForFirstConsumer": "Normal"}
- step: 2
  "Events/p": {"Pod.Scheduled": "Normal"}
  "PersistentVolume/$ID-v5": {"metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "small", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of small>", "status.phase": "Bound"}
  "PersistentVolume/$ID-v9": {"metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "big", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of big>", "status.phase": "Bound"}
  "PersistentVolumeClaim/big": {"metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.volumeName": "$ID-v9", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "9Gi", "status.phase": "Bound"}
  "PersistentVolumeClaim/small": {"metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.volumeName": "$ID-v5", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "5Gi", "status.phase": "Bound"}
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "<any>", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "big", "spec.volumes.0.persistentVolumeClaim.claimName": "big", "spec.volumes.1.name": "small", "spec.volumes.1.persistentVolumeClaim.claimName": "small", "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.1": null, "result.2": null, "result.3": null, "result.4": null, "result.5": null}
  "Waiting/big": null
  "Waiting/small": null
