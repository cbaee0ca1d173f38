# shellcheck shell=bash disable=SC2154
# Sourced by ../gateway.sh: GRPCRoute, TLSRoute, TCPRoute, UDPRoute and BackendTLSPolicy, whose definitions arrive while routes are served.
object() { printf -- '---\n{apiVersion: gateway.networking.k8s.io/%s, kind: %s, metadata: {name: %s}, spec: {%s}}\n' "${API_VERSION:-v1}" "$@"; }
definition() { # kind, plural, version
    awk 'BEGIN {RS = "---"} /kind: HTTPRoute/ {print "---" $0}' "$DEFINITIONS" |
        sed "s/httproutes/$2/; s/httproute/${1,,}/; s/HTTPRoute/$1/g; s/name: v1\$/name: $3/"
}
features() { k get gatewayclass skiff -o jsonpath='{.status.supportedFeatures[*].name}'; }
gateway_services() { k -n ingress-nginx get service -l gateway.networking.k8s.io/gateway-name=gate -o jsonpath='{.items[*].metadata.uid}'; }
client() { NODE_EXTRA_CA_CERTS=$work/crt nsenter --net --target "$(<build/cluster/run/worker-1.pid)" node tests/e2e/gateway/client.js "$@"; }

check_empty "an older GatewayClass gets no list of features" features
k patch crd gatewayclasses.gateway.networking.k8s.io --type=json -p '[{"op": "add", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/status/properties",
    "value": {"supportedFeatures": {"type": "array", "items": {"type": "object", "properties": {"name": {"type": "string"}}}}}}]' >/dev/null
comes_to "a newer one lists those of the installed kinds" '^Gateway .* HTTPRoute .* ReferenceGrant$' features
service_before=$(gateway_services)
{
    for kind in GRPCRoute TLSRoute TCPRoute; do definition $kind "${kind,,}s" v1; done
    definition UDPRoute udproutes v1alpha2
    definition BackendTLSPolicy backendtlspolicies v1
} >"$work/definitions.yaml"
k apply -f "$work/definitions.yaml" >/dev/null
comes_to "and of kinds that are installed later" '^BackendTLSPolicy .* GRPCRoute .* TCPRoute TLSRoute .* UDPRoute$' features
check_equal "a Gateway keeps its Service meanwhile" "$service_before" "$(gateway_services)"

kn create configmap multi --from-file=tests/e2e/gateway/server.js --from-file=ca.crt="$work/crt" >/dev/null
kn run multi --image="$DEMO_IMAGE" --override-type=strategic --env=NAME=multi --env="CERT=$(<"$work/crt")" --env="KEY=$(<"$work/key")" \
    --overrides='{"spec": {"terminationGracePeriodSeconds": 0, "volumes": [{"name": "v", "configMap": {"name": "multi"}}],
    "containers": [{"name": "multi", "volumeMounts": [{"name": "v", "mountPath": "/v"}], "resources": {"requests": {"cpu": "50m"}}}]}}' -- /v/server.js >/dev/null
multi() { echo "backendRefs: [{name: multi, port: $1}]"; }
parents='parentRefs: [{name: more}]'
{
    echo 'apiVersion: v1
kind: Service
metadata: {name: multi}
spec: {selector: {run: multi}, ports: [{name: udp, port: 7000, targetPort: 7001, protocol: UDP}, {name: tcp, port: 7000}, {name: tls, port: 7443},
  {name: grpc, port: 8080}, {name: https, port: 8443}]}'
    object Gateway more 'gatewayClassName: skiff, infrastructure: {labels: {team: blue}, annotations: {note: one}}, listeners: [
      {name: http, protocol: HTTP, port: 8000}, {name: tcp, protocol: TCP, port: 7000}, {name: udp, protocol: UDP, port: 7000},
      {name: pass, protocol: TLS, port: 443, tls: {mode: Passthrough}},
      {name: end, protocol: TLS, port: 443, hostname: end.secure.test, tls: {certificateRefs: [{name: secure}]}},
      {name: again, protocol: TLS, port: 443, hostname: again.secure.test, tls: {certificateRefs: [{name: secure}]}},
      {name: https, protocol: HTTPS, port: 443, hostname: web.secure.test, tls: {certificateRefs: [{name: secure}]}}]'
    object TCPRoute tcp "$parents, rules: [{backendRefs: [{name: a, port: 80, weight: 0}, {name: multi, port: 7000}]}]"
    API_VERSION=v1alpha2 object UDPRoute udp "$parents, rules: [{$(multi 7000)}]"
    object TLSRoute pass "$parents, hostnames: [pass.secure.test], rules: [{$(multi 7443)}]"
    object TLSRoute end "$parents, hostnames: [end.secure.test], rules: [{$(multi 7000)}]"
    object TLSRoute again "$parents, hostnames: [again.secure.test], rules: [{$(multi 7443)}]"
    object HTTPRoute verified "$parents, hostnames: [web.secure.test], rules: [{$(multi 8443)}]"
    object GRPCRoute calls "$parents, hostnames: [grpc.test], rules: [{matches: [{method: {method: Get}}], $(to none)},
      {matches: [{method: {service: shop.Cart}}], $(multi 8080)}, {matches: [{method: {service: shop.Cart, method: Pay}}], $(multi 8443)}]"
} >"$work/more.yaml"
check "routes of all kinds are created" eventually 10 kn apply -f "$work/more.yaml"
more=$(eventually_output 20 "^$SERVICE_PREFIX" address more)

comes_to "TCP, where the server speaks first" '^multi tcp echo=true' client tcp "$more" 7000
comes_to "UDP on the same port number" '^multi udp ping' client udp "$more" 7000
comes_to "a route of an older version has its status" '^True' condition udproute udp Accepted '.status.parents[0].conditions'
comes_to "TLS is passed through" '^multi tls echo=true' client tls "$more" 443 pass.secure.test
comes_to "or terminated, on the same port" '^multi tcp echo=true' client tls "$more" 443 end.secure.test
comes_to "a name without a route is refused" '^closed(: ECONNRESET)?$' client tls "$more" 443 none.secure.test
comes_to "a TLSRoute is served at the shared address" '^multi tls echo=true' client tls "$SHARED" 443 pass.secure.test
comes_to "also where it is terminated" '^multi tcp echo=true' client tls "$SHARED" 443 end.secure.test
IP=$SHARED comes_to "next to HTTPS" '^b GET / ' secure
comes_to "gRPC streams in both directions; a service wins over a method" '^multi http/2.0 /shop.Cart/Get .*echo=true' client grpc "$more" 8000 grpc.test /shop.Cart/Get
comes_to "a call for a missing backend is unavailable" '^status 503' client grpc "$more" 8000 grpc.test /shopXCart/Get
comes_to "one without a rule is not found" '^status 404' client grpc "$more" 8000 grpc.test /other/Put

policy() { # validation, [name]
    object BackendTLSPolicy "${2:-multi}" "validation: {$1},
      targetRefs: [{group: '', kind: Service, name: multi, sectionName: https}, {group: '', kind: Service, name: multi, sectionName: tls}]" | kn apply -f - >/dev/null
}
policy_condition() { condition backendtlspolicy "$1" "$2" '.status.ancestors[0].conditions'; }
verified() { on worker-1 curl -s --max-time 10 --cacert "$work/crt" --resolve "web.secure.test:443:$more" https://web.secure.test/; }
controller_logs() { k -n ingress-nginx logs -l app.kubernetes.io/component=controller --tail=200; }
refusal() { verified | grep -q '502 Bad Gateway' && controller_logs; }
trusted="caCertificateRefs: [{group: '', kind: ConfigMap, name: multi}]"
policy "hostname: multi.secure.test, $trusted"
comes_to "a BackendTLSPolicy adds TLS towards the backend" '^multi http/1.1 / sni=multi.secure.test' verified
comes_to "for gRPC too" '^multi http/2.0 /shop.Cart/Pay sni=multi.secure.test echo=true' client grpc "$more" 8000 grpc.test /shop.Cart/Pay
comes_to "and for a terminated TLSRoute" '^multi tls echo=true' client tls "$more" 443 again.secure.test
comes_to "the policy is accepted" '^True Accepted' policy_condition multi Accepted
policy "hostname: younger.secure.test, $trusted" younger
comes_to "a second one for the same port is not" '^False Conflicted' policy_condition younger Accepted
policy "hostname: wrong.test, $trusted"
comes_to "a certificate for another name is refused" 'TLS to a backend failed.*not wrong.test' refusal
policy "hostname: wrong.test, $trusted, subjectAltNames: [{type: Hostname, hostname: no.test}, {type: URI, uri: 'spiffe://test/multi'}]"
comes_to "subjectAltNames replace the host name" '^multi .*sni=wrong.test' verified
policy "hostname: multi.secure.test, $trusted, subjectAltNames: [{type: URI, uri: 'spiffe://test/other'}]"
comes_to "and must match" 'not valid for spiffe://test/other' refusal
policy "hostname: multi.secure.test, wellKnownCACertificates: System"
comes_to "a certificate from another CA is refused" 'signed by unknown authority' refusal
policy "hostname: multi.secure.test, caCertificateRefs: [{group: '', kind: ConfigMap, name: none}]"
comes_to "without its CA, the backend gets no request" '^503' verified
comes_to "which the policy reports" '^False InvalidCACertificateRef' policy_condition multi ResolvedRefs

aliases() {
    kn get service -l gateway.networking.k8s.io/gateway-name=more,team=blue \
        -o jsonpath='{range .items[*]}{.metadata.name} {.metadata.annotations.note}{end}'
}
comes_to "infrastructure labels reach the Gateway's namespace" '^more-skiff one$' aliases
comes_to "on a Service that leads to the Gateway" "^$more\$" on worker-1 dig +short "@$DNS_IP" "more-skiff.$NS.svc.cluster.local" "$ADDRESS_TYPE"
. tests/e2e/gateway/service-rights.sh
kn patch gateway more --type=merge -p '{"spec": {"infrastructure": {"annotations": {"note": "two"}}}}' >/dev/null
comes_to "and follows it" '^more-skiff two$' aliases
kn delete gateway more >/dev/null
check "and goes with it" eventually 20 prints_nothing aliases
check "as does its own Service" eventually 20 not_found k -n ingress-nginx get service "$(jq -r .metadata.name <<<"$own_json")"
check "but the user's copies stay" kn get service my-copy
check "also in the controller's namespace" k -n ingress-nginx delete service my-copy
