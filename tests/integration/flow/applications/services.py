"""Services: selectors, ports and aliases."""
from programs import *

case("wide-selector", "the selector also matches a worker", "selector of Service web also matches pod worker",
     workload(SERVE, READY), workload(IDLE, name="worker", app="web"), service(), ingress(), ask=EVERY_WAY)
case("unpublished", "nothing on this computer forwards the port", "This computer cannot connect",
     workload(), service(port="port: 80, targetPort: 8080, nodePort: 30071", spec="type: NodePort"), ask="http://127.0.0.2:30071/")
case("two-programs", "both workloads answer", "both admin and web", *backend("web"), workload("httpd -f -p 8080", name="admin", app="web"), ask="service/web", hint=True)
case("short-alias", "externalName is not a full name", "full name", thing("v1", "Service", "api", "spec: {type: ExternalName, externalName: kube-dns.kube-system}"),
     workload(polls("http://api:9153/"), "", QUICK_DNS))
case("loopback", "the server binds 127.0.0.1", "only on localhost", workload("httpd -f -p 127.0.0.1:8080"), service(), ask="service/web")
case("no-target-port", "targetPort is left out", "targetPort to port 8080", workload(), service(port="port: 80"))
case("udp-service", "the Service says UDP", "protocol: TCP", workload(), service(port="port: 80, targetPort: 8080, protocol: UDP"))
case("port-name", "targetPort names no port", 'targetPort.*"http".*web', workload(SERVE, "ports: [{name: web, containerPort: 8080}]"), service(port="port: 80, targetPort: http"))
case("dev-server", "the development server binds localhost", "only on localhost", workload("httpd -f -p 127.0.0.1:8080"), service(), ingress(), ask="http://NAMESPACE.test/")
case("swapped-ports", "port and targetPort are swapped", "targetPort to port 8080", workload(), service(port="port: 8080, targetPort: 80"), ask="service/web")
case("backup-labels", "a backup pod has the server's labels", "also matches pod task", workload(app="task"), service(app="task"), job("sleep 900"), ask="service/web")
case("local-traffic-only", "internalTrafficPolicy is Local, and the server is on the other node", "internalTrafficPolicy", service("api"),
     workload(name="api", pod="nodeSelector: {kubernetes.io/hostname: worker-1}"), workload(polls("http://api"), pod="nodeSelector: {kubernetes.io/hostname: worker-2}"),
     then=[*up("api", "web"), "sleep 6", patch("service/api", "spec: {internalTrafficPolicy: Local}")])
case("pod-name-selector", "the Service selects the pod web-1, which went with a scale-down", "web-1\\b|pod-name(?!-)", workload(kind="StatefulSet", spec="replicas: 2"),
     edit(service(), "spec.selector", {"statefulset.kubernetes.io/pod-name": "web-1"}), then=[*up("sts/web"), "scale sts/web --replicas=1"], ask="service/web")

case("undeclared", "the port is open, although another is declared", HEALTHY,
     workload(SERVE, "ports: [{containerPort: 9090}]"), service(), ingress(), ask=EVERY_WAY)
case("two-tracks", "a canary shares the Service", HEALTHY, *backend("web"), workload("httpd -f -p 8080", name="web-canary", app="web"))
case("behind-proxy", "only the proxy is meant to be reachable", HEALTHY, service(),
     workload("httpd -f -p 127.0.0.1:3000", "ports: [{containerPort: 3000}]", beside=[container(SERVE, env(UPSTREAM="http://localhost:3000"), "proxy")]))
case("backups-done", "finished pods have the server's labels", HEALTHY, workload(app="task"), service(app="task"), job("true"), ask="service/web,")
case("outside-alias", "an ExternalName has no pods", HEALTHY, thing("v1", "Service", "db", "spec: {type: ExternalName, externalName: db.example.test}"), ask="")
case("metrics-port-off", "the Service's second port is for an exporter that is switched off", HEALTHY, workload(text=READY), ingress(),
     service(port="name: http, port: 80, targetPort: 8080}, {name: metrics, port: 9113"), then=VISIT, ask=f"deployment/web,{URL}/")
case("blue-parked", "the Service was switched to green, and blue is scaled down", HEALTHY, workload(name="blue"), workload(name="green"), service(app="blue"), ingress(),
     then=[*up("blue", "green"), "set selector service/web app=green", "scale deployment/blue --replicas=0", "sleep 5", "visit /"], ask="service/web,")
case("named-port-two-numbers", "the port's name stands for another number in each version", HEALTHY, workload(text="ports: [{name: http, containerPort: 8080}]"),
     workload(SERVE.replace("8080", "9000"), "ports: [{name: http, containerPort: 9000}]", name="web-v2", app="web"), service(port="port: 80, targetPort: http"), ingress(), then=VISIT, ask=f"service/web,{URL}/")
