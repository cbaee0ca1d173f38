"""Chooses objects and changes to them, from the schema and a seed."""
import collections
import contextlib
import copy
import functools
import itertools
import re
from random import Random

import schema_files
import yaml
from values import QUANTITIES, RESOURCES, ROOT, Values, annotation_keys, numbered

TYPES = schema_files.read_types()
WEIGHTS = {"int32": 8, "int64": 8, "intorstring": 8, "quantity": 10, "duration": 8, "time": 4, "microtime": 4, "bool": 2, "bytes": 2,
           "string": 1}
# Only the server or a subresource sets these. A finalizer rightly keeps a namespace, and an image would be pulled.
SKIPPED = {"status", "ephemeralContainers", "finalizers", "managedFields", "image", "command", "apiVersion", "kind", "windowsOptions"}
METADATA = {"labels", "annotations", "ownerReferences"}
VOLUMES = {"name", "emptyDir", "configMap", "secret", "downwardAPI", "projected", "persistentVolumeClaim", "ephemeral", "csi"}
TOWARDS_CONTAINERS = {"spec", "template", "jobTemplate", "containers", "initContainers"}
MOST_RUNNING_CONTAINERS = 5
Step = collections.namedtuple("Step", "owner field")
# A change puts a value at a path of keys and indexes. Its label names the type and the field.
Change = collections.namedtuple("Change", "label path value")


def type_key(manifest):
    version = manifest["apiVersion"]
    return f"{'' if '/' in version else '/'}{version}.{manifest['kind']}"


def fields_of(owner):
    for field in owner.fields:
        if "inline" in field.attributes:
            yield from (f for f in fields_of(TYPES[owner.target(field)]) if owner.name != "Volume" or f.field.name in VOLUMES)
        elif field.name not in SKIPPED and (owner.name != "ObjectMeta" or field.name in METADATA):
            yield Step(owner, field)


def struct_of(step):
    return TYPES.get(step.owner.target(step.field))


def scalar_of(field):
    return re.sub(r"\[\]|map<|>", "", field.type)


@functools.cache
def routes(key):
    """Every sequence of fields that leads to a scalar, a list or a map."""
    found = []
    for step in fields_of(TYPES[key]):
        struct = struct_of(step)
        if scalar_of(step.field) in WEIGHTS or (struct and step.field.type.startswith("[]")):
            found.append((step,))
        if struct and not step.field.type.startswith("map<"):
            found += [(step, *rest) for rest in routes(step.owner.target(step.field))]
    return found


@functools.cache
def weighted_routes(key, with_pod_spec):
    """Returns the routes and their cumulative weights."""
    found = [route for route in routes(key) if with_pod_spec or all(step.owner.name != "PodSpec" for step in route)]
    fields = [route[-1].field for route in found]
    return found, list(itertools.accumulate(max(WEIGHTS.get(scalar_of(f), 0), 4 if re.match(r"\[\]|map<", f.type) else 0) for f in fields))


def structs_in(value, key):
    yield key, value
    for step in fields_of(TYPES[key]):
        if struct_of(step) and not step.field.type.startswith("map<") and (member := value.get(step.field.name)) is not None:
            for item in member if isinstance(member, list) else [member]:
                yield from structs_in(item, step.owner.target(step.field))


def replaced(holder, path, value):
    """A copy that shares everything beside the path."""
    result = holder.copy()
    result[path[0]] = replaced(holder[path[0]], path[1:], value) if path[1:] else value
    return result


def applied(manifest, changes):
    for change in changes:
        with contextlib.suppress(LookupError, AttributeError):  # it builds on a change that was refused
            manifest = replaced(manifest, change.path, change.value)
    return manifest


def with_images(value, image, runs=True):
    """Containers get a real image, unless there are so many that they would be an honest load for the node."""
    if isinstance(value, list):
        return [with_images(item, image, len(value) <= MOST_RUNNING_CONTAINERS) for item in value]
    if not isinstance(value, dict):
        return value
    if isinstance(value.get("image"), str) and "name" in value:
        return {**value, "image": image} if runs else {**value, "image": "absent", "imagePullPolicy": "Never"}
    return {key: with_images(item, image) if key in TOWARDS_CONTAINERS else item for key, item in value.items()}


class Generator:
    """resources: the names of the namespaced resources, by the keys of their types."""

    def __init__(self, resources):
        own = yaml.safe_load((ROOT / "tests/chaos/extremes/bases.yaml").read_text())
        samples = [sample for file in sorted((ROOT / "tests/conformance/validation/manifests").glob("*.yaml"))
                   for sample in yaml.safe_load(file.read_text()) if type_key(sample) in resources and type_key(sample) in TYPES]
        self.examples = collections.defaultdict(list)
        for manifest in own + samples:
            for key, value in structs_in(manifest, type_key(manifest)):
                if value not in self.examples[key]:
                    self.examples[key].append(value)
        self.fixtures = [(base["fixture"], self.manifest(base)) for base in own if "fixture" in base]
        samples = [sample for sample in samples if sample["kind"] not in ("Pod", "PodTemplate")]
        self.bases = [self.manifest(base) for base in own + samples]
        self.weights = [base.get("weight", 0.3) for base in own + samples]
        self.annotations = annotation_keys()

    @staticmethod
    def manifest(base):
        names = {step.field.name for step in fields_of(TYPES[type_key(base)])} | {"apiVersion", "kind"}
        metadata = {key: value for key, value in base.get("metadata", {}).items() if key in METADATA}
        return {**{key: base[key] for key in base if key in names}, "metadata": metadata}

    def seeded(self, seed, taken):
        """A copy with its own sequence of choices. taken: see Values."""
        result = copy.copy(self)
        result.random = Random(seed)
        result.values = Values(result.random, taken)
        return result

    def base(self):
        return copy.deepcopy(self.random.choices(self.bases, self.weights)[0])

    def ordinary(self, step):
        """A value of a field's type, to hold an extreme one or to be repeated."""
        key = step.owner.target(step.field)
        if key not in TYPES:
            return self.values.scalar(step.field, scalar_of(step.field))
        if self.examples[key] and TYPES[key].name not in ("ObjectMeta", "SecurityContext", "PodSecurityContext", "ResourceRequirements"):
            return copy.deepcopy(self.random.choice(self.examples[key]))
        needed = [inner for inner in fields_of(TYPES[key]) if inner.field.attributes.keys() & {"required", "needed"}]
        return {inner.field.name: [self.ordinary(inner)] if inner.field.type.startswith("[]") else self.ordinary(inner) for inner in needed
                if not inner.field.type.startswith("map<") and (struct_of(inner) or scalar_of(inner.field) in WEIGHTS)}

    def extreme_list(self, step, items):
        choose = self.random.choice
        if not struct_of(step) and choose([True, False]):
            return [*items, *(self.ordinary(step) for _ in range(choose([1, 1, 3])))]
        item = choose(items) if items else self.ordinary(step)
        count = self.values.length(step.field, item) - len(items)
        same = self.random.random() < 0.2
        return [*items, *(item if same else numbered(item, n) for n in range(count))]

    def extreme_map(self, step, members, kind):
        field, choose = step.field, self.random.choice
        if field.name == "annotations":
            return {**members, **{choose(self.annotations[kind == "Ingress"]): self.values.annotation() for _ in range(choose([1, 2, 5]))}}
        if scalar_of(field) == "quantity" and self.random.random() < 0.9:
            return {**members, choose([*members, *RESOURCES]): choose(QUANTITIES)}
        if choose([True, False]):
            return {**members, choose([*members, "k"]): self.ordinary(step)}
        prefix, value = {"quantity": ("a.io/", "1"), "bytes": ("k", "dg==")}.get(scalar_of(field), ("k", "v"))
        return {**members, **{f"{prefix}{n}": value for n in range(self.values.length(field, value))}}

    def extreme(self, step, value, kind):
        if step.field.type.startswith("[]"):
            return self.extreme_list(step, value or [])
        if step.field.type.startswith("map<"):
            return self.extreme_map(step, value or {}, kind)
        return self.ordinary(step)

    def route(self, manifest):
        """A workload's own fields get as many changes as the hundreds in its template."""
        among, weights = weighted_routes(type_key(manifest), self.random.random() < (0.9 if manifest["kind"] == "Pod" else 0.3))
        candidates = self.random.choices(among, cum_weights=weights, k=self.random.choice([1, 4]))
        return min(candidates, key=lambda route: self.missing_steps(manifest, route))

    @staticmethod
    def missing_steps(value, route):
        for done, step in enumerate(route[:-1]):
            if not (value := value.get(step.field.name)):
                return len(route) - 1 - done
            value = value[0] if isinstance(value, list) else value
        return 0

    def change(self, manifest):
        """Follows a route as far as the manifest has it, and builds the rest."""
        route, path, holder, built = self.route(manifest), [], manifest, None
        for step in route[:-1]:
            name, is_list = step.field.name, step.field.type.startswith("[]")
            if not holder.get(name):
                new = [self.ordinary(step)] if is_list else self.ordinary(step)
                if built:
                    holder[name] = new
                built = built or ([*path, name], new)
                holder = {name: new}
            holder = holder[name]
            path.append(name)
            if is_list:
                path.append(self.random.randrange(len(holder)))
                holder = holder[path[-1]]
        step = route[-1]
        label, value = f"{step.owner.name}.{step.field.name}", self.extreme(step, holder.get(step.field.name), manifest["kind"])
        if not built:
            return Change(label, [*path, step.field.name], value)
        holder[step.field.name] = value
        return Change(label, *built)

    def changes(self, manifest):
        found = []
        for _ in range(self.random.choice([2, 4, 8])):
            found.append(self.change(manifest))
            manifest = applied(manifest, found[-1:])
        return found
