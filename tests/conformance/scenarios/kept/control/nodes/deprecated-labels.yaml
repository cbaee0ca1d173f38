# The deprecated labels for the operating system and the architecture follow the current ones.
steps:
- {patch: Node/$ID-n1, with: {metadata: {labels: {kubernetes.io/os: linux, beta.kubernetes.io/arch: arm}}}}
- {patch: Node/$ID-n1, with: {metadata: {labels: {kubernetes.io/arch: amd64}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Node/$ID-n1": {"metadata.labels.beta.kubernetes.io/arch": "arm", "metadata.labels.beta.kubernetes.io/os": "linux", "metadata.labels.kubernetes.io/os": "linux"}
  "Step": {"result.0": "ok"}
- step: 2
  "Node/$ID-n1": {"metadata.labels.beta.kubernetes.io/arch": "amd64", "metadata.labels.kubernetes.io/arch": "amd64"}
