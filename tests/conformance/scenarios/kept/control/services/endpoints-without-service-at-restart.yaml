# Kubernetes deletes a user's Endpoints without a Service when it starts. Skiff keeps them.
nodes: 0
improvement: true
steps:
- {create: {kind: Endpoints, metadata: {name: a}, subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{name: a, port: 1}]}]}}
- {restart: controller-manager}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Endpoints/a": {"createdInStep": 1, "subsets.0.addresses.0.ip": "192.0.2.1", "subsets.0.ports.0.name": "a", "subsets.0.ports.0.port": 1, "subsets.0.ports.0.protocol": "TCP"}
  "Step": {"result.0": "ok"}
- step: 2
  "Endpoints/a": null
  "Step": {"result": "[]", "result.0": null}
