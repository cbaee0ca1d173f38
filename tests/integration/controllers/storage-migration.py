"""storage-migration.py API PKI STORE"""
import base64, json, sys
from api_checks import Api, check_becomes, check_equal, eventually, finish, named

api, store = Api(*sys.argv[1:3]), Api(sys.argv[3], sys.argv[2], "server")
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MIGRATIONS = "/apis/storagemigration.k8s.io/v1beta1/storageversionmigrations"


def versions(stored):
    return [{"name": v, "served": True, "storage": v == stored, "schema": {"openAPIV3Schema": {"type": "object"}}} for v in ("v1", "v2")]


def versions_in_store():
    key, end = (base64.b64encode(b"/registry/a.example" + x).decode() for x in (b"/", b"0"))
    return [json.loads(base64.b64decode(kv["value"]))["apiVersion"] for kv in store.must("POST", "/v3/kv/range", {"key": key, "range_end": end})["kvs"]]


def migrate(what, group, resource, end):
    api.must("POST", MIGRATIONS, named(resource, spec={"resource": {"group": group, "resource": resource}}))
    conditions = lambda: api.must("GET", f"{MIGRATIONS}/{resource}").get("status", {}).get("conditions", [])
    check_becomes(what, [end], lambda: [c["type"] for c in conditions() if c["status"] == "True"])


api.must("POST", DEFINITIONS, named("things.a.example", spec={
    "group": "a.example", "scope": "Namespaced", "names": {"plural": "things", "kind": "Thing"}, "versions": versions("v1")}))
for ns in ("default", "kube-system"):
    eventually(lambda: api.ask("POST", f"/apis/a.example/v1/namespaces/{ns}/things", named("x", apiVersion="a.example/v1", kind="Thing")).status == 201)
api.must("PATCH", f"{DEFINITIONS}/things.a.example", {"spec": {"versions": versions("v2"), "names": {"shortNames": ["th"]}}})
eventually(lambda: "'th'" in str(api.ask("GET", "/apis/a.example/v2").body))  # the change is served
check_equal("objects stay in the old version", ["a.example/v1"] * 2, versions_in_store())
migrate("a migration succeeds", "a.example", "things", "Succeeded")
check_equal("they are in the new one", ["a.example/v2"] * 2, versions_in_store())
check_equal("and the definition says so", ["v2"], api.must("GET", f"{DEFINITIONS}/things.a.example")["status"]["storedVersions"])
migrate("a built-in resource is migrated", "", "namespaces", "Succeeded")
migrate("one without objects cannot be", "authentication.k8s.io", "tokenreviews", "Failed")
check_equal("the resource must be named", 422, api.ask("POST", MIGRATIONS, named("none", spec={})).status)
check_equal("and cannot be changed", 422, api.ask("PATCH", f"{MIGRATIONS}/things", {"spec": {"resource": {"resource": "x"}}}).status)
finish()
