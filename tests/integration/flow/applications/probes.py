"""Probes and slow starts."""
from programs import *

case("probe-port", "the probe asks the wrong port", "uses port 80, but the pod listens on port 8080",
     workload(SERVE, "readinessProbe: {httpGet: {port: 80}, periodSeconds: 2}"))
case("probe-file", "the probe looks for another file", "can't open '/tmp/ready'.*touch /tmp/up", workload("touch /tmp/up; " + IDLE, probe("exec: {command: [cat, /tmp/ready]}")))
case("early-liveness", "the liveness probe kills a slow start", "killed before it listens.*startupProbe",
     workload("sleep 60; " + SERVE, "livenessProbe: {httpGet: {port: 8080}, periodSeconds: 2}"))
case("probe-path", "the probe's path does not exist", "does not serve the probe's path", workload(SERVE, "readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 2}"))
case("probe-curl", "the image has no curl", "does not have the probe's program", workload(SERVE, "readinessProbe: {exec: {command: [curl, localhost]}, periodSeconds: 3}"))
case("probe-https", "the probe uses HTTPS", "scheme to HTTP\\b", workload(SERVE, "livenessProbe: {httpGet: {port: 8080, scheme: HTTPS}, periodSeconds: 2}"))
case("liveness-backend", "the liveness probe depends on a backend that is off", "Deployment api.*(none|scaled to 0)", workload(name="api", spec="replicas: 0"), service("api"),
     workload(SERVE, probe("exec: {command: [wget, -qO-, 'http://api/']}", "liveness")))
case("probe-login", "the probe's path needs a password", "requires authentication", workload("echo /:a:b >/etc/httpd.conf; " + SERVE, READY))
case("allowed-hosts", "Django refuses the pod's address as the probe's Host", "Invalid HTTP_HOST.*ALLOWED_HOSTS=",
     workload("", "image: 'django:1', " + env(ALLOWED_HOSTS="shop.example") + ", " + probe("httpGet: {port: 8000}")))
case("foreign-readiness-gate", "no controller sets the readiness gate", "readiness ?[Gg]ate|target-health", service(),
     workload(SERVE, READY, "readinessGates: [{conditionType: target-health.elbv2.k8s.aws/web}]"), ask="service/web")
case("probe-default-timeout", "the health page takes 3 s, and the probe waits 1 s", "timeoutSeconds|deadline exceeded|[Tt]imeout|timed out|times out",
     *server("setTimeout(() => res.end('ok'), 3000)", ready="readinessProbe: {httpGet: {port: 8080, path: /health}, periodSeconds: 5}"))
case("probe-pipe-pong", "the probe does not log in to Redis, and hides the answer", "NOAUTH|requirepass|grep -q PONG", service("web", "port: 6379"),
     workload("exec /app/redis-server --requirepass example", REDIS + ", " + probe("exec: {command: [sh, -c, '/app/redis-cli ping | grep -q PONG']}"),
              kind="StatefulSet"),
     ask="sts/web")
case("grpc-probe-on-http", "a gRPC probe asks an HTTP/1 server", "(?i:grpc)(?!-probe)", *server(ready=probe("grpc: {port: 8080}")))
case("probe-glob", "the exec probe has no shell, so the * in its path is not expanded", "\\*\\.pid",
     *program(say(f"{GO} [warn] open /etc/worker/overrides.yaml: no such file or directory", f"{GO} [info] worker started") + "echo $$ >/tmp/worker-1.pid; " + IDLE,
              probe("exec: {command: [ls, '/tmp/worker-*.pid']}")))
case("probe-port-unnamed", "the probe names the port http, and the container calls it web", 'port (named )?.?http\\b|"http"|named http|find port of httpGet',
     workload(text="ports: [{name: web, containerPort: 8080}], " + probe("httpGet: {port: http}")))
case("probe-accept-header", "the probe's Accept header asks for a type that the server lacks", "\\b406\\b|Accept",
     *server("if (!/json|\\*/.test(req.headers.accept)) res.statusCode = 406; res.end('{}')", ready=probe("httpGet: {port: 8080, path: /health, httpHeaders: [{name: Accept, value: text/plain}]}")))

case("slow", "a slow start within its startup probe", HEALTHY,
     workload(IDLE, "startupProbe: {httpGet: {port: 8080}, periodSeconds: 2, failureThreshold: 900}"))
case("standby", "only the leader is ready", HEALTHY, workload("case $HOSTNAME in *-1) echo standby; httpd -f -p 8080;; esac; " + SERVE, READY, kind="StatefulSet", spec="replicas: 2"), ask="")
case("admin-port", "another port opens first", HEALTHY, workload("httpd -p 9000; sleep 900; " + SERVE, probe("tcpSocket: {port: 8080}, failureThreshold: 300", "startup")))
case("warming-up", "it is not ready while it loads, and says so", HEALTHY,
     workload("for i in $(seq 200); do echo loaded part $i of 200; sleep 2; done; " + SERVE, READY))
case("late-ready", "its first probes failed", HEALTHY, service(), workload("sleep 18; " + SERVE, READY))
case("long-delay", "the probes begin after five minutes", HEALTHY, service(), ingress(), workload(SERVE, probe("httpGet: {port: 8080}, initialDelaySeconds: 300")))
