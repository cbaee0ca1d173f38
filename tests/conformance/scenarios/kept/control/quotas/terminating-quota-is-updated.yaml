# A quota is still recounted while a finalizer delays its deletion.
steps:
- {create: {kind: ResourceQuota, name: q, spec: {hard: {secrets: 1}}, finalizers: [example.com/hold]}}
- {together: [{create: {kind: Secret, name: a}}, {delete: ResourceQuota/q}]}
- {delete: Secret/a}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/q": {"createdInStep": 1, "metadata.finalizers.0": "example.com/hold", "spec.hard.secrets": "1", "status.hard.secrets": "1", "status.used.secrets": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "ResourceQuota/q": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>", "status.used.secrets": "1"}
  "Secret/a": {"createdInStep": 2, "type": "Opaque"}
  "Step": {"result.0": null, "result.0.0": "ok", "result.1.0": "ok"}
- step: 3
  "ResourceQuota/q": {"status.used.secrets": "0"}
  "Secret/a": null
  "Step": {"result.0": "ok", "result.0.0": null, "result.1.0": null}
