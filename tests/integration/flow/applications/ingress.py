"""Ingresses, and the real requests through them."""
from programs import *

case("kept-prefix", "the program serves the page without the prefix", "serves /index.html.*rewrite-target", *backend("web"), ingress("/shop"),
     ask="http://NAMESPACE.test/shop/index.html --send-requests")
case("no-group", "rewrite-target has no group to use", "capture group", *backend("web"), ingress("/shop", annotations=NGINX + "rewrite-target: /$2"))
case("bad-certificate", "the Secret has other keys", "default certificate", secret(cert="x"), *backend("web"), ingress(spec="tls: [{hosts: [NAMESPACE.test], secretName: private}]"))
case("no-rewrite", "the Ingress keeps the prefix", "rewrite-target", *backend("web"), ingress("/shop"), ask="http://NAMESPACE.test/shop/", hint=True)
case("ingress-pod-port", "the Ingress names the pod's port", "port 8080 of the Service web", *backend("web"), ingress(port=8080))
case("same-host", "two Ingresses have the same host and path", "Ingress.*(same|already|older|conflict)", *backend("web"), *backend(), ingress(to="api", name="api"), ingress(), ask="ingress/web")
case("redirect-loop", "the Ingress redirects to itself", "redirect.*(itself|loop)", *backend("web"),
     ingress(annotations=NGINX + "permanent-redirect: 'http://NAMESPACE.test/'"), ask="http://NAMESPACE.test/")
case("https-backend", "backend-protocol is HTTPS for a plain server", "backend-protocol", *backend("web"), ingress(annotations=NGINX + "backend-protocol: HTTPS"),
     then=[ROLLED_OUT, "visit /"], ask="ingress/web --send-requests,ingress/web")
case("auth-secret", "the Secret for basic authentication is missing", "users", *backend("web"), ingress(annotations=f"{NGINX}auth-type: basic, {NGINX}auth-secret: users"), ask="ingress/web")
case("empty-site", "an emptyDir hides the site, so nginx answers 403", "403.*hides", workload("", "image: 'nginx:1', " + mount("/app/html"), SCRATCH), service(), ingress(),
     then=[ROLLED_OUT, "visit /"], ask="http://NAMESPACE.test/,deployment/web", hint=True)
case("own-resolver", "nginx's resolver ignores the search list", "could not be resolved.*resolver 10", *backend(), service(), ingress(),
     settings({"default.conf": "server { listen 8080; resolver 10.96.0.10; location / { set $api http://api; proxy_pass $api; } }"}),
     workload("", "image: 'nginx:1', " + mount("/app/conf.d"), volume()), then=[ROLLED_OUT, "visit /"], ask="http://NAMESPACE.test/,deployment/web,")
case("silent-502", "only the ingress controller sees that every request fails", "real requests.*answers 502",
     workload("js:http.createServer((_, response) => response.writeHead(502).end()).listen(8080)", probe("tcpSocket: {port: 8080}")), service(), ingress(),
     then=[ROLLED_OUT, "visit /"], ask="deployment/web,ingress/web,")
case("ingress-office-only", "the allow list has only another network", "source-range|192\\.0\\.2\\.0", *backend("web"),
     ingress(annotations=f"{NGINX}whitelist-source-range: 192.0.2.0/24"), then=[*up("web"), "sleep 4", "visit /"], ask=URL + "/", hint=True)
case("ingress-impatient", "the Ingress waits less long than the page takes", "proxy-read-timeout|timed out|\\b504\\b", *server("setTimeout(() => res.end('ok'), 4000)"),
     ingress(annotations=f"{NGINX}proxy-read-timeout: '1'"), then=[*up("web"), "sleep 4", "visit /"], ask=URL + "/")
case("exact-path-only", "pathType Exact matches only /shop itself", "pathType Prefix", *server(), edit(ingress("/shop"), "spec.rules.0.http.paths.0.pathType", "Exact"),
     then=[*up("web"), "sleep 5", "visit /shop", "visit /shop/cart"], ask=URL + "/shop/cart")
case("ingress-to-metrics", "the Ingress names the Service's metrics port; the missing TLS Secret is harmless", "9090|(?<!-)metrics",
     *server(before="http.createServer((q, r) => { r.statusCode = q.url == '/metrics' ? 200 : 404; r.end() }).listen(9090)")[:2],
     service(port="name: http, port: 80, targetPort: 8080}, {name: metrics, port: 9090"),
     ingress(port=9090, spec="tls: [{hosts: [old.NAMESPACE.test], secretName: old-tls}]"), then=VISIT, ask=URL + "/")
case("wildcard-misses-apex", "the wildcard host does not cover the bare domain", "\\*\\.|wildcard(?!-)|[Nn]o Ingress.*host", *server(), edit(ingress(), "spec.rules.0.host", "*.NAMESPACE.test"), then=VISIT, ask=URL + "/")
case("canary-without-main", "the only Ingress is marked as a canary", "(?<!-)canary(?!-without)", *server(),
     ingress(annotations=f"{NGINX}canary: 'true', {NGINX}canary-weight: '100'"), then=VISIT, ask=URL + "/")

case("redirect-only", "a redirect needs no backend", HEALTHY, ingress(to="unused", annotations=NGINX + "permanent-redirect: 'http://elsewhere.test/'"), ask="ingress/web")
case("api-only", "the API has no page at its root", HEALTHY, workload("httpd -f -p 8080"), service(), ingress(), ask="ingress/web")
case("api-prefix", "it serves /api/users and /, but nothing at /api/", HEALTHY, workload("mkdir /tmp/api; echo users >/tmp/api/users; " + SERVE), service(), ingress("/api/"),
     ask="ingress/web,ingress/web --send-requests")
case("api-needs-token", "anonymous visitors get 401, and the real client is served", HEALTHY, secret(TOKEN="example"), ingress(),
     *server("res.statusCode = req.headers.authorization == env.TOKEN ? 200 : 401; console.log(req.url, res.statusCode, http.STATUS_CODES[res.statusCode]); res.end()",
             FROM_SECRET), workload(polls('--header "Authorization: $TOKEN" http://web/'), FROM_SECRET, name="client"),
     then=[*up("web"), "sleep 4", "visit /"], ask="ingress/web,")
