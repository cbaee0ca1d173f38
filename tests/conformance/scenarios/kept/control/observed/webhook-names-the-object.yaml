# Whether a name is generated is decided after mutating admission.
observe: true
cluster: {flags: {controller-manager: [--use-service-account-credentials]}}
steps:
- {webhook: CREATE configmaps, user: operator, patch: [{op: add, path: /metadata/generateName, value: team-}]}
- {send: POST, to: ConfigMap, with: {metadata: {labels: {a: b}}}}
- {webhook: CREATE configmaps, user: operator, patch: [{op: add, path: /metadata/name, value: fixed}]}
- {send: POST, to: ConfigMap, with: {metadata: {generateName: b-}}}
- {send: POST, to: ConfigMap, with: {metadata: {generateName: b-}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
- step: 2
  "Admission/1": {"object.metadata has": "namespace", "object.metadata.labels.a": "b", "object.operator owns": "Update", "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE configmaps v1.ConfigMap unnamed"}
  "Admission/2": {"object.metadata has": "name namespace uid creationTimestamp", "options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE configmaps v1.ConfigMap named"}
  "ConfigMap/team-@2": {"createdInStep": 2, "metadata.labels.a": "b"}
  "Step": {"result.code": 201, "result.is": "ConfigMap"}
  "Watch/ConfigMap/team-@2": {"events": "ADDED"}
- step: 3
  "Admission/1": null
  "Admission/2": null
  "Step": null
  "Watch/ConfigMap/team-@2": null
- step: 4
  "Admission/1": {"object.metadata has": "namespace", "object.operator owns": "Update", "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE configmaps v1.ConfigMap unnamed"}
  "Admission/2": {"object.metadata has": "name namespace uid creationTimestamp", "options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE configmaps v1.ConfigMap named"}
  "ConfigMap/fixed": {"createdInStep": 4}
  "Step": {"result.code": 201, "result.is": "ConfigMap"}
  "Watch/ConfigMap/fixed": {"events": "ADDED"}
- step: 5
  "Step": {"result.code": 409, "result.is": null, "result.message": "configmaps \"fixed\" already exists, the server was not able to generate a unique name for the object", "result.reason": "AlreadyExists"}
  "Watch/ConfigMap/fixed": null
