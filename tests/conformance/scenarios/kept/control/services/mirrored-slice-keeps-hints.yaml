# Hints that a user adds to a mirrored EndpointSlice stay until it is updated.
steps:
- create:
  - {kind: Service, name: a, spec: {ports: [{port: 80}]}}
  - {kind: Endpoints, name: a, subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{port: 80}]}]}
- {lag: 2, after: {patch: EndpointSlice/a-*, type: json, with: [{op: add, path: /endpoints/0/hints, value: {forZones: [{name: a}]}}]}}
- {patch: Endpoints/a, with: {metadata: {labels: {extra: a}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "EndpointSlice/a-@1": {"addressType": "IPv4", "createdInStep": 1, "endpoints.0.addresses.0": "192.0.2.1", "endpoints.0.conditions.ready": true, "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslicemirroring-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Endpoints", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "ports.0.name": "", "ports.0.port": 80, "ports.0.protocol": "TCP"}
  "Endpoints/a": {"createdInStep": 1, "subsets.0.addresses.0.ip": "192.0.2.1", "subsets.0.ports.0.port": 80, "subsets.0.ports.0.protocol": "TCP"}
  "Service/a": {"createdInStep": 1, "spec.clusterIP": "<ip of a>", "spec.clusterIPs.0": "<ip of a>", "spec.internalTrafficPolicy": "Cluster", "spec.ipFamilies.0": "IPv4", "spec.ipFamilyPolicy": "SingleStack", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": 80, "spec.sessionAffinity": "None", "spec.type": "ClusterIP", "status.loadBalancer": "{}"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "EndpointSlice/a-@1": {"endpoints.0.hints.forZones.0.name": "a"}
  "Step": {"result.1": null}
- step: 3
  "EndpointSlice/a-@1": {"endpoints.0.hints.forZones.0.name": null, "metadata.labels.extra": "a"}
  "Endpoints/a": {"metadata.labels.extra": "a"}
