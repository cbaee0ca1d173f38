"""Services: selectors, ports and aliases."""
from manifests import *

case("wide-selector", "the selector also matches a worker", "selector of Service web also matches pod worker",
     workload(SERVE, READY), workload(IDLE, name="worker", app="web"), service(), ingress(), ask=EVERY_WAY)
case("unpublished", "nothing on this computer forwards the port", "This computer cannot connect",
     workload(), service(port="port: 80, targetPort: 8080, nodePort: 30071", spec="type: NodePort"), ask="http://127.0.0.2:30071/")
case("two-programs", "both workloads answer", "both admin and web", *backend("web"), workload("httpd -f -p 8080", name="admin", app="web"), ask="service/web")
case("short-alias", "externalName is not a full name", "full name", thing("v1", "Service", "api", "spec: {type: ExternalName, externalName: kube-dns.kube-system}"),
     workload(polls("http://api:9153/"), "", QUICK_DNS))
case("loopback", "the server binds 127.0.0.1", "only on localhost", workload("httpd -f -p 127.0.0.1:8080"), service(), ask="service/web")
case("no-target-port", "targetPort is left out", "targetPort to port 8080", workload(), service(port="port: 80"))
case("udp-service", "the Service says UDP", "protocol: TCP", workload(), service(port="port: 80, targetPort: 8080, protocol: UDP"))
case("port-name", "targetPort names no port", 'targetPort.*"http".*web', workload(SERVE, "ports: [{name: web, containerPort: 8080}]"), service(port="port: 80, targetPort: http"))
case("dev-server", "the development server binds localhost", "only on localhost", workload("httpd -f -p 127.0.0.1:8080"), service(), ingress(), ask="http://NAMESPACE.test/")
case("swapped-ports", "port and targetPort are swapped", "targetPort to port 8080", workload(), service(port="port: 8080, targetPort: 80"), ask="service/web")
case("backup-labels", "a backup pod has the server's labels", "also matches pod task", workload(app="task"), service(app="task"), job("sleep 900"), ask="service/web")

case("undeclared", "the port is open, although another is declared", HEALTHY,
     workload(SERVE, "ports: [{containerPort: 9090}]"), service(), ingress(), ask=EVERY_WAY)
case("two-tracks", "a canary shares the Service", HEALTHY, *backend("web"), workload("httpd -f -p 8080", name="web-canary", app="web"))
case("behind-proxy", "only the proxy is meant to be reachable", HEALTHY, service(),
     workload("httpd -f -p 127.0.0.1:3000", "ports: [{containerPort: 3000}]", beside=[container(SERVE, env(UPSTREAM="http://localhost:3000"), "proxy")]))
case("backups-done", "finished pods have the server's labels", HEALTHY, workload(app="task"), service(app="task"), job("true"), ask="service/web,")
case("outside-alias", "an ExternalName has no pods", HEALTHY, thing("v1", "Service", "db", "spec: {type: ExternalName, externalName: db.example.test}"), ask="")
