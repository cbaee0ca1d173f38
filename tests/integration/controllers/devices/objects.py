"""The objects and checks that the tests of DRA share. Importing it connects to the API (arguments: API PKI) and creates two nodes."""
import sys
from api_checks import Api, check_becomes, eventually, named

api = Api(*sys.argv[1:3])
GROUP = "/apis/resource.k8s.io/v1"
CLAIMS = f"{GROUP}/namespaces/default/resourceclaims"
PODS = "/api/v1/namespaces/default/pods"
RULES = f"{GROUP}/devicetaintrules"
FULL = "cannot allocate all claims"


def selecting(expression):
    return [{"cel": {"expression": expression}}]


def device(name, numa=0, **more):
    return {"name": name, "attributes": {"numa": {"int": numa}}, **more}


def offer(driver, node, devices, slices=1, generation=1, **spec):
    config = [{"opaque": {"driver": driver, "parameters": {"from": "class"}}}]
    api.ask("POST", f"{GROUP}/deviceclasses", named(driver, spec={"selectors": selecting(f"device.driver == '{driver}'"), "config": config}))
    pool = {"name": node or "network", "generation": generation, "resourceSliceCount": slices}
    spec = {"driver": driver, "nodeName": node, "pool": pool, "devices": devices, **spec}
    api.must("POST", f"{GROUP}/resourceslices", {"metadata": {"generateName": "s-"}, "spec": spec})


def exactly(driver, name="r", **more):
    return {"name": name, "exactly": {"deviceClassName": driver, **more}}


def claim(name, *requests, **more):
    return api.ask("POST", CLAIMS, named(name, spec={"devices": {"requests": requests, **more}}))


def pod(name, source=None, node=None):
    api.must("POST", PODS, named(name, spec={"containers": [{"name": "c", "image": "x"}], "nodeSelector": node and {"name": node},
                                             "resourceClaims": [{"name": "c", **(source or {"resourceClaimName": name})}]}))


def claiming_pod(name, *requests, **more):
    claim(name, *requests, **more)
    pod(name)
    return name


def container(name, limits, **more):
    return {"name": name, "image": "x", "resources": {"limits": limits}, **more}


def requesting_pod(name, limits, **spec):
    api.must("POST", PODS, named(name, spec={"containers": [container("c", limits)], **spec}))
    return name


def rule(name, effect, selector):
    return api.ask("POST", RULES, named(name, spec={"deviceSelector": selector, "taint": {"key": "broken", "effect": effect}}))


def is_evicted(name):
    return "deletionTimestamp" in api.must("GET", f"{PODS}/{name}")["metadata"]


def grant(user, verb, resource, names=None):
    rbac = "/apis/rbac.authorization.k8s.io/v1"
    rules = [{"apiGroups": ["resource.k8s.io"], "resources": [resource], "verbs": [verb], "resourceNames": names}]
    role = api.must("POST", f"{rbac}/clusterroles", {"metadata": {"generateName": "r-"}, "rules": rules})["metadata"]["name"]
    api.must("POST", f"{rbac}/clusterrolebindings", named(role, roleRef={"kind": "ClusterRole", "name": role}, subjects=[{"kind": "User", "name": user}]))


def status(name):
    return api.must("GET", f"{CLAIMS}/{name}").get("status", {})


def devices_of(name):
    return [r["device"] for r in status(name).get("allocation", {}).get("devices", {}).get("results", [])]


def node_of(name):
    return api.must("GET", f"{PODS}/{name}")["spec"].get("nodeName")


def gets(what, name, node, *devices):
    check_becomes(what, (node, list(devices)), lambda: (node_of(name), devices_of(name)))


def waits(what, name, why=FULL):
    def told():
        conditions = str(api.must("GET", f"{PODS}/{name}")["status"].get("conditions"))
        return why if why in conditions else conditions
    check_becomes(what, why, told)


def end(name):
    api.must("DELETE", f"{PODS}/{name}?gracePeriodSeconds=0")


def refusal(answer):
    return "; ".join(c["message"] for c in answer.body.get("details", {}).get("causes", []))


for n in ("n1", "n2"):
    room = {"cpu": "8", "memory": "8Gi", "pods": "110"}
    api.ask("POST", "/api/v1/nodes", named(n, {"name": n}, status={"capacity": room, "allocatable": room}))
eventually(lambda: api.ask("GET", "/api/v1/namespaces/default").status == 200)
