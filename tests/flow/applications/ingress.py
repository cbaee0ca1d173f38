"""Ingresses, and the real requests through them."""
from manifests import *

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
case("own-resolver", "nginx's resolver ignores the search list", r"api.NAMESPACE.svc.cluster.local", *backend(), service(), ingress(),
     settings({"default.conf": "server { listen 8080; resolver 10.96.0.10; location / { set $api http://api; proxy_pass $api; } }"}),
     workload("", "image: 'nginx:1', " + mount("/app/conf.d"), volume()), then=[ROLLED_OUT, "visit /"], ask="http://NAMESPACE.test/,deployment/web,")
case("silent-502", "only the ingress controller sees that every request fails", "real requests.*answers 502",
     workload("js:http.createServer((_, response) => response.writeHead(502).end()).listen(8080)", probe("tcpSocket: {port: 8080}")), service(), ingress(),
     then=[ROLLED_OUT, "visit /"], ask="deployment/web,ingress/web,")

case("redirect-only", "a redirect needs no backend", HEALTHY, ingress(to="unused", annotations=NGINX + "permanent-redirect: 'http://elsewhere.test/'"), ask="ingress/web")
case("api-only", "the API has no page at its root", HEALTHY, workload("httpd -f -p 8080"), service(), ingress(), ask="ingress/web")
case("api-prefix", "it serves /api/users and /, but nothing at /api/", HEALTHY, workload("mkdir /tmp/api; echo users >/tmp/api/users; " + SERVE), service(), ingress("/api/"),
     ask="ingress/web,ingress/web --send-requests")
