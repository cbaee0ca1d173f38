# shellcheck shell=bash disable=SC2154
# Part of ../ingress-protection.sh: the proxy-ssl annotations. The certificate of `secure` has backend.test as its common name only.
verify="@backend-protocol: HTTPS, @proxy-ssl-verify: 'on'"
trusted="$verify, @proxy-ssl-secret: default/ca, @proxy-ssl-name: backend.test"
{
    ingress unverified '@backend-protocol: HTTPS' secure
    ingress verified "$trusted" secure
    ingress with-pair "$verify, @proxy-ssl-secret: default/alice, @proxy-ssl-name: backend.test, @proxy-ssl-server-name: 'off'" secure
    ingress by-service "$verify, @proxy-ssl-secret: ca" named
    ingress grpc "${trusted/HTTPS/GRPCS}" secure
    ingress paged "${trusted/default\/ca/alice}, @custom-http-errors: '404', @default-backend: public" secure
    ingress wrong-ca "${trusted/default\/ca/other-ca}" secure
    ingress wrong-grpc "@backend-protocol: GRPCS, @proxy-ssl-verify: 'True', @proxy-ssl-secret: other-ca" secure
    ingress wrong-paged "${trusted/default\/ca/other-ca}, @custom-http-errors: '404', @default-backend: public" secure
    ingress wrong-name "${trusted/backend.test/other.test}" secure
    ingress no-name "$verify, @proxy-ssl-secret: ca" secure
    ingress deep "$trusted" deep
    ingress too-deep "$trusted, @proxy-ssl-verify-depth: '0'" deep
    ingress limited "$trusted, @proxy-ssl-protocols: TLSv1.2, @proxy-ssl-ciphers: 'EECDH+AESGCM:!AES128'" secure
    ingress too-old "@backend-protocol: HTTPS, @proxy-ssl-protocols: TLSv1.3" old
    ingress too-weak "@backend-protocol: HTTPS, @proxy-ssl-ciphers: ECDHE-ECDSA-AES256-GCM-SHA384" old
    ingress with-canary "$trusted" secure
    host=with-canary.test ingress its-canary "@canary: 'true', @canary-by-header: X-Canary" named
    ingress no-secret "$verify" secure
    ingress no-ca-key "$verify, @proxy-ssl-secret: site" secure
    ingress no-tls "@proxy-ssl-verify: 'on', @proxy-ssl-secret: ca"
    {
        ingress external "$trusted" external
        ingress external-wrong "${trusted/default\/ca/other-ca}" external
        ingress external-loopback "$trusted" loopback
    } | sed 's/number: 80/number: 9004/'
    for pair in external=10.1.2.3 loopback=2130706433; do # that number is 127.0.0.1
        echo "--- {apiVersion: v1, kind: Service, metadata: {name: ${pair%=*}}, spec: {type: ExternalName, externalName: '${pair#*=}'}}"
    done
} | apply
settle
check_output "a backend is not verified unless that is asked for" '^secure' get unverified
check_output "a verified backend, with a Secret that has only a CA" '^secure http/1.1 sni=backend.test client=undefined' get verified
check_output "with a client certificate, and without SNI" '^secure .* sni=false client=alice' get with-pair
check_output "the Service's name is the default of proxy-ssl-name" '^secure' get by-service
check_output "GRPCS" '^secure http/2.0 sni=backend.test' get_tls grpc
check_output "with custom-http-errors" '^secure .* client=alice' get paged
check_output "one intermediate CA" '^secure' get deep
check_output "proxy-ssl-protocols and proxy-ssl-ciphers" 'TLSv1.2 ECDHE-ECDSA-AES256-GCM-SHA384' get limited
for name in wrong-ca wrong-grpc wrong-paged wrong-name no-name too-deep too-old too-weak; do
    check_equal "$name: the backend gets no request, although other Ingresses have connections to it" "200 200 502" \
        "$(status unverified) $(status verified) $(status $name)"
done
comes_to "an ExternalName is verified" '^secure http/1.1 sni=backend.test' get external
check_equal "and gets no request if that fails" 502 "$(status external-wrong)"
check_equal "one that stands for a loopback address has no endpoints" 503 "$(status external-loopback)"
check_output "the log says why" 'TLS to a backend failed.*not valid for other.test' cat "$WORK/controller.log"
check_equal "a canary's backend is verified too" "200 502" "$(status with-canary) $(status with-canary / -H 'X-Canary: always')"
while read -r name reason; do
    check_equal "$name: the Ingress is closed" 503 "$(status "$name")"
    comes_to "$name: an event says why" "^Closed: .*$reason" events "$name"
done <<'TABLE'
no-secret needs a proxy-ssl-secret
no-ca-key it has no ca.crt
no-tls needs the backend-protocol
TABLE
secret other-ca ca.crt=ca.crt | apply
comes_to "a new CA takes effect" '^secure' get wrong-ca
secret other-ca ca.crt=other-ca.crt | apply
comes_to "and the old one's connections are not reused" '^502$' status wrong-ca
last_worker=$(nginx_worker)
kill -9 "$(<"$run/nginx.pid")"
is_gone() { ! ps -o stat= -p "$1" | grep -qv Z; }
check "nginx's worker ends with its master" eventually 20 is_gone "$last_worker"
comes_to "verified backends are reached after nginx has crashed" '^secure' get verified
