# A quota with scopes counts no objects of other kinds.
steps:
- {create: {kind: Role, name: a}}
- {create: {kind: ResourceQuota, name: q, spec: {hard: {count/roles.rbac.authorization.k8s.io: 1, count/configmaps: 1},
        scopes: [Terminating]}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Role/a": {"createdInStep": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "ResourceQuota/q": {"createdInStep": 2, "spec.hard.count/configmaps": "1", "spec.hard.count/roles.rbac.authorization.k8s.io": "1", "spec.scopes.0": "Terminating", "status.hard.count/configmaps": "1", "status.hard.count/roles.rbac.authorization.k8s.io": "1", "status.used.count/configmaps": "0", "status.used.count/roles.rbac.authorization.k8s.io": "0"}
