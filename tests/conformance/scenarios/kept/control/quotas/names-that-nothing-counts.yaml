# A name that no evaluator counts has no usage and limits nothing.
steps:
- {create: {kind: ResourceQuota, name: q, spec: {hard: {count/events: 0, count/nodes: 1, count/widgets.example.com: 1,
          example.com/gpu: 0, limits.example.com/gpu: 0, requests.example.com/gpu: 1}}}}
- {explain: {create: {kind: Pod, metadata: {name: a, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1',
              resources: {limits: {example.com/gpu: 1}}}]}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.count/events": "0", "spec.hard.count/nodes": "1", "spec.hard.count/widgets.example.com": "1", "spec.hard.example.com/gpu": "0", "spec.hard.limits.example.com/gpu": "0", "spec.hard.requests.example.com/gpu": "1", "status.hard.count/events": "0", "status.hard.count/nodes": "1", "status.hard.count/widgets.example.com": "1", "status.hard.example.com/gpu": "0", "status.hard.limits.example.com/gpu": "0", "status.hard.requests.example.com/gpu": "1", "status.used.requests.example.com/gpu": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "Pod/a": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.resources.limits.example.com/gpu": "1", "spec.containers.0.resources.requests.example.com/gpu": "1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.message": "0/N nodes are available: 1 Insufficient example.com/gpu. no new claims to deallocate, preemption: 0/N nodes are available: .", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "BestEffort"}
  "ResourceQuota/q": {"status.used.requests.example.com/gpu": "1"}
