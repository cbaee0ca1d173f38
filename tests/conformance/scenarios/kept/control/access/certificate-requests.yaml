# The kubelet signers report the first fault of a request, in this order and with these words.
nodes: 0
steps:
- {together: [{request: $ID-good, subject: 'CN=system:node:n,O=system:nodes', alt-names: {dns: n}, spec: {signerName: kubernetes.io/kubelet-serving,
          usages: [digital signature, server auth], expirationSeconds: 600}}, {request: $ID-usages, subject: 'CN=x,O=system:nodes',
        alt-names: {dns: x}, spec: {signerName: kubernetes.io/kubelet-serving, usages: [digital signature, client
              auth]}}, {request: $ID-email, subject: 'CN=system:node:n,O=system:nodes', alt-names: {email: a@example.com,
          ip: 192.0.2.1}, spec: {signerName: kubernetes.io/kube-apiserver-client-kubelet, usages: [digital signature,
            client auth]}}, {request: $ID-group, subject: CN=x, alt-names: {dns: x}, spec: {signerName: kubernetes.io/kube-apiserver-client-kubelet,
          usages: [digital signature, client auth]}}]}
- {decide: CertificateSigningRequest/*, as: Approved}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CertificateSigningRequest/$ID-email": {"createdInStep": 1, "spec.groups.0": "system:masters", "spec.groups.1": "system:authenticated", "spec.signerName": "kubernetes.io/kube-apiserver-client-kubelet", "spec.usages.0": "digital signature", "spec.usages.1": "client auth", "spec.username": "kubernetes-admin", "status": "{}"}
  "CertificateSigningRequest/$ID-good": {"createdInStep": 1, "spec.expirationSeconds": 600, "spec.groups.0": "system:masters", "spec.groups.1": "system:authenticated", "spec.signerName": "kubernetes.io/kubelet-serving", "spec.usages.0": "digital signature", "spec.usages.1": "server auth", "spec.username": "kubernetes-admin", "status": "{}"}
  "CertificateSigningRequest/$ID-group": {"createdInStep": 1, "spec.groups.0": "system:masters", "spec.groups.1": "system:authenticated", "spec.signerName": "kubernetes.io/kube-apiserver-client-kubelet", "spec.usages.0": "digital signature", "spec.usages.1": "client auth", "spec.username": "kubernetes-admin", "status": "{}"}
  "CertificateSigningRequest/$ID-usages": {"createdInStep": 1, "spec.groups.0": "system:masters", "spec.groups.1": "system:authenticated", "spec.signerName": "kubernetes.io/kubelet-serving", "spec.usages.0": "digital signature", "spec.usages.1": "client auth", "spec.username": "kubernetes-admin", "status": "{}"}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok", "result.3": "ok"}
- step: 2
  "CertificateSigningRequest/$ID-email": {"status": null, "status.conditions.Approved.reason": "Scenario", "status.conditions.Approved.status": "True", "status.conditions.Failed.message": "Email subjectAltNames are not allowed", "status.conditions.Failed.reason": "SignerValidationFailure", "status.conditions.Failed.status": "True"}
  "CertificateSigningRequest/$ID-good": {"status": null, "status.certificate.2.5.29.15": "critical 03020780", "status.certificate.2.5.29.17": "['n']", "status.certificate.2.5.29.19": "critical no CA", "status.certificate.2.5.29.35": "set", "status.certificate.2.5.29.37": "['1.3.6.1.5.5.7.3.1']", "status.certificate.seconds": 900.0, "status.certificate.subject": "CN=system:node:n,O=system:nodes", "status.certificate.subject-der": "<id>0403130d73797374656d3a6e6f64653a6e", "status.conditions.Approved.reason": "Scenario", "status.conditions.Approved.status": "True"}
  "CertificateSigningRequest/$ID-group": {"status": null, "status.conditions.Approved.reason": "Scenario", "status.conditions.Approved.status": "True", "status.conditions.Failed.message": "subject organization is not system:nodes", "status.conditions.Failed.reason": "SignerValidationFailure", "status.conditions.Failed.status": "True"}
  "CertificateSigningRequest/$ID-usages": {"status": null, "status.conditions.Approved.reason": "Scenario", "status.conditions.Approved.status": "True", "status.conditions.Failed.message": "usages did not match [digital signature key encipherment server auth]", "status.conditions.Failed.reason": "SignerValidationFailure", "status.conditions.Failed.status": "True"}
