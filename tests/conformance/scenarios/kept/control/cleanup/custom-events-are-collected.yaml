# A custom resource is collected even if its plural is "events".
nodes: 0
cluster:
  objects:
  - {kind: CustomResourceDefinition, apiVersion: apiextensions.k8s.io/v1, metadata: {name: events.example.com}, spec: {group: example.com,
      scope: Namespaced, names: {kind: Concert, plural: events}, versions: [{name: v1, served: true, storage: true,
      schema: {openAPIV3Schema: {type: object}}, subresources: {scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size}}}]}}
steps:
- create: {kind: ConfigMap, name: owner}
- create: {kind: Concert, metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: owner, uid: $UID(ConfigMap/owner)}]}}
- delete: ConfigMap/owner
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ConfigMap/owner": {"createdInStep": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "Concert/a": {"createdInStep": 2, "metadata.generation": 1, "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.kind": "ConfigMap", "metadata.ownerReferences.0.name": "owner", "metadata.ownerReferences.0.uid": "<uid of owner>"}
- step: 3
  "Concert/a": null
  "ConfigMap/owner": null
