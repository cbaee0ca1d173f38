# A claim counts in whole bytes, under the class in its beta annotation, and with its allocated size if that is larger.
steps:
- {create: {kind: ResourceQuota, name: q, spec: {hard: {requests.storage: 9Gi, gold.storageclass.storage.k8s.io/persistentvolumeclaims: 1}}}}
- {explain: {create: {kind: PersistentVolumeClaim, name: a, annotations: {volume.beta.kubernetes.io/storage-class: gold},
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1500m}}}}}}
- {patch: PersistentVolumeClaim/a, subresource: status, with: {status: {allocatedResources: {storage: 3Gi}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.gold.storageclass.storage.k8s.io/persistentvolumeclaims": "1", "spec.hard.requests.storage": "9Gi", "status.hard.gold.storageclass.storage.k8s.io/persistentvolumeclaims": "1", "status.hard.requests.storage": "9Gi", "status.used.gold.storageclass.storage.k8s.io/persistentvolumeclaims": "0", "status.used.requests.storage": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "PersistentVolumeClaim/a": {"createdInStep": 2, "metadata.annotations.volume.beta.kubernetes.io/storage-class": "gold", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1500m", "spec.volumeMode": "Filesystem", "status.phase": "Pending"}
  "ResourceQuota/q": {"status.used.gold.storageclass.storage.k8s.io/persistentvolumeclaims": "1", "status.used.requests.storage": "2"}
  "Waiting/a": {"ProvisioningFailed": "Warning"}
- step: 3
  "PersistentVolumeClaim/a": {"status.allocatedResources.storage": "3Gi"}
  "ResourceQuota/q": {"status.used.requests.storage": "3221225472"}
  "Waiting/a": null
