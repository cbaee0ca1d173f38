# A pod is marked before it goes, even without a grace period, and admission is shown the period that applies.
# An Eviction may have the version v1beta1.
observe: true
cluster: {flags: {controller-manager: [--use-service-account-credentials]}}
steps:
- create:
  - {kind: Pod, name: a, spec: {nodeName: $ID-n1, containers: [{name: c, image: stuck}]}}
  - {kind: Pod, name: b, spec: {nodeName: $ID-n1, containers: [{name: c, image: stuck}]}}
  - {kind: Pod, name: c, spec: {nodeName: $ID-n1, containers: [{name: c, image: app}]}}
- {policy: has(request.options.gracePeriodSeconds), operations: [DELETE], resources: [pods]}
- {send: DELETE, to: Pod/a, with: {preconditions: {uid: other}}}
- {send: DELETE, to: Pod/a}
- {send: DELETE, to: Pod/a, with: {gracePeriodSeconds: 0}}
- {send: DELETE, to: Pod/b, with: {gracePeriodSeconds: 0}}
- {send: POST, to: Pod/c/eviction, with: {apiVersion: policy/v1beta1, kind: Eviction, metadata: {name: c}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Pod/a": {"createdInStep": 1, "metadata.generation": 1, "spec.containers.0.image": "stuck", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Pod/b": {"createdInStep": 1, "metadata.generation": 1, "spec.containers.0.image": "stuck", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Pod/c": {"createdInStep": 1, "metadata.generation": 1, "spec.containers.0.image": "app", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
  "Watch/Pod/a": {"events": "ADDED generation=1"}
  "Watch/Pod/b": {"events": "ADDED generation=1"}
  "Watch/Pod/c": {"events": "ADDED generation=1"}
- step: 2
  "Step": null
  "Watch/Pod/a": null
  "Watch/Pod/b": null
  "Watch/Pod/c": null
- step: 3
  "Step": {"result.code": 409, "result.message": "Operation cannot be fulfilled on Pod \"a\": the UID in the precondition (other) does not match the UID in record (UID). The object might have been deleted and then recreated", "result.reason": "Conflict"}
- step: 4
  "Admission/1": {"old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"gracePeriodSeconds\": 30, \"kind\": \"DeleteOptions\"}", "request": "mutating DELETE pods v1.Pod named"}
  "Admission/2": {"options": "{\"gracePeriodSeconds\": 30, \"kind\": \"DeleteOptions\"}", "request": "validating DELETE pods v1.Pod named"}
  "Pod/a": {"metadata.deletionGracePeriodSeconds": 30, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2}
  "Step": {"result.code": 200, "result.deleting": "<time>", "result.generation": 2, "result.is": "Pod", "result.message": null, "result.reason": null}
  "Watch/Pod/a": {"events": "MODIFIED generation=2 deleting=30"}
- step: 5
  "Admission/1": {"options": "{\"kind\": \"DeleteOptions\"}"}
  "Admission/2": {"options": "{\"kind\": \"DeleteOptions\"}"}
  "Admission/3": {"old.metadata.deletionGracePeriodSeconds": 0, "options": "{\"kind\": \"DeleteOptions\"}", "request": "mutating DELETE pods v1.Pod named"}
  "Admission/4": {"options": "{\"kind\": \"DeleteOptions\"}", "request": "validating DELETE pods v1.Pod named"}
  "Pod/a": null
  "Watch/Pod/a": {"events": "MODIFIED generation=2 deleting=0, DELETED generation=2 deleting=0"}
- step: 6
  "Admission/3": {"old.metadata.deletionTimestamp": "<time>", "old.metadata.generation": 2}
  "Pod/b": null
  "Watch/Pod/a": null
  "Watch/Pod/b": {"events": "MODIFIED generation=2 deleting=0, DELETED generation=2 deleting=0"}
- step: 7
  "Admission/1": {"object.metadata has": "name namespace", "old": null, "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE pods/eviction v1.Eviction named"}
  "Admission/2": {"options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE pods/eviction v1.Eviction named"}
  "Admission/3": null
  "Admission/4": null
  "Pod/c": null
  "Step": {"result.code": 201, "result.deleting": null, "result.generation": null, "result.is": "Status"}
  "Watch/Pod/b": null
  "Watch/Pod/c": {"events": "MODIFIED generation=2 deleting=30, MODIFIED generation=2 deleting=0, DELETED generation=2 deleting=0"}
