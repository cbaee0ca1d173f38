# The pod garbage collector runs at its start. It fails terminating pods that have no node or whose node is out of service, without the
# condition DisruptionTarget.
steps:
- {create: [{kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], schedulerName: other},
        finalizers: [example.com/hold]}, {kind: Pod, metadata: {name: q, labels: {app: a}}, spec: {containers: [
            {name: c, image: stuck}], tolerations: [{operator: Exists}], nodeName: $ID-n1}, finalizers: [example.com/hold]}]}
- {pod: Pod/q, becomes: unready}
- {restart: controller-manager, meanwhile: [{node: n1, Ready: 'False'}, {patch: Node/$ID-n1, with: {spec: {taints: [
              {key: node.kubernetes.io/out-of-service, effect: NoSchedule}]}}}, {delete: Pod/*}]}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Pod/p": {"createdInStep": 1, "metadata.finalizers.0": "example.com/hold", "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.schedulerName": "other", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.phase": "Pending", "status.qosClass": "BestEffort"}
  "Pod/q": {"createdInStep": 1, "metadata.finalizers.0": "example.com/hold", "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "stuck", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.operator": "Exists", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "Pod/q": {"status.conditions.Ready.status": "False"}
  "Step": {"result": 1, "result.0": null, "result.1": null}
- step: 3
  "Node/$ID-n1": {"spec": null, "spec.taints.0.effect": "NoExecute", "spec.taints.0.key": "node.kubernetes.io/not-ready", "spec.taints.0.timeAdded": "<time>", "spec.taints.1.effect": "NoSchedule", "spec.taints.1.key": "node.kubernetes.io/not-ready", "spec.taints.1.timeAdded": "<time>", "spec.taints.2.effect": "NoSchedule", "spec.taints.2.key": "node.kubernetes.io/out-of-service", "status.conditions.Ready.status": "False"}
  "Pod/p": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2, "status.observedGeneration": "current", "status.phase": "Failed"}
  "Pod/q": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2, "status.observedGeneration": "current", "status.phase": "Failed"}
  "Step": {"result": null, "result.0": 200, "result.1.0": "ok", "result.2.0": "ok", "result.2.1": "ok"}
