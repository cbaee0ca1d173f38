# A claim from a template has a generated name. It is deleted when its pod ends, and the next pod gets the device.
nodes: {n1: {capacity: {cpu: '4', memory: 4Gi}}}
steps:
- {create: [{kind: DeviceClass, name: $ID-gpu, spec: {selectors: [{cel: {expression: device.driver == "$ID.example.com"}}]}},
      {kind: ResourceSlice, name: $ID-n1, spec: {driver: $ID.example.com, nodeName: $ID-n1, devices: [{name: d0,
              attributes: {index: {int: 0}}}], pool: {name: n1, generation: 1, resourceSliceCount: 1}}}, {kind: ResourceClaimTemplate,
        name: g, spec: {spec: {devices: {requests: [{name: r, exactly: {deviceClassName: $ID-gpu}}]}}}}]}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], resourceClaims: [
          {name: gpu, resourceClaimTemplateName: g}]}}}
- {create: {kind: Pod, metadata: {name: q, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], resourceClaims: [
          {name: gpu, resourceClaimTemplateName: g}]}}}
- {pod: Pod/p, becomes: succeeded}
- {delete: Pod/q}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "4", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "4Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "4", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "4Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "DeviceClass/$ID-gpu": {"createdInStep": 1, "metadata.generation": 1, "spec.selectors.0.cel.expression": "device.driver == \"$ID.example.com\""}
  "ResourceClaimTemplate/g": {"createdInStep": 1, "spec.metadata": "{}", "spec.spec.devices.requests.0.exactly.allocationMode": "ExactCount", "spec.spec.devices.requests.0.exactly.count": 1, "spec.spec.devices.requests.0.exactly.deviceClassName": "$ID-gpu", "spec.spec.devices.requests.0.name": "r"}
  "ResourceSlice/$ID-n1": {"createdInStep": 1, "metadata.generation": 1, "spec.devices.0.attributes.index.int": 0, "spec.devices.0.name": "d0", "spec.driver": "$ID.example.com", "spec.nodeName": "$ID-n1", "spec.pool.generation": 1, "spec.pool.name": "n1", "spec.pool.resourceSliceCount": 1}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
- step: 2
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "<any>", "spec.priority": 0, "spec.resourceClaims.0.name": "gpu", "spec.resourceClaims.0.resourceClaimTemplateName": "g", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort", "status.resourceClaimStatuses.0.name": "gpu", "status.resourceClaimStatuses.0.resourceClaimName": "p-gpu-@2"}
  "ResourceClaim/p-gpu-@2": {"createdInStep": 2, "metadata.annotations.resource.kubernetes.io/pod-claim-name": "gpu", "metadata.finalizers.0": "resource.kubernetes.io/delete-protection", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Pod", "metadata.ownerReferences.0.name": "p", "metadata.ownerReferences.0.uid": "<uid of p>", "spec.devices.requests.0.exactly.allocationMode": "ExactCount", "spec.devices.requests.0.exactly.count": 1, "spec.devices.requests.0.exactly.deviceClassName": "$ID-gpu", "spec.devices.requests.0.name": "r", "status.allocation.devices.results.0.device": "d0", "status.allocation.devices.results.0.driver": "$ID.example.com", "status.allocation.devices.results.0.pool": "n1", "status.allocation.devices.results.0.request": "r", "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.key": "metadata.name", "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.operator": "In", "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.values.0": "$ID-n1", "status.reservedFor.0.name": "p", "status.reservedFor.0.resource": "pods", "status.reservedFor.0.uid": "<uid of p>"}
  "Step": {"result.1": null, "result.2": null}
- step: 3
  "Pod/q": {"createdInStep": 3, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.priority": 0, "spec.resourceClaims.0.name": "gpu", "spec.resourceClaims.0.resourceClaimTemplateName": "g", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.message": "0/N nodes are available: 1 cannot allocate all claims. still not schedulable, preemption: 0/N nodes are available: .", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.reason": "Unschedulable", "status.conditions.PodScheduled.status": "False", "status.phase": "Pending", "status.qosClass": "BestEffort", "status.resourceClaimStatuses.0.name": "gpu", "status.resourceClaimStatuses.0.resourceClaimName": "q-gpu-@3"}
  "ResourceClaim/q-gpu-@3": {"createdInStep": 3, "metadata.annotations.resource.kubernetes.io/pod-claim-name": "gpu", "metadata.ownerReferences.0.apiVersion": "v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Pod", "metadata.ownerReferences.0.name": "q", "metadata.ownerReferences.0.uid": "<uid of q>", "spec.devices.requests.0.exactly.allocationMode": "ExactCount", "spec.devices.requests.0.exactly.count": 1, "spec.devices.requests.0.exactly.deviceClassName": "$ID-gpu", "spec.devices.requests.0.name": "r", "status": "{}"}
- step: 4
  "Events/q": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"status.conditions.Ready.status": "False", "status.phase": "Succeeded"}
  "Pod/q": {"spec.nodeName": "<any>", "status.conditions.PodScheduled.message": null, "status.conditions.PodScheduled.observedGeneration": null, "status.conditions.PodScheduled.reason": null, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running"}
  "ResourceClaim/p-gpu-@2": null
  "ResourceClaim/q-gpu-@3": {"metadata.finalizers.0": "resource.kubernetes.io/delete-protection", "status": null, "status.allocation.devices.results.0.device": "d0", "status.allocation.devices.results.0.driver": "$ID.example.com", "status.allocation.devices.results.0.pool": "n1", "status.allocation.devices.results.0.request": "r", "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.key": "metadata.name", "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.operator": "In", "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.values.0": "$ID-n1", "status.reservedFor.0.name": "q", "status.reservedFor.0.resource": "pods", "status.reservedFor.0.uid": "<uid of q>"}
  "Step": {"result": 1, "result.0": null}
- step: 5
  "Pod/q": null
  "ResourceClaim/q-gpu-@3": null
  "Step": {"result": null, "result.0": "ok"}
