# A pod that fails while it is not ready stays in the endpoints until the next sync.
steps:
- {create: [{kind: Service, metadata: {name: a}, spec: {selector: {app: a}, ports: [{port: 80}]}}, {kind: Pod, metadata: {
          name: p, labels: {app: a}}, spec: {containers: [{name: c, image: unready}]}}]}
- {pod: Pod/p, becomes: failed}
- {patch: Service/a, with: {metadata: {annotations: {note: a}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "EndpointSlice/a-@1": {"addressType": "IPv4", "createdInStep": 1, "endpoints.0.addresses.0": "<ip of p>", "endpoints.0.conditions.ready": false, "endpoints.0.conditions.serving": false, "endpoints.0.conditions.terminating": false, "endpoints.0.nodeName": "$ID-n1", "endpoints.0.targetRef.kind": "Pod", "endpoints.0.targetRef.name": "p", "endpoints.0.targetRef.namespace": "$ID", "endpoints.0.targetRef.uid": "<uid of p>", "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Service", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "ports.0.name": "", "ports.0.port": 80, "ports.0.protocol": "TCP"}
  "Endpoints/a": {"createdInStep": 1, "metadata.labels.endpoints.kubernetes.io/managed-by": "endpoint-controller", "subsets.0.notReadyAddresses.0.ip": "<ip of p>", "subsets.0.notReadyAddresses.0.nodeName": "$ID-n1", "subsets.0.notReadyAddresses.0.targetRef.kind": "Pod", "subsets.0.notReadyAddresses.0.targetRef.name": "p", "subsets.0.notReadyAddresses.0.targetRef.namespace": "$ID", "subsets.0.notReadyAddresses.0.targetRef.uid": "<uid of p>", "subsets.0.ports.0.port": 80, "subsets.0.ports.0.protocol": "TCP"}
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "unready", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "False", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Service/a": {"createdInStep": 1, "spec.clusterIP": "<ip of a>", "spec.clusterIPs.0": "<ip of a>", "spec.internalTrafficPolicy": "Cluster", "spec.ipFamilies.0": "IPv4", "spec.ipFamilyPolicy": "SingleStack", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": 80, "spec.selector.app": "a", "spec.sessionAffinity": "None", "spec.type": "ClusterIP", "status.loadBalancer": "{}"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "Pod/p": {"status.phase": "Failed"}
  "Step": {"result": 1, "result.0": null, "result.1": null}
- step: 3
  "EndpointSlice/a-@1": {"endpoints.0.addresses.0": null, "endpoints.0.conditions.ready": null, "endpoints.0.conditions.serving": null, "endpoints.0.conditions.terminating": null, "endpoints.0.nodeName": null, "endpoints.0.targetRef.kind": null, "endpoints.0.targetRef.name": null, "endpoints.0.targetRef.namespace": null, "endpoints.0.targetRef.uid": null, "ports.0.name": null, "ports.0.port": null, "ports.0.protocol": null}
  "Endpoints/a": {"subsets.0.notReadyAddresses.0.ip": null, "subsets.0.notReadyAddresses.0.nodeName": null, "subsets.0.notReadyAddresses.0.targetRef.kind": null, "subsets.0.notReadyAddresses.0.targetRef.name": null, "subsets.0.notReadyAddresses.0.targetRef.namespace": null, "subsets.0.notReadyAddresses.0.targetRef.uid": null, "subsets.0.ports.0.port": null, "subsets.0.ports.0.protocol": null}
  "Service/a": {"metadata.annotations.note": "a"}
  "Step": {"result": null, "result.0": "ok"}
