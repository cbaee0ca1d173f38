# shellcheck shell=bash
# Sourced by ingress.sh. An admission policy makes a status update fail. The controller does not watch policies, so only a retry can
# write the status after the policy is deleted.
status_policy() { # apply or delete
    k "$1" -f - <<YAML
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: $NS-status}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}
    resourceRules: [{apiGroups: [networking.k8s.io], apiVersions: [v1], resources: [ingresses/status], operations: [UPDATE]}]
  validations: [{expression: "!request.userInfo.username.startsWith('system:serviceaccount:')", message: refused by test $$}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: $NS-status}
spec: {policyName: $NS-status, validationActions: [Deny]}
YAML
}
status_update_fails() {
    kn patch ingress paths --subresource=status --type=merge -p '{"status": {"loadBalancer": {"ingress": null}}}' &&
        k -n "$IC_NS" logs -l app.kubernetes.io/component=controller --tail=50 | grep "Cannot update the status.*refused by test $$"
}
check "a policy refuses status updates" status_policy apply
check "the controller logs the failure" eventually 10 status_update_fails
check "the policy is deleted" status_policy delete
comes_to "the controller retries the status update" "$IP" kn get ingress paths
