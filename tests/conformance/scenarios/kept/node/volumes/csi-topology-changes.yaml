# A driver that comes back with another value for a label of the Node is refused.
world: node
steps:
- {driver: [], limit: 3, topology: {$ID.csi/zone: a}}
- driver: stop
- {driver: [], topology: {$ID.csi/zone: b}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Csi/node": {"drivers.0.allocatable.count": 3, "drivers.0.name": "$ID.csi", "drivers.0.nodeID": "id", "drivers.0.topologyKeys.0": "$ID.csi/zone", "id": "id", "inUse": "[]", "labels.$ID.csi/zone": "a", "registered": true}
- step: 2
  "Csi/node": {"drivers": "[]", "drivers.0.allocatable.count": null, "drivers.0.name": null, "drivers.0.nodeID": null, "drivers.0.topologyKeys.0": null, "id": null}
- step: 3
  "Csi/node": {"registered": false}
