# A pod that lacks resources is retried after any change of taints, so its message changes.
nodes: {n1: {capacity: {cpu: '4', memory: 4Gi}}}
steps:
- {create: {kind: Pod, metadata: {name: v, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1', resources: {
              requests: {cpu: '4'}}}], nodeName: $ID-n1}}}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1', resources: {
              requests: {cpu: '4'}}}]}}}
- {patch: Node/$ID-n1, with: {spec: {unschedulable: true}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "4", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "4Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "4", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "4Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Pod/v": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.resources.requests.cpu": "4", "spec.nodeName": "<any>", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "Burstable"}
  "Step": {"result.0": "ok"}
- step: 2
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.resources.requests.cpu": "4", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.message": "0/N nodes are available: 1 Insufficient cpu. no new claims to deallocate, preemption: 0/N nodes are available: 1 No preemption victims found for incoming pod.", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "Burstable"}
- step: 3
  "Node/$ID-n1": {"spec": null, "spec.taints.0.effect": "NoSchedule", "spec.taints.0.key": "node.kubernetes.io/unschedulable", "spec.taints.0.timeAdded": "<time>", "spec.unschedulable": true}
  "Pod/p": {"status.conditions.PodScheduled.message": "0/N nodes are available: . no new claims to deallocate, preemption: 0/N nodes are available: ."}
