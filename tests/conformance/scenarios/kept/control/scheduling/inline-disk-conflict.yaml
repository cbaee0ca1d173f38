# Two pods on a node cannot use an inline disk unless both only read.
steps:
- {create: {kind: Pod, metadata: {name: v, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], volumes: [
          {name: d, rbd: {monitors: [192.0.2.1], image: a, readOnly: false}}], nodeName: $ID-n1}}}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], volumes: [
          {name: d, rbd: {monitors: [192.0.2.1], image: a, readOnly: true}}]}}}
- {delete: Pod/v}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Pod/v": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "d", "spec.volumes.0.rbd.image": "a", "spec.volumes.0.rbd.keyring": "/etc/ceph/keyring", "spec.volumes.0.rbd.monitors.0": "192.0.2.1", "spec.volumes.0.rbd.pool": "rbd", "spec.volumes.0.rbd.user": "admin", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok"}
- step: 2
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "d", "spec.volumes.0.rbd.image": "a", "spec.volumes.0.rbd.keyring": "/etc/ceph/keyring", "spec.volumes.0.rbd.monitors.0": "192.0.2.1", "spec.volumes.0.rbd.pool": "rbd", "spec.volumes.0.rbd.readOnly": true, "spec.volumes.0.rbd.user": "admin", "status.conditions.PodScheduled.message": "0/N nodes are available: 1 node(s) had no available disk. no new claims to deallocate, preemption: 0/N nodes are available: 1 No preemption victims found for incoming pod.", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "BestEffort"}
- step: 3
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"spec.nodeName": "$ID-n1", "status.conditions.PodScheduled.message": null, "status.conditions.PodScheduled.observedGeneration": null, "status.conditions.PodScheduled.reason": null, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running"}
  "Pod/v": null
