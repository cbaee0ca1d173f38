"""Defines custom resources for the checks of main.py. Each has a group of its own."""
import json, sys
from api_checks import Api, eventually, named
from raw_store import Store

api, store, PREFIX = Api(sys.argv[1], sys.argv[3]), Store(sys.argv[2], sys.argv[3]), sys.argv[4]
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
TEXT, NUMBER = {"type": "string"}, {"type": "integer"}
ANYTHING = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}


def struct(**properties):
    return {"type": "object", "properties": properties}


def version(name, schema, **more):
    return {"name": name, "served": True, "storage": name == "v1", "schema": {"openAPIV3Schema": schema}, **more}


def content(boat):
    return {key: value for key, value in boat.items() if key not in ("apiVersion", "kind", "metadata")}


def refused(answer):
    """The status, and the fields that are named as causes."""
    return [answer.status, *sorted(cause.get("field", "") for cause in answer.body.get("details", {}).get("causes", []))]


class Boats:
    def __init__(self, name):
        self.group = name + ".example.com"
        self.definition = f"{DEFINITIONS}/boats.{self.group}"

    def manifest(self, *versions, **spec):
        return named("boats." + self.group,
                     spec={"group": self.group, "scope": "Cluster", "names": {"kind": "Boat", "plural": "boats"}, "versions": versions, **spec})

    def define(self, *versions, **spec):
        api.must("POST", DEFINITIONS, self.manifest(*versions, **spec))
        return self.served()

    def served(self):
        assert eventually(lambda: api.ask("GET", self.url()).status == 200)
        return self

    def redefine(self, first, *others):
        """Waits until the new versions are in effect, which a warning shows."""
        mark = f"after generation {api.must('GET', self.definition)['metadata']['generation']}"
        api.must("PATCH", self.definition, {"spec": {"versions": [{**first, "deprecated": True, "deprecationWarning": mark}, *others]}})
        assert eventually(lambda: mark in str(api.ask("GET", self.url("", first["name"])).warnings))

    def condition(self, kind):
        conditions = api.must("GET", self.definition)["status"].get("conditions") or []
        return next((f"{c['status']} {c['reason']}" for c in conditions if c["type"] == kind), None)

    def url(self, rest="", at="v1"):
        return f"/apis/{self.group}/{at}/boats{rest}"

    def boat(self, name, at="v1", **members):
        return {"apiVersion": f"{self.group}/{at}", "kind": "Boat", **named(name, **members)}

    def create(self, name, at="v1", query="", **members):
        return api.ask("POST", self.url(query, at), self.boat(name, at, **members))

    def apply(self, name, at="v1", **members):
        return api.ask("PATCH", self.url(f"/{name}?fieldManager=applier", at), self.boat(name, at, **members),
                       media_type="application/apply-patch+yaml")

    def get(self, name, at="v1"):
        return api.must("GET", self.url("/" + name, at))

    def patch(self, name, at="v1", **members):
        return api.ask("PATCH", self.url("/" + name, at), members)

    def stored(self, name):
        return json.loads(store.get(f"{PREFIX}/{self.group}/boats/{name}"))

    def plant(self, name, metadata=None, **members):
        """Writes an object into the store, past the apiserver."""
        metadata = {"name": name, "uid": name, "creationTimestamp": "2020-01-01T00:00:00Z", **(metadata or {})}
        store.put(f"{PREFIX}/{self.group}/boats/{name}", json.dumps(self.boat(name, metadata=metadata, **members)))
