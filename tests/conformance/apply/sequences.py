"""Seeded sequences of writes by several managers. Each sequence picks a few fields of a manifest and a few values for each of them, so
that the managers keep meeting in the same fields."""
import json, random
from changes import SET_BY_SERVER, changed
from replay import STATUS_BY_SERVER

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
ABSENT = object()
ZERO = {"boolean": False, "integer": 0, "number": 0, "string": "", "array": [], "object": {}}
OWNERS = [{"apiVersion": "v1", "kind": "Pod", "name": name, "uid": name} for name in "pq"]
METADATA = {"labels": [{"one": "a"}, {"one": "b", "two": ""}, {"two": None}], "annotations": [{"one": "a"}, {"one": "", "two": "b"}],
            "finalizers": [["a.io/a"], ["a.io/b", "a.io/a"]], "ownerReferences": [OWNERS[:1], OWNERS[::-1]], "generateName": ["a-", "b-"]}


def with_value(holder, path, value):
    """A copy with the value at path. A path through a parent that another change has removed is left alone."""
    if not path:
        return value
    present = isinstance(holder, dict) and path[0] in holder or isinstance(holder, list) and path[0] in range(len(holder))
    if not present and (len(path) > 1 or not isinstance(holder, dict)):
        return holder
    if value is ABSENT and len(path) == 1:
        return changed(holder, path, None)
    copy = holder.copy()
    copy[path[0]] = with_value(holder[path[0]] if present else None, path[1:], value)
    return copy


def without_nulls(value):
    if isinstance(value, dict):
        return {k: without_nulls(v) for k, v in value.items() if v is not None}
    return [without_nulls(v) for v in value] if isinstance(value, list) else value


def without_empty(value, schema, changes):
    """In an update, Kubernetes tells Go's empty lists and maps from its nil ones although it stores them alike. The writer then becomes
    the owner of a value that it has not changed. Skiff does not imitate that."""
    schema = changes.resolved(schema)[1]
    if value in ([], {}) and "properties" not in schema:
        return None
    if isinstance(value, dict):
        return {k: without_empty(v, schema.get("properties", {}).get(k) or schema.get("additionalProperties") or {}, changes) for k, v in value.items()}
    return [without_empty(v, schema.get("items", {}), changes) for v in value] if isinstance(value, list) else value


class Variants:
    """The configurations that one sequence makes of a manifest."""

    def __init__(self, changes, manifest, schema, r):
        self.changes, self.manifest, self.schema, self.r = changes, manifest, schema, r
        stated, unstated = [], []
        for path, value, name, own in changes.places(manifest, schema):
            if path[:1] in (("apiVersion",), ("kind",), ("metadata",)):
                continue
            if path:
                stated.append((path, self.other_values(value, name, own)))
            for key, field in own.get("properties", {}).items() if isinstance(value, dict) else ():
                if key not in value and key not in SET_BY_SERVER:
                    unstated.append((path + (key,), self.new_values(name, key, field)))
        metadata = [(("metadata", key), values + [type(values[0])(), None, ABSENT]) for key, values in METADATA.items()]
        self.fields = [field for pool, n in ((stated, 2), (unstated, 3), (metadata, 1)) for field in r.sample(pool, min(n, len(pool)))]

    def new_values(self, owner, key, field):
        name, schema = self.changes.resolved(field)
        valid = self.changes.examples[owner, key][:2] or schema.get("enum", [])[:2] or self.changes.values_for(field)[:1]
        valid = {"integer": [1, 2], "boolean": [True]}.get(schema.get("type"), valid)
        zero = [] if name.endswith(("Time", "Quantity")) else [ZERO[schema.get("type", "object")]] * 2
        return valid + zero + [None, ABSENT]

    def other_values(self, value, name, schema):
        if isinstance(value, bool):
            others = [not value]
        elif isinstance(value, int):
            others = [0, value + 1]
        elif name.endswith("Quantity"):
            others = ["0", "2000m", 2]
        elif name.endswith("Time") or schema.get("format") == "byte":
            others = self.changes.values_for({"$ref": name} if name else schema)
        elif isinstance(value, str):
            others = [""] + (schema.get("enum", [])[:3] or ["other"])
        elif isinstance(value, list) and value:
            key = schema.get("x-kubernetes-list-map-keys", ["name"])[0]
            item = value[0]
            if isinstance(item, dict) and key in item:
                item = {**item, key: item[key] + (1 if isinstance(item[key], int) else "b")}
            others = [[], value + [item], [item] + value[::-1], [item]]
        else:
            others = [{}] + [{**value, "other": v} for v in list(dict(value).values())[:1] if "additionalProperties" in schema]
        return [value, None, ABSENT] + others

    def whole(self):
        config = self.manifest
        for path, values in self.fields:
            if self.r.random() < 0.5:
                config = with_value(config, path, self.r.choice(values))
        return config

    def partial(self):
        """Some of the chosen fields, and the keys of the list items that lead to them."""
        paths = [("apiVersion",), ("kind",), ("metadata", "name")] + [path for path, _ in self.fields if self.r.random() < 0.6]
        return self.project(self.whole(), self.schema, paths)

    def project(self, value, schema, paths):
        schema = self.changes.resolved(schema)[1]
        below = lambda key: [path[1:] for path in paths if path[0] == key]
        keys = [(key,) for key in schema.get("x-kubernetes-list-map-keys", [])]
        if () not in paths and isinstance(value, dict) and schema.get("x-kubernetes-map-type") != "atomic":
            return {k: self.project(v, schema.get("properties", {}).get(k, {}), below(k)) for k, v in value.items() if below(k)}
        if () not in paths and isinstance(value, list) and keys:
            return [self.project(item, schema["items"], below(i) + keys) for i, item in enumerate(value) if below(i)]
        return value

    def client_side_patch(self, last, config, schema):
        """As kubectl's: the new configuration, and deletions for what only the last one has."""
        schema = self.changes.resolved(schema)[1]
        key = schema.get("x-kubernetes-patch-merge-key")
        if isinstance(last, dict) and isinstance(config, dict):
            properties = schema.get("properties", {})
            return {**dict.fromkeys(last), **{k: self.client_side_patch(last.get(k), v, properties.get(k, {})) for k, v in config.items()}}
        if key and isinstance(last, list) and isinstance(config, list) and all(isinstance(i, dict) and key in i for i in last + config):
            earlier = {item[key]: item for item in last}
            items = [self.client_side_patch(earlier.pop(item[key], None), item, schema["items"]) for item in config]
            return items + [{"$patch": "delete", key: name} for name in earlier]
        return config


class Sequence:
    """manifests: one object in each of its versions. locate: gives a manifest's URL and the names of its subresources."""

    def __init__(self, changes, manifests, locate, seed):
        self.r = random.Random(seed)
        self.custom = manifests[0]["apiVersion"].startswith("example.com")
        self.versions = [Variants(changes, m, {} if self.custom else changes.schema_of(m), self.r) for m in manifests]
        self.locate = locate
        self.last_applied = {}

    def annotated(self, config):
        annotations = {**(config["metadata"].get("annotations") or {}), LAST_APPLIED: json.dumps(config)}
        return with_value(config, ("metadata", "annotations"), annotations)

    def accepted(self, step):
        if step["manager"] == "kubectl-client-side-apply":
            self.last_applied = json.loads(step["body"]["metadata"]["annotations"][LAST_APPLIED])

    def step(self, verb, manager, url, body, variants):
        if verb != "apply":
            body = without_empty(body, variants.schema, variants.changes)
        # Kubernetes 1.34 lets a write own parts of these kinds that it cannot change.
        overreaches = self.custom or body["kind"] == "ServiceCIDR"
        if url.endswith("/status") and overreaches:
            body = {**with_value(body, ("spec",), ABSENT), "metadata": {"name": body["metadata"]["name"]}}
        elif overreaches:
            body = with_value(body, ("status",), ABSENT)
        return {"verb": verb, "manager": manager, "url": url, "body": body, "force": verb == "apply" and self.r.random() < 0.5}

    def first_step(self):
        variants = self.r.choice(self.versions)
        verb, manager = self.r.choice([("create", "creator"), ("create", "kubectl-client-side-apply"), ("apply", "a"), ("apply", "a")])
        body = self.annotated(variants.whole()) if "kubectl" in manager else variants.whole()
        return self.step(verb, manager, self.locate(variants.manifest)[0], body, variants)

    def next_step(self):
        r, variants = self.r, self.r.choice(self.versions)
        url, subresources = self.locate(variants.manifest)
        patches = ["merge", "put"] + ([] if self.custom else ["strategic"])
        verb = r.choice(["apply"] * 5 + patches + ([] if self.custom else ["client-side"]))
        manager = r.choice(["a", "a", "b", "kubectl"] if verb == "apply" else ["a", "editor"])
        body = variants.whole() if r.random() < (0.6 if verb == "apply" else 0.2) else variants.partial()
        if verb == "client-side":
            patch = variants.client_side_patch(self.last_applied, self.annotated(without_nulls(variants.whole())), variants.schema)
            verb, manager, body = "strategic", "kubectl-client-side-apply", patch
        elif "scale" in subresources and r.random() < 0.15:
            url += "/scale"
            body = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": body["metadata"]["name"]}, "spec": {"replicas": r.randrange(3)}}
        elif "status" in subresources and body["kind"] not in STATUS_BY_SERVER and r.random() < (0.5 if "status" in variants.manifest else 0.1):
            url += "/status"
        return self.step(verb, manager, url, body, variants)
