# Pods without a controller are not expected, so maxUnavailable allows no eviction.
steps:
- {create: [{kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}]}},
      {kind: Pod, metadata: {name: q, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}]}}]}
- {create: {kind: PodDisruptionBudget, name: a, spec: {selector: {matchLabels: {app: a}}, maxUnavailable: 1}}}
- {eviction: Pod/p}
- {patch: PodDisruptionBudget/a, with: {spec: {maxUnavailable: null}}}
- {patch: PodDisruptionBudget/a, with: {spec: {selector: null}}}
- {patch: PodDisruptionBudget/a, with: {spec: {selector: {}, minAvailable: 1}}}
- {eviction: Pod/q}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Events/q": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Pod/q": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "Events/a": {"PodDisruptionBudget.UnmanagedPods": "Warning"}
  "PodDisruptionBudget/a": {"createdInStep": 2, "metadata.generation": 1, "spec.maxUnavailable": 1, "spec.selector.matchLabels.app": "a", "status.conditions.DisruptionAllowed.message": "", "status.conditions.DisruptionAllowed.observedGeneration": "current", "status.conditions.DisruptionAllowed.reason": "InsufficientPods", "status.conditions.DisruptionAllowed.status": "False", "status.currentHealthy": 2, "status.desiredHealthy": 0, "status.disruptionsAllowed": 0, "status.expectedPods": 0, "status.observedGeneration": "current"}
  "Step": {"result.1": null}
- step: 3
  "Step": {"result.0": null, "result.0.code": 429, "result.0.details.causes.0.message": "The disruption budget a needs 0 healthy pods and has 2 currently", "result.0.details.causes.0.reason": "DisruptionBudget", "result.0.message": "Cannot evict pod as it would violate the pod's disruption budget.", "result.0.reason": "TooManyRequests", "result.0.status": "Failure"}
- step: 4
  "PodDisruptionBudget/a": {"metadata.generation": 2, "spec.maxUnavailable": null}
  "Step": {"result.0": "ok", "result.0.code": null, "result.0.details.causes.0.message": null, "result.0.details.causes.0.reason": null, "result.0.message": null, "result.0.reason": null, "result.0.status": null}
- step: 5
  "Events/a": {"PodDisruptionBudget.NoPods": "Normal"}
  "PodDisruptionBudget/a": {"metadata.generation": 3, "spec": "{}", "spec.selector.matchLabels.app": null, "status.currentHealthy": 0}
- step: 6
  "PodDisruptionBudget/a": {"metadata.generation": 4, "spec": null, "spec.minAvailable": 1, "spec.selector": "{}", "status.conditions.DisruptionAllowed.reason": "SufficientPods", "status.conditions.DisruptionAllowed.status": "True", "status.currentHealthy": 2, "status.desiredHealthy": 1, "status.disruptionsAllowed": 1, "status.expectedPods": 2}
- step: 7
  "Pod/q": null
  "PodDisruptionBudget/a": {"status.conditions.DisruptionAllowed.reason": "InsufficientPods", "status.conditions.DisruptionAllowed.status": "False", "status.currentHealthy": 1, "status.disruptionsAllowed": 0, "status.expectedPods": 1}
  "Step": {"result.0": null, "result.0.code": 201, "result.0.status": "Success"}
