"""Draws values for any field of any kind from the schema, so that no field is left out because nobody thought of it."""
import copy
import functools

import schema_files

TYPES = schema_files.read_types()
MINOR = 34
LARGEST = {"int32": 2**31 - 1, "int64": 2**31 - 1}
SCALARS = {"bool": [True, False], "quantity": ["0", "1m", "100m", "1", "64Mi", "1Gi"], "intorstring": [0, 1, 2, "0%", "30%", "100%"],
           "bytes": ["", "dGV4dA=="], "time": ["2020-01-01T00:00:00Z"], "microtime": ["2020-01-01T00:00:00.000000Z"]}
# Valid values for strings whose rules the schema leaves to a function. A key is TYPE.FIELD or FIELD; a family may pass more.
SAMPLES = {
    "ip": ["192.0.2.7"], "externalIPs": [["192.0.2.8"]], "loadBalancerIP": ["192.0.2.9"], "loadBalancerSourceRanges": [["192.0.2.0/24"]],
    "nameservers": [["192.0.2.53"]], "hostIP": ["127.0.0.1"], "mountPath": ["/a", "/b/c"], "devicePath": ["/dev/x"],
    "workingDir": ["/", "/tmp"], "HostPathVolumeSource.path": ["/tmp"], "requests": [{"cpu": "10m"}, {"memory": "1Mi"}, {"cpu": "0"}],
    "fieldPath": ["metadata.name", "metadata.namespace", "metadata.labels['app']"], "resource": ["limits.cpu", "requests.memory"],
    "limits": [{"cpu": "2"}, {"memory": "1Gi"}, {"cpu": "1", "memory": "1Gi"}],
    "topologyKey": ["kubernetes.io/hostname"], "protocol": ["TCP", "UDP", "SCTP"], "ObjectFieldSelector.apiVersion": ["v1"],
    "labels": [{"extra": "a"}, {"extra": ""}], "annotations": [{"example.com/note": "a"}], "finalizers": [["example.com/hold"]],
    "conditionType": ["example.com/gate"], "timeZone": ["Asia/Tokyo"], "managedBy": ["example.com/other", "kubernetes.io/job-controller"],
    "LabelSelectorRequirement.operator": ["In", "NotIn"], "matchLabels": [{"app": "a"}, {"app": "b"}],
    "VolumeResourceRequirements.requests": [{"storage": "1Gi"}], "VolumeResourceRequirements.limits": [{"storage": "2Gi"}],
}
# What identifies an object, is written by servers, or takes a pod out of its scenario.
NEVER = {"status", "nodeSelector", "ephemeralContainers", "clusterIP", "clusterIPs", "nodePort", "healthCheckNodePort"}
METADATA = {"labels", "annotations", "finalizers"}


@functools.cache
def type_of_kind(kind):
    versions = [each for each in TYPES.values() if each.is_kind and each.name == kind]
    return max(versions, key=lambda each: (len(each.version) == 2, each.version))


def members(parent):
    """(type, field) for the fields of a type in 1.34, with those that are inline."""
    for field in parent.fields:
        if "inline" in field.attributes:
            yield from members(TYPES[parent.target(field)])
        elif field.exists_in(MINOR) and (parent.name != "ObjectMeta" or field.name in METADATA):
            yield parent, field


class Fields:
    """samples: more values, as in SAMPLES. never: more fields to leave alone, as FIELD or TYPE.FIELD."""

    def __init__(self, random, samples=None, never=()):
        self.random, self.samples, self.never = random, {**SAMPLES, **(samples or {})}, NEVER | set(never)

    def usable(self, parent):
        return [(owner, field) for owner, field in members(parent) if not {field.name, f"{owner.name}.{field.name}"} & self.never]

    def scalar(self, name, attributes):
        """Ordinary, or at a limit."""
        if choices := attributes.get("enum") or attributes.get("values") or attributes.get("published"):
            return self.random.choice([choice for choice in choices.split(",") if "@" not in choice])
        if name in LARGEST:
            least = int(attributes.get("min", int(attributes.get("above", -1)) + 1))
            return self.random.choice([least, least + 1, least + 2, least + 3, int(attributes.get("max", LARGEST[name]))])
        return self.random.choice(SCALARS.get(name) or ["a", "a", "b", "x" * min(int(attributes.get("max-length", 63)), 253)])

    def value(self, owner, field, depth=0):
        if samples := self.samples.get(f"{owner.name}.{field.name}") or self.samples.get(field.name):
            return copy.deepcopy(self.random.choice(samples))
        key = owner.target(field)
        item = self.struct(TYPES[key], depth + 1) if key in TYPES else self.scalar(key.rpartition(".")[2], field.attributes)
        return [item] if field.type.startswith("[]") else {"a": item} if field.type.startswith("map<") else item

    def struct(self, parent, depth):
        usable = self.usable(parent)
        needed = [pair for pair in usable if {"required", "needed"} & pair[1].attributes.keys() or pair[1].name in ("name", "values")]
        optional = [pair for pair in usable if pair not in needed]
        count = 1 if len(optional) > 12 or "Handler" in str([owner.name for owner, _ in usable]) else self.random.choice([1, 1, 2, 3])
        chosen = needed + self.random.sample(optional, min(len(optional), count if depth < 6 else 0))
        return {field.name: self.value(owner, field, depth) for owner, field in chosen}

    def places(self, parent, value, path):
        """(path, type, field) for each field of the structs that an object has, whether it is set or not."""
        for owner, field in self.usable(parent):
            inner, child = TYPES.get(owner.target(field)), value.get(field.name)
            if field.name not in ("spec", "template", "jobTemplate", "containers", "metadata") and (path or field.name != "name"):
                yield (*path, field.name), owner, field
            if inner and child and not field.type.startswith("map<"):
                for index, item in enumerate(child) if isinstance(child, list) else [(None, child)]:
                    yield from self.places(inner, item, (*path, field.name) if index is None else (*path, field.name, index))

    def change(self, thing):
        """A JSON patch that sets or removes one field, which is also applied to the object."""
        path, owner, field = self.random.choice(list(self.places(type_of_kind(thing["kind"]), thing, ())))
        parent = functools.reduce(lambda value, key: value[key], path[:-1], thing)
        pointer = "".join(f"/{key}" for key in path)
        if field.name in parent and self.random.random() < 0.4:
            del parent[field.name]
            return [{"op": "remove", "path": pointer}]
        value = self.value(owner, field)
        parent[field.name] = {**parent.get(field.name, {}), **value} if field.name == "labels" else value
        return [{"op": "add", "path": pointer, "value": copy.deepcopy(parent[field.name])}]

    def create_step(self, thing, count=2):
        """Creates the object with some fields changed, or as it is if that is refused."""
        varied = copy.deepcopy(thing)
        for _ in range(count):
            self.change(varied)
        return {"create": varied, "or": thing}

    def patch_step(self, target, thing):
        return {"patch": target, "type": "json", "with": self.change(copy.deepcopy(thing))}
