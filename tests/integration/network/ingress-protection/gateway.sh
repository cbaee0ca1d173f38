# shellcheck shell=bash disable=SC2154
# Part of ../ingress-protection.sh: client certificates on a Gateway's listeners, and its own certificate for backends.
listener() { echo "{name: $1, protocol: ${3:-HTTPS}, port: $2, hostname: $1.test, tls: {certificateRefs: [{name: site}], ${4:-}}},"; }
trust() { echo "{validation: {caCertificateRefs: [{group: '', kind: ${2:-Secret}, name: $1}], ${3:-}}}"; }
gateway() { # name, spec.tls, listeners
    object Gateway "$1" "gatewayClassName: skiff, tls: {$2}, listeners: [${3:-$(listener "$1" 443)}]"
    object HTTPRoute "$1" "parentRefs: [{name: $1}], rules: [{backendRefs: [{name: ${backend:-private}, port: 80}]}]"
}
conditions() { k get gateway "$1" -o jsonpath='{range ..conditions[*]}{.type}={.status}/{.reason} {end}'; }
own_port() { # Gateway, port: the one behind it in the controller's pod
    eventually_output 20 '^2' k -n ingress-nginx get service -l "gateway.networking.k8s.io/gateway-name=$1" \
        -o jsonpath="{.items[*].spec.ports[?(@.port==$2)].targetPort}"
}
# resume SNI TLS_VERSION: makes a session as the stranger at stranger.test, and offers it for a request to that name.
resume() {
    local client=(openssl s_client -quiet -connect 127.0.0.1:8443 "-$2")
    printf 'GET / HTTP/1.0\r\nHost: stranger.test\r\n\r\n' | "${client[@]}" -servername stranger.test -sess_out "$work/session" \
        -cert "$work/stranger.crt" -key "$work/stranger.key" 2>/dev/null | grep -q '^private' || return
    [ ! -s "$work/session" ] || client+=(-sess_in "$work/session")
    printf 'GET / HTTP/1.0\r\nHost: %s\r\n\r\n' "$1" | "${client[@]}" -servername "$1" 2>/dev/null | head -n 1
    rm -f "$work/session"
}

k create configmap ca --from-file=ca.crt="$work/ca.crt" >/dev/null
first_worker=$(nginx_worker)
k create namespace far >/dev/null
secret ca ca.crt=ca.crt | apply -n far
{
    gateway mutual "frontend: {default: $(trust ca ConfigMap), perPort: [{port: 8001, tls: $(trust other-ca)}, {port: 8002, tls: {}},
        {port: 8003, tls: $(trust ca Secret 'mode: AllowInsecureFallback')}]}" \
        "$(listener mutual 443; listener other 8001; listener open 8002; listener lax 8003; listener stream 443 TLS)"
    object TLSRoute stream 'parentRefs: [{name: mutual}], hostnames: [stream.test], rules: [{backendRefs: [{name: private, port: 80}]}]'
    gateway free ''
    gateway beside "frontend: {default: $(trust ca)}"
    host=beside.test ingress beside '@auth-tls-secret: other-ca' public /public
    gateway older '' "$(listener older 443 HTTPS "frontendValidation: {caCertificateRefs: [{group: '', kind: Secret, name: ca}]}")"
    gateway no-ca "frontend: {default: $(trust missing)}"
    gateway bad-kind "frontend: {default: $(trust ca Service)}"
    gateway far "frontend: {default: $(trust 'ca, namespace: far')}"
    gateway bad-mode "frontend: {default: $(trust ca Secret 'mode: AllowValidOny')}"
    gateway bad-field "frontend: {defaults: $(trust ca)}"
    gateway options '' "$(listener options 443 HTTPS 'options: {example.com/min-version: "1.3"}')"
    ingress stranger '@auth-tls-secret: other-ca'
    ingress members '@auth-tls-secret: ca'
} | apply
settle
check "nginx has left port 443 to the relay" eventually 20 has_ended "$first_worker"
comes_to "a client with a valid certificate is served, and described" '^private .*"ssl-client-subject-dn":"CN=alice"' \
    as alice get_tls mutual
for place in shared own; do
    [ $place = shared ] || port=$(own_port mutual 443)
    comes_to "$place address: a valid certificate, with HTTP/1.1" '^private' as alice get_tls mutual / --http1.1
    check_equal "$place address: no certificate" 400 "$(status_tls mutual)"
    check_equal "$place address: a certificate of another CA" 400 "$(as stranger status_tls mutual)"
    comes_to "$place address: a TLS listener serves a valid client" '^private' as alice get_tls stream
    check_equal "$place address: but not one without a certificate, or with another CA's" "000 000" \
        "$(status_tls stream) $(as stranger status_tls stream)"
done
port=$(own_port mutual 8001)
comes_to "perPort has its own CA" '^private' as stranger get_tls other
check_equal "in place of the default one" 400 "$(as alice status_tls other)"
check_equal "a handshake without a server name needs it too" 400 \
    "$(request -o /dev/null -w '%{http_code}' -H 'Host: other.test' "https://127.0.0.1:$port/")"
port=$(own_port mutual 8002)
comes_to "a port without validation serves all, and no client can claim a certificate" '^private .*"ssl-client-verify":"NONE"' \
    get_tls open / -H 'ssl-client-verify: SUCCESS'
port=$(own_port mutual 8003)
comes_to "AllowInsecureFallback serves a client without a certificate" '"ssl-client-verify":"NONE"' get_tls lax
check_output "and passes an invalid one on" '"ssl-client-verify":"FAILED.*"ssl-client-cert":"-----BEGIN' as stranger get_tls lax
check_output "which is a condition" 'InsecureFrontendValidationMode=True' conditions mutual
unset port

comes_to "another Gateway needs no certificate" '^private' get_tls free
for version in --http1.1 --http2; do
    check_equal "$version: a connection for that Gateway does not reach this one" 421 "$(status_tls free / $version -H 'Host: mutual.test')"
    check_equal "$version: nor does one that an Ingress has verified with another CA" 421 \
        "$(as stranger status_tls stranger / $version -H 'Host: mutual.test')"
done
unset version
check_output "an Ingress on the same host serves its own path" '^public' as stranger get_tls beside /public
check_equal "but its CA does not open the route" 421 "$(as stranger status_tls beside)"
for tls in tls1_2 tls1_3; do
    check_output "$tls: a session of another host does not open a Gateway" '^HTTP/1.1 4' resume mutual.test $tls
    check_output "$tls: nor an Ingress" '^HTTP/1.1 4' resume members.test $tls
done
check_equal "frontendValidation of older releases" "400 200" "$(status_tls older) $(as alice status_tls older)"

while read -r name wanted; do
    comes_to "$name: the listener says why it is closed" "$wanted.* Programmed=False" conditions "$name"
    check_equal "$name: and serves nobody" "404 404" "$(status_tls "$name") $(as alice status_tls "$name")"
done <<'TABLE'
no-ca Accepted=False/NoValidCACertificate .*ResolvedRefs=False/InvalidCACertificateRef
bad-kind ResolvedRefs=False/InvalidCACertificateKind
far ResolvedRefs=False/RefNotPermitted
bad-mode Accepted=False/UnsupportedValue
bad-field Accepted=False/UnsupportedValue
options Accepted=False/UnsupportedValue
TABLE
version=v1beta1 object ReferenceGrant ca "from: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: default}],
    to: [{group: '', kind: Secret}]" | apply -n far
comes_to "a ReferenceGrant allows another namespace's CA" '^private' as alice get_tls far
k delete configmap ca >/dev/null
comes_to "a listener closes when its CA is deleted" '^404$' as alice status_tls mutual

{
    backend=named gateway known 'backend: {clientCertificateRef: {name: alice}}'
    backend=named gateway unknown ''
    backend=named gateway lost 'backend: {clientCertificateRef: {name: missing}}'
    object BackendTLSPolicy named "targetRefs: [{group: '', kind: Service, name: named}],
        validation: {hostname: named.test, caCertificateRefs: [{group: '', kind: Secret, name: ca}]}"
} | apply
comes_to "a Gateway presents its certificate to a backend" '^secure .* client=alice' get_tls known
comes_to "another Gateway does not" '^secure .* client=undefined' get_tls unknown
comes_to "one whose certificate is missing says so" 'ResolvedRefs=False/InvalidClientCertificateRef' conditions lost
comes_to "and sends no request" '^503$' status_tls lost
