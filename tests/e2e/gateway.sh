#!/usr/bin/env bash
# Gateway API: classes, Gateways with addresses of their own, HTTPRoutes with their conditions, matches in the order of the specification,
# filters, weights, timeouts, TLS; what is not allowed or wrong is not served; definitions that come and go while the controllers run.
# suite: tier=full seconds=61 needs=cluster covers=addons/ingress-controller
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-gateway
OTHER=e2e-gateway-other
DEFINITIONS=tests/e2e/gateway/definitions.yaml
k delete ns $OTHER --ignore-not-found --wait=true >/dev/null 2>&1
k create ns $OTHER >/dev/null
cleanup() {
    k delete gatewayclass skiff foreign --ignore-not-found --wait=false >/dev/null 2>&1
    k delete -f $DEFINITIONS --ignore-not-found --wait=false >/dev/null 2>&1
    k delete -f "$work/definitions.yaml" --ignore-not-found --wait=false >/dev/null 2>&1
    k delete ns "$NS" "$OTHER" --wait=false >/dev/null 2>&1
    rm -rf "$work"
}
work=$(mktemp -d)
trap cleanup EXIT
check "two controllers are ready" k -n ingress-nginx wait deployment/ingress-nginx-controller --for=jsonpath='{.status.readyReplicas}'=2 --timeout=60s
. tests/e2e/ingress/controllers.sh
SHARED=$(k -n ingress-nginx get service ingress-nginx-controller -o jsonpath='{.spec.clusterIP}')
IP=$SHARED # of the Gateway that is asked
get() { # host, path, curl's options...
    local host=$1 path=$2
    shift 2
    on worker-1 curl -s --max-time 10 --path-as-is ${AT:+--connect-to "::$AT"} --resolve "$host:80:$IP" "$@" "http://$host$path"
}
status() { get "$@" -o /dev/null -w '%{http_code}'; }
# Where it leads: status, location.
leads() { get "$@" -o /dev/null -w '%{http_code} %{redirect_url}'; }
condition() { # kind, name, type [the conditions' place]: its status, reason and message
    kn get "$1" "$2" -o jsonpath="{range ${4:-.status.conditions}[?(@.type=='$3')]}{.status} {.reason} {.message}{end}"
}
parent() { condition httproute "$1" "$2" '.status.parents[0].conditions'; }
listener() { condition gateway "$1" "$3" ".status.listeners[?(@.name=='$2')].conditions"; }

k apply -f $DEFINITIONS >/dev/null
check "the definitions are established" k wait crd/{gatewayclasses,gateways,httproutes,referencegrants}.gateway.networking.k8s.io --for=condition=Established --timeout=30s
# Backends that tell who they are and what they were asked.
node_servers "$(cat <<'JS'
let mirrored = 0;
require('http').createServer((q, r) => {
  if (q.headers['x-mirrored']) mirrored++;
  r.setHeader('X-Server', 'node');
  r.setHeader('X-Set', 'server');
  setTimeout(() => r.end(process.env.NAME + ' ' + q.method + ' ' + q.url + ' mirrored=' + mirrored + ' ' + JSON.stringify(q.headers) + '\n'),
    q.url.includes('slow') ? 16000 : 0);
}).listen(8080);
const http2 = require('http2').createServer((q, r) => r.end(process.env.NAME + ' http/' + q.httpVersion + ' ' + q.method + ' ' + q.url + '\n'));
http2.listen(8081);
JS
)" a b c
kn apply -f - >/dev/null <<'YAML'
apiVersion: v1
kind: Service
metadata: {name: h2c}
spec: {selector: {app: a}, ports: [{port: 80, targetPort: 8081, appProtocol: kubernetes.io/h2c}]}
YAML
kn create service clusterip nobody --tcp=80 >/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/key" -out "$work/crt" -days 30 -subj /CN=secure \
    -addext 'subjectAltName=DNS:*.secure.test,URI:spiffe://test/multi' 2>/dev/null
kn create secret tls secure --cert="$work/crt" --key="$work/key" >/dev/null
k -n $OTHER create secret tls theirs --cert="$work/crt" --key="$work/key" >/dev/null
kn apply -f - >/dev/null <<'YAML'
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: skiff}
spec: {controllerName: skiff.local/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: foreign}
spec: {controllerName: example.com/other}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: gate}
spec:
  gatewayClassName: skiff
  listeners:
  - {name: http, protocol: HTTP, port: 80}
  - {name: wild, protocol: HTTP, port: 80, hostname: "*.wild.test", allowedRoutes: {namespaces: {from: All}}}
  - {name: team, protocol: HTTP, port: 80, hostname: team.test, allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {team: blue}}}}}
  - {name: https, protocol: HTTPS, port: 443, hostname: "*.secure.test", tls: {certificateRefs: [{name: secure}]}}
  - {name: theirs, protocol: HTTPS, port: 443, hostname: "*.theirs.test", tls: {certificateRefs: [{name: theirs, namespace: e2e-gateway-other}]}}
  - {name: lost, protocol: HTTPS, port: 443, hostname: "*.lost.test", tls: {certificateRefs: [{name: none}]}}
  - {name: sctp, protocol: SCTP, port: 9000}
  - {name: far, protocol: HTTP, port: 8888}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: not-ours}
spec: {gatewayClassName: foreign, listeners: [{name: http, protocol: HTTP, port: 80}]}
YAML
route() { # name, hostnames, rules, [parentRef, namespace]
    k -n "${5:-$NS}" apply -f - >/dev/null <<YAML
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: $1}
spec:
  parentRefs: [${4:-{name: gate\}}]
  hostnames: $2
  rules: $3
YAML
}
to() { echo "backendRefs: [{name: $1, port: 80}]"; }
path() { echo "path: {type: $1, value: '$2'}"; }
route order '[order.test]' "
  - {matches: [{$(path PathPrefix /)}], $(to a)}
  - {matches: [{$(path PathPrefix /deep)}, {$(path Exact /one)}], $(to b)}
  - {matches: [{$(path Exact /deep/er)}], $(to c)}
  - {matches: [{$(path PathPrefix /deep), method: POST}], $(to c)}
  - {matches: [{$(path PathPrefix /head), headers: [{name: Version, value: two}]}], $(to b)}
  - {matches: [{$(path PathPrefix /head), headers: [{name: version, value: two}, {name: x-env, type: RegularExpression, value: 'ca?nary'}]}], $(to c)}
  - {matches: [{$(path PathPrefix /query), queryParams: [{name: q, value: 'x y'}]}], $(to b)}
  - {matches: [{$(path RegularExpression '/re/[0-9]+')}], $(to c)}"
check "the backends are ready" kn wait deployment/{a,b,c} --for=condition=Available --timeout=90s

check_output "a class is accepted" '^True Accepted ' eventually_output 20 True condition gatewayclass skiff Accepted
check_empty "another controller's is left alone" kn get gatewayclass foreign -o jsonpath='{.status}'
check_output "a request goes by its route" '^a GET / ' eventually_output 20 '^a ' get order.test /
address() { k -n "${2:-$NS}" get gateway "$1" -o jsonpath='{.status.addresses[0].value}'; }
check_output "a Gateway has an address" "^$SERVICE_PREFIX" eventually_output 10 . address gate
check "which is its own" [ "$(address gate)" != "$SHARED" ]
IP=$(address gate)
POD_PORT=$(k -n ingress-nginx get service -o json | jq --arg ip "$IP" '.items[].spec | select(.clusterIP == $ip) | .ports[] | select(.port == 80) | .targetPort')
check_output "where it is served, too" '^a GET / ' by_each '^a ' get order.test /
check_output "a Gateway is accepted, with listeners that are not valid" '^True ListenersNotValid' eventually_output 20 True condition gateway gate Accepted
comes_to "and programmed" '^True Programmed' condition gateway gate Programmed
check_empty "another class' Gateway is left alone" kn get gateway not-ours -o jsonpath='{.status}'
check_output "a listener that is programmed" '^True Programmed' listener gate http Programmed
check_output "a protocol that is not supported" '^False UnsupportedProtocol' listener gate sctp Accepted
check_output "any port" '^a GET / .*"x-forwarded-port":"8888"' on worker-1 curl -s --max-time $((5 * PATIENCE)) --resolve "order.test:8888:$IP" http://order.test:8888/
comes_to "a certificate that is not there" '^False InvalidCertificateRef Secret "e2e-gateway/none": it was not found' listener gate lost ResolvedRefs
check_output "another namespace's certificate needs a grant" '^False RefNotPermitted' listener gate theirs ResolvedRefs
check_output "a route is accepted" '^True Accepted' eventually_output 10 True parent order Accepted
check_output "its references are resolved" '^True ResolvedRefs' parent order ResolvedRefs
check_output "the listener counts it" '^1$' eventually_output 10 '^1$' kn get gateway gate -o jsonpath='{.status.listeners[?(@.name=="http")].attachedRoutes}'

await_each '^b ' get order.test /deep
await_each '^c ' get order.test /deep/er
check_output "the longer prefix" '^b GET /deep/x ' get order.test /deep/x
check_output "whole elements only" '^a GET /deeper ' get order.test /deeper
check_output "exact before prefix" '^c GET /deep/er ' get order.test /deep/er
check_output "a match of several" '^b GET /one ' get order.test /one
check_output "exact is exact" '^a GET /one/ ' get order.test /one/
check_output "a method goes before none" '^c POST /deep/x ' get order.test /deep/x -X POST
check_output "a header" '^b GET /head ' get order.test /head -H 'version: two'
check_output "more headers go before fewer" '^c GET /head ' get order.test /head -H 'version: two' -H 'X-Env: canary'
check_output "an expression is of the whole value" '^b GET /head ' get order.test /head -H 'version: two' -H 'X-Env: canary2'
check_output "without the header" '^a GET /head ' get order.test /head
check_output "a query parameter" '^b GET /query\?z=1&q=x%20y ' get order.test '/query?z=1&q=x%20y'
check_output "another value of it" '^a GET /query\?q=x ' get order.test '/query?q=x'
check_output "a path by an expression" '^c GET /re/42 ' get order.test /re/42
check_output "which must match to the end" '^a GET /re/42x ' get order.test /re/42x

route wild '["*.wild.test"]' "[{$(to a)}]"
route who '[api.wild.test]' "[{matches: [{headers: [{name: who, value: c}]}], $(to c)}]"
route wild-api '[api.wild.test, elsewhere.test]' "[{$(to b)}]" '{name: gate, sectionName: wild}'
check_output "an exact host before a wildcard" '^b ' by_each '^b ' get api.wild.test /
check_output "a wildcard host, any number of labels deep" '^a ' get x.y.wild.test /
check_output "but not none" 404 status wild.test /
check_output "hosts are case-insensitive" '^b ' get API.wild.TEST /
check_output "headers decide among the same host's routes" '^c ' get api.wild.test / -H 'who: c'
check_output "a hostname that the listener has not is not served" 404 status elsewhere.test /

# Filters.
route filters '[filters.test]' "
  - {matches: [{$(path PathPrefix /request)}], $(to a), filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: X-Set, value: gate}], add: [{name: X-Add, value: more}], remove: [x-away]}}]}
  - {matches: [{$(path PathPrefix /response)}], $(to a), filters: [{type: ResponseHeaderModifier, responseHeaderModifier: {set: [{name: X-Set, value: gate}], add: [{name: X-Add, value: more}], remove: [X-Server]}}]}
  - {matches: [{$(path PathPrefix /rewrite/prefix)}], $(to a), filters: [{type: URLRewrite, urlRewrite: {hostname: other.test, path: {type: ReplacePrefixMatch, replacePrefixMatch: /new/}}}]}
  - {matches: [{$(path PathPrefix /rewrite/full)}], $(to a), filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplaceFullPath, replaceFullPath: /whole}}}]}
  - {matches: [{$(path PathPrefix /go/tls)}], filters: [{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 301}}]}
  - {matches: [{$(path PathPrefix /go/away)}], filters: [{type: RequestRedirect, requestRedirect: {hostname: away.test, port: 8080, path: {type: ReplacePrefixMatch, replacePrefixMatch: /there}}}]}
  - {matches: [{$(path PathPrefix /mirror)}], $(to a), filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: x-mirrored, value: 'yes'}]}}, {type: RequestMirror, requestMirror: {backendRef: {name: c, port: 80}}}]}
  - {matches: [{$(path PathPrefix /extension)}], $(to a), filters: [{type: ExtensionRef, extensionRef: {group: x.y, kind: Z, name: z}}]}"
check_output "request headers are set, added and removed" '"x-set":"gate".*"x-add":"one, more"' by_each '^a' get filters.test /request -H 'X-Set: mine' -H 'X-Add: one' -H 'X-Away: gone'
check_lacks "what was removed did not arrive" x-away get filters.test /request -f -H 'X-Away: gone'
headers=$(get filters.test /response -o /dev/null -D -)
check_equal "response headers are set, added and removed" "X-Add: more X-Set: gate" "$(tr -d '\r' <<<"$headers" | grep -iE '^X-(set|add|server)' | sort | tr '\n' ' ' | sed 's/ $//')"
check_output "a prefix is replaced, and the host" '^a GET /new/x%20y\?q=1 .*"host":"other.test".*"x-forwarded-host":"filters.test"' get filters.test '/rewrite/prefix/x%20y?q=1'
check_output "the whole path is replaced" '^a GET /whole\?q ' get filters.test '/rewrite/full/x?q'
check_equal "a redirect to HTTPS" "301 https://filters.test/go/tls?x=%2F" "$(leads filters.test '/go/tls?x=%2F')"
check_equal "a redirect to another host, port and prefix" "302 http://away.test:8080/there/x%20y?q" "$(leads filters.test '/go/away/x%20y?q')"
for _ in 1 2 3 4; do get filters.test /mirror >/dev/null; done
mirrored() { [ "$(get order.test /deep/er | sed 's/.* mirrored=\([0-9]*\) .*/\1/')" = 4 ]; }
check "requests are mirrored" eventually 10 mirrored
check_output "a filter that is not supported is not passed over" 500 status filters.test /extension
comes_to "which the route tells" '^False InvalidKind filters of type ExtensionRef' parent filters ResolvedRefs

route origins '[cors.test]' "[{$(to a), filters: [{type: CORS, cors: {allowOrigins: ['https://*.app.test'], allowMethods: [GET, PUT], allowHeaders: [x-one], allowCredentials: true, maxAge: 60}}]}]"
question=(-X OPTIONS -H 'Origin: https://www.app.test' -H 'Access-Control-Request-Method: PUT' -o /dev/null -D -)
check_equal "CORS: a question before a request" "access-control-allow-credentials: true access-control-allow-headers: x-one access-control-allow-methods: GET, PUT access-control-allow-origin: https://www.app.test access-control-max-age: 60" \
    "$(by_each Allow-Origin get cors.test / "${question[@]}" | tr -d '\r' | grep -i ^access | sed 's/^[^:]*/\L&/' | sort | paste -sd' ')"
check_output "and the request" '^Access-Control-Allow-Origin: https://www.app.test' get cors.test / -H 'Origin: https://www.app.test' -D -
check_lacks "not of others" '[Aa]ccess-[Cc]ontrol' get cors.test / -f -H 'Origin: https://evil.test' -D -
route parts '[parts.test]' "
  - {matches: [{$(path PathPrefix /header)}], backendRefs: [{name: a, port: 80, filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: to, value: a}]}}]}, {name: b, port: 80, filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: to, value: b}]}}]}]}
  - {matches: [{$(path PathPrefix /go)}], backendRefs: [{name: a, port: 80, filters: [{type: RequestRedirect, requestRedirect: {hostname: away.test}}]}]}
  - {matches: [{$(path PathPrefix /old)}], backendRefs: [{name: a, port: 80, filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /new}}}]}]}
  - {matches: [{$(path PathPrefix /h2c)}], backendRefs: [{name: h2c, port: 80}]}
  - {matches: [{$(path PathPrefix /mirrors)}], $(to a), filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: x-mirrored, value: 'yes'}]}}, {type: RequestMirror, requestMirror: {backendRef: {name: b, port: 80}}}, {type: RequestMirror, requestMirror: {backendRef: {name: c, port: 80}}}]}"
check_output "filters of a backend" '^[ab] GET /header ' by_each '^[ab]' get parts.test /header
check_equal "are for its requests" "a a b b" "$(for _ in {1..20}; do get parts.test /header; done | sed -E 's/^(.).*"to":"(.)".*/\1 \2/' | sort -u | paste -sd' ')"
check_equal "a redirect of one" "302 http://away.test/go?x" "$(leads parts.test '/go?x')"
check_output "a rewrite of one" '^a GET /new/x ' get parts.test /old/x
check_output "HTTP/2 without TLS" '^a http/2.0 GET /h2c' get parts.test /h2c
check_equal "a redirect stays at the port where the client is" "302 http://away.test:8888/go" \
    "$(on worker-1 curl -s -o /dev/null -w '%{http_code} %{redirect_url}' --resolve "parts.test:8888:$IP" http://parts.test:8888/go)"
seen_by() { get order.test "$1" | sed 's/.* mirrored=\([0-9]*\) .*/\1/'; }
before="$(seen_by /deep) $(seen_by /deep/er)"
get parts.test /mirrors >/dev/null
both_mirrored() { read -r b c <<<"$before"; [ "$(seen_by /deep) $(seen_by /deep/er)" = "$((b + 1)) $((c + 1))" ]; }
check "a request is mirrored to several" eventually 10 both_mirrored

# Backends.
route weights '[weights.test]' "[{backendRefs: [{name: a, port: 80, weight: 3}, {name: b, port: 80, weight: 1}, {name: c, port: 80, weight: 0}]}]"
route missing '[missing.test]' "
  - {matches: [{$(path PathPrefix /none)}], $(to none)}
  - {matches: [{$(path PathPrefix /port)}], backendRefs: [{name: a, port: 81}]}
  - {matches: [{$(path PathPrefix /kind)}], backendRefs: [{name: a, port: 80, group: x.y, kind: Bucket}]}
  - {matches: [{$(path PathPrefix /half)}], backendRefs: [{name: a, port: 80}, {name: none, port: 80}]}
  - {matches: [{$(path PathPrefix /empty)}]}
  - {matches: [{$(path PathPrefix /nobody)}], $(to nobody)}"
check_output "weights" '^[ab] ' by_each '^[ab] ' get weights.test /
shares=$(on worker-1 bash -c "for i in {1..10}; do curl -s --resolve weights.test:80:$IP 'http://weights.test/[1-20]'; done" | cut -c1 | sort | uniq -c | tr -s ' \n' ' ')
check "are kept: 3 to 1 to 0 of 200 requests ($shares)" awk -v s="$shares" 'BEGIN {split(s, f, " "); exit !(f[2] == "a" && f[4] == "b" && f[1] > 110 && f[3] > 20 && f[1] + f[3] == 200)}'
check_output "a Service that is not there" '^False BackendNotFound Service "e2e-gateway/none" was not found' eventually_output 10 False parent missing ResolvedRefs
check_output "the route is accepted all the same" '^True Accepted' parent missing Accepted
await_each 500 status missing.test /none
for p in none port kind empty; do check_equal "/$p: 500" 500 "$(status missing.test /$p)"; done
check_equal "a Service without endpoints: 503" 503 "$(status missing.test /nobody)"
comes_to "/traffic counts it as unanswered" '^80 503 unanswered=true' counted_statuses nobody
comes_to "and a backend's own status as answered" '^80 200 unanswered=false' counted_statuses h2c
half=$(on worker-1 curl -s --resolve "missing.test:80:$IP" -o /dev/null -w '%{http_code}\n' 'http://missing.test/half/[1-100]' | sort | uniq -c | tr -s ' \n' ' ')
check "the share of what is missing is answered by 500 ($half)" awk -v s="$half" 'BEGIN {split(s, f, " "); exit !(f[2] == "200" && f[4] == "500" && f[1] > 20 && f[3] > 20)}'
route slow '[slow.test]' "[{$(to a), timeouts: {request: 500ms}}]"
check_output "within its time" '^a GET / ' by_each '^a' get slow.test /
check_output "a request that takes longer than its time" '^504 [0-7]\.' get slow.test /slow -o /dev/null -w '%{http_code} %{time_total}'

# TLS.
route secure '[www.secure.test]' "[{$(to b)}]"
secure() { on worker-1 curl -s --max-time 10 --cacert "$work/crt" --resolve "www.secure.test:443:$IP" https://www.secure.test/; }
check_output "HTTPS, by a certificate that a client trusts" '^b GET / .*"x-forwarded-proto":"https"' eventually_output 10 '^b' secure
k apply -f - >/dev/null <<YAML
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: {name: g, namespace: $OTHER}
spec: {from: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: $NS}], to: [{group: "", kind: Secret}]}
YAML
check_output "a grant lets a certificate be used" '^True Programmed' eventually_output 10 True listener gate theirs Programmed

# Who may.
route visitor '[v.wild.test]' "[{backendRefs: [{name: a, port: 80, namespace: $NS}]}]" "{name: gate, namespace: $NS}" $OTHER
route team '[team.test]' "[{backendRefs: [{name: a, port: 80, namespace: $NS}]}]" "{name: gate, namespace: $NS, sectionName: team}" $OTHER
visitor() { k -n $OTHER get httproute "$1" -o jsonpath="{range .status.parents[0].conditions[?(@.type=='$2')]}{.status} {.reason} {.message}{end}"; }
check_output "a listener for all takes another namespace's route" '^True Accepted' eventually_output 10 True visitor visitor Accepted
check_output "whose backend here needs a grant" '^False RefNotPermitted' visitor visitor ResolvedRefs
await_each 500 status v.wild.test / # until then, the route for *.wild.test answers
check_equal "and without it is an error" 500 "$(eventually_output 10 '^[235]' status v.wild.test /)"
kn apply -f - >/dev/null <<YAML
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: {name: g}
spec: {from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: $OTHER}], to: [{group: "", kind: Service, name: a}]}
YAML
check_output "with it is served" '^a ' eventually_output 10 '^a' get v.wild.test /
comes_to "a listener's selector keeps a route out" '^False NotAllowedByListeners' visitor team Accepted
check_equal "it is not served" 404 "$(status team.test /)"
k label ns $OTHER team=blue >/dev/null
check_output "until its namespace has the label" '^a ' eventually_output 10 '^a' get team.test /
route stray '[nowhere.test]' "[{$(to a)}]" '{name: gate, sectionName: wild}'
check_output "no hostname in common" '^False NoMatchingListenerHostname' eventually_output 10 False parent stray Accepted
route lost '[lost.test]' "[{$(to a)}]" '{name: gate, sectionName: none}'
check_output "no such listener" '^False NoMatchingParent' eventually_output 10 False parent lost Accepted

# Another namespace's Gateway has an address of its own, and gets nothing of this one's.
k apply -f - >/dev/null <<YAML
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: theirs, namespace: $OTHER}
spec: {gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80}, {name: same, protocol: HTTP, port: 80}, {name: host, protocol: HTTP, port: 80, hostname: order.test}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: asks, namespace: $OTHER}
spec: {gatewayClassName: skiff, infrastructure: {parametersRef: {group: x.y, kind: Z, name: z}}, listeners: [{name: http, protocol: HTTP, port: 80}]}
YAML
route thief '[order.test]' "[{backendRefs: [{name: a, port: 80, namespace: $NS, filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: stolen, value: 'yes'}]}}]}]}]" "{name: theirs}" $OTHER
check_output "another namespace's Gateway" "^$SERVICE_PREFIX" eventually_output 10 . address theirs $OTHER
check_output "has its own routes" '"stolen":"yes"' eventually_output 10 stolen on worker-1 curl -s --max-time 5 --resolve "order.test:80:$(address theirs $OTHER)" http://order.test/deep
check_output "and takes no host over" '^b GET /deep ' get order.test /deep
check_output "nor at the controllers' own address" '^b GET /deep ' on worker-1 curl -s --max-time $((5 * PATIENCE)) --resolve "order.test:80:$SHARED" http://order.test/deep
conflict() { k -n $OTHER get gateway theirs -o jsonpath="{range .status.listeners[?(@.name=='$1')].conditions[?(@.type=='Conflicted')]}{.status} {.reason}{end}"; }
check_equal "listeners that conflict" "True HostnameConflict True HostnameConflict False NoConflicts" "$(conflict http) $(conflict same) $(conflict host)"
comes_to "parameters that nobody understands" '^False InvalidParameters' k -n $OTHER get gateway asks -o jsonpath="{range .status.conditions[?(@.type=='Accepted')]}{.status} {.reason}{end}"
k -n $OTHER delete gateway --all >/dev/null
left() { [ "$(k -n ingress-nginx get service -l app.kubernetes.io/component=gateway -o name | wc -l)" = "$1" ]; }
check "an address goes with its Gateway" eventually 10 left 1

# What is wrong is not served, and told; nobody else notices.
route wrong '[wrong.test]' "
  - {matches: [{$(path PathPrefix /a)}], $(to a), filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: Transfer-Encoding, value: chunked}]}}]}
  - {matches: [{$(path PathPrefix /b)}], $(to b)}"
route evil '[evil.test]' "[{matches: [{$(path RegularExpression '/(')}], $(to a)}]"
route quote '[quote.test]' "[{matches: [{$(path PathPrefix '/"; } server {')}], $(to a)}]"
check_output "a rule that is wrong is dropped" '^True UnsupportedValue Dropped Rule: changing a header "Transfer-Encoding" is not supported' eventually_output 10 True parent wrong PartiallyInvalid
await_each '^b ' get wrong.test /b
check_equal "its requests fail" 500 "$(status wrong.test /a)"
check_output "the others are" '^b ' get wrong.test /b
check_output "an expression that is none" '^False UnsupportedValue path .*missing' eventually_output 10 False parent evil Accepted
check_output "a path that is none" '^False UnsupportedValue a path' eventually_output 10 False parent quote Accepted
IP=$SHARED
unset POD_PORT
kn apply -f - >/dev/null <<YAML
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: beside}
spec: {ingressClassName: nginx, rules: [{host: "*.wild.test", http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: c, port: {number: 80}}}}]}}]}
YAML
check_output "an Ingress beside it has its wildcard host" '^c ' eventually_output 10 '^c' get any.wild.test /
check_output "but not the hosts that a route names" '^b ' get api.wild.test /
kn delete ingress beside >/dev/null

# An address of one's choice, and two listeners that share a certificate.
chosen() {
    kn apply -f - >/dev/null <<YAML
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: chosen}
spec:
  gatewayClassName: skiff
  addresses: [$1]
  listeners:
  - {name: one, protocol: HTTPS, port: 443, hostname: one.secure.test, tls: {certificateRefs: [{name: secure}]}}
  - {name: two, protocol: HTTPS, port: 443, hostname: two.secure.test, tls: {certificateRefs: [{name: secure}]}}
YAML
}
chosen "{value: '${HOST_PREFIX}11'}"
comes_to "an address outside of the range is not given" '^False AddressNotUsable' condition gateway chosen Programmed
chosen "{value: '${BALANCER_PREFIX}231'}"
comes_to "a free one is" "^${BALANCER_PREFIX}231\$" kn get gateway chosen -o jsonpath='{.status.addresses[*].value}'
by_one() { on worker-1 curl -s --max-time 10 --cacert "$work/crt" --resolve "one.secure.test:443:${BALANCER_PREFIX}231" -H "Host: $1" https://one.secure.test/; }
comes_to "and answers" '^404 Not Found' by_one one.secure.test
comes_to "but not by a connection that was made for another listener" '^421 Misdirected' by_one two.secure.test
chosen '{type: IPAddress}'
comes_to "without a value any address will do" "^$SERVICE_PREFIX" kn get gateway chosen -o jsonpath='{.status.addresses[*].value}'
kn delete gateway chosen >/dev/null

. tests/e2e/gateway/other-kinds.sh
. tests/e2e/gateway/acme.sh

# Changes.
kn delete httproute order >/dev/null
gone() { [ "$(status order.test /)" = 404 ]; }
check "a route that is deleted is not served" eventually 10 gone
k delete -f $DEFINITIONS >/dev/null
unserved() { [ "$(status filters.test /request)" = 404 ]; }
check "without the definitions nothing is" eventually 20 unserved
check_output "Ingresses are" 'Hello from my-nest-app' get my-nest-app.local /
k apply -f $DEFINITIONS >/dev/null
k wait crd/{gatewayclasses,gateways,httproutes}.gateway.networking.k8s.io --for=condition=Established --timeout=30s >/dev/null
kn apply -f - >/dev/null <<'YAML'
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: skiff}
spec: {controllerName: skiff.local/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: gate}
spec: {gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80}]}
YAML
comes_to "a Gateway without routes is programmed" '^True' condition gateway gate Programmed
check_equal "and leaves unknown hosts their 404" 404 "$(status again.test /)"
route again '[again.test]' "[{$(to a)}]"
check_output "definitions that come again are served again" '^a ' eventually_output 20 '^a' get again.test /
finish
