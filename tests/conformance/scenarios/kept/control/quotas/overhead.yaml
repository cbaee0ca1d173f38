# The overhead is added only to limits that a pod has, and a LimitRange ignores it.
steps:
- {create: [{kind: ResourceQuota, name: q, spec: {hard: {limits.memory: 1Gi}}}, {kind: RuntimeClass, name: $ID, handler: a,
        overhead: {podFixed: {cpu: 50m, memory: 16Mi}}}, {kind: LimitRange, name: l, spec: {limits: [{type: Pod,
              max: {cpu: '1'}}]}}]}
- {explain: {create: {kind: Pod, metadata: {name: a, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1',
              resources: {limits: {cpu: '1', memory: '0'}}}], runtimeClassName: $ID}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "LimitRange/l": {"createdInStep": 1, "spec.limits.0.max.cpu": "1", "spec.limits.0.type": "Pod"}
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.limits.memory": "1Gi", "status.hard.limits.memory": "1Gi", "status.used.limits.memory": "0"}
  "RuntimeClass/$ID": {"createdInStep": 1, "handler": "a", "overhead.podFixed.cpu": "50m", "overhead.podFixed.memory": "16Mi"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
- step: 2
  "Events/a": {"Pod.Scheduled": "Normal"}
  "Pod/a": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.resources.limits.cpu": "1", "spec.containers.0.resources.limits.memory": "0", "spec.containers.0.resources.requests.cpu": "1", "spec.containers.0.resources.requests.memory": "0", "spec.nodeName": "$ID-n1", "spec.overhead.cpu": "50m", "spec.overhead.memory": "16Mi", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.runtimeClassName": "$ID", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "Burstable"}
  "Step": {"result.1": null, "result.2": null}
