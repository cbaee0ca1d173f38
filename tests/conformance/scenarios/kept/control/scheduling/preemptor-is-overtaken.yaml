# A pod of higher priority takes the room that is being made. The first preemptor loses its nomination.
nodes: {n1: {capacity: {cpu: '4', memory: 4Gi}}}
messages: after-retry
steps:
- {create: [{kind: PriorityClass, name: $ID-1, value: 1}, {kind: PriorityClass, name: $ID-2, value: 2}, {kind: PriorityClass,
        name: $ID-3, value: 3}, {kind: Pod, metadata: {name: v, labels: {app: a}}, spec: {containers: [{name: c,
              image: stuck, resources: {requests: {cpu: '4'}}}], nodeName: $ID-n1, priorityClassName: $ID-1}}]}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1', resources: {
              requests: {cpu: '4'}}}], priorityClassName: $ID-2}}}
- {create: {kind: Pod, metadata: {name: q, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1', resources: {
              requests: {cpu: '4'}}}], priorityClassName: $ID-3}}}
- {retry: Pod/*}
- {delete: Pod/v, grace: 0}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "4", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "4Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "4", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "4Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Pod/v": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "stuck", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.containers.0.resources.requests.cpu": "4", "spec.nodeName": "<any>", "spec.priority": 1, "spec.priorityClassName": "$ID-1", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "Burstable"}
  "PriorityClass/$ID-1": {"createdInStep": 1, "preemptionPolicy": "PreemptLowerPriority", "value": 1}
  "PriorityClass/$ID-2": {"createdInStep": 1, "preemptionPolicy": "PreemptLowerPriority", "value": 2}
  "PriorityClass/$ID-3": {"createdInStep": 1, "preemptionPolicy": "PreemptLowerPriority", "value": 3}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok", "result.3": "ok"}
- step: 2
  "Events/v": {"Pod.Preempted": "Normal"}
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.resources.requests.cpu": "4", "spec.priority": 2, "spec.priorityClassName": "$ID-2", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.nominatedNodeName": "$ID-n1", "status.phase": "Pending", "status.qosClass": "Burstable"}
  "Pod/v": {"metadata.deletionGracePeriodSeconds": 30, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2, "status.conditions.DisruptionTarget.message": "default-scheduler: preempting to accommodate a higher priority pod", "status.conditions.DisruptionTarget.observedGeneration": "old", "status.conditions.DisruptionTarget.reason": "PreemptionByScheduler", "status.conditions.DisruptionTarget.status": "True"}
  "Step": {"result.1": null, "result.2": null, "result.3": null}
- step: 3
  "Pod/p": {"status.nominatedNodeName": null}
  "Pod/q": {"createdInStep": 3, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.resources.requests.cpu": "4", "spec.priority": 3, "spec.priorityClassName": "$ID-3", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.nominatedNodeName": "$ID-n1", "status.phase": "Pending", "status.qosClass": "Burstable"}
- step: 4
  "Pending/p": {"message": "0/N nodes are available: 1 Insufficient cpu. no new claims to deallocate, preemption: 0/N nodes are available: 1 Insufficient cpu."}
  "Pending/q": {"message": "0/N nodes are available: 1 Insufficient cpu. no new claims to deallocate, preemption: not eligible due to a terminating pod on the nominated node."}
  "Pod/p": {"metadata.generation": 2, "spec.tolerations.2.key": "retry-4", "spec.tolerations.2.operator": "Exists"}
  "Pod/q": {"metadata.generation": 2, "spec.tolerations.2.key": "retry-4", "spec.tolerations.2.operator": "Exists"}
  "Step": null
- step: 5
  "Events/q": {"Pod.Scheduled": "Normal"}
  "Pending/p": null
  "Pending/q": null
  "Pod/q": {"spec.nodeName": "<any>", "status.conditions.PodScheduled.reason": null, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running"}
  "Pod/v": null
  "Step": {"result.0": "ok"}
