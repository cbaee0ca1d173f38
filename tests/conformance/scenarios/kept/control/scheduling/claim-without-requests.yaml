# The allocation of a claim without requests has the claim's configuration.
nodes: {n1: {capacity: {cpu: '4', memory: 4Gi}}}
steps:
- {create: {kind: ResourceClaim, name: g, spec: {devices: {config: [{opaque: {driver: $ID.example.com, parameters: {
                  n: 2}}}]}}}}
- {create: {kind: Pod, metadata: {name: p, labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], resourceClaims: [
          {name: gpu, resourceClaimName: g}]}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "4", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "4Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "4", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "4Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceClaim/g": {"createdInStep": 1, "spec.devices.config.0.opaque.driver": "$ID.example.com", "spec.devices.config.0.opaque.parameters.n": 2, "status": "{}"}
  "Step": {"result.0": "ok"}
- step: 2
  "Events/p": {"Pod.Scheduled": "Normal"}
  "Pod/p": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "<any>", "spec.priority": 0, "spec.resourceClaims.0.name": "gpu", "spec.resourceClaims.0.resourceClaimName": "g", "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "ResourceClaim/g": {"metadata.finalizers.0": "resource.kubernetes.io/delete-protection", "status": null, "status.allocation.devices.config.0.opaque.driver": "$ID.example.com", "status.allocation.devices.config.0.opaque.parameters.n": 2, "status.allocation.devices.config.0.source": "FromClaim", "status.reservedFor.0.name": "p", "status.reservedFor.0.resource": "pods", "status.reservedFor.0.uid": "<uid of p>"}
