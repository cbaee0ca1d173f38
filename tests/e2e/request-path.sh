#!/usr/bin/env bash
# `kubectl flow URL` names the Service that really answers a request, and the true cause when none does. Each verdict is compared with what
# curl gets.
# suite: tier=full seconds=50 needs=cluster covers=tools/flow
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-path
DEFINITIONS=tests/e2e/gateway/definitions.yaml
cleanup() {
    k delete gatewayclass path --ignore-not-found --wait=false
    k delete -f $DEFINITIONS --ignore-not-found --wait=false
    k delete ns "$NS" --wait=false
}
trap 'cleanup >/dev/null 2>&1' EXIT
k apply -f $DEFINITIONS >/dev/null
CONTROLLER=$(k -n ingress-nginx get service ingress-nginx-controller -o jsonpath='{.spec.clusterIP}')

flow() { build/bin/flow -n "$NS" "$@"; }
# The cause if the path is broken; otherwise its state and the Service.
verdict() { flow -o json "$@" | jq -r '.cause // "\(.state) \([.hops[] | select(.role == "Service") | .object.name] | join(","))"'; }
# The backend's name, or the status; 000 if there is no response.
CURL=(curl -s --path-as-is --connect-timeout 2 --max-time $((5 * PATIENCE)) -w ' %{http_code}')
answer() { { on worker-1 "${CURL[@]}" "$@" || true; } | tr '\n' ' ' | sed -E 's/^([ab]) 200$/\1/; s/.* ([0-9]{3})$/\1/'; }
via_ingress() { answer --connect-to "::$(bracketed "$CONTROLLER"):80" "$1"; }
from_client() { kn exec client -- timeout 3 wget -qO- "$1" 2>/dev/null || echo 000; }
both() { echo "$(verdict "${@:2}") / $("$1" "$2")"; }
# agrees WHAT VERDICT ANSWER CLIENT URL [FLAG...]
agrees() { comes_to "$1" "^$2 / $3\$" both "${@:4}"; }

ingress() { # name, host, class, annotations, PATH:TYPE:SERVICE:PORT...
    local rule path type service port paths=
    for rule in "${@:5}"; do
        IFS=: read -r path type service port <<<"$rule"
        paths+="{path: '$path', pathType: $type, backend: {service: {name: $service, port: {number: $port}}}},"
    done
    echo "---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: $1, annotations: {$4}},
      spec: {ingressClassName: $3, rules: [{host: '$2', http: {paths: [$paths]}}]}}"
}
object() { printf -- '---\n{apiVersion: %s, kind: %s, metadata: {name: %s}, spec: {%s}}\n' "$@"; }
service() { object v1 Service "$1" "selector: {app: $2}, ports: [{port: 80, targetPort: $3}], ${4:-}"; }
route() { object gateway.networking.k8s.io/v1 HTTPRoute "$1" "parentRefs: [{name: $2}], hostnames: [$1.path.test], rules: [$3]"; }
policy() { object networking.k8s.io/v1 NetworkPolicy only "$1" | kn apply -f - >/dev/null; }

node_servers "const serve = () => require('http').createServer((q, r) => r.end(process.env.NAME));
serve().listen(8080); serve().listen(8081); serve().listen(8082, '127.0.0.1');" a b
k wait crd/{gatewayclasses,gateways,httproutes}.gateway.networking.k8s.io --for=condition=Established --timeout=30s >/dev/null
NGINX=nginx.ingress.kubernetes.io
manifests() {
    object v1 Pod client "terminationGracePeriodSeconds: 0, containers: [{name: c, image: $BUSYBOX, command: [sleep, '3600']}]"
    echo "---
{apiVersion: v1, kind: Pod, metadata: {name: sick, labels: {app: sick}}, spec: {terminationGracePeriodSeconds: 0,
  containers: [{name: c, image: $BUSYBOX, command: [sleep, '3600'], readinessProbe: {tcpSocket: {port: 80}}}]}}"
    service typo aa 8080
    service bad-name a http
    service bad-number a 9999
    service undeclared a 8081
    service loopback a 8082
    service sick sick 80
    service headless a 8080 'clusterIP: None'
    service local a 8080 'type: NodePort, externalTrafficPolicy: Local'
    ingress paths paths.path.test nginx '' /api:Prefix:a:80 /api/v2:Prefix:b:80 /exact:Exact:b:80
    ingress local path.localhost nginx '' /:Prefix:a:80
    ingress wild '*.wild.path.test' nginx '' /:Prefix:b:80
    ingress regex regex.path.test nginx "$NGINX/use-regex: 'true'" '/item/[0-9]+$:ImplementationSpecific:b:80' /:Prefix:a:80
    ingress class class.path.test traefik '' /:Prefix:a:80
    ingress snippet snippet.path.test nginx "$NGINX/configuration-snippet: x" /:Prefix:a:80
    ingress broken broken.path.test nginx '' /service:Prefix:nobody:80 /port:Prefix:a:8080 /{typo:Prefix:typo,name:Prefix:bad-name}:80 \
        /{number:Prefix:bad-number,undeclared:Prefix:undeclared,loopback:Prefix:loopback,sick:Prefix:sick}:80
    object gateway.networking.k8s.io/v1 GatewayClass path 'controllerName: skiff.local/gateway-controller'
    object gateway.networking.k8s.io/v1 Gateway gate 'gatewayClassName: path, listeners: [{name: http, protocol: HTTP, port: 80}]'
    route route gate '{matches: [{path: {value: /a}}], backendRefs: [{name: a, port: 80}]},
        {matches: [{path: {value: /a}, queryParams: [{name: to, value: b}]}], backendRefs: [{name: b, port: 80}]},
        {matches: [{path: {value: /gone}}], backendRefs: [{name: nobody, port: 80}]}'
    route orphan nowhere '{backendRefs: [{name: a, port: 80}]}'
}
apply_manifests() { manifests | kn apply -f -; }
check "the objects are created" apply_manifests
check "the backends and the client run" kn wait deployment/{a,b} --for=condition=Available --timeout=60s
kn wait pod/client --for=condition=Ready --timeout=60s >/dev/null

while read -r url wanted_answer wanted_verdict; do
    agrees "$url: $wanted_verdict" "$wanted_verdict" "$wanted_answer" via_ingress "http://$url"
done <<'CASES'
paths.path.test/api                 a    ok a
PATHS.path.test/api/v2/x            b    ok b
paths.path.test/api/v22             a    ok a
paths.path.test//api/x/../%762      b    ok b
paths.path.test/apix                404  no-rule
paths.path.test/exact               b    ok b
paths.path.test/exact/              404  no-rule
x.wild.path.test/                   b    ok b
x.y.wild.path.test/                 404  no-rule
regex.path.test/ITEM/12             b    ok b
regex.path.test/item/x              a    ok a
class.path.test/                    404  ingress-class
snippet.path.test/                  404  invalid-ingress
broken.path.test/service            503  no-service
broken.path.test/port               503  no-service-port
broken.path.test/typo               503  selector
broken.path.test/name               503  target-port
broken.path.test/number             502  target-port
broken.path.test/loopback           502  target-port
broken.path.test/undeclared         a    ok undeclared
broken.path.test/sick               503  pods-not-ready
route.path.test/a/x                 a    ok a
route.path.test/a?to=b              b    ok b
route.path.test/gone                500  no-service
route.path.test/other               404  no-rule
orphan.path.test/                   404  route-not-accepted
CASES
check_output "the cause comes first, with what to do" '^Possible fix: Change the selector' flow http://broken.path.test/typo
port=$(. deploy/lib.sh && ingress_port)
doubt() { flow -o json "$1" | jq -r .doubt; }
check_output "a name under .localhost is this computer" "^Port $port of this computer is open" doubt "http://path.localhost:$port/"
check_output "the pods' labels are shown beside the selector" 'with the labels app=a\.$' flow http://broken.path.test/typo

agrees "a Service's full name" 'ok a' a from_client "http://a.$NS.svc.cluster.local/"
agrees "its short name" 'ok b' b from_client http://b/
agrees "a name that does not exist" no-service 000 from_client "http://c.$NS/"
agrees "a port that the Service lacks" no-service-port 000 from_client http://a:8080/
agrees "a headless Service takes the pod's port" 'ok headless' a from_client http://headless:8080/
agrees "and not its own" target-port 000 from_client http://headless/
agrees "a cluster IP" 'ok a' a answer "http://$(bracketed "$(service_ip a)")/"
node_port=$(kn get service local -o jsonpath='{.spec.ports[0].nodePort}')
own=$(pods_path app=a '{.items[0].spec.nodeName}')
other=$(printf '%s\n' "${WORKERS[@]}" | grep -vx "$own")
from_outside() { on cp-1 "${CURL[@]}" "$1" | awk '{print $1}'; }
agrees "a node port" 'ok local' a from_outside "http://$own:$node_port/"
agrees "a node without a pod, under the policy Local" traffic-policy 000 from_outside "http://$other:$node_port/"
second=$(k get node "$own" -o json | jq -r '[.status.addresses[] | select(.type == "InternalIP")][1].address // empty')
[[ -z $second ]] || agrees "a node's address of the family that the Service lacks" ip-family 000 from_outside "http://$(bracketed "$second"):$node_port/"

policy 'podSelector: {matchLabels: {app: a}}, ingress: [{ports: [{port: 80}]}]'
agrees "a policy with the Service's port instead of the pod's" network-policy 000 from_client http://a/
policy 'podSelector: {matchLabels: {app: a}}, ingress: [{from: [{podSelector: {}}], ports: [{port: web}]}]'
agrees "a policy for the namespace admits its pods" 'ok a' a from_client http://a/ --from client
check_equal "but not the ingress controller" network-policy "$(verdict http://paths.path.test/api)"
check_output "without a client, the policy is a warning" '^warning +NetworkPolicy .*some clients only' flow http://a/
policy 'podSelector: {}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}]'
agrees "an egress policy that forgets DNS" network-policy 000 from_client http://a/ --from client
check_output "is shown as that" 'to port 53 of pod' flow http://a/ --from client
kn delete networkpolicy only >/dev/null

kn create rolebinding viewer --clusterrole=view --user=viewer >/dev/null
comes_to "a user of one namespace gets the path" '^ok a$' verdict http://paths.path.test/api --as viewer
check_output "and learns what was not searched" '^Note: You may not list ingresses in all namespaces' flow http://paths.path.test/api --as viewer
check_output "another namespace's host is unknown to that user, not broken" '^unknown $' verdict http://my-nest-app.local/ --as viewer
check_lacks "and nothing is claimed about it" '404' flow http://my-nest-app.local/ --as viewer
kn create role lister --verb=get,list --resource=pods,services,ingresses,endpointslices >/dev/null
kn create rolebinding lister --role=lister --user=lister >/dev/null
comes_to "without the rights to connect and to read logs, an undeclared port is only suspected" '^Requests go to port 9999, which the pod does not declare' \
    flow http://broken.path.test/number --as lister
check_fails "a wrong URL is refused" 'scheme must be http' flow ftp://a/
check_fails "so is a client that does not exist" 'cannot find the client' flow http://a/ --from nobody
finish
