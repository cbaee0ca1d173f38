"""empty-fields.py API STORE PKI: see empty-fields.sh."""
import json, sys
from typing import Any
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named
from raw_store import Store

api, store = Api(sys.argv[1], sys.argv[3]), Store(sys.argv[2], sys.argv[3])
APPS, CORE = "/apis/apps/v1/namespaces/default", "/api/v1/namespaces/default"
APPLY = "application/apply-patch+yaml"
POD_SPEC = {
    "containers": [{"name": "c", "image": "one", "lifecycle": {"preStop": {"sleep": {}}},
                    "env": [{"name": "CPUS", "valueFrom": {"resourceFieldRef": {"resource": "limits.cpu"}}}],
                    "readinessProbe": {"httpGet": {"port": 80, "httpHeaders": [{"name": "a"}]}}}],
    "volumes": [{"name": "v", "projected": {}}],
}
EMPTY = {"divisor": "0", "value": "", "seconds": 0, "sources": None, "serviceName": ""}


def without_empty(value: Any) -> Any:
    if isinstance(value, dict):
        return {k: without_empty(v) for k, v in value.items() if (k, v) not in EMPTY.items()}
    return [without_empty(v) for v in value] if isinstance(value, list) else value


def check_responses() -> None:
    for query in "?dryRun=All", "":
        status = api.must("POST", "/api/v1/nodes" + query, named("n"))["status"]
        check_equal(f"a new Node has empty strings and numbers {query}", ["", {"kubeletEndpoint": {"Port": 0}}],
                    [status["nodeInfo"].get("bootID"), status["daemonEndpoints"]])
    roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles"
    role = api.must("POST", roles, named("r", rules=[]))
    check_equal("an empty list becomes null", None, role["rules"])
    for body in role, named("r"), named("r", rules=[]):
        check_equal("  and each form of it is the same object", role, api.must("PUT", roles + "/r", body))
    check_equal("  that a JSON patch can replace", 200,
                api.ask("PATCH", roles + "/r", [{"op": "replace", "path": "/rules", "value": []}], media_type="application/json-patch+json").status)
    patch = {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}
    node = api.must("PATCH", "/api/v1/nodes/n/status", patch)
    check_equal("an unset time is null", None, node["status"]["conditions"][0]["lastHeartbeatTime"])
    check_equal("  and repeating the status writes nothing", node, api.must("PATCH", "/api/v1/nodes/n/status", patch))
    event = api.must("POST", CORE + "/events", named("e", involvedObject={"namespace": "default"}))
    other = api.must("GET", "/apis/events.k8s.io/v1/namespaces/default/events/e")
    check_equal("each version of an Event has its own empty fields", ["", False, None],
                [event["reportingInstance"], "reportingInstance" in other, other["deprecatedLastTimestamp"]])


def check_policy() -> None:
    base = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["nodes"]}
    validation = {"expression": "object.status.nodeInfo.bootID != ''", "message": "it is empty"}
    api.must("POST", base + "ies", named("p", spec={"matchConstraints": {"resourceRules": [rule]}, "validations": [validation]}))
    api.must("POST", base + "ybindings", named("p", spec={"policyName": "p", "validationActions": ["Deny"]}))
    check_becomes("a policy sees an empty field", "it is empty",
                  lambda: api.ask("POST", "/api/v1/nodes?dryRun=All", named("m")).body.get("message", "").split("request: ")[-1])


def check_earlier_workload(kind: str, history: str) -> None:
    name = kind.lower()
    url = f"{APPS}/{name}s/{name}"
    spec = {"selector": {"matchLabels": {"app": name}}, "template": {"metadata": {"labels": {"app": name}}, "spec": POD_SPEC}}
    manifest = named(name, apiVersion="apps/v1", kind=kind, spec=spec)

    def apply(body: Any, query: str = "") -> Any:
        return api.ask("PATCH", f"{url}?fieldManager=test{query}", body, media_type=APPLY).body

    def revisions() -> int:
        synced = eventually(lambda: (o := api.must("GET", url))["status"].get("observedGeneration") == o["metadata"]["generation"])
        return len(api.must("GET", f"{APPS}/{history}?labelSelector=app%3D{name}")["items"]) if synced else -1

    def identity(workload: Any) -> Any:
        owners = [entry for entry in workload["metadata"]["managedFields"] if entry["manager"] == "test"]
        return workload["metadata"]["generation"], owners, workload["spec"]["template"]["spec"]["containers"]

    complete = apply(manifest, "&dryRun=All")
    earlier = without_empty(complete)
    check(f"a new {kind} has the empty fields", '"divisor": "0"' in json.dumps(complete))
    store.put(f"/registry/{name}s/default/{name}", json.dumps(earlier, separators=(",", ":")))
    eventually(lambda: api.ask("GET", url).status == 200)
    check_equal("  one that was stored without them has one revision", 1, revisions())
    check_equal("  applying it again changes nothing", identity(earlier), identity(apply(manifest)))
    check_equal("  nor does a client that sends them", identity(earlier), identity(api.must("PATCH", url, {"spec": complete["spec"]})))
    changed = api.must("PATCH", url, {"spec": {"minReadySeconds": 1}})
    check_equal("  another change leaves its template alone", [identity(earlier)[2], 1], [identity(changed)[2], revisions()])
    changed = apply(json.loads(json.dumps(manifest).replace('"one"', '"two"')))
    check_equal("  a new template gets them", [True, 2], ['"divisor": "0"' in json.dumps(changed), revisions()])
    apply(manifest)
    check_equal("  and a rollback finds the first revision", 2, revisions())


check_responses()
check_policy()
check_earlier_workload("Deployment", "replicasets")
check_earlier_workload("StatefulSet", "controllerrevisions")
check_earlier_workload("DaemonSet", "controllerrevisions")
finish()
