#!/usr/bin/env bash
# Pods mount ClusterTrustBundles, and get certificates from a signer that this suite plays with kubectl and openssl.
# suite: tier=full seconds=28 needs=cluster covers=kubelet
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-pod-certificates
WORK=$(mktemp -d)
SIGNER=e2e.example.com/pods
trap 'k delete ns "$NS" --wait=false >/dev/null 2>&1
k delete clustertrustbundles --field-selector spec.signerName=$SIGNER >/dev/null 2>&1
rm -rf "$WORK"' EXIT
declare -A KEY_TYPES=([RSA3072]='3072 bit' [RSA4096]='4096 bit' [ECDSAP256]=P-256 [ECDSAP384]=P-384 [ECDSAP521]=P-521 [ED25519]=ED25519)

for ca in one two three; do
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 -subj "/CN=$ca" \
        -keyout "$WORK/$ca.key" -out "$WORK/$ca.crt" 2>/dev/null
done
publish() { # name, value of the label "use", PEM
    jq -n --arg name "${SIGNER/\//:}:$1" --arg use "$2" --arg pem "$3" --arg signer $SIGNER '{apiVersion: "certificates.k8s.io/v1",
        kind: "ClusterTrustBundle", metadata: {$name, labels: {$use}}, spec: {signerName: $signer, trustBundle: $pem}}' | k apply -f -
}
pod() { # name, sources, [securityContext]
    kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 0
  securityContext: {${3:-}}
  containers: [{name: c, image: $BUSYBOX, command: [sleep, "1000"], volumeMounts: [{name: v, mountPath: /v}]}]
  volumes: [{name: v, projected: {sources: [$2]}}]
YAML
}
file() { kn exec "$1" -- cat "/v/$2"; }
has_content() { file "$1" "$2" | cmp - <(cd "$WORK" && cat /dev/null "${@:3}"); } # pod, path, files...
events() { kn get events --field-selector "involvedObject.name=$1" -o custom-columns=:reason,:message; }
requests() { kn get podcertificaterequests --field-selector "spec.podName=$1" -o "${2:-name}"; }
has_requests() { [ "$(requests "$1" | wc -l)" = "$2" ]; }
answer() { # request, condition, [more of the status]
    kn patch "$1" --subresource=status --type=merge -p "status: {${3:-} conditions: [{type: $2, status: 'True', reason: Policy,
        message: decided, lastTransitionTime: '$(date -u +%FT%TZ)'}]}"
}
time_of() { date -u -d "$(openssl x509 -in "$WORK/leaf.crt" -noout "$1" | cut -d= -f2)" +%FT%TZ; }
sign() { # request
    kn get "$1" -o jsonpath='{.spec.stubPKCS10Request}' | base64 -d | openssl req -inform DER |
        openssl x509 -req -CA "$WORK/one.crt" -CAkey "$WORK/one.key" -days 1 -subj /CN=pod -out "$WORK/leaf.crt" &&
        answer "$1" Issued "certificateChain: $({ echo comment && cat "$WORK/leaf.crt" "$WORK/one.crt"; } | jq -Rs .),
            notBefore: '$(time_of -startdate)', notAfter: '$(time_of -enddate)', beginRefreshAt: '$(date -u -d '12 hours' +%FT%TZ)',"
}

check "a bundle with comments and CRLF is published" publish a live "first CA
$(sed 's/$/\r/' "$WORK/one.crt")"
publish b live "$(cat "$WORK/one.crt" "$WORK/two.crt")" >/dev/null
publish c next "$(cat "$WORK/three.crt")" >/dev/null
pod bundles "{clusterTrustBundle: {name: '${SIGNER/\//:}:a', path: named}},
    {clusterTrustBundle: {signerName: $SIGNER, labelSelector: {matchLabels: {use: live}}, path: live}},
    {clusterTrustBundle: {signerName: $SIGNER, labelSelector: {}, path: all}},
    {clusterTrustBundle: {signerName: $SIGNER, optional: true, path: unselected}},
    {clusterTrustBundle: {name: absent, optional: true, path: absent}},
    {clusterTrustBundle: {signerName: kubernetes.io/kube-apiserver-serving, labelSelector: {}, path: api}}"
pod waiting "{clusterTrustBundle: {name: '${SIGNER/\//:}:late', path: ca}}"
sources=
for type in "${!KEY_TYPES[@]}"; do
    sources+="{podCertificate: {signerName: $SIGNER, keyType: $type, credentialBundlePath: $type.pem, keyPath: $type/key,
        certificateChainPath: $type/chain}},"
done
pod keys "$sources" 'runAsUser: 1000'
for name in denied failed; do
    pod $name "{podCertificate: {signerName: $SIGNER, keyType: ED25519, keyPath: key, maxExpirationSeconds: 7200,
        userAnnotations: {example.com/role: web}}}"
done

check "a pod with bundles starts" kn wait pod/bundles --for=condition=Ready --timeout=30s
check "a named bundle is normalized" has_content bundles named one.crt
check "selected bundles are joined without duplicates" has_content bundles live one.crt two.crt
check "an empty selector selects all of the signer" has_content bundles all one.crt two.crt three.crt
check_empty "no selector selects none" file bundles unselected
check_empty "an optional bundle may be absent" file bundles absent
check "the apiserver's CA is a bundle" has_content bundles api "$PWD/build/cluster/pki/ca.crt"
comes_to "a pod waits for a bundle that is not optional" 'FailedMount.*:late" not found' events waiting
publish late next "$(cat "$WORK/three.crt")" >/dev/null
publish b live "$(cat "$WORK/three.crt")" >/dev/null

check "each source gets a request" eventually 40 has_requests keys 6
comes_to "the pod waits for them" 'FailedMount.*credential bundle is not issued yet' events keys
check_output "kubectl shows them" "req-[a-z0-9]+ +keys +default +[a-z]+-[0-9] +$SIGNER +Pending" kn get podcertificaterequests
first=$(requests keys | head -n 1)
kn delete "$first" >/dev/null
check "a deleted request is repeated" eventually 20 has_requests keys 6
for name in denied failed; do eventually 40 has_requests $name 1; done
check_equal "a request carries the source's settings" '7200 {"example.com/role":"web"}' \
    "$(requests denied 'jsonpath={.items[0].spec.maxExpirationSeconds} {.items[0].spec.unverifiedUserAnnotations}')"
answer "$(requests denied)" Denied >/dev/null
answer "$(requests failed)" Failed >/dev/null
for request in $(requests keys); do
    check "the signer issues a certificate" sign "$request"
done
check "then the pod starts" kn wait pod/keys --for=condition=Ready --timeout=30s
kn exec keys -- tar -C /v/..data -c . | tar -C "$WORK" -x
for type in "${!KEY_TYPES[@]}"; do
    check_output "$type: the key has that type" "${KEY_TYPES[$type]}" openssl pkey -in "$WORK/$type/key" -noout -text_pub
    check "$type: the certificate is for it" cmp <(openssl pkey -in "$WORK/$type/key" -pubout) <(openssl x509 -in "$WORK/$type/chain" -noout -pubkey)
    check "$type: and from the signer" openssl verify -CAfile "$WORK/one.crt" "$WORK/$type/chain"
    check "$type: the bundle is the key, then the chain" cmp "$WORK/$type.pem" <(cat "$WORK/$type/key" "$WORK/$type/chain")
done
check_equal "they are PKCS#8 and certificates only" 'PRIVATE KEY,CERTIFICATE,CERTIFICATE' \
    "$(sed -n 's/^comment/&/p; s/^-----BEGIN \(.*\)-----$/\1/p' "$WORK/ED25519.pem" | paste -sd,)"
check_equal "only the pod's user can read its key and its token" $'600 1000\n600 1000' \
    "$(kn exec keys -- stat -Lc '%a %u' /v/ED25519/key /var/run/secrets/kubernetes.io/serviceaccount/token)"
comes_to "a denial is reported" '^Denied +PodCertificateRequest .* was denied, reason="Policy", message="decided"' events denied
comes_to "and a failure" '^Failed +PodCertificateRequest .* failed, reason="Policy"' events failed
check_equal "those pods do not start" 'Pending Pending' "$(kn get pods denied failed -o jsonpath='{.items[*].status.phase}')"
check "and ask only once" has_requests denied 1
kn delete pod denied >/dev/null
check "a request goes with its pod" eventually 20 has_requests denied 0

check "the pod that waited for its bundle starts" kn wait pod/waiting --for=condition=Ready --timeout=60s
refreshed() { kn annotate pod bundles --overwrite "try=$RANDOM" && has_content bundles live one.crt three.crt; } # rather than wait a minute
check "a changed bundle reaches a running pod" eventually 20 refreshed
finish
