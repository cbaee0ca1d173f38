"""One case for each source of evidence. These run in `make test-all`."""
from manifests import *

EVERY_WAY = "http://NAMESPACE.test/,ingress/web,service/web,deployment/web,namespace/NAMESPACE,"

case("ingress-policy", "a policy keeps the ingress controller out", "NetworkPolicy fence drops",
     *backend("web"), ingress(), policy("podSelector: {}, ingress: [{from: [{podSelector: {}}]}]"), ask=EVERY_WAY)
case("wide-selector", "the selector also matches a worker", "selector of Service web also matches pod worker",
     workload(SERVE, READY), workload(IDLE, name="worker", app="web"), service(), ingress(), ask=EVERY_WAY)
case("crlf", "the script has Windows line endings", r"\A(?!.*msg).*Windows line endings", settings({"run": "#!/bin/sh\r\nsleep 9999\r\n"}),
     workload("", "command: [/s/run], " + mount("/s"), volume("configMap: {name: settings, defaultMode: 493}")))
case("memory-unit", "128m is not 128Mi", "0.128 bytes.*128Mi", workload(SERVE, "resources: {limits: {memory: 128m}}"))
case("pull-policy", "the image is on the node, but always pulled", "imagePullPolicy: IfNotPresent", workload(SERVE, "imagePullPolicy: Always"))
case("probe-port", "the probe asks the wrong port", "uses port 80, but the pod listens on port 8080",
     workload(SERVE, "readinessProbe: {httpGet: {port: 80}, periodSeconds: 2}"))
case("egress-dns", "the egress policy forgets DNS", "fence does not allow DNS", policy("podSelector: {}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}]"),
     *backend(), workload("sleep 3; wget -qO- http://api && sleep 9999", "", QUICK_DNS))
case("rbac", "it may not list pods, and logs nothing", "ServiceAccount default has no Role that lets it list pods",
     workload(api_client("/api/v1/namespaces/NAMESPACE/pods", "")))
case("rbac-hidden", "a viewer does not learn of denied requests", r"\A(?!.*secrets).*exits with code 1",
     *grant("apiGroups: ['', apps], resources: ['*'], verbs: [get, list]", "name: viewer, namespace: NAMESPACE"),
     job(api_client("/api/v1/secrets", ""), spec="backoffLimit: 0"), ask="--as=system:serviceaccount:NAMESPACE:viewer")
case("job-sidecar", "the second container never ends", "container helper keeps running", job("true", beside=[container(name="helper")]), ask="job/task")
case("stale-config", "the ConfigMap changed after the start", "ConfigMap settings was changed.*rollout restart",
     settings({"COLOR": "red"}), workload(SERVE, "envFrom: [{configMapRef: {name: settings}}]"),
     then=[ROLLED_OUT, "exec deployment/web -- sleep 1", """patch configmap settings -p '{"data":{"COLOR":"blue"}}'"""])
case("rollout-affinity", "the old pods fill both nodes", "blocks itself.*maxUnavailable",
     workload(pod="""affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
         [{labelSelector: {matchLabels: {app: web}}, topologyKey: kubernetes.io/hostname}]}}""", spec="replicas: 2"),
     then=[ROLLED_OUT, "rollout restart deployment/web"])
case("unpublished", "nothing on this computer forwards the port", "This computer cannot connect",
     workload(), service(port="port: 80, targetPort: 8080, nodePort: 30071", spec="type: NodePort"), ask="http://127.0.0.2:30071/")
case("silent-name", "only the DNS server knows the name", "DNS server could not resolve.*no Service orders",
     secret(URL="http://orders/"), workload(polls("$URL 2>/dev/null"), FROM_SECRET, QUICK_DNS))
case("silent-port", "only kube-proxy knows the port", "kube-proxy rejected.*Service api has no port 81",
     service("api"), secret(URL="http://api:81/"), workload(polls("$URL 2>/dev/null"), FROM_SECRET))
case("ipv6-address", "an IPv6 address in the log is read whole", r"It connects to \[::1\]:5432.*localhost is the pod itself",
     workload("echo 'dial tcp [::1]:5432: connect: connection refused'; exit 1"))
case("slow", "a slow start within its startup probe", HEALTHY,
     workload(IDLE, "startupProbe: {httpGet: {port: 8080}, periodSeconds: 2, failureThreshold: 900}"))
case("undeclared", "the port is open, although another is declared", HEALTHY,
     workload(SERVE, "ports: [{containerPort: 9090}]"), service(), ingress(), ask=EVERY_WAY + "--wait --timeout=20s")
