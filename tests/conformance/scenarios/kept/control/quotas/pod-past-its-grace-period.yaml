# A deleted pod stops counting after its grace period, even if a finalizer keeps it.
steps:
- {create: {kind: ResourceQuota, name: q, spec: {hard: {pods: 1, count/pods: 2}}}}
- {create: {kind: Pod, metadata: {name: a, labels: {app: a}}, spec: {containers: [{name: c, image: stuck}]}, finalizers: [
        example.com/hold]}}
- {delete: Pod/a, grace: 0}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.count/pods": "2", "spec.hard.pods": "1", "status.hard.count/pods": "2", "status.hard.pods": "1", "status.used.count/pods": "0", "status.used.pods": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "Events/a": {"Pod.Scheduled": "Normal"}
  "Pod/a": {"createdInStep": 2, "metadata.finalizers.0": "example.com/hold", "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "stuck", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "ResourceQuota/q": {"status.used.count/pods": "1", "status.used.pods": "1"}
- step: 3
  "Pod/a": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2}
  "ResourceQuota/q": {"status.used.pods": "0"}
