# Validating admission sees a Service's cluster IP and node ports, and a taken address is refused before it and the quota.
# The apiserver deletes a Service's Endpoints with it.
observe: true
cluster: {flags: {controller-manager: [--use-service-account-credentials]}}
steps:
- create: {kind: ResourceQuota, name: q, spec: {hard: {services: "2"}}}
- {policy: "object.spec.clusterIP != ''", operations: [CREATE], resources: [services]}
- {send: POST, to: Service, with: {metadata: {name: a}, spec: {ports: [{port: 80}]}}, query: dryRun=All}
- {send: POST, to: Service, with: {metadata: {name: a}, spec: {ports: [{port: 80}]}}}
- {send: POST, to: Service, with: {metadata: {name: b}, spec: {clusterIP: $IP(Service/a), ports: [{port: 80}]}}}
- {send: PATCH, to: Service/a, with: {spec: {type: NodePort}}}
- create: {kind: Endpoints, name: a, finalizers: [example.com/hold], subsets: [{addresses: [{ip: 192.0.2.7}], ports: [{port: 80}]}]}
- {webhook: DELETE endpoints, deny: validating}
- {send: DELETE, to: Service/a}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Requests/resourcequota-controller": {"UPDATE resourcequotas/status v1.ResourceQuota named": true}
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.services": "2", "status.hard.services": "2", "status.used.services": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "Requests/resourcequota-controller": null
  "Step": null
- step: 3
  "Admission/1": {"object.metadata has": "name namespace", "object.operator owns": "Update", "object.spec.internalTrafficPolicy": "Cluster", "object.spec.ports.0.port": 80, "object.spec.ports.0.protocol": "TCP", "object.spec.ports.0.targetPort": 80, "object.spec.sessionAffinity": "None", "object.spec.type": "ClusterIP", "object.status.loadBalancer": "{}", "options": "{\"dryRun\": [\"All\"], \"kind\": \"CreateOptions\"}", "request": "mutating CREATE services v1.Service named"}
  "Admission/2": {"object.metadata has": "name namespace uid creationTimestamp", "object.spec.clusterIP": "<generated>", "object.spec.clusterIPs.0": "<generated>", "object.spec.ipFamilies.0": "IPv4", "object.spec.ipFamilyPolicy": "SingleStack", "options": "{\"dryRun\": [\"All\"], \"kind\": \"CreateOptions\"}", "request": "validating CREATE services v1.Service named"}
  "Step": {"result.code": 201, "result.is": "Service"}
- step: 4
  "Admission/1": {"options": "{\"kind\": \"CreateOptions\"}"}
  "Admission/2": {"options": "{\"kind\": \"CreateOptions\"}"}
  "Requests/apiserver": {"UPDATE resourcequotas/status v1.ResourceQuota named": true}
  "ResourceQuota/q": {"status.used.services": "1"}
  "Service/a": {"createdInStep": 4, "spec.clusterIP": "<ip of a>", "spec.clusterIPs.0": "<ip of a>", "spec.internalTrafficPolicy": "Cluster", "spec.ipFamilies.0": "IPv4", "spec.ipFamilyPolicy": "SingleStack", "spec.ports.0.port": 80, "spec.ports.0.protocol": "TCP", "spec.ports.0.targetPort": 80, "spec.sessionAffinity": "None", "spec.type": "ClusterIP", "status.loadBalancer": "{}"}
  "Watch/Service/a": {"events": "ADDED"}
- step: 5
  "Admission/1": {"object.spec.clusterIP": "<generated>"}
  "Admission/2": null
  "Requests/apiserver": null
  "Step": {"result.code": 422, "result.is": null, "result.reason": "Invalid"}
  "Watch/Service/a": null
- step: 6
  "Admission/1": {"object.metadata has": null, "object.operator owns": null, "object.spec.clusterIP": null, "object.spec.externalTrafficPolicy": "Cluster", "object.spec.internalTrafficPolicy": null, "object.spec.ports.0.port": null, "object.spec.ports.0.protocol": null, "object.spec.ports.0.targetPort": null, "object.spec.sessionAffinity": null, "object.spec.type": "NodePort", "object.status.loadBalancer": null, "old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"UpdateOptions\"}", "request": "mutating UPDATE services v1.Service named"}
  "Admission/2": {"object.spec.externalTrafficPolicy": "Cluster", "object.spec.ports.0.nodePort": "<set>", "object.spec.type": "NodePort", "options": "{\"kind\": \"UpdateOptions\"}", "request": "validating UPDATE services v1.Service named"}
  "Service/a": {"spec.externalTrafficPolicy": "Cluster", "spec.ports.0.nodePort": "<set>", "spec.type": "NodePort"}
  "Step": {"result.code": 200, "result.is": "Service", "result.reason": null}
- step: 7
  "Admission/1": null
  "Admission/2": null
  "EndpointSlice/a-@7": {"addressType": "IPv4", "createdInStep": 7, "endpoints.0.addresses.0": "192.0.2.7", "endpoints.0.conditions.ready": true, "metadata.labels.endpointslice.kubernetes.io/managed-by": "endpointslicemirroring-controller.k8s.io", "metadata.labels.kubernetes.io/service-name": "a", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Endpoints", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "ports.0.name": "", "ports.0.port": 80, "ports.0.protocol": "TCP"}
  "Endpoints/a": {"createdInStep": 7, "metadata.finalizers.0": "example.com/hold", "subsets.0.addresses.0.ip": "192.0.2.7", "subsets.0.ports.0.port": 80, "subsets.0.ports.0.protocol": "TCP"}
  "Requests/endpointslicemirroring-controller": {"CREATE endpointslices v1.EndpointSlice unnamed": true}
  "Step": {"result.0": "ok", "result.code": null, "result.is": null}
- step: 8
  "Requests/endpointslicemirroring-controller": null
  "Step": null
- step: 9
  "Admission/1": {"old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"kind\": \"DeleteOptions\"}", "request": "mutating DELETE services v1.Service named"}
  "Admission/2": {"options": "{\"kind\": \"DeleteOptions\"}", "request": "validating DELETE services v1.Service named"}
  "Endpoints/a": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>"}
  "Requests/endpoint-controller": {"DELETE endpoints v1.Endpoints named": true}
  "Requests/endpointslicemirroring-controller": {"DELETE endpointslices v1.EndpointSlice named": true}
  "Requests/resourcequota-controller": {"UPDATE resourcequotas/status v1.ResourceQuota named": true}
  "ResourceQuota/q": {"status.used.services": "0"}
  "Service/a": null
  "Step": {"result.code": 200, "result.is": "Service"}
  "Watch/Service/a": {"events": "DELETED"}
