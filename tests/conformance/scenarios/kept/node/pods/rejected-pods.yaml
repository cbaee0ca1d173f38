# A rejected pod has no conditions, addresses or container statuses. Ephemeral storage counts too.
world: node
steps:
- {create: [{kind: Pod, name: a, spec: {containers: [{name: c, image: 'app:1'}], nodeName: node, nodeSelector: {
            a: b}, initContainers: [{name: i, image: 'app:1'}]}}, {kind: Pod, name: b, spec: {containers: [{name: c,
              image: 'app:1', resources: {requests: {ephemeral-storage: 900Ti}}}], nodeName: node}}]}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Events/a": {"Pod.NodeAffinity": "Warning"}
  "Events/b": {"Pod.OutOfephemeral-storage": "Warning"}
  "Pod/a": {"createdInStep": 1, "metadata.generation": 1, "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.initContainers.0.image": "app:1", "spec.initContainers.0.imagePullPolicy": "IfNotPresent", "spec.initContainers.0.name": "i", "spec.nodeName": "node", "spec.nodeSelector.a": "b", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.message": "Pod was rejected: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector", "status.observedGeneration": "current", "status.phase": "Failed", "status.qosClass": "BestEffort", "status.reason": "NodeAffinity", "status.startTime": "<time>"}
  "Pod/b": {"createdInStep": 1, "metadata.generation": 1, "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.resources.requests.ephemeral-storage": "900Ti", "spec.nodeName": "node", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.message": "Pod was rejected: Node didn't have enough resource: ephemeral-storage, requested: 989560464998400, used: N, capacity: N", "status.observedGeneration": "current", "status.phase": "Failed", "status.qosClass": "BestEffort", "status.reason": "OutOfephemeral-storage", "status.startTime": "<time>"}
  "Step": {"result.0": "ok", "result.1": "ok"}
