# A resourceVersion that a mutating webhook puts into a Scale is a precondition.
observe: true
cluster: {flags: {controller-manager: [--use-service-account-credentials]}}
steps:
- create:
    kind: ReplicaSet
    name: a
    spec: {replicas: 0, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: c, image: app}]}}}
- {webhook: UPDATE replicasets/scale, user: operator, patch: [{op: add, path: /metadata/resourceVersion, value: "1"}]}
- {send: PUT, to: ReplicaSet/a/scale, with: {spec: {replicas: 1}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ReplicaSet/a": {"createdInStep": 1, "spec.replicas": 0, "spec.selector.matchLabels.app": "a", "spec.template.metadata.labels.app": "a", "spec.template.spec.containers.0.image": "app", "spec.template.spec.containers.0.imagePullPolicy": "Always", "spec.template.spec.containers.0.name": "c", "spec.template.spec.restartPolicy": "Always", "status.observedGeneration": "current", "status.replicas": 0}
  "Requests/replicaset-controller": {"UPDATE replicasets/status v1.ReplicaSet named": true}
  "Step": {"result.0": "ok"}
  "Watch/ReplicaSet/a": {"events": "ADDED generation=1"}
- step: 2
  "Requests/replicaset-controller": null
  "Step": null
  "Watch/ReplicaSet/a": null
- step: 3
  "Admission/1": {"object.spec": "<absent>", "object.spec.replicas": 1, "old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"UpdateOptions\"}", "request": "mutating UPDATE replicasets/scale v1.Scale named"}
  "Step": {"result.code": 409, "result.message": "Operation cannot be fulfilled on replicasets.apps \"a\": the object has been modified; please apply your changes to the latest version and try again", "result.reason": "Conflict"}
