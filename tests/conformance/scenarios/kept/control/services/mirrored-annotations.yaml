# Mirrored slices have the Endpoints' annotations, except for kubectl's. ExternalName Services are mirrored too.
nodes: 0
steps:
- {create: [{kind: Service, metadata: {name: a}, spec: {ports: [{port: 80}], type: ExternalName, externalName: example.com}},
      {kind: Endpoints, metadata: {name: a, annotations: {note: a, kubectl.kubernetes.io/last-applied-configuration: '{}'}},
        subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{name: a, port: 1}]}]}]}
- {patch: Endpoints/a, with: {metadata: {annotations: {note: null, other: b}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "EndpointSlice/a-@1": {"addressType": "IPv4", "createdInStep": 1, "endpoints.0.addresses.0": "192.0.2.1", "endpoints.0.conditions.ready": true, "metadata.annotations.note": "a", "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslicemirroring-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Endpoints", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "ports.0.name": "a", "ports.0.port": 1, "ports.0.protocol": "TCP"}
  "Endpoints/a": {"createdInStep": 1, "metadata.annotations.kubectl.kubernetes.io/last-applied-configuration": "{}", "metadata.annotations.note": "a", "subsets.0.addresses.0.ip": "192.0.2.1", "subsets.0.ports.0.name": "a", "subsets.0.ports.0.port": 1, "subsets.0.ports.0.protocol": "TCP"}
  "Service/a": {"createdInStep": 1, "spec.externalName": "example.com", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": 80, "spec.sessionAffinity": "None", "spec.type": "ExternalName", "status.loadBalancer": "{}"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "EndpointSlice/a-@1": {"metadata.annotations.note": null, "metadata.annotations.other": "b"}
  "Endpoints/a": {"metadata.annotations.note": null, "metadata.annotations.other": "b"}
  "Step": {"result.1": null}
