# A pod that was not scheduled reserves a shared claim as soon as that is allocated.
nodes: {n1: {capacity: {cpu: '4', memory: 4Gi}}}
steps:
- {create: [{kind: DeviceClass, name: $ID-gpu, spec: {selectors: [{cel: {expression: device.driver == "$ID.example.com"}}]}},
      {kind: ResourceSlice, name: $ID-n1, spec: {driver: $ID.example.com, nodeName: $ID-n1, devices: [{name: d0,
              attributes: {index: {int: 0}}}], pool: {name: n1, generation: 1, resourceSliceCount: 1}}}, {kind: ResourceClaim,
        name: g, spec: {devices: {requests: [{name: r, exactly: {deviceClassName: $ID-gpu}}]}}}]}
- {create: {kind: Pod, metadata: {name: q, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], resourceClaims: [
          {name: gpu, resourceClaimName: g}], nodeName: $ID-n1}}}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], resourceClaims: [
          {name: gpu, resourceClaimName: g}]}}}
- {delete: Pod/p}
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
  "ResourceClaim/g": {"createdInStep": 1, "spec.devices.requests.0.exactly.allocationMode": "ExactCount", "spec.devices.requests.0.exactly.count": 1, "spec.devices.requests.0.exactly.deviceClassName": "$ID-gpu", "spec.devices.requests.0.name": "r", "status": "{}"}
  "ResourceSlice/$ID-n1": {"createdInStep": 1, "metadata.generation": 1, "spec.devices.0.attributes.index.int": 0, "spec.devices.0.name": "d0", "spec.driver": "$ID.example.com", "spec.nodeName": "$ID-n1", "spec.pool.generation": 1, "spec.pool.name": "n1", "spec.pool.resourceSliceCount": 1}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok"}
- step: 2
  "Pod/q": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "<any>", "spec.priority": 0, "spec.resourceClaims.0.name": "gpu", "spec.resourceClaims.0.resourceClaimName": "g", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.1": null, "result.2": null}
- step: 3
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 3, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "<any>", "spec.priority": 0, "spec.resourceClaims.0.name": "gpu", "spec.resourceClaims.0.resourceClaimName": "g", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "ResourceClaim/g": {"metadata.finalizers.0": "resource.kubernetes.io/delete-protection", "status": null, "status.allocation.devices.results.0.device": "d0", "status.allocation.devices.results.0.driver": "$ID.example.com", "status.allocation.devices.results.0.pool": "n1", "status.allocation.devices.results.0.request": "r", "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.key": "metadata.name", "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.operator": "In", "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.values.0": "$ID-n1", "status.reservedFor.0.name": "p", "status.reservedFor.0.resource": "pods", "status.reservedFor.0.uid": "<uid of p>", "status.reservedFor.1.name": "q", "status.reservedFor.1.resource": "pods", "status.reservedFor.1.uid": "<uid of q>"}
- step: 4
  "Pod/p": null
  "ResourceClaim/g": {"status.reservedFor.0.name": "q", "status.reservedFor.0.uid": "<uid of q>", "status.reservedFor.1.name": null, "status.reservedFor.1.resource": null, "status.reservedFor.1.uid": null}
- step: 5
  "Pod/q": null
  "ResourceClaim/g": {"metadata.finalizers.0": null, "status": "{}", "status.allocation.devices.results.0.device": null, "status.allocation.devices.results.0.driver": null, "status.allocation.devices.results.0.pool": null, "status.allocation.devices.results.0.request": null, "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.key": null, "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.operator": null, "status.allocation.nodeSelector.nodeSelectorTerms.0.matchFields.0.values.0": null, "status.reservedFor.0.name": null, "status.reservedFor.0.resource": null, "status.reservedFor.0.uid": null}
