"""storage-migration.py API PKI STORE"""
import base64, json, sys
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named

api, store = Api(*sys.argv[1:3]), Api(sys.argv[3], sys.argv[2], "server")
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MIGRATIONS = "/apis/storagemigration.k8s.io/v1/storageversionmigrations"


def versions(stored):
    return [{"name": v, "served": True, "storage": v == stored, "schema": {"openAPIV3Schema": {"type": "object"}}} for v in ("v1", "v2")]


def versions_in_store():
    key, end = (base64.b64encode(b"/registry/a.example" + x).decode() for x in (b"/", b"0"))
    return [json.loads(base64.b64decode(kv["value"]))["apiVersion"] for kv in store.must("POST", "/v3/kv/range", {"key": key, "range_end": end})["kvs"]]


def definition_reasons():
    return [c["reason"] for c in api.must("GET", f"{DEFINITIONS}/things.a.example")["status"]["conditions"] if c["type"] == "StorageMigrating"]


def begin(group, resource):
    return api.must("POST", MIGRATIONS, named(resource, spec={"resource": {"group": group, "resource": resource}}))


def condition(kind, status="True"):
    return {"type": kind, "status": status, "reason": "Test", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}


def migrate(what, group, resource, end):
    begin(group, resource)
    conditions = lambda: api.must("GET", f"{MIGRATIONS}/{resource}").get("status", {}).get("conditions", [])
    check_becomes(what, [end], lambda: [c["type"] for c in conditions() if c["status"] == "True"])


api.must("POST", DEFINITIONS, named("things.a.example", spec={
    "group": "a.example", "scope": "Namespaced", "names": {"plural": "things", "kind": "Thing"}, "versions": versions("v1")}))
for ns in ("default", "kube-system"):
    eventually(lambda: api.ask("POST", f"/apis/a.example/v1/namespaces/{ns}/things", named("x", apiVersion="a.example/v1", kind="Thing")).status == 201)
api.must("PATCH", f"{DEFINITIONS}/things.a.example", {"spec": {"versions": versions("v2"), "names": {"shortNames": ["th"]}}})
eventually(lambda: "'th'" in str(api.ask("GET", "/apis/a.example/v2").body))  # the change is served
check_equal("objects stay in the old version", ["a.example/v1"] * 2, versions_in_store())
begin("a.example", "things")
check_becomes("a definition shows its migration", True, lambda: bool(definition_reasons()))
api.must("DELETE", f"{MIGRATIONS}/things")
check_becomes("but not one that was deleted", False, lambda: "MigrationRunning" in definition_reasons())
migrate("a migration succeeds", "a.example", "things", "Succeeded")
check_equal("they are in the new one", ["a.example/v2"] * 2, versions_in_store())
check_equal("and the definition says so", ["v2"], api.must("GET", f"{DEFINITIONS}/things.a.example")["status"]["storedVersions"])
check_equal("also in its condition", ["MigrationSucceeded"], definition_reasons())
migrate("a built-in resource is migrated", "", "namespaces", "Succeeded")
migrate("one without objects cannot be", "authentication.k8s.io", "tokenreviews", "Failed")
check_equal("the resource must be named", 422, api.ask("POST", MIGRATIONS, named("none", spec={})).status)
check_equal("and cannot be changed", 422, api.ask("PATCH", f"{MIGRATIONS}/things", {"spec": {"resource": {"resource": "x"}}}).status)
for name, status, refusal in [
    ("things", {"resourceVersion": "1"}, "field is immutable"),
    ("things", {"resourceVersion": "01"}, "not well formed"),
    ("things", {"conditions": None}, "Success condition cannot be set to false"),
    ("things", {"conditions": [condition("Succeeded"), condition("Failed")]}, "Both success and failed"),
    ("things", {"conditions": [condition("Succeeded"), condition("Other", "Maybe")]}, "Unsupported value"),
    ("tokenreviews", {"conditions": [condition("Failed", "False")]}, "Failed condition cannot be set to false"),
]:
    answer = api.ask("PATCH", f"{MIGRATIONS}/{name}/status", {"status": status})
    check(f"a status is refused: {refusal}", refusal in answer.body.get("message", ""), answer.body)

begin("b.example", "later")
api.ask("PATCH", f"{MIGRATIONS}/later/status", {"status": {"conditions": [condition("Own")]}}, media_type="application/strategic-merge-patch+json")
api.must("POST", DEFINITIONS, named("later.b.example", spec={
    "group": "b.example", "scope": "Cluster", "names": {"plural": "later", "kind": "Late"}, "versions": versions("v1")}))
check_becomes("a migration waits for its resource, keeps others' conditions, and shows in v1beta1", {"Own", "Running", "Succeeded"},
              lambda: {c["type"] for c in api.must("GET", MIGRATIONS.replace("/v1/", "/v1beta1/") + "/later")["status"]["conditions"]})
finish()
