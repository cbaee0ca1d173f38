"""Which writes of a custom resource are accepted, and what they store."""
from api_checks import check_equal, named
from boats import ANYTHING, NUMBER, TEXT, Boats, api, content, refused, struct, version


def identity():
    boats = Boats("identity").define(version("v1", ANYTHING))
    check_equal("an object needs a kind", 400, api.ask("POST", boats.url(), named("a")).status)
    check_equal("another kind is invalid", [422, "kind"], refused(boats.create("a", kind="Raft")))
    check_equal("an apply needs a name to create", 400, boats.apply("a", metadata={}).status)
    check_equal("  also a built-in object", 400, api.ask("PATCH", "/api/v1/namespaces/default/configmaps/nameless?fieldManager=applier",
                                                         {"apiVersion": "v1", "kind": "ConfigMap"}, media_type="application/apply-patch+yaml").status)
    boats.create("a")
    check_equal("  but not to update", 200, boats.apply("a", metadata={}).status)
    check_equal("a patch cannot change the kind", [422, "kind"], refused(boats.patch("a", kind="Raft")))
    check_equal("  nor can an apply", 400, boats.apply("a", kind="Raft").status)
    for patch in {"kind": "Secret"}, {"apiVersion": "example.com/v1"}:
        check_equal(f"  nor does a built-in object take {patch}", 422, api.ask("PATCH", "/api/v1/namespaces/default", patch).status)
        kept = api.ask("PATCH", "/api/v1/namespaces/default", patch, media_type="application/strategic-merge-patch+json").body
        check_equal("    which a strategic merge patch ignores", ["v1", "Namespace"], [kept["apiVersion"], kept["kind"]])
    check_equal("without the subresource, a status is a new generation", 2, boats.patch("a", status={"a": 1}).body["metadata"]["generation"])
    check_equal("a namespaced one is not created without a namespace", 404,
                Boats("scope").define(version("v1", ANYTHING), scope="Namespaced").create("a").status)


def nulls():
    part = {**struct(colour=TEXT), "required": ["colour"]}
    boats = Boats("nulls").define(version("v1", struct(sail={**part, "nullable": True}, hull=part, hold={"type": "object", "additionalProperties": False})))
    boats.apply("a", sail={"colour": "red"}, hull={"colour": "red"})
    check_equal("null cannot be applied to an object", [422, "hull"], refused(boats.apply("a", hull=None)))
    check_equal("  unless it is nullable", {"sail": None}, content(boats.apply("a", sail=None).body))
    check_equal("additionalProperties: false refuses a member", [422, "hold"], refused(boats.create("b", hold={"fish": 1})))


def embedded():
    def cargo(**metadata):
        return {"apiVersion": "v1", "kind": "Crate", "metadata": metadata}

    boats = Boats("embedded").define(version("v1", struct(cargo={**ANYTHING, "x-kubernetes-embedded-resource": True, "default": cargo(name="A", tons=1)})))
    boats.create("a")
    check_equal("a default loses its unknown metadata", cargo(name="A"), boats.stored("a")["cargo"])
    check_equal("embedded metadata is validated", [422, "cargo.metadata.labels", "cargo.metadata.name"],
                refused(boats.create("b", cargo=cargo(name="..", labels={"a": "b c"}))))
    check_equal("  and its unknown fields draw a warning", True, "cargo.metadata.tons" in str(boats.create("b", cargo=cargo(tons=1)).warnings))
    boats.plant("old", {"finalizers": ["example.com/hold"]}, cargo=cargo(labels={"a": "b c"}, annotations=1))
    check_equal("stored, it loses only what is malformed", cargo(labels={"a": "b c"}), boats.get("old")["cargo"])
    check_equal("  and must be corrected by an update", [422, "cargo.metadata.labels"], refused(boats.patch("old", metadata={"labels": {"a": "b"}})))
    if "skiff" in api.must("GET", "/version")["gitVersion"]:
        api.must("DELETE", boats.url("/old"))
        check_equal("  but does not block the deletion", 200, boats.patch("old", metadata={"finalizers": None}).status)


def ratcheting():
    crew = {"type": "array", "items": {**struct(name=TEXT, age=NUMBER), "required": ["name"]}, "maxItems": 1, "x-kubernetes-list-type": "map",
            "x-kubernetes-list-map-keys": ["name"], "x-kubernetes-validations": [{"rule": "size(self) < 2"}]}
    schema = struct(crew=crew, apiVersion={**TEXT, "pattern": "v1$"})
    boats = Boats("ratcheting").define(version("v1", schema), version("v2", schema))
    boats.plant("a", crew=[{"name": "x"}, {"name": "y"}])
    check_equal("an invalid list of type map may be reordered", 200, boats.patch("a", crew=[{"name": "y"}, {"name": "x"}]).status)
    check_equal("  but not changed", [422, "<nil>", "crew"], refused(boats.patch("a", crew=[{"name": "x", "age": 1}, {"name": "y"}])))
    check_equal("the apiVersion is always validated", [422, "apiVersion"], refused(boats.patch("a", "v2")))


def scale():
    def scaled(name, path):
        return version(name, ANYTHING, subresources={"scale": {"specReplicasPath": path, "statusReplicasPath": ".status.n"}})

    boats = Boats("scale").define(scaled("v1", ".spec.n"), scaled("v2", ".spec.count"))
    url = boats.url("/a/scale")
    check_equal("replicas must be a number", [422, ".spec.n"], refused(boats.create("a", spec={"n": "two"})))
    boats.apply("a", "v2", spec={"count": 1})
    check_equal("without replicas there is no Scale to get or patch", [500, 400], [api.ask("GET", url).status, boats.patch("a/scale").status])
    check_equal("a Scale needs no resourceVersion", 200,
                api.ask("PUT", url, named("a", apiVersion="autoscaling/v1", kind="Scale", spec={"replicas": 2})).status)
    check_equal("  takes the replicas from their owner in another version, and has no time", [({}, True), ({"f:n": {}}, False)],
                [(entry["fieldsV1"]["f:spec"], "time" in entry) for entry in boats.get("a")["metadata"]["managedFields"]])
    check_equal("  is not negative", [422, ".spec.n"], refused(boats.patch("a/scale", spec={"replicas": -1})))
    check_equal("  and takes no strategic merge patch", 415, api.ask("PATCH", url, {}, media_type="application/strategic-merge-patch+json").status)


SCENARIOS = identity, nulls, embedded, ratcheting, scale
