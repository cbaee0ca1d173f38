"""The conditions of a definition, and what discovery says of it."""
import json
from api_checks import check_becomes, check_equal, eventually
from boats import ANYTHING, DEFINITIONS, PREFIX, TEXT, Boats, api, content, refused, store, struct, version


def discovery():
    both = {"status": {}, "scale": {"specReplicasPath": ".spec.n", "statusReplicasPath": ".status.n"}}
    boats = Boats("discovery").define(version("v1", ANYTHING, deprecated=True, subresources=both), version("v2", ANYTHING), version("v3", ANYTHING),
                                      version("v4", ANYTHING, deprecated=True), version("v5", ANYTHING, served=False))
    for at, advice in ("v1", f"; use {boats.group}/v3 Boat"), ("v4", ""):
        check_equal(f"the warning for the deprecated {at}", [f'299 - "{boats.group}/{at} Boat is deprecated{advice}"'], api.ask("GET", boats.url("", at)).warnings)
    broken = Boats("refused").manifest(version("v1", ANYTHING, deprecated=True, deprecationWarning="a\nb"))
    check_equal("a warning is one line", [422, "spec.versions[0].deprecationWarning"], refused(api.ask("POST", DEFINITIONS, broken)))
    url = f"/apis/{boats.group}/v1"
    check_becomes("the order of subresources", ["boats", "boats/status", "boats/scale"], lambda: [r["name"] for r in api.ask("GET", url).body.get("resources", [])])
    for path, kind in (url, "APIResourceList"), (boats.url("?watch=true"), "Status"):
        check_equal(f"{kind} in YAML", True, f"\nkind: {kind}\n" in api.ask("GET", path, accept="application/yaml").body.get("message", ""))
    check_equal("the storageVersionHash of pods", ["xPOwRZ+Yhw8="], [r["storageVersionHash"] for r in api.must("GET", "/api/v1")["resources"] if r["name"] == "pods"])


def openapi():
    cargo = {**struct(tons=TEXT), "x-kubernetes-embedded-resource": True}
    schema = struct(cargo=cargo, sail={**TEXT, "nullable": True, "default": "red"}, size={"x-kubernetes-int-or-string": True})
    boats = Boats("openapi").define(version("v1", {**schema, "required": ["sail"]}))
    name = "com.example.openapi.v1.Boat"
    v2 = eventually(lambda: api.must("GET", "/openapi/v2")["definitions"].get(name))
    v3 = eventually(lambda: api.ask("GET", f"/openapi/v3/apis/{boats.group}/v1").body.get("components"))["schemas"][name]
    check_equal("OpenAPI v2 requires no nullable field, and has no defaults", [None, {}], [v2.get("required"), v2["properties"]["sail"]])
    check_equal("OpenAPI v3 spells out int-or-string", [{"type": "integer"}, TEXT], v3["properties"]["size"].get("anyOf"))
    check_equal("both complete an embedded resource", [(["apiVersion", "kind", "metadata", "tons"], ["kind", "apiVersion"])] * 2,
                [(sorted(s["properties"]["cargo"]["properties"]), s["properties"]["cargo"].get("required")) for s in (v2, v3)])


def termination():
    boats = Boats("termination").define(version("v1", ANYTHING))
    boats.create("a", metadata={"name": "a", "finalizers": ["example.com/hold"]})
    marked = api.must("DELETE", boats.definition + "?propagationPolicy=Foreground")["metadata"]
    check_equal("a definition that is deleted in the foreground waits for no garbage collector",
                ["customresourcecleanup.apiextensions.k8s.io"], marked["finalizers"])
    check_becomes("  and its objects get a new generation when they are marked", 2, lambda: boats.get("a")["metadata"]["generation"])
    check_becomes("a terminating definition lists no verbs that write", [["delete", "deletecollection", "get", "list", "watch"]],
                  lambda: [r["verbs"] for r in api.ask("GET", f"/apis/{boats.group}/v1").body.get("resources", [])])
    for write in boats.create, boats.apply:
        answer = write("b")
        check_equal(f"  and refuses to {write.__name__} a new object", [403, True], [answer.status, "is terminating" in answer.body.get("message", "")])
    check_equal("  but lets a finalizer be removed", 200, boats.patch("a", metadata={"finalizers": None}).status)


def ca_bundle():
    webhook = {"conversionReviewVersions": ["v1"], "clientConfig": {"url": "https://127.0.0.1:1/", "caBundle": "bm90aGluZw=="}}
    boats = Boats("bundle")
    api.must("POST", DEFINITIONS, boats.manifest(version("v1", ANYTHING), conversion={"strategy": "Webhook", "webhook": webhook}))

    def state():
        return [boats.condition("Established"), api.ask("GET", f"/apis/{boats.group}/v1").status]

    check_becomes("an invalid CA bundle keeps a definition out of discovery", ["False InvalidCABundle", 404], state)
    api.must("PATCH", boats.definition, {"spec": {"conversion": {"webhook": {"clientConfig": {"caBundle": None}}}}})
    check_becomes("  until it is replaced", ["True InitialNamesAccepted", 200], state)


def from_v1beta1():
    boats = Boats("beta")
    old = boats.manifest({"name": "v1", "served": True, "storage": True}, validation={"openAPIV3Schema": struct(sail={})})
    old["metadata"].update(uid="beta", generation=1)
    old.update(apiVersion="apiextensions.k8s.io/v1beta1", kind="CustomResourceDefinition")
    store.put(f"{PREFIX}/apiextensions.k8s.io/customresourcedefinitions/boats.{boats.group}", json.dumps(old))
    check_becomes("a definition from v1beta1 is reported", "True Violations", lambda: boats.condition("NonStructuralSchema"))
    boats.served().apply("a", motor="diesel", sail=None)
    check_equal("  and its objects are not pruned", {"motor": "diesel", "sail": None}, content(boats.get("a")))
    api.must("PATCH", boats.definition, {"spec": {"preserveUnknownFields": False, "versions": [version("v1", struct(sail=TEXT))]}})
    check_becomes("  until it is corrected", [None, {}], lambda: [boats.condition("NonStructuralSchema"), content(boats.get("a"))])


def metadata_defaults():
    def embedded(**properties):
        return struct(cargo={**struct(**properties), "x-kubernetes-embedded-resource": True})

    cargo = "[cargo].properties[metadata]"
    for schema, path in (
        (struct(metadata=struct(name={**TEXT, "default": "a"})), "[metadata].properties[name].default"),
        (embedded(metadata=struct(name={**TEXT, "default": ".."})), cargo + ".properties[name].default"),
        (embedded(metadata={"type": "object", "default": {"labels": 1}}), cargo + ".default"),
        (embedded(kind={**TEXT, "default": "a b"}), "[cargo].properties[kind].default"),
        (embedded(metadata=struct(labels={"type": "object", "additionalProperties": {**TEXT, "default": "a"}})),
         cargo + ".properties[labels].additionalProperties.default"),
    ):
        check_equal(f"an unusable default at {path}", [422, "spec.validation.openAPIV3Schema.properties" + path],
                    refused(api.ask("POST", DEFINITIONS + "?dryRun=All", Boats("refused").manifest(version("v1", schema)))))


SCENARIOS = discovery, openapi, termination, ca_bundle, from_v1beta1, metadata_defaults
