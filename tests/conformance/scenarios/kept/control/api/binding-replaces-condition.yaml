# A binding replaces the whole PodScheduled condition.
steps:
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], nodeSelector: {
          a: b}}}}
- {patch: Node/*, with: {metadata: {labels: {a: b}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeSelector.a": "b", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.message": "0/N nodes are available: . no new claims to deallocate, preemption: 0/N nodes are available: .", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok"}
- step: 2
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Node/$ID-n1": {"metadata.labels.a": "b"}
  "Pod/p": {"spec.nodeName": "$ID-n1", "status.conditions.PodScheduled.message": null, "status.conditions.PodScheduled.observedGeneration": null, "status.conditions.PodScheduled.reason": null, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running"}
