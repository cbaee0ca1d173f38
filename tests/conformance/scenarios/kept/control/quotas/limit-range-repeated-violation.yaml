# A violation that several containers share is reported once.
steps:
- {create: {kind: LimitRange, name: l, spec: {limits: [{type: Container, maxLimitRequestRatio: {cpu: 2}}]}}}
- {explain: {create: {kind: Pod, metadata: {name: b, labels: {app: a}}, spec: {containers: [{name: z, image: app},
            {name: m, image: app}], initContainers: [{name: n, image: app}]}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "LimitRange/l": {"createdInStep": 1, "spec.limits.0.maxLimitRequestRatio.cpu": "2", "spec.limits.0.type": "Container"}
  "Step": {"result.0": "ok"}
- step: 2
  "Step": {"result.0": "pods \"b\" is forbidden: cpu max limit to request ratio per Container is 2, but no request is specified or request is 0"}
