# shellcheck shell=bash disable=SC2154
# Part of ../ingress-protection.sh: mistakes in annotations, and Ingresses that share a host.
# tests/unit/ingress-controller/test_mistakes.c has many more spellings.
office='@whitelist-source-range: 10.1.2.3'
password='@auth-type: basic, @auth-secret: users'
allowed_origin() { get "$1" / -H "Origin: $2" -o /dev/null -w '%{http_code} %header{access-control-allow-origin}'; }
upload() { head -c "$2" /dev/zero | "${how:-status}" "$1" / -X POST -T - "${@:3}"; } # without a length
revoke() { # client: ca.crl
    printf '[ca]\ndefault_ca=c\n[c]\ndatabase=%s\ndefault_md=sha256\ndefault_crl_days=1\n' "$work/index" >"$work/ca.cnf" && : >"$work/index"
    local ca=(openssl ca -config "$work/ca.cnf" -cert "$work/ca.crt" -keyfile "$work/ca.key")
    "${ca[@]}" -revoke "$work/$1.crt" 2>/dev/null && "${ca[@]}" -gencrl -out "$work/ca.crl" 2>/dev/null
}

revoke bob
{
    ingress cors "@enable-cors: 'true', @cors-allow-origin: 'https://shop.test, https://my_app.test, https://a b, https://*mine.test'"
    ingress cors-none "@enable-cors: 'true', @cors-allow-origin: 'https://a.test;https://b.test'"
    ingress cors-name "@enable-cors: 'true', @cors-allow-origins: 'https://shop.test'"
    ingress comma "@whitelist-source-range: ','"
    ingress misspelled '@whitelist-source-ranges: 10.1.2.3'
    ingress prefix 'ingress.kubernetes.io/whitelist-source-range: 10.1.2.3'
    ingress no-type '@auth-secret: users'
    ingress rate '@limit-rps: 5/s'
    ingress firewall "@enable-modsecurity: 'true'"
    ingress redirect "@force-ssl-redirect: 'yes'"
    ingress size '@proxy-body-size: 1kk'
    ingress both "$office, @allowlist-source-range: 0.0.0.0/0"
    ingress retried "@proxy-body-size: 64k, @proxy-next-upstream: http_502, $password"
    ingress with-pages "@proxy-body-size: 64k, @custom-http-errors: '404', @default-backend: public"
    ingress ciphers '@ssl-ciphers: ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384'
    ingress maintenance "$password, @default-backend: public" empty
    ingress either "$office, @satisfy: any, @auth-url: 'http://auth.default.svc/', @auth-response-headers: X-User"
    ingress shared-host ''
    host=shared-host.test ingress rejected "$password, @configuration-snippet: 'deny all;'" private /admin
    host=shared-host.test ingress bad-regex "$password, @use-regex: 'true'" private '/staff/(.*'
    ingress stable '' public
    host=stable.test ingress guarded-canary "@canary: 'true', @canary-weight: '100', $office"
    ingress a-optional '@auth-tls-secret: ca, @auth-tls-verify-client: optional' public
    host=a-optional.test ingress b-required '@auth-tls-secret: ca, @auth-tls-match-cn: CN=alice' private /required
    host=a-optional.test ingress c-other '@auth-tls-secret: other-ca' private /other
    host='' ingress any-host '@auth-tls-secret: ca' private /everywhere
    ingress half-spelled '@auth-tls-secrt: ca' private /a && host=half-spelled.test ingress its-neighbour ''
    secret with-list ca.crt=ca.crt ca.crl=ca.crl && secret bad-list ca.crt=ca.crt ca.crl=users
    ingress revoking '@auth-tls-secret: with-list' && ingress bad-list '@auth-tls-secret: bad-list'
    ingress passed "@ssl-passthrough: 'true', $office" secure
    ingress passed-password "@ssl-passthrough: 'true', $password" secure
    object Gateway plain 'gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80}]'
    to() { echo "backendRefs: [{name: $1, port: 80}]"; }
    guarded="{matches: [{path: {value: /admin}}], filters: [{type: ExternalAuth, externalAuth: {protocol: HTTP}}], $(to private)}"
    object HTTPRoute partly "parentRefs: [{name: plain}], hostnames: [partly.test, wholly.test], rules: [{$(to private)}]"
    object HTTPRoute filtered "parentRefs: [{name: plain}], hostnames: [partly.test], rules: [$guarded, {$(to private)}]"
    object HTTPRoute wholly "parentRefs: [{name: plain}], hostnames: [wholly.test], rules: [$guarded]"
    service cleartext 9001
    object HTTPRoute cleartext "parentRefs: [{name: plain}], hostnames: [cleartext.test], rules: [{$(to cleartext)}]"
    object BackendTLSPolicy cleartext "targetRefs: [{group: '', kind: Service, name: cleartext, sectionName: wbe}],
        validation: {hostname: named.test, wellKnownCACertificates: System}"
} | apply
settle
check_equal "CORS: the valid origins of a list stay allowed" "200 https://shop.test 200 https://my_app.test" \
    "$(allowed_origin cors https://shop.test) $(allowed_origin cors https://my_app.test)"
for name in cors cors-none cors-name; do
    check_equal "$name: no other origin is" "200 " "$(allowed_origin $name https://notmine.test)"
done
comes_to "an event names the list" '^Ignored: .*cors-allow-origin.*only the valid origins' events cors
while read -r name reason; do
    check_equal "$name: the Ingress is closed" 503 "$(status "$name")"
    comes_to "$name: an event says why" "^Closed: .*$reason" events "$name"
done <<'TABLE'
comma is not a list of addresses
misspelled resembles whitelist-source-range
prefix resembles whitelist-source-range
no-type needs .*auth-type
rate limit-rps: "5/s" is not a number
firewall enable-modsecurity is not supported
bad-list ca.crl cannot be read
passed-password cannot be enforced with ssl-passthrough
TABLE
check_equal "an invalid force-ssl-redirect redirects" 308 "$(status redirect)"
check_equal "an invalid proxy-body-size refuses only bodies" "200 413" "$(status size) $(status size / -d large)"
check_equal "of two allowlists, both apply" "403 200" "$(status both) $(status both / --interface 10.1.2.3)"
for how in status status_tls; do
    check_equal "$how: a body without a length is limited where statuses are retried" "401 200 413" \
        "$(upload retried 9) $(upload retried 60000 -u alice:word) $(upload retried 70000 -u alice:word)"
    check_equal "$how: and with error pages" "200 413" "$(upload with-pages 60000) $(upload with-pages 70000)"
done
unset how
check_equal "ssl-ciphers refuses other suites, and allows TLS 1.3" "000 200 200" "$(status_tls ciphers / --tls-max 1.2 --ciphers AES128) \
$(status_tls ciphers / --tls-max 1.2 --ciphers AESGCM+AES256) $(status_tls ciphers)"
check_equal "ssl-ciphers also applies after another host's handshake" 403 \
    "$(status_tls nobody / -H 'Host: ciphers.test' --tls-max 1.2 --ciphers AES128)"
check_equal "a default backend needs the password too" "401 200" "$(status maintenance) $(status maintenance / -u alice:word)"
check_lacks "a client that its address lets in cannot name a user" root get either / -f --interface 10.1.2.3 -H 'X-User: root'
check_equal "no other Ingress serves the paths of a rejected one that has access rules" "200 404 404" \
    "$(status shared-host) $(status shared-host /admin/x) $(status shared-host /staff/x)"
check_output "a canary with an access rule of its own gets no requests" '^public' get stable
comes_to "an event says why" "^Conflict: .*without this canary's whitelist-source-range" events guarded-canary

check_equal "an older Ingress with optional certificates does not open a newer one's path" "200 400 403 200" "$(status_tls a-optional) \
$(status_tls a-optional /required) $(as bob status_tls a-optional /required) $(as alice status_tls a-optional /required)"
check_equal "nor does plain HTTP" 403 "$(status a-optional /required)"
check_output "where no client can claim a certificate" '"ssl-client-verify":"NONE"' get a-optional / -H 'ssl-client-verify: SUCCESS'
check_equal "nor does its CA" 503 "$(as alice status_tls a-optional /other)"
comes_to "an event says why" '^Conflict: .*another client CA' events c-other
ingress elsewhere '' public /only | apply && settle
check_output "a rule for all hosts keeps its certificates on another Ingress's host" '^(403|308) 4' \
    echo "$(status elsewhere /everywhere) $(status_tls elsewhere /everywhere)"
check_equal "a misspelled auth-tls-secret closes the whole host" "503 400" "$(status_tls half-spelled /a) $(status_tls half-spelled)"
check_equal "ca.crl refuses a revoked certificate" "200 400" "$(as alice status_tls revoking) $(as bob status_tls revoking)"
comes_to "ssl-passthrough serves an allowed address" '^secure' get_tls passed / --interface 10.1.2.3
check_equal "and no other" 000 "$(status_tls passed)"

comes_to "a route is served" '^private' get wholly
comes_to "a rule with an unsupported filter does not leave its path to another rule" '^500$' status partly /admin
comes_to "nor does a route that has only such rules" '^500$' status wholly /admin
comes_to "a BackendTLSPolicy for a misspelled port does not leave the backend without TLS" '^503$' status cleartext
k delete ingress any-host >/dev/null
