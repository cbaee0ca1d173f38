"""Probes and slow starts."""
from manifests import *

case("probe-port", "the probe asks the wrong port", "uses port 80, but the pod listens on port 8080",
     workload(SERVE, "readinessProbe: {httpGet: {port: 80}, periodSeconds: 2}"))
case("probe-file", "the probe looks for another file", "/tmp/ready, which the probe", workload("touch /tmp/up; " + IDLE, probe("exec: {command: [cat, /tmp/ready]}")))
case("early-liveness", "the liveness probe kills a slow start", "killed before it listens.*startupProbe",
     workload("sleep 60; " + SERVE, "livenessProbe: {httpGet: {port: 8080}, periodSeconds: 2}"))
case("probe-path", "the probe's path does not exist", "does not serve the probe's path", workload(SERVE, "readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 2}"))
case("probe-curl", "the image has no curl", "does not have the probe's program", workload(SERVE, "readinessProbe: {exec: {command: [curl, localhost]}, periodSeconds: 3}"))
case("probe-https", "the probe uses HTTPS", "scheme to HTTP\\b", workload(SERVE, "livenessProbe: {httpGet: {port: 8080, scheme: HTTPS}, periodSeconds: 2}"))
case("liveness-backend", "the liveness probe depends on a backend that is off", "Deployment api.*(none|scaled to 0)", workload(name="api", spec="replicas: 0"), service("api"),
     workload(SERVE, probe("exec: {command: [wget, -qO-, 'http://api/']}", "liveness")))
case("probe-login", "the probe's path needs a password", "requires authentication", workload("echo /:a:b >/etc/httpd.conf; " + SERVE, READY))
case("allowed-hosts", "Django refuses the pod's address as the probe's Host", "Host header.*httpHeaders",
     workload("", "image: 'django:1', " + env(ALLOWED_HOSTS="shop.example") + ", " + probe("httpGet: {port: 8000}")))

case("slow", "a slow start within its startup probe", HEALTHY,
     workload(IDLE, "startupProbe: {httpGet: {port: 8080}, periodSeconds: 2, failureThreshold: 900}"))
case("standby", "only the leader is ready", HEALTHY, workload("case $HOSTNAME in *-1) echo standby; httpd -f -p 8080;; esac; " + SERVE, READY, kind="StatefulSet", spec="replicas: 2"), ask="")
case("admin-port", "another port opens first", HEALTHY, workload("httpd -p 9000; sleep 900; " + SERVE, probe("tcpSocket: {port: 8080}, failureThreshold: 300", "startup")))
case("warming-up", "it is not ready while it loads, and says so", HEALTHY,
     workload("for i in $(seq 200); do echo loaded part $i of 200; sleep 2; done; " + SERVE, READY))
case("late-ready", "its first probes failed", HEALTHY, service(), workload("sleep 18; " + SERVE, READY))
case("long-delay", "the probes begin after five minutes", HEALTHY, service(), ingress(), workload(SERVE, probe("httpGet: {port: 8080}, initialDelaySeconds: 300")))
