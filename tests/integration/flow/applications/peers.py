"""Pods that wait for each other, and the cluster's names in a log. The addresses are in a Secret, so only the log shows them."""
from manifests import FROM_SECRET, HEALTHY, IDLE, QUICK_DNS, READY, SERVE
from manifests import case, container, probe, secret, service, template, thing, workload

HEADLESS = "clusterIP: None"
PUBLISHED = "clusterIP: None, publishNotReadyAddresses: true"
PARALLEL = "replicas: 2, podManagementPolicy: Parallel"
PROBED = f"{FROM_SECRET}, {probe('httpGet: {path: /ok, port: 8080}')}"
LACKS_SECRET = "envFrom: [{secretRef: {name: password}}]"
AWAITS_OTHER = 'peer=web-$((1 - ${HOSTNAME#web-})).web; until nc -w 1 $peer 8080 2>&-; do echo "trying $peer:8080"; sleep 3; done'


def ready_with(line, urls="$URLS"):
    """Answers the probe with 404 until all of the URLs answer."""
    return f"""echo hi >/tmp/index.html; httpd -p 8080 -h /tmp; for url in {urls}; do
        until wget -T 2 -qO /dev/null $url 2>&-; do echo "{line}"; sleep 3; done; done; touch /tmp/$FLAG; {IDLE}"""


def repeats(line):
    return f"httpd -p 8080 -h /tmp; while sleep 3; do echo '{line}'; done"


def members(script, spec="replicas: 2", name="web", text=PROBED, **containers):
    return workload(script, text, QUICK_DNS, f"serviceName: {name}, {spec}", name, "StatefulSet", **containers)


def urls(*hosts):
    return secret(FLAG="ok", URLS=" ".join(f"http://{host}:8080/" for host in hosts))


case("ordered-404", "the first pod serves the probe's path only with the second, which comes after it",
     "web-1.*OrderedReady.*each other.*Parallel",
     urls("web-1.web"), service(spec=PUBLISHED), members(ready_with("sync round put off, peer=$url")), ask="sts/web,service/web")
case("ordered-pod-name", "the log has only the name of a pod that comes later",
     "creates web-2 only when web-0.*Parallel.*publishNotReadyAddresses",
     urls("web-2.web"), service(spec=HEADLESS), members(ready_with("web-2 is not up yet"), "replicas: 3"), ask="sts/web")
case("ordered-count", "the log only counts the members", "its other pods only when web-0.*Parallel",
     urls("web"), service(spec=PUBLISHED), members(repeats("1 of 3 members present"), "replicas: 3"), ask="sts/web")
case("unpublished-404", "the peers get their names only when they are ready",
     "only when it is ready, so the pods wait for each other.*publishNotReadyAddresses",
     urls("web-0.web", "web-1.web"), service(spec=HEADLESS),
     members(ready_with("no reply from web-1.web.NAMESPACE.svc.cluster.local"), PARALLEL), ask="sts/web")
case("peers-in-init", "each peer opens its port only after the other has", "has not opened that port either, so they wait for each other",
     service(spec=PUBLISHED), members(SERVE, PARALLEL, text=READY, init=[container(AWAITS_OTHER, name="wait")]), ask="sts/web")
case("peer-beyond-replicas", "the list of peers is longer than the StatefulSet", "no pod web-2, because StatefulSet web has replicas: 2",
     urls("web-2.web"), service(spec=PUBLISHED), members(ready_with("probing web-2.web.NAMESPACE"), PARALLEL), ask="sts/web")
case("mutual-readiness", "two Deployments are ready only with each other", "wait for each other",
     secret(FLAG="ok", web="http://web/", api="http://api/"), workload(ready_with("still no answer from api", "$api"), PROBED), service(),
     workload(ready_with("upstream web is down", "$web"), PROBED, name="api"), service("api"), ask="deployment/web,deployment/api,")
case("named-peer-stuck", "the pod that the log names comes after one whose Secret is missing", "Secret password, which does not exist",
     urls("db-1.db"), service("db", spec=HEADLESS), members(SERVE, name="db", text=LACKS_SECRET),
     workload(ready_with("replica db-1.db lags"), PROBED, QUICK_DNS))
case("named-pod-stuck", "the log names a pod without a Service, whose Secret is missing", "Secret password, which does not exist",
     thing("v1", "Pod", "seed-data", spec=template("seed", IDLE, LACKS_SECRET, "")["spec"]),
     workload(init=[container("until [ -e /seeded ]; do echo 'Waiting for pod seed-data...'; sleep 3; done", name="wait")]),
     also="waits for Pod seed-data")
case("ordinary-word", "the probe's path is wrong, and a word in the log only happens to be a broken Service's name",
     "does not serve the probe's path", service("users"), secret(), workload(repeats("cache holds 20 users"), PROBED))

case("peers-in-turn", "each pod needs only the one before it, and logs its own name while it starts", HEALTHY, service(spec=HEADLESS),
     members('echo "advertising $HOSTNAME.web:8080"; sleep 8; ' + SERVE, text=READY), ask="sts/web")
