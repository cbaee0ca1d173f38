# A slice that is reused for other ports or pods keeps only its name. Another order of the same ports changes nothing.
steps:
- {create: [{kind: Service, metadata: {name: a}, spec: {selector: {app: a}, ports: [{name: http, port: 80, targetPort: http},
            {name: metrics, port: 81, targetPort: metrics}]}}, {kind: Pod, metadata: {name: p, labels: {app: a}},
        spec: {containers: [{name: c, image: 'app:1', ports: [{name: http, containerPort: 1}, {name: metrics, containerPort: 2}]}]}}]}
- {patch: EndpointSlice/a-*, with: {metadata: {annotations: {mine: a}}}}
- {patch: Service/a, with: {spec: {ports: [{name: metrics, port: 81, targetPort: metrics}, {name: http, port: 80,
            targetPort: http}]}}}
- {patch: Service/a, with: {spec: {ports: [{port: 81}]}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "EndpointSlice/a-@1": {"addressType": "IPv4", "createdInStep": 1, "endpoints.0.addresses.0": "<ip of p>", "endpoints.0.conditions.ready": true, "endpoints.0.conditions.serving": true, "endpoints.0.conditions.terminating": false, "endpoints.0.nodeName": "$ID-n1", "endpoints.0.targetRef.kind": "Pod", "endpoints.0.targetRef.name": "p", "endpoints.0.targetRef.namespace": "$ID", "endpoints.0.targetRef.uid": "<uid of p>", "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Service", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "ports.0.name": "http", "ports.0.port": 1, "ports.0.protocol": "TCP", "ports.1.name": "metrics", "ports.1.port": 2, "ports.1.protocol": "TCP"}
  "Endpoints/a": {"createdInStep": 1, "metadata.labels.endpoints.kubernetes.io/managed-by": "endpoint-controller", "subsets.0.addresses.0.ip": "<ip of p>", "subsets.0.addresses.0.nodeName": "$ID-n1", "subsets.0.addresses.0.targetRef.kind": "Pod", "subsets.0.addresses.0.targetRef.name": "p", "subsets.0.addresses.0.targetRef.namespace": "$ID", "subsets.0.addresses.0.targetRef.uid": "<uid of p>", "subsets.0.ports.0.name": "metrics", "subsets.0.ports.0.port": 2, "subsets.0.ports.0.protocol": "TCP", "subsets.0.ports.1.name": "http", "subsets.0.ports.1.port": 1, "subsets.0.ports.1.protocol": "TCP"}
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.ports.0.containerPort": 1, "spec.containers.0.ports.0.name": "http", "spec.containers.0.ports.0.protocol": "TCP", "spec.containers.0.ports.1.containerPort": 2, "spec.containers.0.ports.1.name": "metrics", "spec.containers.0.ports.1.protocol": "TCP", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Service/a": {"createdInStep": 1, "spec.clusterIP": "<ip of a>", "spec.clusterIPs.0": "<ip of a>", "spec.internalTrafficPolicy": "Cluster", "spec.ipFamilies.0": "IPv4", "spec.ipFamilyPolicy": "SingleStack", "spec.ports.0.name": "http", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": "http", "spec.ports.1.name": "metrics", "spec.ports.1.port": 81, "spec.ports.1.protocol": "TCP", "spec.ports.1.targetPort": "metrics", "spec.selector.app": "a", "spec.sessionAffinity": "None", "spec.type": "ClusterIP", "status.loadBalancer": "{}"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "EndpointSlice/a-@1": {"metadata.annotations.mine": "a"}
  "Step": {"result.1": null}
- step: 3
  "Service/a": {"spec.ports.0.name": "metrics", "spec.ports.0.port": 81, "spec.ports.0.targetPort": "metrics", "spec.ports.1.name": "http", "spec.ports.1.port": 80, "spec.ports.1.targetPort": "http"}
- step: 4
  "EndpointSlice/a-@1": {"metadata.annotations.mine": null, "ports.0.name": "", "ports.0.port": 81, "ports.1.name": null, "ports.1.port": null, "ports.1.protocol": null}
  "Endpoints/a": {"subsets.0.ports.0.name": null, "subsets.0.ports.0.port": 81, "subsets.0.ports.1.name": null, "subsets.0.ports.1.port": null, "subsets.0.ports.1.protocol": null}
  "Service/a": {"spec.ports.0.name": null, "spec.ports.0.targetPort": 81, "spec.ports.1.name": null, "spec.ports.1.port": null, "spec.ports.1.protocol": null, "spec.ports.1.targetPort": null}
