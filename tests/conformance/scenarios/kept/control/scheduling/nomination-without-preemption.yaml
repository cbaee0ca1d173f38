# A pod that may not preempt keeps a nomination that somebody else has set.
nodes: {n1: {capacity: {cpu: '4', memory: 4Gi}}}
messages: after-retry
steps:
- {create: [{kind: PriorityClass, name: $ID-2, value: 2, preemptionPolicy: Never}, {kind: Pod, metadata: {name: v,
          labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1', resources: {requests: {cpu: '4'}}}],
          nodeName: $ID-n1}}]}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1', resources: {
              requests: {cpu: '4'}}}], priorityClassName: $ID-2}}}
- {patch: Pod/p, subresource: status, with: {status: {nominatedNodeName: $ID-n1}}}
- {retry: Pod/*}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "4", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "4Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "4", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "4Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Pod/v": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.resources.requests.cpu": "4", "spec.nodeName": "<any>", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "Burstable"}
  "PriorityClass/$ID-2": {"createdInStep": 1, "preemptionPolicy": "Never", "value": 2}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.resources.requests.cpu": "4", "spec.preemptionPolicy": "Never", "spec.priority": 2, "spec.priorityClassName": "$ID-2", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "Burstable"}
  "Step": {"result.1": null}
- step: 3
  "Pod/p": {"status.nominatedNodeName": "$ID-n1"}
- step: 4
  "Pending/p": {"message": "0/N nodes are available: 1 Insufficient cpu. no new claims to deallocate, preemption: not eligible due to preemptionPolicy=Never."}
  "Pod/p": {"metadata.generation": 2, "spec.tolerations.2.key": "retry-4", "spec.tolerations.2.operator": "Exists"}
  "Step": null
