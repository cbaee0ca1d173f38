# Admission sees the apiserver's own writes to a quota and a disruption budget, and can refuse them.
observe: true
cluster: {flags: {controller-manager: [--use-service-account-credentials]}}
steps:
- create: {kind: ResourceQuota, name: q, spec: {hard: {secrets: "5"}}}
- {send: POST, to: Secret, with: {metadata: {name: a}}}
- {webhook: UPDATE resourcequotas/status, user: "system:apiserver", deny: validating}
- {send: POST, to: Secret, with: {metadata: {name: b}}}
- create: {kind: Pod, metadata: {name: a, labels: {app: a}}, spec: {containers: [{name: c, image: app}]}}
- create: {kind: PodDisruptionBudget, name: a, spec: {minAvailable: 0, selector: {matchLabels: {app: a}}}}
- {webhook: UPDATE poddisruptionbudgets/status, user: "system:apiserver", deny: mutating}
- eviction: Pod/a
- {send: POST, to: Pod/a/eviction, query: dryRun=All, with: {apiVersion: policy/v1, kind: Eviction, metadata: {name: a}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Requests/resourcequota-controller": {"UPDATE resourcequotas/status v1.ResourceQuota named": true}
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.secrets": "5", "status.hard.secrets": "5", "status.used.secrets": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "Admission/1": {"object.metadata has": "name namespace", "object.operator owns": "Update", "object.type": "Opaque", "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE secrets v1.Secret named"}
  "Admission/2": {"object.metadata has": "name namespace uid creationTimestamp", "options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE secrets v1.Secret named"}
  "Requests/apiserver": {"UPDATE resourcequotas/status v1.ResourceQuota named": true}
  "Requests/resourcequota-controller": null
  "ResourceQuota/q": {"status.used.secrets": "1"}
  "Secret/a": {"createdInStep": 2, "type": "Opaque"}
  "Step": {"result.0": null, "result.code": 201, "result.is": "Secret"}
  "Watch/Secret/a": {"events": "ADDED"}
- step: 3
  "Admission/1": null
  "Admission/2": null
  "Requests/apiserver": null
  "Step": null
  "Watch/Secret/a": null
- step: 4
  "Admission/1": {"object.metadata has": "name namespace", "object.operator owns": "Update", "object.type": "Opaque", "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE secrets v1.Secret named"}
  "Admission/2": {"object.metadata has": "name namespace uid creationTimestamp", "options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE secrets v1.Secret named"}
  "Requests/apiserver": {"UPDATE resourcequotas/status v1.ResourceQuota named": true}
  "Step": {"result.code": 403, "result.message": "admission webhook \"validating.example.com\" denied the request: not now"}
- step: 5
  "Admission/1": null
  "Admission/2": null
  "Events/a": {"Pod.Scheduled": "Normal"}
  "Pod/a": {"createdInStep": 5, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Requests/apiserver": null
  "Step": {"result.0": "ok", "result.code": null, "result.message": null}
  "Watch/Pod/a": {"events": "ADDED generation=1"}
- step: 6
  "PodDisruptionBudget/a": {"createdInStep": 6, "metadata.generation": 1, "spec.minAvailable": 0, "spec.selector.matchLabels.app": "a", "status.conditions.DisruptionAllowed.message": "", "status.conditions.DisruptionAllowed.observedGeneration": "current", "status.conditions.DisruptionAllowed.reason": "SufficientPods", "status.conditions.DisruptionAllowed.status": "True", "status.currentHealthy": 1, "status.desiredHealthy": 0, "status.disruptionsAllowed": 1, "status.expectedPods": 1, "status.observedGeneration": "current"}
  "Requests/disruption-controller": {"UPDATE poddisruptionbudgets/status v1.PodDisruptionBudget named": true}
  "Watch/Pod/a": null
  "Watch/PodDisruptionBudget/a": {"events": "ADDED generation=1"}
- step: 7
  "Requests/disruption-controller": null
  "Step": null
  "Watch/PodDisruptionBudget/a": null
- step: 8
  "Requests/apiserver": {"UPDATE poddisruptionbudgets/status v1.PodDisruptionBudget named": true}
  "Step": {"result.0.code": 403, "result.0.message": "admission webhook \"mutating.example.com\" denied the request: not now", "result.0.status": "Failure"}
- step: 9
  "Admission/1": {"object.metadata has": "name namespace", "options": "{\"dryRun\": [\"All\"], \"kind\": \"CreateOptions\"}", "request": "mutating CREATE pods/eviction v1.Eviction named"}
  "Admission/2": {"options": "{\"dryRun\": [\"All\"], \"kind\": \"CreateOptions\"}", "request": "validating CREATE pods/eviction v1.Eviction named"}
  "Requests/apiserver": null
  "Step": {"result.0.code": null, "result.0.message": null, "result.0.status": null, "result.code": 201, "result.is": "Status"}
