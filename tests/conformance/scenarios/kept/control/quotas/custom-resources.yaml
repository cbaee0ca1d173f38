# A quota counts custom resources, and a deleted one frees it at once.
cluster: {objects: [{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: shops.example.com},
        spec: {group: example.com, scope: Namespaced, names: {plural: shops, kind: Shop}, versions: [{name: v1,
              served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}},
              subresources: {scale: {specReplicasPath: .spec.n, statusReplicasPath: .status.n, labelSelectorPath: .status.s}}}]}}]}
steps:
- {create: {kind: ResourceQuota, name: q, spec: {hard: {count/shops.example.com: 1}}}}
- {explain: {create: [{kind: Shop, name: a}, {kind: Shop, name: b}]}}
- {delete: Shop/a}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.count/shops.example.com": "1", "status.hard.count/shops.example.com": "1", "status.used.count/shops.example.com": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "ResourceQuota/q": {"status.used.count/shops.example.com": "1"}
  "Shop/a": {"createdInStep": 2, "metadata.generation": 1}
  "Step": {"result.1": "shops.example.com \"b\" is forbidden: exceeded quota: q, requested: count/shops.example.com=1, used: count/shops.example.com=1, limited: count/shops.example.com=1"}
- step: 3
  "ResourceQuota/q": {"status.used.count/shops.example.com": "0"}
  "Shop/a": null
  "Step": {"result.1": null}
