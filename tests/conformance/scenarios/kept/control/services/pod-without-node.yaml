# A pod with an address and no node is left out of slices, and Endpoints cannot be updated with it.
nodes: 0
steps:
- {create: [{kind: Service, metadata: {name: a}, spec: {selector: {app: a}, ports: [{port: 80}]}}, {kind: Pod, metadata: {
          name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], schedulerName: none}}]}
- {patch: Pod/p, with: {status: {podIP: 192.0.2.1}}, subresource: status}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "EndpointSlice/a-@1": {"addressType": "IPv4", "createdInStep": 1, "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Service", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>"}
  "Endpoints/a": {"createdInStep": 1, "metadata.labels.endpoints.kubernetes.io/managed-by": "endpoint-controller"}
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.schedulerName": "none", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.phase": "Pending", "status.qosClass": "BestEffort"}
  "Service/a": {"createdInStep": 1, "spec.clusterIP": "<ip of a>", "spec.clusterIPs.0": "<ip of a>", "spec.internalTrafficPolicy": "Cluster", "spec.ipFamilies.0": "IPv4", "spec.ipFamilyPolicy": "SingleStack", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": 80, "spec.selector.app": "a", "spec.sessionAffinity": "None", "spec.type": "ClusterIP", "status.loadBalancer": "{}"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "Step": {"result.1": null}
