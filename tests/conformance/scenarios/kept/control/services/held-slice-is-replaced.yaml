# Kubernetes stops updating the slices while a finalizer holds a deleted one. Skiff replaces it.
nodes: 0
improvement: true
steps:
- {create: {kind: Service, metadata: {name: a}, spec: {selector: {app: a}, ports: [{port: 80}]}}}
- {patch: EndpointSlice/a-*, with: {metadata: {finalizers: [example.com/hold]}}}
- {lag: 1, after: {delete: EndpointSlice/a-*}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "EndpointSlice/a-@1": {"addressType": "IPv4", "createdInStep": 1, "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Service", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>"}
  "Endpoints/a": {"createdInStep": 1, "metadata.labels.endpoints.kubernetes.io/managed-by": "endpoint-controller"}
  "Service/a": {"createdInStep": 1, "spec.clusterIP": "<ip of a>", "spec.clusterIPs.0": "<ip of a>", "spec.internalTrafficPolicy": "Cluster", "spec.ipFamilies.0": "IPv4", "spec.ipFamilyPolicy": "SingleStack", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": 80, "spec.selector.app": "a", "spec.sessionAffinity": "None", "spec.type": "ClusterIP", "status.loadBalancer": "{}"}
  "Step": {"result.0": "ok"}
- step: 2
  "EndpointSlice/a-@1": {"metadata.finalizers.0": "example.com/hold"}
- step: 3
  "EndpointSlice/a-@1": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>"}
