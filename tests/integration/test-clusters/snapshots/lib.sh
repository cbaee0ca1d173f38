# shellcheck shell=bash
# Checks of a copy of what the script set-up has made. KUBECONFIG leads to it.

review_saved_token() {
    k get configmap token -o json | jq '{apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec: .data}' | k create -f - -o 'jsonpath={.status.user.username}'
}
count_addresses() { k get pods -o json | jq '[.items[].status | select(.containerStatuses[0] | .ready and .restartCount == 0) | .podIP] | unique | length'; }

check_copy() { # of what
    check "$1 has the custom resources" k get toy ball
    check_output "  its tokens are valid" '^system:serviceaccount:default:default$' review_saved_token
    k scale deployment web --replicas=4 >/dev/null
    comes_to "  its nodes keep their pods, and run new ones" '^4$' count_addresses
    check_output "  new Services are in the same range" '^10\.96\.' k create service clusterip new --tcp=80 -o 'jsonpath={.spec.clusterIP}'
    check_output "  the published CA is there" 'BEGIN CERT' k get configmap kube-root-ca.crt -o yaml
}
