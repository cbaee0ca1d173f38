# Endpoints that a finalizer holds are still mirrored, but get no new slice. The slices go with them, even if orphaned.
nodes: 0
steps:
- {create: [{kind: Service, metadata: {name: a}, spec: {ports: [{port: 80}]}}, {kind: Endpoints, metadata: {name: a,
          finalizers: [example.com/hold]}, subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{name: a, port: 1}]}]}]}
- {delete: Endpoints/a, policy: Orphan}
- {patch: Endpoints/a, with: {subsets: [{addresses: [{ip: 192.0.2.2}], ports: [{name: a, port: 1}]}, {addresses: [
            {ip: 192.0.2.3}], ports: [{name: b, port: 1}]}]}}
- {patch: Endpoints/a, with: {metadata: {finalizers: null}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "EndpointSlice/a-@1": {"addressType": "IPv4", "createdInStep": 1, "endpoints.0.addresses.0": "192.0.2.1", "endpoints.0.conditions.ready": true, "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslicemirroring-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Endpoints", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "ports.0.name": "a", "ports.0.port": 1, "ports.0.protocol": "TCP"}
  "Endpoints/a": {"createdInStep": 1, "metadata.finalizers.0": "example.com/hold", "subsets.0.addresses.0.ip": "192.0.2.1", "subsets.0.ports.0.name": "a", "subsets.0.ports.0.port": 1, "subsets.0.ports.0.protocol": "TCP"}
  "Service/a": {"createdInStep": 1, "spec.clusterIP": "<ip of a>", "spec.clusterIPs.0": "<ip of a>", "spec.internalTrafficPolicy": "Cluster", "spec.ipFamilies.0": "IPv4", "spec.ipFamilyPolicy": "SingleStack", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": 80, "spec.sessionAffinity": "None", "spec.type": "ClusterIP", "status.loadBalancer": "{}"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "EndpointSlice/a-@1": {"metadata.ownerReferences.0.apiVersion": null, "metadata.ownerReferences.0.blockOwnerDeletion": null, "metadata.ownerReferences.0.controller": null, "metadata.ownerReferences.0.kind": null, "metadata.ownerReferences.0.name": null, "metadata.ownerReferences.0.uid": null}
  "Endpoints/a": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>"}
  "Step": {"result.1": null}
- step: 3
  "EndpointSlice/a-@1": {"endpoints.0.addresses.0": "192.0.2.2", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Endpoints", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>"}
  "Endpoints/a": {"subsets.0.addresses.0.ip": "192.0.2.2", "subsets.1.addresses.0.ip": "192.0.2.3", "subsets.1.ports.0.name": "b", "subsets.1.ports.0.port": 1, "subsets.1.ports.0.protocol": "TCP"}
- step: 4
  "EndpointSlice/a-@1": null
  "Endpoints/a": null
