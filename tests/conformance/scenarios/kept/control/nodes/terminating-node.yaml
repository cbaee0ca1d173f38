# A Node that is being deleted still gets the taints of its conditions.
steps:
- {patch: Node/$ID-n1, with: {metadata: {finalizers: [example.com/hold]}}}
- {delete: Node/$ID-n1}
- {patch: Node/$ID-n1, with: {spec: {unschedulable: true}}}
- {node: n1, Ready: 'False'}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Node/$ID-n1": {"metadata.finalizers.0": "example.com/hold"}
  "Step": {"result.0": "ok"}
- step: 2
  "Node/$ID-n1": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>"}
- step: 3
  "Node/$ID-n1": {"spec": null, "spec.taints.0.effect": "NoSchedule", "spec.taints.0.key": "node.kubernetes.io/unschedulable", "spec.taints.0.timeAdded": "<time>", "spec.unschedulable": true}
- step: 4
  "Node/$ID-n1": {"spec.taints.0.effect": "NoExecute", "spec.taints.0.key": "node.kubernetes.io/not-ready", "spec.taints.1.effect": "NoSchedule", "spec.taints.1.key": "node.kubernetes.io/not-ready", "spec.taints.1.timeAdded": "<time>", "spec.taints.2.effect": "NoSchedule", "spec.taints.2.key": "node.kubernetes.io/unschedulable", "spec.taints.2.timeAdded": "<time>", "status.conditions.Ready.status": "False"}
  "Step": {"result": 200, "result.0": null}
