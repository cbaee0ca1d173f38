# Endpoints without a Service stay, also with the controller's label.
nodes: 0
steps:
- {create: {kind: Endpoints, metadata: {name: a, labels: {endpoints.kubernetes.io/managed-by: endpoint-controller}},
      subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{name: a, port: 1}]}]}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Endpoints/a": {"createdInStep": 1, "metadata.labels.endpoints.kubernetes.io/managed-by": "endpoint-controller", "subsets.0.addresses.0.ip": "192.0.2.1", "subsets.0.ports.0.name": "a", "subsets.0.ports.0.port": 1, "subsets.0.ports.0.protocol": "TCP"}
  "Step": {"result.0": "ok"}
