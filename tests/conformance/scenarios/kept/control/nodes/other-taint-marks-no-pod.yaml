# Only a change of the NoExecute taints marks a terminating pod again.
steps:
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: stuck}], nodeName: $ID-n1}}}
- {patch: Node/$ID-n1, with: {spec: {taints: [{key: a, effect: NoExecute}]}}}
- {evict: Pod/p}
- {patch: Node/$ID-n1, with: {spec: {taints: [{key: b, effect: PreferNoSchedule}, {key: a, effect: NoExecute}]}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "stuck", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok"}
- step: 2
  "Events/p": {"Pod.TaintManagerEviction": "Normal"}
  "Node/$ID-n1": {"spec": null, "spec.taints.0.effect": "NoExecute", "spec.taints.0.key": "a"}
  "Pod/p": {"metadata.deletionGracePeriodSeconds": 30, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2, "status.conditions.DisruptionTarget.message": "Taint manager: deleting due to NoExecute taint", "status.conditions.DisruptionTarget.observedGeneration": "old", "status.conditions.DisruptionTarget.reason": "DeletionByTaintManager", "status.conditions.DisruptionTarget.status": "True"}
- step: 3
  "Pod/p": {"status.conditions.DisruptionTarget.message": "Eviction API: evicting", "status.conditions.DisruptionTarget.reason": "EvictionByEvictionAPI"}
- step: 4
  "Node/$ID-n1": {"spec.taints.1.effect": "PreferNoSchedule", "spec.taints.1.key": "b"}
