"""Two custom resources with the versions v1 and v2. A Gadget looks the same in both. A Widget's conversion webhook, which runs in this
process, renames fields."""
import http_server

GROUP = "example.com"
V2_NAMES = {"size": "replicas", "color": "colour", "parts": "components"}


def converted(widget, version):
    names = V2_NAMES if version.endswith("v2") else {new: old for old, new in V2_NAMES.items()}
    spec = {"spec": {names.get(key, key): value for key, value in widget["spec"].items()}} if widget.get("spec") else {}
    return {**widget, **spec, "apiVersion": version}


def start_webhook(pki, convert=converted):
    """Its clientConfig."""
    return http_server.start_webhook(pki, lambda request: {
        "result": {"status": "Success"}, "convertedObjects": [convert(o, request["desiredAPIVersion"]) for o in request["objects"]]})


def version(name, names):
    text, number = {"type": "string"}, {"type": "integer"}
    parts = {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
             "items": {"type": "object", "required": ["name"], "properties": {"name": text, "count": number}}}
    spec = {"size": number, "color": text, "enabled": {"type": "boolean"}, "parts": parts}
    properties = {"spec": {"type": "object", "properties": {names.get(key, key): value for key, value in spec.items()}},
                  "status": {"type": "object", "properties": {"phase": text, "replicas": number}}}
    return {"name": name, "served": True, "storage": name == "v1", "subresources": {"status": {}},
            "schema": {"openAPIV3Schema": {"type": "object", "properties": properties}}}


def definitions(pki):
    webhook = {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": start_webhook(pki)}}
    for kind, names, conversion in (("Gadget", {}, {"strategy": "None"}), ("Widget", V2_NAMES, webhook)):
        plural = kind.lower() + "s"
        yield {"metadata": {"name": f"{plural}.{GROUP}"},
               "spec": {"group": GROUP, "scope": "Namespaced", "names": {"plural": plural, "kind": kind}, "conversion": conversion,
                        "versions": [version("v1", {}), version("v2", names)]}}
