# The preconditions and the grace period of an eviction.
steps:
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: stuck}]}}}
- {eviction: Pod/p, with: {metadata: {name: x}}}
- {eviction: Pod/p, with: {deleteOptions: {preconditions: {uid: '1'}}}}
- {eviction: Pod/p, with: {deleteOptions: {gracePeriodSeconds: 5}}}
- {eviction: Pod/p, with: {deleteOptions: {gracePeriodSeconds: 0}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "stuck", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok"}
- step: 2
  "Step": {"result.0": null, "result.0.code": 400, "result.0.message": "name in URL does not match name in Eviction object", "result.0.reason": "BadRequest", "result.0.status": "Failure"}
- step: 3
  "Step": {"result.0.code": 409, "result.0.details.kind": "Pod", "result.0.details.name": "p", "result.0.message": "Operation cannot be fulfilled on Pod \"p\": the UID in the precondition (1) does not match the UID in record (<uid of p>). The object might have been deleted and then recreated", "result.0.reason": "Conflict"}
- step: 4
  "Pod/p": {"metadata.deletionGracePeriodSeconds": 5, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2, "status.conditions.DisruptionTarget.message": "Eviction API: evicting", "status.conditions.DisruptionTarget.reason": "EvictionByEvictionAPI", "status.conditions.DisruptionTarget.status": "True"}
  "Step": {"result.0.code": 201, "result.0.details.kind": null, "result.0.details.name": null, "result.0.message": null, "result.0.reason": null, "result.0.status": "Success"}
- step: 5
  "Pod/p": null
