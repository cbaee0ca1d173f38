# Kubernetes leaves a pod Pending whose claim from a template is deleted. Skiff replaces the claim, and says so.
improvement: true
messages: after-retry
steps:
- {create: [{kind: DeviceClass, name: $ID-gpu, spec: {selectors: [{cel: {expression: device.driver == "$ID.example.com"}}]}},
      {kind: ResourceClaimTemplate, name: g, spec: {spec: {devices: {requests: [{name: r, exactly: {deviceClassName: $ID-gpu}}]}}}}]}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], resourceClaims: [
          {name: gpu, resourceClaimTemplateName: g}]}}}
- {delete: ResourceClaim/*}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "DeviceClass/$ID-gpu": {"createdInStep": 1, "metadata.generation": 1, "spec.selectors.0.cel.expression": "device.driver == \"$ID.example.com\""}
  "ResourceClaimTemplate/g": {"createdInStep": 1, "spec.metadata": "{}", "spec.spec.devices.requests.0.exactly.allocationMode": "ExactCount", "spec.spec.devices.requests.0.exactly.count": 1, "spec.spec.devices.requests.0.exactly.deviceClassName": "$ID-gpu", "spec.spec.devices.requests.0.name": "r"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.priority": 0, "spec.resourceClaims.0.name": "gpu", "spec.resourceClaims.0.resourceClaimTemplateName": "g", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "BestEffort", "status.resourceClaimStatuses.0.name": "gpu", "status.resourceClaimStatuses.0.resourceClaimName": "p-gpu-@2"}
  "ResourceClaim/p-gpu-@2": {"createdInStep": 2, "metadata.annotations.resource.kubernetes.io/pod-claim-name": "gpu", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Pod", "metadata.ownerReferences.0.name": "p", "metadata.ownerReferences.0.uid": "<uid of p>", "spec.devices.requests.0.exactly.allocationMode": "ExactCount", "spec.devices.requests.0.exactly.count": 1, "spec.devices.requests.0.exactly.deviceClassName": "$ID-gpu", "spec.devices.requests.0.name": "r", "status": "{}"}
  "Step": {"result.1": null}
- step: 3
  "ResourceClaim/p-gpu-@2": null
