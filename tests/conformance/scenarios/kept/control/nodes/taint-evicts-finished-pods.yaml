# A NoExecute taint also deletes pods that have finished.
steps:
- {create: [{kind: Pod, metadata: {name: done, labels: {app: a}}, spec: {containers: [{name: c, image: exit0}], restartPolicy: Never,
          nodeName: $ID-n1}}, {kind: Pod, metadata: {name: failed, labels: {app: a}}, spec: {containers: [{name: c,
              image: exit1}], restartPolicy: Never, nodeName: $ID-n1}, finalizers: [example.com/hold]}]}
- {patch: Node/$ID-n1, with: {spec: {taints: [{key: a, effect: NoExecute}]}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Pod/done": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "exit0", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Never", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "False", "status.phase": "Succeeded", "status.qosClass": "BestEffort"}
  "Pod/failed": {"createdInStep": 1, "metadata.finalizers.0": "example.com/hold", "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "exit1", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Never", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "False", "status.phase": "Failed", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "Events/done": {"Pod.TaintManagerEviction": "Normal"}
  "Events/failed": {"Pod.TaintManagerEviction": "Normal"}
  "Node/$ID-n1": {"spec": null, "spec.taints.0.effect": "NoExecute", "spec.taints.0.key": "a"}
  "Pod/done": null
  "Pod/failed": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2, "status.conditions.DisruptionTarget.message": "Taint manager: deleting due to NoExecute taint", "status.conditions.DisruptionTarget.observedGeneration": "old", "status.conditions.DisruptionTarget.reason": "DeletionByTaintManager", "status.conditions.DisruptionTarget.status": "True"}
  "Step": {"result.1": null}
