# A patch of a custom resource's status ignores all metadata, even another uid. In a PUT, the uid is a precondition.
observe: true
cluster:
  flags: {controller-manager: [--use-service-account-credentials]}
  objects:
  - kind: CustomResourceDefinition
    apiVersion: apiextensions.k8s.io/v1
    metadata: {name: widgets.example.com}
    spec:
      group: example.com
      scope: Namespaced
      names: {kind: Widget, plural: widgets}
      versions:
      - {name: v1, served: true, storage: true, subresources: {status: {}},
         schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
steps:
- {send: POST, to: Widget, with: {apiVersion: example.com/v1, kind: Widget, metadata: {name: a}}}
- {send: PATCH, to: Widget/a/status, with: {metadata: {uid: other}, status: {seen: 1}}}
- {send: PATCH, to: Widget/a/status, with: {metadata: {deletionTimestamp: $AGO(5)}, status: {seen: 2}}}
- {send: PUT, to: Widget/a/status, with: {metadata: {uid: other}, status: {seen: 3}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Admission/1": {"object.metadata has": "name namespace", "object.operator owns": "", "options": "{\"kind\": \"CreateOptions\"}", "request": "mutating CREATE widgets v1.Widget named"}
  "Admission/2": {"object.metadata has": "name namespace uid creationTimestamp", "object.metadata.generation": 1, "options": "{\"kind\": \"CreateOptions\"}", "request": "validating CREATE widgets v1.Widget named"}
  "Step": {"result.code": 201, "result.generation": 1, "result.is": "Widget"}
  "Watch/Widget/a": {"events": "ADDED generation=1"}
  "Widget/a": {"createdInStep": 1, "metadata.generation": 1}
- step: 2
  "Admission/1": {"object.metadata has": null, "object.operator owns": null, "object.status.seen": 1, "old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"UpdateOptions\"}", "request": "mutating UPDATE widgets/status v1.Widget named"}
  "Admission/2": {"object.metadata has": null, "object.metadata.generation": null, "object.status.seen": 1, "options": "{\"kind\": \"UpdateOptions\"}", "request": "validating UPDATE widgets/status v1.Widget named"}
  "Step": {"result.code": 200}
  "Watch/Widget/a": {"events": "MODIFIED generation=1"}
  "Widget/a": {"status.seen": 1}
- step: 3
  "Admission/1": {"object.metadata.deletionTimestamp": "<time>", "object.status.seen": 2}
  "Admission/2": {"object.status.seen": 2}
  "Widget/a": {"status.seen": 2}
- step: 4
  "Admission/1": null
  "Admission/2": null
  "Step": {"result.code": 409, "result.generation": null, "result.is": null, "result.message": "Operation cannot be fulfilled on widgets.example.com \"a\": StorageError: invalid object, Code: N, Key: /example.com/widgets/ID/a, ResourceVersion: N, AdditionalErrorMsg: Precondition failed: UID in precondition: other, UID in object meta: UID", "result.reason": "Conflict"}
  "Watch/Widget/a": null
