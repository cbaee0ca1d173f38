# A request is refused while the usage of a resource that it could consume is unknown.
steps:
- {create: {kind: ResourceQuota, name: q, spec: {hard: {pods: 1, count/pods: 2, secrets: 1}}}}
- {patch: ResourceQuota/q, subresource: status, with: {status: {used: {pods: null}}}}
- {explain: {create: [{kind: Pod, metadata: {name: a, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}]}},
        {kind: Secret, name: a}]}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.count/pods": "2", "spec.hard.pods": "1", "spec.hard.secrets": "1", "status.hard.count/pods": "2", "status.hard.pods": "1", "status.hard.secrets": "1", "status.used.count/pods": "0", "status.used.pods": "0", "status.used.secrets": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "ResourceQuota/q": {"status.used.pods": null}
- step: 3
  "ResourceQuota/q": {"status.used.secrets": "1"}
  "Secret/a": {"createdInStep": 3, "type": "Opaque"}
  "Step": {"result.0": "pods \"a\" is forbidden: status unknown for quota: q, resources: count/pods,pods", "result.1": "ok"}
