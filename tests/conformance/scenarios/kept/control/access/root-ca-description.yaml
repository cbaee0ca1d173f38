# Another description of the root CA stays until its data has to be restored.
nodes: 0
steps:
- {patch: ConfigMap/kube-root-ca.crt, with: {metadata: {annotations: {kubernetes.io/description: mine}}}}
- {patch: ConfigMap/kube-root-ca.crt, with: {data: {extra: a}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ConfigMap/kube-root-ca.crt": {"metadata.annotations.kubernetes.io/description": "mine"}
  "Step": {"result.0": "ok"}
- step: 2
  "ConfigMap/kube-root-ca.crt": {"metadata.annotations.kubernetes.io/description": null}
