# A budget names the error with which its pod's controller answers on /scale.
cluster:
  objects:
  - {kind: CustomResourceDefinition, apiVersion: apiextensions.k8s.io/v1, metadata: {name: events.example.com}, spec: {group: example.com,
      scope: Namespaced, names: {kind: Concert, plural: events}, versions: [{name: v1, served: true, storage: true,
      schema: {openAPIV3Schema: {type: object}}, subresources: {scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size}}}]}}
steps:
- create: {kind: Concert, name: a}
- create: {kind: Pod, name: p, labels: {app: a}, spec: {containers: [{name: c, image: app}]},
    metadata: {ownerReferences: [{apiVersion: example.com/v1, kind: Concert, name: a, uid: $UID(Concert/a), controller: true}]}}
- create: {kind: PodDisruptionBudget, name: a, spec: {selector: {matchLabels: {app: a}}, maxUnavailable: 1}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Concert/a": {"createdInStep": 1, "metadata.generation": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "metadata.ownerReferences.0.apiVersion": "example.com/v1", "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Concert", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "spec.containers.0.image": "app", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
- step: 3
  "Events/a": {"PodDisruptionBudget.CalculateExpectedPodCountFailed": "Warning"}
  "PodDisruptionBudget/a": {"createdInStep": 3, "metadata.generation": 1, "spec.maxUnavailable": 1, "spec.selector.matchLabels.app": "a", "status.conditions.DisruptionAllowed.message": "Internal error occurred: the spec replicas field \".spec.size\" does not exist", "status.conditions.DisruptionAllowed.reason": "SyncFailed", "status.conditions.DisruptionAllowed.status": "False", "status.currentHealthy": 0, "status.desiredHealthy": 0, "status.disruptionsAllowed": 0, "status.expectedPods": 0}
