#!/usr/bin/env bash
# CertificateSigningRequests: asked for, approved or denied, signed, used; what each signer takes and who may do what.
# suite: tier=ci seconds=12 needs=cluster covers=controller-manager,apiserver
. "$(dirname "$0")/../tools/cluster.sh"
WORK=$(mktemp -d)
CSRS=(e2e-jane e2e-denied e2e-node e2e-node-2 e2e-serving e2e-bad-serving e2e-other e2e-short)
cleanup() {
    k delete csr "${CSRS[@]}" --ignore-not-found >/dev/null 2>&1
    k delete clusterrole e2e-csr --ignore-not-found >/dev/null 2>&1
    k delete clusterrolebinding e2e-csr e2e-requesters e2e-selfnodeclient --ignore-not-found >/dev/null 2>&1
    rm -rf "$WORK"
}
cleanup
mkdir -p "$WORK"
trap cleanup EXIT
request() { # name, subject, signer, usages, [more of spec], [alternative names]
    local san=()
    [ -z "${6:-}" ] || san=(-addext "subjectAltName=$6")
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout "$WORK/$1.key" -out "$WORK/$1.csr" -subj "$2" "${san[@]}" 2>/dev/null
    cat <<EOF
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: $1}
spec:
  request: $(base64 -w0 <"$WORK/$1.csr")
  signerName: $3
  usages: $4
  ${5:-}
EOF
}
ask() { request "$@" | k create -f - 2>&1; }
CLIENT=kubernetes.io/kube-apiserver-client
KUBELET=kubernetes.io/kube-apiserver-client-kubelet
SERVING=kubernetes.io/kubelet-serving
condition() { k get csr "$1" -o jsonpath="{.status.conditions[?(@.type==\"$2\")].${3:-status}}"; }
has_condition() { [ "$(condition "$1" "$2")" = True ]; }
issued() { [ -n "$(k get csr "$1" -o jsonpath='{.status.certificate}')" ]; }
certificate() { k get csr "$1" -o jsonpath='{.status.certificate}' | base64 -d >"$WORK/$1.crt"; }

check_output "asked for" 'created' ask e2e-jane /O=e2e-dev/CN=jane $CLIENT '[client auth]' 'expirationSeconds: 3600'
check_output "it waits" 'e2e-jane .*kubernetes-admin +60m +Pending' eventually_output 5 Pending k get csr e2e-jane
check_output "describe" 'Common Name: +jane' k describe csr e2e-jane
check_output "approve" 'approved' k certificate approve e2e-jane
check "signed" eventually 10 issued e2e-jane
check_output "and shown so" 'Approved,Issued' k get csr e2e-jane
check_equal "by kubectl's own reason" KubectlApprove "$(condition e2e-jane Approved reason)"
certificate e2e-jane
CA=build/cluster/pki/ca.crt
check "by the cluster's CA" openssl verify -CAfile $CA "$WORK/e2e-jane.crt"
text=$(openssl x509 -in "$WORK/e2e-jane.crt" -noout -text)
check_output "the subject that was asked for" 'O ?= ?e2e-dev, CN ?= ?jane' openssl x509 -in "$WORK/e2e-jane.crt" -noout -subject
check_output "for clients only" 'TLS Web Client Authentication$' grep -A1 'Extended Key Usage' <(printf '%s\n' "$text")
check_output "no authority" 'CA:FALSE' printf '%s\n' "$text"
ends_in=$(($(date -d "$(openssl x509 -in "$WORK/e2e-jane.crt" -noout -enddate | cut -d= -f2)" +%s) - $(date +%s)))
check "for the time that was asked for" [ "$ends_in" -gt 2900 -a "$ends_in" -le 3600 ]
whoami() { curl -s --cacert $CA --cert "$WORK/e2e-jane.crt" --key "$WORK/e2e-jane.key" -H 'Content-Type: application/json' \
    -d '{"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview"}' https://127.0.0.1:6443/apis/authentication.k8s.io/v1/selfsubjectreviews; }
check_equal "the API knows its holder" 'jane ["e2e-dev","system:authenticated"]' "$(whoami | jq -r '"\(.status.userInfo.username) \(.status.userInfo.groups|tojson)"')"

ask e2e-denied /CN=eve $CLIENT '[client auth]' >/dev/null
check_output "deny" 'denied' k certificate deny e2e-denied
check_output "it stays so" 'Denied' k get csr e2e-denied
check_fails "both is not possible" 'Approved and Denied conditions are mutually exclusive' k patch csr e2e-denied --subresource=approval --type=json -p '[{"op":"add","path":"/status/conditions/-","value":{"type":"Approved","status":"True","reason":"r"}}]'
check_fails "what was decided stays" 'may not remove a condition of type "Denied"' k patch csr e2e-denied --subresource=approval --type=merge -p '{"status":{"conditions":null}}'
check_empty "and nothing is signed" k get csr e2e-denied -o jsonpath='{.status.certificate}'
check_output "spec never changes" 'unchanged|no change|patched' k patch csr e2e-denied --type=merge -p '{"spec":{"signerName":"a.b/c"}}'
check_equal "as said" $CLIENT "$(k get csr e2e-denied -o jsonpath='{.spec.signerName}')"

check_fails "nobody asks for the rights of all" "use of $CLIENT signer with system:masters group is not allowed" ask e2e-masters /O=system:masters/CN=eve $CLIENT '[client auth]'
printf '%s' '{"apiVersion":"certificates.k8s.io/v1","kind":"CertificateSigningRequest","metadata":{"name":"x"},"spec":{"request":"YQ==","signerName":"a/c","usages":["fly","any","any"],"expirationSeconds":5}}' >"$WORK/bad.json"
check_output "all that is wrong with one" '^5$' bash -c "'$KUBECTL' create -f $WORK/bad.json 2>&1 | grep -cE 'spec.request: Invalid value: \"YQ==\".*PEM block type must be CERTIFICATE REQUEST|usages.0.: Unsupported value: \"fly\"|usages.2.: Duplicate value: \"any\"|two segments|600 seconds'"
check_fails "the legacy signer is gone" 'the legacy signerName is not allowed' ask e2e-legacy /CN=x kubernetes.io/legacy-unknown '[client auth]'
check_output "the signers' roles exist" 'approver' k get clusterrole system:certificates.k8s.io:kubelet-serving-approver

# Not as members of system:nodes, which may all renew their certificates in a cluster of `skiff init`.
node() { request "$@" | k create --as="${2##*CN=}" --as-group=system:authenticated -f - 2>&1; }
k create clusterrolebinding e2e-requesters --clusterrole=system:node-bootstrapper --user=system:node:e2e-node --user=system:node:e2e-node-2 >/dev/null
may_ask() { # host: each API server learns of the binding in its own time
    local pki=/etc/kubernetes/pki
    on "$1" curl -sSf --max-time 20 --cacert $pki/ca.crt --cert $pki/apiserver-kubelet-client.crt --key $pki/apiserver-kubelet-client.key \
        -H 'Content-Type: application/json' https://127.0.0.1:6443/apis/authorization.k8s.io/v1/subjectaccessreviews \
        -d '{"apiVersion":"authorization.k8s.io/v1","kind":"SubjectAccessReview","spec":{"user":"system:node:e2e-node",
            "resourceAttributes":{"verb":"create","group":"certificates.k8s.io","resource":"certificatesigningrequests"}}}' | jq .status.allowed
}
may_ask_everywhere() { for host in "${CONTROL_PLANES[@]}"; do may_ask "$host" | grep -qx true || return; done; }
check "all API servers let a node ask" eventually 10 may_ask_everywhere
node e2e-node /O=system:nodes/CN=system:node:e2e-node $KUBELET '[client auth, digital signature]' >/dev/null
check_equal "who asks is who sent it" system:node:e2e-node "$(k get csr e2e-node -o jsonpath='{.spec.username}')"
node e2e-node-2 /O=system:nodes/CN=system:node:e2e-node-2 $KUBELET '[client auth, digital signature]' >/dev/null
k create clusterrolebinding e2e-selfnodeclient --clusterrole=system:certificates.k8s.io:certificatesigningrequests:selfnodeclient --user=system:node:e2e-node-2 >/dev/null
check "a kubelet gets its client certificate by itself, once it may" eventually 30 issued e2e-node-2
check_output "approved after asking" 'self kubelet client certificate after SubjectAccessReview' condition e2e-node-2 Approved message
check_empty "one that might not, did not" condition e2e-node Approved
node e2e-serving /O=system:nodes/CN=system:node:e2e-node $SERVING '[server auth, digital signature]' '' DNS:e2e-node,IP:10.9.9.9 >/dev/null
k certificate approve e2e-serving >/dev/null
check "a kubelet's serving certificate, once approved" eventually 10 issued e2e-serving
certificate e2e-serving
check_output "with its names" 'DNS:e2e-node, IP Address:10.9.9.9' openssl x509 -in "$WORK/e2e-serving.crt" -noout -ext subjectAltName
node e2e-bad-serving /O=system:nodes/CN=system:node:e2e-node $SERVING '[server auth, digital signature]' >/dev/null
k certificate approve e2e-bad-serving >/dev/null
check "without a name it fails" eventually 10 has_condition e2e-bad-serving Failed
check_output "and says why" 'SignerValidationFailure DNS or IP subjectAltName is required' k get csr e2e-bad-serving -o jsonpath='{.status.conditions[?(@.type=="Failed")].reason} {.status.conditions[?(@.type=="Failed")].message}'
ask e2e-other /CN=x example.com/mine '[any]' >/dev/null
k certificate approve e2e-other >/dev/null
printf '{"status":{"certificate":"%s"}}' "$(base64 -w0 <$CA)" >"$WORK/status.json"
check_output "other signers sign themselves" 'patched' k patch csr e2e-other --subresource=status --type=merge --patch-file="$WORK/status.json"
check_fails "once" 'updates may not modify existing certificate content' k patch csr e2e-other --subresource=status --type=merge -p "{\"status\":{\"certificate\":\"$(base64 -w0 <"$WORK/e2e-serving.crt")\"}}"
k create clusterrole e2e-csr --verb=get,update,patch --resource=csr,csr/status,csr/approval >/dev/null
k create clusterrolebinding e2e-csr --clusterrole=e2e-csr --user=eve >/dev/null
refused() { fails_with Forbidden k "$@"; }
comes_to "to approve takes a right for the signer" "user not permitted to approve requests with signerName \"$KUBELET\"" refused certificate approve e2e-node --as=eve
comes_to "and so does to sign" 'user not permitted to sign requests with signerName' refused patch csr e2e-denied --as=eve --subresource=status --type=merge --patch-file="$WORK/status.json"

beyond_kubeadm() {
    local rights=tests/integration/access/privileges/rights.py
    {
        on cp-1 sh -c 'cd /etc/kubernetes/pki && tail -vn+1 *.crt'
        echo '==> kubelet.crt <==' # the sandbox's control planes are not nodes
        on worker-1 sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' /var/lib/kubelet/pki/kubelet-server-current.pem
    } | python3 $rights certificates | python3 $rights compare certificate
}
check_empty "the machines' certificates grant what kubeadm's do, and what has a reason" beyond_kubeadm
finish
