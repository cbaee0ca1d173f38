# A pod is not available until minReadySeconds after the time of its Ready condition, however late that is.
steps:
- create: {kind: ReplicaSet, name: a, spec: {minReadySeconds: 600, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: c, image: unready}]}}}}
- {pod: Pod/*, becomes: ready, ago: -86400}
- {patch: ReplicaSet/a, with: {metadata: {labels: {sync: a}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Events/a": {"ReplicaSet.SuccessfulCreate": "Normal"}
  "Events/a-@1": {"Pod.Scheduled": "Normal"}
  "Pod/a-@1": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "metadata.ownerReferences.0.apiVersion": "apps/v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "ReplicaSet", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "spec.containers.0.image": "unready", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "False", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "ReplicaSet/a": {"createdInStep": 1, "spec.minReadySeconds": 600, "spec.replicas": 1, "spec.selector.matchLabels.app": "a", "spec.template.metadata.labels.app": "a", "spec.template.spec.containers.0.image": "unready", "spec.template.spec.containers.0.imagePullPolicy": "Always", "spec.template.spec.containers.0.name": "c", "spec.template.spec.restartPolicy": "Always", "status.fullyLabeledReplicas": 1, "status.observedGeneration": "current", "status.replicas": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "Pod/a-@1": {"status.conditions.Ready.status": "True"}
  "ReplicaSet/a": {"status.readyReplicas": 1}
  "Step": {"result": 1, "result.0": null}
- step: 3
  "ReplicaSet/a": {"metadata.labels.sync": "a"}
  "Step": {"result": null, "result.0": "ok"}
