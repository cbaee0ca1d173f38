"""documents.py OURS THEIRS PKI: compares two servers' discovery and OpenAPI documents.

Left out are descriptions, the servers' addresses and builds, and the order of sets. References to shared parameters are resolved,
since their names are hashes of their descriptions."""
import collections
import json
import sys
from collections.abc import Iterator
from typing import Any

from api_checks import Api, check, eventually, finish

AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
IGNORED = {"description", "serverAddress", "serverRelativeURL", "gitVersion", "gitCommit", "gitTreeState", "buildDate", "goVersion", "compiler"}
SETS = {"required", "verbs", "consumes", "produces", "x-kubernetes-group-version-kind"}
# Kubernetes 1.34 stores these in a beta version, and Skiff as v1.
STORED_AS_BETA = {"customresourcedefinitions", "deviceclasses", "resourceclaims", "resourceclaimtemplates", "resourceslices", "volumeattributesclasses"}
REPLICAS = {"type": "object", "properties": {"replicas": {"type": "integer", "default": 1}}}
DEFINITION = {"metadata": {"name": "widgets.example.com"}, "spec": {
    "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
    "versions": [{"name": "v1", "served": True, "storage": True,
                  "subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}},
                  "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": REPLICAS, "status": REPLICAS}}}}]}}


def normalized(value: Any, document: Any, key: str = "") -> Any:
    if isinstance(value, dict) and value.keys() == {"$ref"} and "components" in document:
        value = {"allOf": [value["$ref"]]}  # the form that it has beside a description
    if key == "allOf" and isinstance(value, list):
        return [item.get("$ref", item) if isinstance(item, dict) else item for item in value]
    if isinstance(value, dict):
        return {k: normalized(v, document, k) for k, v in value.items() if not (k in IGNORED and isinstance(v, str))}
    if not isinstance(value, list):
        return value
    if key == "parameters":
        value = [document["parameters"][p["$ref"].split("/")[-1]] if "$ref" in p else p for p in value]
        return {f"{p['in']} {p['name']}": normalized(p, document) for p in value}
    items = [normalized(item, document) for item in value]
    return sorted(items, key=lambda item: json.dumps(item, sort_keys=True)) if key in SETS else items


def fetch(server: Api, path: str, accept: str) -> Any:
    document = server.ask("GET", path, accept=accept).body
    result = normalized(document, document)
    result.pop("parameters", None)
    for resource in result.get("resources", []):
        if resource["name"] in STORED_AS_BETA:
            del resource["storageVersionHash"]
    if path.startswith("/openapi/v3/apis/example.com"):  # Kubernetes builds it apart, with another title and other common types
        return result["paths"] | {name: schema for name, schema in result["components"]["schemas"].items() if "example" in name}
    return result


def differences(ours: Any, theirs: Any, path: str = "") -> Iterator[str]:
    if isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        ours, theirs = dict(enumerate(ours)), dict(enumerate(theirs))
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for key in collections.ChainMap(ours, theirs):
            yield from differences(ours.get(key, "(absent)"), theirs.get(key, "(absent)"), f"{path} {key}")
    elif ours != theirs:
        yield f"{path}: ours {json.dumps(ours)[:200]}, theirs {json.dumps(theirs)[:400]}"


def main() -> None:
    ours, theirs = (Api(url, sys.argv[3]) for url in sys.argv[1:3])
    for server in ours, theirs:
        server.ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", DEFINITION)
        eventually(lambda: "com.example.v1.Widget" in server.must("GET", "/openapi/v2")["definitions"]
                   and "apis/example.com/v1" in server.must("GET", "/openapi/v3")["paths"])
    paths = list(theirs.must("GET", "/openapi/v3")["paths"])
    requests = [(f"/{path}", "application/json") for path in paths if path.startswith(("api", "version"))]
    requests += [("/api", AGGREGATED), ("/apis", AGGREGATED)]
    requests += [(f"/openapi/{path}", "application/json") for path in ["v2", "v3", *(f"v3/{path}" for path in paths)]]
    for path, accept in requests:
        found = list(differences(fetch(ours, path, accept), fetch(theirs, path, accept)))
        check(path + " (aggregated)" * (accept == AGGREGATED), not found, "\n       ".join(found), quiet=True)
    finish()


if __name__ == "__main__":
    main()
