# Of several unusable claims, the message names a missing one first and an unbound one last. It ends with "not found".
steps:
- {create: [{kind: PersistentVolumeClaim, name: c, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}},
          storageClassName: $ID-class}, finalizers: [example.com/hold]}, {kind: PersistentVolumeClaim, name: b,
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: $ID-class}},
      {kind: PersistentVolumeClaim, name: r-e, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}},
          storageClassName: $ID-class}}]}
- {delete: PersistentVolumeClaim/c}
- {create: [{kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], volumes: [
            {name: b, persistentVolumeClaim: {claimName: b}}, {name: c, persistentVolumeClaim: {claimName: c}}]}},
      {kind: Pod, metadata: {name: q, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], volumes: [
            {name: c, persistentVolumeClaim: {claimName: c}}, {name: d, persistentVolumeClaim: {claimName: d}}]}}]}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "PersistentVolumeClaim/b": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "PersistentVolumeClaim/c": {"createdInStep": 1, "metadata.finalizers.0": "example.com/hold", "metadata.finalizers.1": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "PersistentVolumeClaim/r-e": {"createdInStep": 1, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID-class", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
  "Waiting/b": {"ProvisioningFailed": "Warning"}
  "Waiting/c": {"ProvisioningFailed": "Warning"}
  "Waiting/r-e": {"ProvisioningFailed": "Warning"}
- step: 2
  "PersistentVolumeClaim/c": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>", "metadata.finalizers.1": null}
  "Step": {"result.1": null, "result.2": null}
  "Waiting/b": null
  "Waiting/c": null
  "Waiting/r-e": null
- step: 3
  "Pod/p": {"createdInStep": 3, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "b", "spec.volumes.0.persistentVolumeClaim.claimName": "b", "spec.volumes.1.name": "c", "spec.volumes.1.persistentVolumeClaim.claimName": "c", "status.conditions.PodScheduled.message": "0/N nodes are available: persistentvolumeclaim \"c\" is being deleted. not found", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "BestEffort"}
  "Pod/q": {"createdInStep": 3, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "c", "spec.volumes.0.persistentVolumeClaim.claimName": "c", "spec.volumes.1.name": "d", "spec.volumes.1.persistentVolumeClaim.claimName": "d", "status.conditions.PodScheduled.message": "0/N nodes are available: persistentvolumeclaim \"d\" not found. not found", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "BestEffort"}
  "Step": {"result.1": "ok"}
