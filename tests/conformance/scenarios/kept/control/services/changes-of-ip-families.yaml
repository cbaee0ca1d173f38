# Two families need a dual-stack policy, and giving one up needs SingleStack. A headless Service may change its family.
nodes: 0
steps:
- {create: [{kind: Service, metadata: {name: two}, spec: {selector: {app: a}, ports: [{port: 80}], ipFamilies: [
            IPv4, IPv6]}}, {kind: Service, metadata: {name: dual}, spec: {ports: [{port: 80}], ipFamilyPolicy: PreferDualStack}},
      {kind: Service, metadata: {name: a}, spec: {selector: {app: a}, ports: [{port: 80}], clusterIP: None}}]}
- {together: [{patch: Service/dual, with: {spec: {ipFamilies: [IPv4]}}}, {patch: Service/a, with: {spec: {ipFamilies: [
              IPv6]}}}]}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "EndpointSlice/a-@1": {"addressType": "IPv4", "createdInStep": 1, "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.labels.service.kubernetes.io/headless": "", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Service", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>"}
  "Endpoints/a": {"createdInStep": 1, "metadata.labels.endpoints.kubernetes.io/managed-by": "endpoint-controller", "metadata.labels.service.kubernetes.io/headless": ""}
  "Service/a": {"createdInStep": 1, "spec.clusterIP": "None", "spec.clusterIPs.0": "None", "spec.internalTrafficPolicy": "Cluster", "spec.ipFamilies.0": "IPv4", "spec.ipFamilyPolicy": "SingleStack", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": 80, "spec.selector.app": "a", "spec.sessionAffinity": "None", "spec.type": "ClusterIP", "status.loadBalancer": "{}"}
  "Service/dual": {"createdInStep": 1, "spec.clusterIP": "<ip of dual>", "spec.clusterIPs.0": "<ip of dual>", "spec.clusterIPs.1": "<ipv6 of dual>", "spec.internalTrafficPolicy": "Cluster", "spec.ipFamilies.0": "IPv4", "spec.ipFamilies.1": "IPv6", "spec.ipFamilyPolicy": "PreferDualStack", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": 80, "spec.sessionAffinity": "None", "spec.type": "ClusterIP", "status.loadBalancer": "{}"}
  "Step": {"result.0": 422, "result.1": "ok", "result.2": "ok"}
- step: 2
  "EndpointSlice/a-@1": null
  "EndpointSlice/a-@2": {"addressType": "IPv6", "createdInStep": 2, "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.labels.service.kubernetes.io/headless": "", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Service", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>"}
  "Service/a": {"spec.ipFamilies.0": "IPv6"}
  "Step": {"result.0": null, "result.0.0": 422, "result.1": null, "result.1.0": "ok", "result.2": null}
