"""What a program connects to, and cannot reach."""
from programs import *

case("silent-name", "only the DNS server knows the name", "DNS server could not resolve.*no Service orders",
     secret(URL="http://orders/"), workload(polls("$URL 2>/dev/null"), FROM_SECRET, QUICK_DNS))
case("silent-port", "only kube-proxy knows the port", "kube-proxy rejected.*Service api has no port 81",
     service("api"), secret(URL="http://api:81/"), workload(polls("$URL 2>/dev/null"), FROM_SECRET))
case("ipv6-address", "an IPv6 address in the log is read whole", r"It connects to \[::1\]:5432.*localhost is the pod itself",
     workload("echo 'dial tcp [::1]:5432: connect: connection refused'; exit 1"))
case("each-other", "they wait for each other", "wait for each other", workload(init=waits_for("api")), service(), workload(name="api", init=waits_for("web")), service("api"))
case("old-address", "the cluster IP is of an earlier Service", "no pod or Service has", workload(polls("http://10.96.0.77/")))
case("db-localhost", "the database is not on localhost", "localhost is the pod itself.*name of its Service", workload(name="db"), service("db", "port: 5432, targetPort: 8080"),
     workload("js:net.connect(5432, process.env.DB_HOST)", env(DB_HOST="localhost")))
case("other-namespace", "the Service is in another namespace", r"kube-dns\.kube-system", workload("wget -qO- http://kube-dns:9153/metrics", "", QUICK_DNS))
case("pods-port", "the client uses the pod's port", "Service api has no port 8080", *backend(), workload(polls("$API"), env(API="http://api:8080")))
case("init-waits", "the awaited Service does not exist", "no Service mydb",
     workload(init=[container("until nc -w 1 mydb 3306; do echo waiting; sleep 3; done", name="wait")]))
case("backend-down", "the backend's Secret is missing", "Secret password, which does not exist",
     workload(SERVE, "envFrom: [{secretRef: {name: password}}]", name="api"), service("api"), workload("wget -qO- http://api/"), ask="deployment/web,")
case("host-dns", "hostNetwork uses the node's DNS", "ClusterFirstWithHostNet", *backend(), workload("wget -qO- http://api/ && " + IDLE, "", "hostNetwork: true, " + QUICK_DNS))
case("service-name", "serviceName is not the headless Service's", "serviceName", service("db", spec="clusterIP: None"),
     workload(name="db", kind="StatefulSet", spec="serviceName: database"), workload("wget -qO- http://db-0.db:8080/ && " + IDLE, "", QUICK_DNS))
case("headless-port", "a headless Service maps no ports", "port 80.*listens on port 8080", workload(name="api"), service("api", spec="clusterIP: None"), workload(polls("http://api/")))
case("config-file-host", "a mounted file names the wrong port", "Service api has no port 3000", *backend(), settings({"upstream": "http://api:3000/"}),
     workload("timeout 3 wget -qO- $(cat /c/upstream) || { echo upstream is unavailable; exit 1; }", mount("/c"), volume()))
case("container-name", "a container's name is no host name", "localhost", workload(polls("http://cache:8080/"), "", QUICK_DNS, beside=[container(name="cache")]))
case("backend-selector", "the backend's selector has a typo", "selector app=apj", workload(name="api"), service("api", app="apj"), workload(polls("http://api/")))
case("chart-default", "the address still names the namespace default", "api is in the namespace NAMESPACE|api.NAMESPACE", *backend(),
     workload(polls("$API"), env(API="http://api.default.svc.cluster.local"), QUICK_DNS))
case("ordered-peers", "the first pod waits for the second, which comes after it", "podManagementPolicy", service(spec="clusterIP: None, publishNotReadyAddresses: true"),
     workload("until nc -w 1 web-1.web 8080; do sleep 3; done; " + SERVE, READY, QUICK_DNS, kind="StatefulSet", spec="serviceName: web, replicas: 2"), ask="sts/web")
case("no-service", "the converter made no Service for the database", "no Service db", workload(name="db"), workload("nc $DB_HOST 8080", env(DB_HOST="db"), QUICK_DNS))
case("renamed-service", "the image has the Service's old name", "no Service redis-slave.*redis-replica", *backend("redis-replica"), secret(H="redis-slave"),
     workload('while sleep 4; do nc $H 80 2>&- || echo "getaddrinfo failed: Name or service not known [tcp://$H:80]"; done', FROM_SECRET, QUICK_DNS))
case("node-port-inside", "a pod uses the node port with the Service's name", "Service api has no port 31582", workload(name="api"),
     service("api", "port: 80, targetPort: 8080, nodePort: 31582", "type: NodePort"), workload(polls("http://api:31582/")))
case("docker-host", "host.docker.internal does not exist here", "host.docker.internal.*not the name of a Service", workload(polls("$API"), env(API="http://host.docker.internal:5000/"), QUICK_DNS))
case("leftover-host-alias", "hostAliases overrides the Service's name", "hostAliases|/etc/hosts", *backend(),
     workload(polls("http://api/"), pod="hostAliases: [{ip: 127.0.0.1, hostnames: [api]}]"))
case("peers-unpublished", "the peers need each other's names to get ready, and the headless Service publishes only ready pods", "publishNotReady|only (for )?ready",
     service(port="port: 7000", spec="clusterIP: None"),
     workload("httpd -p 7000; for i in 0 1; do until nc -w 2 web-$i.web.NAMESPACE.svc.cluster.local. 7000 -e true; do sleep 4; done; done; " + SERVE, READY,
              spec="replicas: 2, serviceName: web, podManagementPolicy: Parallel", kind="StatefulSet"), ask="sts/web")
case("own-nameserver-absent", "dnsPolicy None names a local DNS cache that the pod does not have", "dnsPolicy|dnsConfig|name ?server(?!-)", *backend(),
     *calls(pod="dnsPolicy: None, dnsConfig: {nameservers: [127.0.0.1], searches: [NAMESPACE.svc.cluster.local]}"), then=BOTH)

case("late-backend", "it failed until its backend was up", HEALTHY, workload("sleep 8; " + SERVE, READY, name="api"), service("api"),
     workload("until wget -qO- http://api/; do sleep 2; done; " + SERVE))
case("browser-address", "the address is for the browser", HEALTHY, service(), workload(SERVE, env(PUBLIC_API="http://localhost:3000", DOCS="http://docs:81")))
case("slow-database", "it waits for a database that is starting", HEALTHY, service("db"), workload(IDLE, probe("tcpSocket: {port: 8080}, failureThreshold: 200", "startup"), name="db"),
     workload(init=[container("until nc -w 1 db 80; do sleep 3; done", name="wait")]), ask="deployment/web,")
