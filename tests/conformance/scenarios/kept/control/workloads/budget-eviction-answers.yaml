# What the eviction API answers as a budget runs out.
steps:
- {create: [{kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}]}},
      {kind: Pod, metadata: {name: q, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}]}}, {kind: Pod,
        metadata: {name: r, labels: {app: a}}, spec: {containers: [{name: c, image: unready}]}}]}
- {create: {kind: PodDisruptionBudget, name: a, spec: {selector: {matchLabels: {app: a}}, minAvailable: 1}}}
- {eviction: Pod/p, query: dryRun=All}
- {together: [{kubelets: pause}, {eviction: Pod/p}]}
- {together: [{eviction: Pod/q}, {eviction: Pod/r}]}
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
  "Events/r": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Pod/q": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Pod/r": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "unready", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "False", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
- step: 2
  "PodDisruptionBudget/a": {"createdInStep": 2, "metadata.generation": 1, "spec.minAvailable": 1, "spec.selector.matchLabels.app": "a", "status.conditions.DisruptionAllowed.message": "", "status.conditions.DisruptionAllowed.observedGeneration": "current", "status.conditions.DisruptionAllowed.reason": "SufficientPods", "status.conditions.DisruptionAllowed.status": "True", "status.currentHealthy": 2, "status.desiredHealthy": 1, "status.disruptionsAllowed": 1, "status.expectedPods": 3, "status.observedGeneration": "current"}
  "Step": {"result.1": null, "result.2": null}
- step: 3
  "Step": {"result.0": null, "result.0.code": 201, "result.0.status": "Success"}
- step: 4
  "Pod/p": {"metadata.deletionGracePeriodSeconds": 30, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2, "status.conditions.DisruptionTarget.message": "Eviction API: evicting", "status.conditions.DisruptionTarget.reason": "EvictionByEvictionAPI", "status.conditions.DisruptionTarget.status": "True"}
  "PodDisruptionBudget/a": {"status.conditions.DisruptionAllowed.reason": "InsufficientPods", "status.conditions.DisruptionAllowed.status": "False", "status.currentHealthy": 1, "status.disruptionsAllowed": 0}
  "Step": {"result.0.code": null, "result.0.status": null, "result.1.0.code": 201, "result.1.0.status": "Success"}
- step: 5
  "Pod/r": {"metadata.deletionGracePeriodSeconds": 30, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2, "status.conditions.DisruptionTarget.message": "Eviction API: evicting", "status.conditions.DisruptionTarget.reason": "EvictionByEvictionAPI", "status.conditions.DisruptionTarget.status": "True"}
  "Step": {"result.0.0.code": 429, "result.0.0.details.causes.0.message": "The disruption budget a needs 1 healthy pods and has 1 currently", "result.0.0.details.causes.0.reason": "DisruptionBudget", "result.0.0.message": "Cannot evict pod as it would violate the pod's disruption budget.", "result.0.0.reason": "TooManyRequests", "result.0.0.status": "Failure"}
