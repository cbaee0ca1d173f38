# A mutating webhook sees what the client has sent, also what the request may not change. A new object has none of the server's fields yet.
observe: true
cluster: {flags: {controller-manager: [--use-service-account-credentials]}}
steps:
- send: POST
  to: PodDisruptionBudget
  with: {metadata: {name: a, uid: other, deletionTimestamp: $AGO(5)}, spec: {minAvailable: 1}}
- {send: PATCH, to: PodDisruptionBudget/a/status, with: {metadata: {annotations: {b: "1"}}, spec: {minAvailable: 2}}}
- {send: PATCH, to: PodDisruptionBudget/a, with: {metadata: {generation: 7}, status: {expectedPods: 3}}}
- {webhook: UPDATE poddisruptionbudgets/status, user: operator, patch: [{op: replace, path: /spec/minAvailable, value: 5}]}
- {send: PUT, to: PodDisruptionBudget/a/status, with: {metadata: {uid: null}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Admission/1": {"object.metadata has": "name namespace", "object.operator owns": "Update", "object.spec.minAvailable": 1, "object.status.currentHealthy": 0, "object.status.desiredHealthy": 0, "object.status.disruptionsAllowed": 0, "object.status.expectedPods": 0, "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE poddisruptionbudgets v1.PodDisruptionBudget named"}
  "Admission/2": {"object.metadata has": "name namespace uid creationTimestamp", "object.metadata.generation": 1, "options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE poddisruptionbudgets v1.PodDisruptionBudget named"}
  "Events/a": {"PodDisruptionBudget.NoPods": "Normal"}
  "PodDisruptionBudget/a": {"createdInStep": 1, "metadata.generation": 1, "spec.minAvailable": 1, "status.conditions.DisruptionAllowed.message": "", "status.conditions.DisruptionAllowed.observedGeneration": "current", "status.conditions.DisruptionAllowed.reason": "InsufficientPods", "status.conditions.DisruptionAllowed.status": "False", "status.currentHealthy": 0, "status.desiredHealthy": 1, "status.disruptionsAllowed": 0, "status.expectedPods": 0, "status.observedGeneration": "current"}
  "Requests/disruption-controller": {"UPDATE poddisruptionbudgets/status v1.PodDisruptionBudget named": true}
  "Step": {"result.code": 201, "result.generation": 1, "result.is": "PodDisruptionBudget"}
  "Watch/PodDisruptionBudget/a": {"events": "ADDED generation=1"}
- step: 2
  "Admission/1": {"object.metadata has": null, "object.metadata.annotations.b": "1", "object.operator owns": "Update Update", "object.spec.minAvailable": 2, "object.status.currentHealthy": null, "object.status.desiredHealthy": null, "object.status.disruptionsAllowed": null, "object.status.expectedPods": null, "old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"UpdateOptions\"}", "request": "mutating UPDATE poddisruptionbudgets/status v1.PodDisruptionBudget named"}
  "Admission/2": {"object.metadata has": null, "object.metadata.annotations.b": "1", "object.metadata.generation": null, "object.operator owns": "Update Update", "options": "{\"kind\": \"UpdateOptions\"}", "request": "validating UPDATE poddisruptionbudgets/status v1.PodDisruptionBudget named"}
  "PodDisruptionBudget/a": {"metadata.annotations.b": "1"}
  "Requests/disruption-controller": null
  "Step": {"result.code": 200}
  "Watch/PodDisruptionBudget/a": null
- step: 3
  "Admission/1": {"object.metadata.annotations.b": null, "object.metadata.generation": 7, "object.operator owns": null, "object.spec.minAvailable": null, "object.status.expectedPods": 3, "request": "mutating UPDATE poddisruptionbudgets v1.PodDisruptionBudget named"}
  "Admission/2": {"object.metadata.annotations.b": null, "object.operator owns": null, "request": "validating UPDATE poddisruptionbudgets v1.PodDisruptionBudget named"}
- step: 4
  "Admission/1": null
  "Admission/2": null
  "Step": null
- step: 5
  "Admission/1": {"object.metadata has": "name namespace resourceVersion creationTimestamp", "old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"UpdateOptions\"}", "request": "mutating UPDATE poddisruptionbudgets/status v1.PodDisruptionBudget named"}
  "Admission/2": {"options": "{\"kind\": \"UpdateOptions\"}", "request": "validating UPDATE poddisruptionbudgets/status v1.PodDisruptionBudget named"}
  "Step": {"result.code": 200, "result.generation": 1, "result.is": "PodDisruptionBudget"}
