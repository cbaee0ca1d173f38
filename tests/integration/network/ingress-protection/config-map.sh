# shellcheck shell=bash disable=SC2154
# Part of ../ingress-protection.sh: the administrator's ConfigMap, and the flag that names it.
configure() { # data, [name]
    echo "--- {apiVersion: v1, kind: ConfigMap, metadata: {name: ${2:-ingress-nginx-controller}}, data: {$1}}" | apply -n ingress-nginx
}
# The statuses of an open Ingress, one with an allowlist, and a route, for a client at 10.1.2.3.
statuses() { for name in open listed routed; do status $name / --interface 10.1.2.3 "$@" && printf ' '; done; }
tls_versions() { echo "$(status_tls open / --tls-max 1.2) $(status_tls open / --tlsv1.3)"; }
# shellcheck disable=SC2120 # comes_to passes them
relayed() { echo "$(status_tls relayed / --interface 10.1.2.3 "$@") $(status_tls relayed / "$@")"; }
{
    ingress open "@enable-modsecurity: 'false', @enable-global-auth: 'false'"
    ingress listed '@whitelist-source-range: 10.0.0.0/8'
    ingress relayed "@ssl-passthrough: 'true'" secure
    object Gateway routed 'gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80, hostname: routed.test}]'
    object HTTPRoute routed 'parentRefs: [{name: routed}], rules: [{backendRefs: [{name: private, port: 80}]}]'
} | apply
comes_to "without a ConfigMap all are served" '^200 200 200 $' statuses
check_lacks "nginx does not tell its version" 'nginx/' get open / -D -

configure 'block-cidrs: "10.1.2.0/24\n  192.0.2.1"'
comes_to "block-cidrs applies to Ingresses and routes" '^403 403 403 $' statuses
comes_to "and to ssl-passthrough, but not to other clients" '^000 200$' relayed
configure 'block-cidrs: "192.0.2.0/24,10.1.2/24"'
comes_to "with a mistyped range nothing is served" '^503 503 503 $' statuses
check_equal "nor passed through" "503 503" "$(relayed)"
comes_to "an event says why" '^Closed: all Ingresses and Gateways answer 503: .*block-cidrs' events ingress-nginx-controller
comes_to "and so does the Gateway" 'block-cidrs' k get gateway routed -o jsonpath='{.status.conditions}'
configure 'block-user-agents: "~*^bad-bot, Scanner", block-referers: "~spam\\.test", hide-headers: X-Powered-By, worker-processes: "2"'
comes_to "block-user-agents" '^403 403 403 $' statuses -A Bad-Bot/1
check_equal "also by a whole name; block-referers" "403 403 200" \
    "$(status open / -A scanner) $(status open / -e https://spam.test/) $(status open / -A scanner2)"
check_lacks "hide-headers" X-Powered-By get open / -f -D -
configure 'block-cidr: 10.1.2.0/24'
comes_to "a misspelled key closes like a mistyped value" '^503 503 503 $' statuses

for data in 'enable-modsecurity: "true"' 'global-auth-url: "htp://auth"' 'use-forwarded-headers: "yes"' \
    'proxy-real-ip-cidrs: 10.9.0.0/16'; do
    configure 'allowlist-source-range: 127.0.0.0/8'
    comes_to "an Ingress's own whitelist replaces the default allowlist" '^403 200 200 $' statuses
    configure "$data"
    comes_to "$data closes only what depends on it" '^200 503 200 $' statuses
done
configure 'add-headers: answers'
comes_to "missing headers close the Ingresses" '^503 503 200 $' statuses
configure 'X-Frame-Options: DENY' answers
comes_to "a ConfigMap with headers may be named without its namespace" 'X-Frame-Options: DENY' get open / -D -

for data in 'ssl-protocols: TLSv13' 'ssl-ciphers: ECDHE-RSA-AES257'; do
    configure 'ssl-protocols: "TLSv1.2,TLSv1.3", ssl-ciphers: "EECDH+AESGCM !aNULL", ssl-ecdh-curve: "X25519:prime256v1"'
    comes_to "valid TLS settings allow both versions" '^200 200$' tls_versions
    configure "$data"
    comes_to "$data leaves only TLS 1.3" '^000 200$' tls_versions
done
configure 'ssl-reject-handshake: "true"'
comes_to "ssl-reject-handshake refuses an unknown name" '^000$' status_tls nobody
comes_to "but not a known one" '^200$' status_tls open
configure 'enable-real-ip: "true", forwarded-for-header: X-Client, block-cidrs: 192.0.2.1'
comes_to "forwarded-for-header names the client" '^403$' status open / -H 'X-Client: 192.0.2.1' -H 'X-Forwarded-For: 192.0.2.2'
configure 'use-forwarded-headers: "true", proxy-real-ip-cidr: 10.1.2.0/24, block-cidrs: "192.0.2.1,2001:db8::/32"'
forwarded() { for hops; do status_tls listed / --interface 10.1.2.3 -H "X-Forwarded-For: $hops" && printf ' '; done; }
comes_to "address rules see a forwarded client behind the relay too" '^403 403 403 200 $' \
    forwarded '192.0.2.1, 10.1.2.9' 2001:db8::1 '10.0.0.1, 198.51.100.1' '192.0.2.1, 10.0.0.1:80'
comes_to "but only if a trusted address forwards it" '^403$' status_tls listed / -H 'X-Forwarded-For: 10.0.0.1'
configure 'use-proxy-protocol: "true", proxy-real-ip-cidr: 10.1.2.3, block-cidrs: 127.0.0.1'
comes_to "the relay reads the client from the PROXY protocol" '^200 000$' relayed --haproxy-protocol

configure 'block-cidrs: 10.1.2.3, ssl-protocols: TLSv1.3' own
reloads() { grep -c 'Reloading the nginx' "$WORK/controller.log"; }
restart_controller --configmap=own
reloads_before=$(reloads)
comes_to "--configmap may be a name without a namespace" '^403 403 403 $' statuses
check_equal "nginx has started with its TLS settings, and not with defaults" "000 200 $reloads_before" "$(tls_versions) $(reloads)"
restart_controller --configmap=ingress-nginx/onw
comes_to "if that ConfigMap is missing, nothing is served" '^503 503 503 $' statuses
configure ''
restart_controller
comes_to "the default one may be empty" '^200 200 200 $' statuses
