# A quota with a scope of pods may limit only their number, CPU and memory, among the standard resources.
steps:
- {create: [{kind: ResourceQuota, name: q0, spec: {hard: {hugepages-2Mi: 2Mi}, scopes: [Terminating]}}, {kind: ResourceQuota,
        name: q1, spec: {hard: {requests.hugepages-2Mi: 2Mi}, scopes: [Terminating]}}, {kind: ResourceQuota, name: q2,
        spec: {hard: {ephemeral-storage: 2Mi}, scopes: [Terminating]}}, {kind: ResourceQuota, name: q3, spec: {
          hard: {limits.ephemeral-storage: 2Mi}, scopes: [Terminating]}}, {kind: ResourceQuota, name: q4, spec: {
          hard: {requests.storage: 2Mi}, scopes: [Terminating]}}, {kind: ResourceQuota, name: q5, spec: {hard: {
            limits.hugepages-2Mi: 2Mi}, scopes: [Terminating]}}, {kind: ResourceQuota, name: q6, spec: {hard: {
            memory: 2Mi}, scopes: [Terminating]}}]}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/q6": {"createdInStep": 1, "spec.hard.memory": "2Mi", "spec.scopes.0": "Terminating", "status.hard.memory": "2Mi", "status.used.memory": "0"}
  "Step": {"result.0": 422, "result.1": 422, "result.2": 422, "result.3": 422, "result.4": 422, "result.5": 422, "result.6": "ok"}
