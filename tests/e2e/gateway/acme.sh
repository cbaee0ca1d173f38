# shellcheck shell=bash disable=SC2154
# Sourced by ../gateway.sh: objects of the shape that cert-manager creates for an HTTP-01 challenge. The backend c stands in for its solver.
challenge=/.well-known/acme-challenge/tW-3q_Zk0dYb7hVnR1sLxC9uJ4mPaE6oG2fNiT8yKw5
acme_ingress() { # name, host, annotations, path, path type, Service, [TLS]
    echo "---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: $1, annotations: {${3//@/nginx.ingress.kubernetes.io/}}},
  spec: {ingressClassName: nginx, tls: [${7:-}],
    rules: [{host: $2, http: {paths: [{path: '$4', pathType: $5, backend: {service: {name: $6, port: {number: 80}}}}]}}]}}"
}
site_with_solver() { # name, the site's annotations and path, the solver's path type
    acme_ingress "$1" "$1.acme.test" "$2" "$3" ImplementationSpecific a "{hosts: [$1.acme.test], secretName: issued}"
    acme_ingress "cm-acme-http-solver-$1" "$1.acme.test" "@whitelist-source-range: '0.0.0.0/0,::/0'" $challenge "$4" c
}
issue_certificate() { # serial number
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/issued.key" -out "$work/issued.crt" -days 30 \
        -subj "/CN=issued $1" -addext 'subjectAltName=DNS:*.acme.test' 2>/dev/null
    kn create secret tls issued --cert="$work/issued.crt" --key="$work/issued.key" --dry-run=client -o yaml | kn apply -f - >/dev/null
}
with_newest_certificate() { on worker-1 curl -sS --max-time 10 --cacert "$work/issued.crt" --resolve "$1:443:$2" "https://$1/"; }

kn create secret generic clients --from-file=ca.crt="$work/crt" >/dev/null
{
    site_with_solver plain '' / Exact
    site_with_solver forced "@force-ssl-redirect: 'true', @whitelist-source-range: 192.0.2.0/24" / ImplementationSpecific
    site_with_solver rewritten "@rewrite-target: /\$1" '/(.*)' Exact
    site_with_solver moved '@permanent-redirect: "https://elsewhere.test"' / Exact
    site_with_solver mutual "@auth-tls-secret: $NS/clients" / Exact
    object Gateway acme 'gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80, hostname: route.acme.test},
      {name: https, protocol: HTTPS, port: 443, hostname: route.acme.test, tls: {certificateRefs: [{name: issued}]}}]'
} | kn apply -f - >/dev/null
route to-https '[route.acme.test]' '[{filters: [{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 308}}]}]' '{name: acme, sectionName: http}'
route site '[route.acme.test]' "[{$(to a)}]" '{name: acme, sectionName: https}'
route cm-acme-http-solver '[route.acme.test]' "[{matches: [{$(path Exact $challenge)}],
    backendRefs: [{group: '', kind: Service, name: c, namespace: $NS, port: 80, weight: 1}]}]" "{name: acme, namespace: $NS, kind: Gateway}"
for site in plain forced rewritten moved mutual route; do
    comes_to "$site: the site redirects to HTTPS" "^308 https://$site.acme.test/" leads $site.acme.test /
    comes_to "$site: its challenge is served while the Secret is missing" "^c GET $challenge .*\"host\":\"$site.acme.test\"" get $site.acme.test $challenge
done
acme=$(eventually_output 20 "^$SERVICE_PREFIX" address acme)
IP=$acme comes_to "also at the Gateway's own address" "^c GET $challenge " get route.acme.test $challenge
for serial in 1 2; do
    issue_certificate $serial
    comes_to "certificate $serial is served for the Ingress" '^a GET / ' with_newest_certificate plain.acme.test "$SHARED"
    comes_to "for the Gateway at the shared address" '^a GET / ' with_newest_certificate route.acme.test "$SHARED"
    comes_to "and at its own" '^a GET / ' with_newest_certificate route.acme.test "$acme"
done
comes_to "a renewal's challenge is served too" "^c GET $challenge " get plain.acme.test $challenge
kn delete ingress --all >/dev/null
kn delete gateway acme >/dev/null
