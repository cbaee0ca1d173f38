"""The resource, custom and external metrics APIs, as aggregated APIs on loopback. They exist with `cluster: {metrics: true}`."""
import threading
from urllib.parse import parse_qs, unquote, urlsplit

from api import DISCOVERY, at, timestamp
from cluster import wait_for
from http_server import Handler, Server, server_tls
from session import Player

VERSIONS = {"metrics.k8s.io": "v1beta1", "custom.metrics.k8s.io": "v1beta2", "external.metrics.k8s.io": "v1beta1"}
LISTS = {"metrics.k8s.io": "PodMetricsList", "custom.metrics.k8s.io": "MetricValueList",
         "external.metrics.k8s.io": "ExternalMetricValueList"}
registration = threading.Lock()


class Adapter(Handler):
    def answer(self):
        url = urlsplit(self.path)
        _, group, version, _, namespace, *rest = unquote(url.path).split("/")[1:] + [""] * 5
        if group not in VERSIONS:
            return 404, "not found"
        if not namespace:
            resource = {"name": "pods", "singularName": "", "kind": LISTS[group], "namespaced": True, "verbs": ["get"]}
            return 200, {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": f"{group}/{version}", "resources": [resource]}
        metrics = self.server.cluster.sessions[namespace].player(Metrics)
        if "fail" in metrics.step:
            return metrics.step["fail"], "the adapter has failed"
        items = metrics.items(group, list(filter(None, rest)), parse_qs(url.query).get("labelSelector", [""])[0])
        return 200, {"kind": LISTS[group], "apiVersion": f"{group}/{version}", "metadata": {}, "items": items}

    def do_GET(self):
        status, body = self.answer()
        self.reply(status, body, {} if status == 200 else {"Content-Type": "text/plain"})


def discovered_groups(api):
    groups = api.must("GET", "/apis", accept=DISCOVERY)["items"]
    return {at(group, "metadata.name") for group in groups if group["versions"][0].get("resources")}


def serve(cluster):
    server, api = Server(Adapter, tls=server_tls(f"{cluster.pki}/server.crt", f"{cluster.pki}/server.key")).start(), cluster.api
    server.cluster, server.handle_error = cluster, lambda *_: None
    api.must("POST", api.path("Service", "default"),
             {"metadata": {"name": "metrics"}, "spec": {"type": "ExternalName", "externalName": "localhost"}})
    for group, version in VERSIONS.items():
        api.must("POST", api.path("APIService"), {"metadata": {"name": f"{version}.{group}"}, "spec": {
            "group": group, "version": version, "groupPriorityMinimum": 100, "versionPriority": 100, "insecureSkipTLSVerify": True,
            "service": {"namespace": "default", "name": "metrics", "port": server.server_port}}})
    wait_for("the metrics APIs", lambda: VERSIONS.keys() <= discovered_groups(api))
    for group, version in VERSIONS.items():
        wait_for(group, lambda: api.call("GET", f"/apis/{group}/{version}")[0] == 200)
    return server


class Metrics(Player):
    def set_up(self):
        self.step, self.unmeasured = {"metrics": {}}, set()
        if self.cluster.settings.get("metrics"):
            with registration:
                self.cluster.metrics = getattr(self.cluster, "metrics", None) or serve(self.cluster)

    def step_metrics(self, step):
        """{metrics: {NAME: VALUE}, without: TARGET, containers: [NAME...], stale: POD, fail: STATUS}: replaces all metrics.
        cpu and memory are what each container uses. Another name is a metric of each pod, of each other object, and an external one.
        `without` are pods that are not measured, `containers` the only ones that are, and `stale` is a pod that exists only here."""
        self.unmeasured = {pod["metadata"]["uid"] for pod in self.session.find(step.get("without", ""))}
        self.step = step

    def measured_pods(self, selector):
        """{name: the names of its containers}"""
        terms = {tuple(term.split("=")) for term in selector.split(",")}
        selected = [pod for pod in list(self.objects.by_uid.values())
                    if pod["kind"] == "Pod" and terms <= at(pod, "metadata.labels", {}).items()]
        pods = {pod["metadata"]["name"]: self.step.get("containers") or [each["name"] for each in pod["spec"]["containers"]]
                for pod in selected if pod["metadata"]["uid"] not in self.unmeasured}
        return {**pods, self.step["stale"]: ["c"]} if "stale" in self.step else pods

    def items(self, group, path, selector):
        values, namespace, now = {name: str(value) for name, value in self.step["metrics"].items()}, self.session.id, timestamp()
        if group == "metrics.k8s.io":
            usage = {name: values[name] for name in ("cpu", "memory") if name in values}
            return [{"metadata": {"name": pod, "namespace": namespace}, "timestamp": now, "window": "30s",
                     "containers": [{"name": name, "usage": usage} for name in containers]}
                    for pod, containers in self.measured_pods(selector).items() if usage]
        name = path[-1]
        if name not in values:
            return []
        if group == "external.metrics.k8s.io":
            return [{"metricName": name, "timestamp": now, "value": values[name]}]
        return [{"describedObject": {"namespace": namespace, "name": each}, "metric": {"name": name}, "timestamp": now,
                 "value": values[name]} for each in (self.measured_pods(selector) if path[1] == "*" else path[1:2])]


PLAYER = Metrics
