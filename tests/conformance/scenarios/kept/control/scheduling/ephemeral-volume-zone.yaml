# The zone label of an ephemeral volume does not restrict its pod.
nodes: {n1: {labels: {topology.kubernetes.io/zone: a}}}
steps:
- {create: [{kind: CSIDriver, name: $ID.example.com, spec: {attachRequired: false}}, {kind: StorageClass, name: $ID-class,
        provisioner: kubernetes.io/no-provisioner, volumeBindingMode: Immediate}, {kind: PersistentVolume, name: $ID-v,
        spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID-class, csi: {driver: $ID.example.com,
            volumeHandle: v}}, labels: {topology.kubernetes.io/zone: b}}]}
- {together: [{create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}],
            volumes: [{name: e, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {
                        requests: {storage: 1Gi}}, storageClassName: $ID-class}}}}]}}}, {wait: 2}]}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "metadata.labels.topology.kubernetes.io/zone": "a", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CSIDriver/$ID.example.com": {"createdInStep": 1, "spec.attachRequired": false, "spec.fsGroupPolicy": "ReadWriteOnceWithFSType", "spec.podInfoOnMount": false, "spec.requiresRepublish": false, "spec.seLinuxMount": false, "spec.storageCapacity": false, "spec.volumeLifecycleModes.0": "Persistent"}
  "PersistentVolume/$ID-v": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pv-protection", "metadata.labels.topology.kubernetes.io/zone": "b", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.csi.driver": "$ID.example.com", "spec.csi.volumeHandle": "v", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Available"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
  "StorageClass/$ID-class": {"createdInStep": 1, "provisioner": "kubernetes.io/no-provisioner", "reclaimPolicy": "Delete", "volumeBindingMode": "Immediate"}
- step: 2
  "Events/p": {"Pod.Scheduled": "Normal"}
  "PersistentVolume/$ID-v": {"metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "p-e", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of p-e>", "status.phase": "Bound"}
  "PersistentVolumeClaim/p-e": {"createdInStep": 2, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Pod", "metadata.ownerReferences.0.name": "p", "metadata.ownerReferences.0.uid": "<uid of p>", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-v", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "<any>", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.ephemeral.volumeClaimTemplate.metadata": "{}", "spec.volumes.0.ephemeral.volumeClaimTemplate.spec.accessModes.0": "ReadWriteOnce", "spec.volumes.0.ephemeral.volumeClaimTemplate.spec.resources.requests.storage": "1Gi", "spec.volumes.0.ephemeral.volumeClaimTemplate.spec.storageClassName": "$ID-class", "spec.volumes.0.ephemeral.volumeClaimTemplate.spec.volumeMode": "Filesystem", "spec.volumes.0.name": "e", "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": null, "result.0.0": "ok", "result.1": null, "result.2": null}
