# A token Secret is filled in, has no owner, and is deleted if its ServiceAccount is missing or goes. A deleted one is
# taken out of the ServiceAccount's list.
nodes: 0
steps:
- {create: {kind: ServiceAccount, name: s, secrets: [{name: t}, {name: u}]}}
- {create: [{kind: Secret, type: kubernetes.io/service-account-token, metadata: {name: t, annotations: {kubernetes.io/service-account.name: s}},
        data: {token: ''}}, {kind: Secret, type: kubernetes.io/service-account-token, metadata: {name: u, annotations: {
            kubernetes.io/service-account.name: s}}}, {kind: Secret, type: kubernetes.io/service-account-token,
        metadata: {name: missing, annotations: {kubernetes.io/service-account.name: other}}}, {kind: Secret, type: kubernetes.io/service-account-token,
        metadata: {name: outdated, annotations: {kubernetes.io/service-account.name: s, kubernetes.io/service-account.uid: '1'}}}]}
- {delete: Secret/t}
- {delete: ServiceAccount/s, policy: Orphan}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ServiceAccount/s": {"createdInStep": 1, "secrets.0.name": "t", "secrets.1.name": "u"}
  "Step": {"result.0": "ok"}
- step: 2
  "Secret/t": {"createdInStep": 2, "data.ca.crt": "<set>", "data.namespace": "<set>", "data.token": "<set>", "metadata.annotations.kubernetes.io/service-account.name": "s", "metadata.annotations.kubernetes.io/service-account.uid": "<uid of s>", "type": "kubernetes.io/service-account-token"}
  "Secret/u": {"createdInStep": 2, "data.ca.crt": "<set>", "data.namespace": "<set>", "data.token": "<set>", "metadata.annotations.kubernetes.io/service-account.name": "s", "metadata.annotations.kubernetes.io/service-account.uid": "<uid of s>", "type": "kubernetes.io/service-account-token"}
  "Step": {"result.1": "ok", "result.2": "ok", "result.3": "ok"}
- step: 3
  "Secret/t": null
  "ServiceAccount/s": {"secrets.0.name": "u", "secrets.1.name": null}
  "Step": {"result.1": null, "result.2": null, "result.3": null}
- step: 4
  "Secret/u": null
  "ServiceAccount/s": null
