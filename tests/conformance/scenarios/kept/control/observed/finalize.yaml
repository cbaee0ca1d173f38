# A write to a namespace's /finalize may change its metadata.
cluster: {flags: {controller-manager: [--use-service-account-credentials]}}
steps:
- create: {kind: Namespace, name: $ID-b, finalizers: [example.com/hold]}
- {send: PUT, to: Namespace/$ID-b/finalize, with: {metadata: {finalizers: [], labels: {b: "1"}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ConfigMap/$ID-b/kube-root-ca.crt": {"createdInStep": 1, "data.ca.crt": "<set>"}
  "Namespace/$ID-b": {"createdInStep": 1, "metadata.finalizers.0": "example.com/hold", "metadata.labels.kubernetes.io/metadata.name": "$ID-b", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/$ID-b/default": {"createdInStep": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "Namespace/$ID-b": {"metadata.finalizers.0": null, "metadata.labels.b": "1"}
  "Step": {"result.0": null, "result.code": 200, "result.is": "Namespace"}
