# The scope VolumeAttributesClass selects claims by the classes in their spec and status.
steps:
- {create: [{kind: ResourceQuota, name: in, spec: {hard: {persistentvolumeclaims: 5}, scopeSelector: {matchExpressions: [
              {scopeName: VolumeAttributesClass, operator: In, values: [fast]}]}}}, {kind: ResourceQuota, name: not-in,
        spec: {hard: {persistentvolumeclaims: 5}, scopeSelector: {matchExpressions: [{scopeName: VolumeAttributesClass,
                operator: NotIn, values: [fast]}]}}}, {kind: ResourceQuota, name: exists, spec: {hard: {persistentvolumeclaims: 5},
          scopeSelector: {matchExpressions: [{scopeName: VolumeAttributesClass, operator: Exists}]}}}, {kind: ResourceQuota,
        name: absent, spec: {hard: {persistentvolumeclaims: 5}, scopeSelector: {matchExpressions: [{scopeName: VolumeAttributesClass,
                operator: DoesNotExist}]}}}]}
- {create: [{kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}},
      {kind: PersistentVolumeClaim, name: b, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}},
          volumeAttributesClassName: slow}}]}
- {patch: PersistentVolumeClaim/b, subresource: status, with: {status: {currentVolumeAttributesClassName: fast}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/absent": {"createdInStep": 1, "spec.hard.persistentvolumeclaims": "5", "spec.scopeSelector.matchExpressions.0.operator": "DoesNotExist", "spec.scopeSelector.matchExpressions.0.scopeName": "VolumeAttributesClass", "status.hard.persistentvolumeclaims": "5", "status.used.persistentvolumeclaims": "0"}
  "ResourceQuota/exists": {"createdInStep": 1, "spec.hard.persistentvolumeclaims": "5", "spec.scopeSelector.matchExpressions.0.operator": "Exists", "spec.scopeSelector.matchExpressions.0.scopeName": "VolumeAttributesClass", "status.hard.persistentvolumeclaims": "5", "status.used.persistentvolumeclaims": "0"}
  "ResourceQuota/in": {"createdInStep": 1, "spec.hard.persistentvolumeclaims": "5", "spec.scopeSelector.matchExpressions.0.operator": "In", "spec.scopeSelector.matchExpressions.0.scopeName": "VolumeAttributesClass", "spec.scopeSelector.matchExpressions.0.values.0": "fast", "status.hard.persistentvolumeclaims": "5", "status.used.persistentvolumeclaims": "0"}
  "ResourceQuota/not-in": {"createdInStep": 1, "spec.hard.persistentvolumeclaims": "5", "spec.scopeSelector.matchExpressions.0.operator": "NotIn", "spec.scopeSelector.matchExpressions.0.scopeName": "VolumeAttributesClass", "spec.scopeSelector.matchExpressions.0.values.0": "fast", "status.hard.persistentvolumeclaims": "5", "status.used.persistentvolumeclaims": "0"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok", "result.3": "ok"}
- step: 2
  "PersistentVolumeClaim/a": {"createdInStep": 2, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "PersistentVolumeClaim/b": {"createdInStep": 2, "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.volumeAttributesClassName": "slow", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "ResourceQuota/absent": {"status.used.persistentvolumeclaims": "1"}
  "ResourceQuota/exists": {"status.used.persistentvolumeclaims": "1"}
  "ResourceQuota/not-in": {"status.used.persistentvolumeclaims": "2"}
  "Step": {"result.2": null, "result.3": null}
  "Waiting/a": {"FailedBinding": "Normal"}
  "Waiting/b": {"FailedBinding": "Normal"}
- step: 3
  "Step": {"result.1": null}
  "Waiting/a": null
  "Waiting/b": null
