# A budget fails if the controller of one of its pods is of a kind that is not served.
steps:
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}, ownerReferences: [{apiVersion: example.com/v1, kind: Thing,
            name: t, uid: '1', controller: true}]}, spec: {containers: [{name: c, image: 'app:1'}]}}}
- {create: {kind: PodDisruptionBudget, name: a, spec: {selector: {matchLabels: {app: a}}, maxUnavailable: 1}}}
- {eviction: Pod/p}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "metadata.ownerReferences.0.apiVersion": "example.com/v1", "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Thing", "metadata.ownerReferences.0.name": "t", "metadata.ownerReferences.0.uid": "1", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok"}
- step: 2
  "Events/a": {"PodDisruptionBudget.CalculateExpectedPodCountFailed": "Warning"}
  "PodDisruptionBudget/a": {"createdInStep": 2, "metadata.generation": 1, "spec.maxUnavailable": 1, "spec.selector.matchLabels.app": "a", "status.conditions.DisruptionAllowed.message": "no matches for kind \"Thing\" in version \"example.com/v1\"", "status.conditions.DisruptionAllowed.reason": "SyncFailed", "status.conditions.DisruptionAllowed.status": "False", "status.currentHealthy": 0, "status.desiredHealthy": 0, "status.disruptionsAllowed": 0, "status.expectedPods": 0}
- step: 3
  "Step": {"result.0": null, "result.0.code": 429, "result.0.details.causes.0.message": "The disruption budget a is still being processed by the server.", "result.0.details.causes.0.reason": "DisruptionBudget", "result.0.details.retryAfterSeconds": 10, "result.0.message": "Cannot evict pod as it would violate the pod's disruption budget.", "result.0.reason": "TooManyRequests", "result.0.status": "Failure"}
