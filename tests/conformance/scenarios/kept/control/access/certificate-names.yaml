# A certificate has the request's common attributes and names, in a fixed order. Without a subject, the names are critical.
nodes: 0
steps:
- together:
  - request: $ID-mixed
    subject: 'O=longer,CN=last,DC=x,L=Köln,UID=u,OU=b*,O=z,STREET=s,2.5.4.17=1,2.5.4.5=7,ST=n,CN=first,C=DE'
    alt-names: {uri: 'spiffe://a/b', id: 1.2.3, ip: 192.0.2.1, email: a@example.com, dns: a.example.com}
    spec: {signerName: kubernetes.io/kube-apiserver-client, usages: [client auth]}
  - {request: $ID-empty, subject: DC=x, alt-names: {dns: a}, spec: {signerName: kubernetes.io/kube-apiserver-client, usages: [client auth]}}
- {decide: CertificateSigningRequest/*, as: Approved}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CertificateSigningRequest/$ID-empty": {"createdInStep": 1, "spec.groups.0": "system:masters", "spec.groups.1": "system:authenticated", "spec.signerName": "kubernetes.io/kube-apiserver-client", "spec.usages.0": "client auth", "spec.username": "kubernetes-admin", "status": "{}"}
  "CertificateSigningRequest/$ID-mixed": {"createdInStep": 1, "spec.groups.0": "system:masters", "spec.groups.1": "system:authenticated", "spec.signerName": "kubernetes.io/kube-apiserver-client", "spec.usages.0": "client auth", "spec.username": "kubernetes-admin", "status": "{}"}
  "Step": {"result.0": "ok", "result.1": "ok"}
- step: 2
  "CertificateSigningRequest/$ID-empty": {"status": null, "status.certificate.2.5.29.17": "critical ['a']", "status.certificate.2.5.29.19": "critical no CA", "status.certificate.2.5.29.35": "set", "status.certificate.2.5.29.37": "['1.3.6.1.5.5.7.3.2']", "status.certificate.seconds": "until the CA expires", "status.certificate.subject": "", "status.certificate.subject-der": "3000", "status.conditions.Approved.reason": "Scenario", "status.conditions.Approved.status": "True"}
  "CertificateSigningRequest/$ID-mixed": {"status": null, "status.certificate.2.5.29.17": "['a.example.com', 'a@example.com', '192.0.2.1', 'spiffe://a/b']", "status.certificate.2.5.29.19": "critical no CA", "status.certificate.2.5.29.35": "set", "status.certificate.2.5.29.37": "['1.3.6.1.5.5.7.3.2']", "status.certificate.seconds": "until the CA expires", "status.certificate.subject": "2.5.4.5=7,CN=last,OU=b*,O=longer+O=z,2.5.4.17=1,STREET=s,L=Köln,ST=n,C=DE", "status.certificate.subject-der": "<id><id><id><id>03550405130137", "status.conditions.Approved.reason": "Scenario", "status.conditions.Approved.status": "True"}
