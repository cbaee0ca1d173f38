# Rules that a user wrote stay while no role matches. Aggregated rules go with the last role that had them.
nodes: 0
steps:
- {create: {kind: ClusterRole, metadata: {name: $ID-all}, rules: [{apiGroups: [''], resources: [events], verbs: [
            get]}], aggregationRule: {clusterRoleSelectors: [{matchLabels: {$ID: '1'}}]}}}
- {create: {kind: ClusterRole, metadata: {name: $ID-part, labels: {$ID: '1'}}, rules: [{apiGroups: [''], resources: [
            pods], verbs: [get]}]}}
- {delete: ClusterRole/$ID-part}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ClusterRole/$ID-all": {"aggregationRule.clusterRoleSelectors.0.matchLabels.$ID": "1", "createdInStep": 1, "rules.0.apiGroups.0": "", "rules.0.resources.0": "events", "rules.0.verbs.0": "get"}
  "Step": {"result.0": "ok"}
- step: 2
  "ClusterRole/$ID-all": {"rules.0.resources.0": "pods"}
  "ClusterRole/$ID-part": {"createdInStep": 2, "metadata.labels.$ID": "1", "rules.0.apiGroups.0": "", "rules.0.resources.0": "pods", "rules.0.verbs.0": "get"}
- step: 3
  "ClusterRole/$ID-all": {"rules.0.apiGroups.0": null, "rules.0.resources.0": null, "rules.0.verbs.0": null}
  "ClusterRole/$ID-part": null
