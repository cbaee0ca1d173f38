# What a uid and a resourceVersion mean in each kind of write, for an object that exists, is being deleted or is missing.
observe: true
cluster: {flags: {controller-manager: [--use-service-account-credentials]}}
steps:
- {send: PATCH, to: ConfigMap/a, type: apply, with: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, resourceVersion: "5", finalizers: [example.com/hold]}}}
- {send: PATCH, to: ConfigMap/a, with: {metadata: {uid: other}}}
- {send: PUT, to: ConfigMap/a, with: {metadata: {uid: other}}}
- {send: PUT, to: ConfigMap/b, with: {metadata: {name: b, uid: other}}}
- {send: PUT, to: Lease/b, with: {metadata: {name: b, resourceVersion: "5"}}}
- {send: PUT, to: Lease/c, with: {metadata: {name: c, uid: other, resourceVersion: "5"}}}
- {send: POST, to: ConfigMap, with: {metadata: {name: c, resourceVersion: "5"}}}
- {send: DELETE, to: ConfigMap, query: fieldSelector=metadata.name=a}
- {send: DELETE, to: ConfigMap/a}
- {send: POST, to: ConfigMap, with: {metadata: {name: a}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Admission/1": {"object.metadata has": "name namespace resourceVersion", "object.metadata.finalizers.0": "example.com/hold", "object.operator owns": "Apply", "options": "{\"fieldManager\": \"operator\", \"kind\": \"CreateOptions\"}", "request": "mutating CREATE configmaps v1.ConfigMap named"}
  "Admission/2": {"object.metadata has": "name namespace uid resourceVersion creationTimestamp", "options": "{\"fieldManager\": \"operator\", \"kind\": \"CreateOptions\"}", "request": "validating CREATE configmaps v1.ConfigMap named"}
  "ConfigMap/a": {"createdInStep": 1, "metadata.finalizers.0": "example.com/hold"}
  "Step": {"result.code": 201, "result.finalizers.0": "example.com/hold", "result.is": "ConfigMap"}
  "Watch/ConfigMap/a": {"events": "ADDED example.com/hold"}
- step: 2
  "Admission/1": {"object.metadata has": null, "object.metadata.finalizers.0": null, "object.operator owns": null, "old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"UpdateOptions\"}", "request": "mutating UPDATE configmaps v1.ConfigMap named"}
  "Admission/2": null
  "Step": {"result.code": 422, "result.finalizers.0": null, "result.is": null, "result.reason": "Invalid"}
  "Watch/ConfigMap/a": null
- step: 3
  "Admission/1": null
  "Step": {"result.code": 409, "result.message": "Operation cannot be fulfilled on configmaps \"a\": StorageError: invalid object, Code: N, Key: /registry/configmaps/ID/a, ResourceVersion: N, AdditionalErrorMsg: Precondition failed: UID in precondition: other, UID in object meta: UID", "result.reason": "Conflict"}
- step: 4
  "Step": {"result.code": 404, "result.message": "configmaps \"b\" not found", "result.reason": "NotFound"}
- step: 5
  "Admission/1": {"object.metadata has": "name namespace resourceVersion", "object.operator owns": "", "object.spec": "{}", "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE leases v1.Lease named"}
  "Admission/2": {"object.metadata has": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE leases v1.Lease named"}
  "Lease/b": {"createdInStep": 5, "spec": "{}"}
  "Step": {"result.code": 201, "result.is": "Lease", "result.message": null, "result.reason": null}
- step: 6
  "Admission/1": null
  "Admission/2": null
  "Step": {"result.code": 409, "result.is": null, "result.message": "Operation cannot be fulfilled on leases.coordination.kNs.io \"c\": StorageError: invalid object, Code: N, Key: /registry/leases/ID/c, ResourceVersion: N, AdditionalErrorMsg: Precondition failed: UID in precondition: other, UID in object meta: ", "result.reason": "Conflict"}
- step: 7
  "Admission/1": {"object.metadata has": "name namespace resourceVersion", "object.operator owns": "", "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE configmaps v1.ConfigMap named"}
  "Admission/2": {"object.metadata has": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE configmaps v1.ConfigMap named"}
  "Step": {"result.code": 500, "result.message": "resourceVersion should not be set on objects to be created", "result.reason": null}
- step: 8
  "Admission/1": {"object.metadata has": null, "object.operator owns": null, "old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"DeleteOptions\"}", "request": "mutating DELETE configmaps v1.ConfigMap unnamed"}
  "Admission/2": {"object.metadata has": null, "options": "{\"kind\": \"DeleteOptions\"}", "request": "validating DELETE configmaps v1.ConfigMap unnamed"}
  "ConfigMap/a": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>"}
  "Step": {"result.code": 200, "result.is": "ConfigMapList", "result.message": null}
  "Watch/ConfigMap/a": {"events": "MODIFIED deleting=0 example.com/hold"}
- step: 9
  "Admission/1": {"request": "mutating DELETE configmaps v1.ConfigMap named"}
  "Admission/2": {"request": "validating DELETE configmaps v1.ConfigMap named"}
  "Step": {"result.deleting": "<time>", "result.finalizers.0": "example.com/hold", "result.is": "ConfigMap"}
  "Watch/ConfigMap/a": null
- step: 10
  "Admission/1": {"object.metadata has": "name namespace", "object.operator owns": "", "old": null, "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE configmaps v1.ConfigMap named"}
  "Admission/2": {"object.metadata has": "name namespace uid creationTimestamp", "options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE configmaps v1.ConfigMap named"}
  "Step": {"result.code": 409, "result.deleting": null, "result.finalizers.0": null, "result.is": null, "result.message": "object is being deleted: configmaps \"a\" already exists", "result.reason": "AlreadyExists"}
