# A node is refused both for a bound claim and for one that waits.
nodes: {n1: {capacity: {cpu: '4', memory: 4Gi}}}
steps:
- {create: [{kind: CSIDriver, name: $ID.example.com, spec: {attachRequired: false}}, {kind: StorageClass, name: $ID-class,
        provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer}, {kind: PersistentVolume,
        name: $ID-v, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID-class,
          csi: {driver: $ID.example.com, volumeHandle: v}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
                    {key: kubernetes.io/hostname, operator: In, values: [$ID-n9]}]}]}}}}, {kind: PersistentVolumeClaim,
        name: b, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: $ID-class,
          volumeName: $ID-v}}, {kind: PersistentVolumeClaim, name: c, spec: {accessModes: [ReadWriteOnce], resources: {
            requests: {storage: 1Gi}}, storageClassName: $ID-class}}]}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], volumes: [
          {name: b, persistentVolumeClaim: {claimName: b}}, {name: c, persistentVolumeClaim: {claimName: c}}]}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "4", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "4Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "4", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "4Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CSIDriver/$ID.example.com": {"createdInStep": 1, "spec.attachRequired": false, "spec.fsGroupPolicy": "ReadWriteOnceWithFSType", "spec.podInfoOnMount": false, "spec.requiresRepublish": false, "spec.seLinuxMount": false, "spec.storageCapacity": false, "spec.volumeLifecycleModes.0": "Persistent"}
  "PersistentVolume/$ID-v": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "b", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of b>", "spec.csi.driver": "$ID.example.com", "spec.csi.volumeHandle": "v", "spec.nodeAffinity.required.nodeSelectorTerms.0.matchExpressions.0.key": "kubernetes.io/hostname", "spec.nodeAffinity.required.nodeSelectorTerms.0.matchExpressions.0.operator": "In", "spec.nodeAffinity.required.nodeSelectorTerms.0.matchExpressions.0.values.0": "$ID-n9", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Bound"}
  "PersistentVolumeClaim/b": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-v", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
  "PersistentVolumeClaim/c": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok", "result.3": "ok", "result.4": "ok"}
  "StorageClass/$ID-class": {"createdInStep": 1, "provisioner": "kubernetes.io/no-provisioner", "reclaimPolicy": "Delete", "volumeBindingMode": "WaitForFirstConsumer"}
  "Waiting/c": {"WaitForFirstConsumer": "Normal"}
- step: 2
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "b", "spec.volumes.0.persistentVolumeClaim.claimName": "b", "spec.volumes.1.name": "c", "spec.volumes.1.persistentVolumeClaim.claimName": "c", "status.conditions.PodScheduled.message": "0/N nodes are available: 1 node(s) didn't find available persistent volumes to bind, 1 node(s) didn't match PersistentVolume's node affinity. no new claims to deallocate, preemption: 0/N nodes are available: .", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "BestEffort"}
  "Step": {"result.1": null, "result.2": null, "result.3": null, "result.4": null}
  "Waiting/c": null
