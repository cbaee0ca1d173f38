"""The changes of a manifest: each value it has is made wrong in several ways, and each field of its schema that it lacks is added."""
import collections, json, re
import schema_files

TEXTS = ["", "other", "a.b", "Upper", "/a/../b c", "x" * 64, "x" * 300, " a"]
FIXED = {("apiVersion",), ("kind",), ("metadata",)}
# A value that a later version has added is found only by trying it.
LISTED = {(f"{t.package}.{t.name}", f.name): [v.partition("@")[0] for key in ("enum", "values", "published") for v in f.attributes.get(key, "").split(",") if v]
          for t in schema_files.read_types().values() for f in t.fields if f.type == "string"}
SET_BY_SERVER = {"uid", "resourceVersion", "selfLink", "managedFields", "creationTimestamp", "deletionTimestamp", "namespace"}


def changed(holder, path, value):
    """A copy with another value at path; None takes it away."""
    copy = holder.copy()
    if len(path) > 1:
        copy[path[0]] = changed(holder[path[0]], path[1:], value)
    elif value is not None:
        copy[path[0]] = value
    elif isinstance(copy, list) or path[0] in copy:
        del copy[path[0]]
    return copy


def merged(target, patch):
    """RFC 7386, where a number as key names an item of a list."""
    if not isinstance(patch, dict):
        return patch
    result = target.copy() if isinstance(target, (dict, list)) else {}
    for key, value in patch.items():
        before = result[key] if isinstance(result, list) else result.get(key)
        result = changed(result, (key,), merged(before, value))
    return result


class Changes:
    def __init__(self, definitions, manifests):
        self.definitions = definitions
        self.examples = collections.defaultdict(list)  # by type and field: what the manifests have there
        for manifest in manifests:
            for _, value, name, _ in self.places(manifest, self.schema_of(manifest)):
                for key in value if name and isinstance(value, dict) else ():
                    if value[key] not in self.examples[name, key]:
                        self.examples[name, key].append(value[key])

    def schema_of(self, manifest):
        group, _, version = manifest["apiVersion"].rpartition("/")
        wanted = {"group": group, "version": version, "kind": manifest["kind"]}
        return next({"$ref": name} for name, d in self.definitions.items() if wanted in d.get("x-kubernetes-group-version-kind", []))

    def resolved(self, schema):
        name = schema.get("$ref", "").split("/")[-1]
        return name, self.definitions.get(name, schema)

    def places(self, value, schema, path=()):
        name, schema = self.resolved(schema)
        yield path, value, name, schema
        if isinstance(value, dict):
            for key in value:
                yield from self.places(value[key], schema.get("properties", {}).get(key) or schema.get("additionalProperties") or {}, path + (key,))
        elif isinstance(value, list):
            for i, item in enumerate(value):
                yield from self.places(item, schema.get("items", {}), path + (i,))

    def values_for(self, schema):
        """What can be tried where a manifest has nothing."""
        name, schema = self.resolved(schema)
        kind = schema.get("type")
        if name.endswith("Time"):
            return ["2020-01-01T00:00:00.000000Z"]
        if name.endswith("Quantity"):
            return ["-1", "1"]
        if name.endswith("IntOrString"):
            return [-1, 1, "200%"]
        if kind == "array":
            return [[v] for v in self.values_for(schema["items"])]
        if "additionalProperties" in schema:
            return [{key: v} for key in ("app", "bad key!") for v in self.values_for(schema["additionalProperties"])[:2]]
        if schema.get("format") == "byte":
            return ["YQ=="]
        return {"boolean": [True, False], "integer": [-1, 0, 1], "number": [-1, 1], "string": ["other", "", "/a/../b c"]}.get(kind, [{}])

    def other_values(self, value, name, schema):
        if isinstance(value, bool):
            return [None, not value]
        if isinstance(value, int):
            return [None, -1, 0, value + 1, 70000] + (["a", "50%"] if name.endswith("IntOrString") else [])
        if name.endswith("Quantity"):
            return [None, "-1", "0", "1500m", "9Ti", ""]
        if name.endswith("Time") or schema.get("format") == "byte":
            return [None] + self.values_for({"$ref": name} if name else schema)
        if isinstance(value, str):
            return [None] + TEXTS + schema.get("enum", [])[:8] + (["0%", "101%", 0] if re.fullmatch(r"\d+%", value) else [])
        if isinstance(value, list):
            return [None, [], [None], value + value[:1]] + ([value[:1] * 70] if len(json.dumps(value[:1])) < 200 else [])
        first = list(value.values())[:1] if isinstance(value, dict) and "additionalProperties" in schema else []
        return [None, {}] + [{**value, key: v} for v in first for key in ("bad key!", "other", "a.io/b", "")]

    def of(self, manifest):
        """Pairs of a path and its new value. Fields are added once to objects that are alike."""
        seen = set()
        for path, value, name, schema in self.places(manifest, self.schema_of(manifest)):
            if path and path not in FIXED:
                yield from ((path, other) for other in self.other_values(value, name, schema) if other != value)
            if not isinstance(value, dict) or (shape := (name, tuple(k for k in path if isinstance(k, str)), *value)) in seen:
                continue
            seen.add(shape)
            for key, field in schema.get("properties", {}).items():
                yield from ((path + (key,), v) for v in LISTED.get((name, key), []) if v != value.get(key))
                if key in value or (path == ("metadata",) and key in SET_BY_SERVER) or (name.endswith(".Volume") and key != "emptyDir"):
                    continue
                examples = [v for v in self.examples[name, key] if len(json.dumps(v)) < 400][:2]
                yield from ((path + (key,), v) for v in examples + [v for v in self.values_for(field) if v not in examples])
