"""Requests that can be made at any size n. Each shape is a name and a function from n to a Request."""
import copy
import dataclasses
import functools
import itertools
import json
import pathlib
import urllib.parse

import yaml

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
CORE = "/api/v1/namespaces/default"
REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
POLICIES = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies"
JSON_PATCH, MERGE, STRATEGIC = (f"application/{kind}-patch+json" for kind in ("json", "merge", "strategic-merge"))
APPLY, PROTOBUF = "application/apply-patch+yaml", "application/vnd.kubernetes.protobuf"
STRING, INTEGER, OPEN = {"type": "string"}, {"type": "integer"}, {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
serial = itertools.count()


@dataclasses.dataclass
class Request:
    method: str
    path: str
    body: object = b""
    kind: str = "application/json"
    status: int = None  # that is expected; None: any
    needs: list = ()  # requests that create what it needs
    accept: str = "application/json"

    @functools.cached_property
    def encoded(self):
        body = self.body if isinstance(self.body, (bytes, str)) else json.dumps(self.body, separators=(",", ":"))
        return body.encode() if isinstance(body, str) else body


def names(n, prefix="k"):
    return [f"{prefix}{i:05}" for i in range(n)]


def named(fields):
    return {**fields, "metadata": {**fields.get("metadata", {}), "name": f"o{next(serial)}"}}


def unnamed(fields):
    return {**fields, "metadata": {key: value for key, value in fields.get("metadata", {}).items() if key != "name"}}


def create(path, fields, status, needs=()):
    return Request("POST", path + "?dryRun=All", named(fields), status=status, needs=needs)


def change(path, fields, patch, kind, status, needs=()):
    """Stores an object, and patches it as a dry run. Without a kind, it is replaced."""
    stored = named(fields)
    if kind in (None, APPLY):
        patch = {**patch, "metadata": {**patch.get("metadata", {}), "name": stored["metadata"]["name"]}}
    options = "&fieldManager=growth&force=true" if kind == APPLY else ""
    return Request("PATCH" if kind else "PUT", f"{path}/{stored['metadata']['name']}?dryRun=All{options}", patch, kind or "application/json", status,
                   [*needs, Request("POST", path, stored)])


def pod(container=None, metadata=None, **spec):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata or {}, "spec": {"containers": [{"name": "a", "image": "a", **(container or {})}], **spec}}


def create_pod(status, *args, **spec):
    account = Request("POST", CORE + "/serviceaccounts", {"metadata": {"name": "default"}})
    return create(CORE + "/pods", pod(*args, **spec), status, [account])


def own_namespace():
    """Returns its path, and the requests that make it ready for pods."""
    namespace = named({})
    home = f"/api/v1/namespaces/{namespace['metadata']['name']}"
    account = Request("POST", home + "/serviceaccounts", {"metadata": {"name": "default"}})
    return home, [Request("POST", "/api/v1/namespaces", namespace), account]


def pod_over_quota(resources):
    home, needs = own_namespace()
    amounts = dict.fromkeys(names(resources, "requests.a.io/"), "1")
    quota = named({"spec": {"hard": amounts}, "status": {"hard": amounts, "used": amounts}})
    quotas = home + "/resourcequotas"
    needs += [Request("POST", quotas, quota), Request("PUT", f"{quotas}/{quota['metadata']['name']}/status", quota)]
    return create(home + "/pods", pod({"resources": {"limits": dict.fromkeys(names(resources, "a.io/"), "1")}}), 403, needs)


def limited_pod(status, containers, resources, *bounds):
    """A pod under a LimitRange that has these bounds for that many resources."""
    home, needs = own_namespace()
    limit = {"type": "Container", **dict.fromkeys(bounds, dict.fromkeys(names(resources, "a.io/"), "1"))}
    needs.append(Request("POST", home + "/limitranges", named({"spec": {"limits": [limit]}})))
    return create(home + "/pods", pod(containers=[{"name": k, "image": "a"} for k in names(containers)]), status, needs)


def template(**container):
    return {"apiVersion": "v1", "kind": "PodTemplate", "template": {"spec": pod(container)["spec"]}}


def review_yaml(text, status):
    return Request("POST", REVIEWS + "?fieldValidation=Warn", "spec: {nonResourceAttributes: {path: /, verb: get}}\n" + text, "application/yaml", status)


def field(number, data):
    """A protobuf field of counted bytes."""
    length, size = b"", len(data)
    while size >= 128:
        length, size = length + bytes([size & 127 | 128]), size >> 7
    return bytes([number << 3 | 2]) + length + bytes([size]) + data


def protobuf(kind, message, status):
    body = b"k8s\0" + field(1, field(1, b"v1") + field(2, kind.encode())) + field(2, field(1, field(1, b"a")) + message)
    return Request("POST", f"{CORE}/{kind.lower()}s?dryRun=All", body, PROTOBUF, status)


def selector(parameter, terms):
    return Request("GET", f"{CORE}/configmaps?resourceVersion=0&{parameter}={urllib.parse.quote(terms)}", status=200)


# --- custom resources ---

def struct(properties, **more):
    return {"type": "object", "properties": properties, **more}


def array(items, **more):
    return {"type": "array", "items": items, **more}


def mapping(values):
    return {"type": "object", "additionalProperties": values}


def ruled(schema, *rules):
    return {**schema, "x-kubernetes-validations": [{"rule": rule} for rule in rules]}


def definition(spec, versions=("v1",)):
    plural = f"things{next(serial)}"
    schema = {"openAPIV3Schema": struct({"spec": spec})}
    return {"metadata": {"name": plural + ".example.com"},
            "spec": {"group": "example.com", "scope": "Cluster", "names": {"plural": plural, "kind": plural.title()},
                     "versions": [{"name": v, "served": True, "storage": v == versions[0], "schema": schema} for v in versions]}}


def define(spec, status, **more):
    return Request("POST", CRDS + "?dryRun=All", definition(spec, **more), status=status)


def custom(schema, spec, status, patch=None, kind=MERGE):
    """Creates a custom resource as a dry run or, with a patch, changes a stored one."""
    crd = definition(schema)
    path, needs = f"/apis/example.com/v1/{crd['spec']['names']['plural']}", [Request("POST", CRDS, crd)]
    fields = {"apiVersion": "example.com/v1", "kind": crd["spec"]["names"]["kind"], "spec": spec}
    if patch is None:
        return create(path, fields, status, needs)
    return change(path, fields, patch if kind == JSON_PATCH else {**fields, "spec": patch}, kind, status, needs)


def policy(status, expressions, variables=()):
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["none"]}
    return create(POLICIES, {"spec": {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": e} for e in expressions],
                                      "variables": [{"name": v, "expression": "1"} for v in variables]}}, status)


def written():
    def each(n, value, backwards=False):
        return dict.fromkeys(names(n)[::-1 if backwards else 1], value)

    def configmap(n, **more):
        return {"apiVersion": "v1", "kind": "ConfigMap", "data": each(n, "v", **more)}

    def env(n):
        return [{"name": k, "value": "v"} for k in names(n)]

    def operations(op, paths):
        return [{"op": op, "path": path, "value": "w"} for path in paths]

    def containers(*items):
        return {"template": {"spec": {"containers": list(items)}}}

    maps, templates = CORE + "/configmaps", CORE + "/podtemplates"
    keyed = array(struct({"name": STRING, "value": STRING}, required=["name"]), **{"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]})
    return {
        "JSON with duplicate keys": lambda n: Request("POST", maps + "?dryRun=All", '{"metadata":{"name":"a"},"data":{' + ",".join(['"a":"b"'] * n) + "}}", status=201),
        "JSON with unknown fields": lambda n: create(maps, each(n, 1), 201),
        "YAML anchors": lambda n: review_yaml("x:\n" + "".join(f"- &{k} a\n- *{k}\n" for k in names(n)), 201),
        "YAML merge keys": lambda n: review_yaml(f"x: &x {json.dumps(each(n, 1))}\ny: {{<<: [*x, *x]}}", 201),
        "YAML with duplicate keys": lambda n: review_yaml("x: 1\n" * n, 201),
        "YAML open brackets": lambda n: review_yaml("x: " + "[" * 30 * n, 400),
        "YAML tags": lambda n: review_yaml("x:\n" + "- !!str 1\n" * n, 201),
        "protobuf map": lambda n: protobuf("ConfigMap", b"".join(field(2, field(1, k.encode()) + field(2, b"v")) for k in names(n)[::-1]), 201),
        "label selector values": lambda n: selector("labelSelector", f"a in ({','.join(names(n))})"),
        "label selector keys": lambda n: selector("labelSelector", ",".join(names(n)[::-1])),
        "field selector": lambda n: selector("fieldSelector", ",".join(f"metadata.name!={k}" for k in names(n))),
        "JSON patch of a map": lambda n: change(maps, configmap(n), operations("replace", [f"/data/{k}" for k in names(n)]), JSON_PATCH, 200),
        "JSON patch of a list": lambda n: custom(array(STRING), names(n), 200, operations("replace", [f"/spec/{i}" for i in range(n)]), JSON_PATCH),
        "JSON patch that appends": lambda n: custom(array(STRING), [], 200, operations("add", ["/spec/-"] * n), JSON_PATCH),
        "JSON patch that moves": lambda n: custom(OPEN, {"a": names(n)}, 200, [{"op": "move", "from": "/spec/a", "path": "/spec/a"}] * n, JSON_PATCH),
        "merge patch": lambda n: change(maps, configmap(n), {"data": each(n, "w", backwards=True)}, MERGE, 200),
        "merge patch with duplicate keys": lambda n: change(maps, configmap(n), "{" + ",".join(['"data":{}'] * n) + "}", MERGE, 200),
        "strategic patch with an order": lambda n: change(templates, template(env=env(n)), containers({"name": "a", "env": env(n)[::-1], "$setElementOrder/env": env(n)[::-1]}), STRATEGIC, 200),
        "strategic patch with many orders": lambda n: change(maps, configmap(1), {f"$setElementOrder/{k}": [] for k in names(n)}, STRATEGIC, 200),
        "update in another order": lambda n: change(maps, configmap(n), configmap(n, backwards=True), None, 200),
        "apply of a map": lambda n: change(maps, configmap(n), {**configmap(n), "data": each(n, "w", backwards=True)}, APPLY, 200),
        "apply of a list": lambda n: change(templates, template(env=env(n)), template(env=env(n)[::-1]), APPLY, 200),
        "apply of a custom list": lambda n: custom(keyed, env(n), 200, env(n)[::-1], APPLY),
        "apply of unknown fields": lambda n: custom(OPEN, each(n, 1), 200, each(n, 2, backwards=True), APPLY),
        "empty containers": lambda n: create_pod(422, containers=[{}] * n),
        "warnings": lambda n: create_pod(201, {"env": env(1) * n}),
        "controller references": lambda n: create(maps, {"metadata": {"ownerReferences": [{"apiVersion": "v1", "kind": "A", "name": k, "uid": k, "controller": True} for k in names(n)]}}, 422),
        "extended resources": lambda n: create_pod(201, {"resources": {"limits": {f"a.io/{k}": 1 for k in names(n)}}}, resources={"limits": {"cpu": 1}}),
        "AppArmor annotations": lambda n: create_pod(201, None, {"annotations": {f"container.apparmor.security.beta.kubernetes.io/{k}": "unconfined" for k in names(n)}},
                                                     containers=[{"name": k, "image": "a"} for k in names(n)]),
        "matchLabelKeys": lambda n: create_pod(201, None, {"labels": each(n, "v")}, affinity={"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
            {"topologyKey": "a", "labelSelector": {}, "matchLabelKeys": names(n), "mismatchLabelKeys": names(n, "m")}]}}),
        "selector of a Deployment": lambda n: create("/apis/apps/v1/namespaces/default/deployments", {"spec": {
            "selector": {"matchLabels": each(n, "v", backwards=True)}, "template": {"metadata": {"labels": each(n, "v")}, "spec": pod()["spec"]}}}, 201),
        "Secret with stringData": lambda n: create(CORE + "/secrets", {"stringData": each(n, "v")}, 201),
        "LimitRange": lambda n: create(CORE + "/limitranges", {"spec": {"limits": [{"type": "Container", **dict.fromkeys(
            ("min", "max", "maxLimitRequestRatio"), {f"a.io/{k}": "1" for k in names(n)})}]}}, 201),
        "pod with a LimitRange's defaults": lambda n: limited_pod(201, 1, n, "min", "max", "maxLimitRequestRatio"),
        "pod that a LimitRange refuses": lambda n: limited_pod(403, n, n, "maxLimitRequestRatio"),
        "pod that a ResourceQuota refuses": pod_over_quota,
        "ResourceQuota": lambda n: create(CORE + "/resourcequotas", {"spec": {"scopes": ["Terminating"] * n, "hard": {f"a.io/{k}": "1" for k in names(n)}}}, 201),
        "ResourceClaim": lambda n: create("/apis/resource.k8s.io/v1/namespaces/default/resourceclaims", {"spec": {"devices": {
            "requests": [{"name": k} for k in names(n)], "constraints": [{"requests": names(n)}]}}}, 422),
        "claim templates": lambda n: create("/apis/apps/v1/namespaces/default/statefulsets", {"spec": {"volumeClaimTemplates": [{"metadata": {"name": k}} for k in names(n)]}}, 422),
        "affinity terms": lambda n: create_pod(201, None, {"labels": each(n, "v")}, affinity={"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
            {"topologyKey": "a", "labelSelector": {}, "matchLabelKeys": [k]} for k in names(n)]}}),
        "definition with properties": lambda n: define(ruled(struct({f"a-{k}": ruled(INTEGER, "self > 0") for k in names(n)}, required=[f"a-{k}" for k in names(n)]), "true"), 201),
        "definition with versions": lambda n: define(STRING, 201, versions=names(n, "v")),
        "definition with alternatives": lambda n: define(struct(each(n, STRING), anyOf=[{"properties": {k: {"minLength": 1}}} for k in names(n)]), 201),
        "definition with list keys": lambda n: define({**keyed, "items": struct(each(n, STRING), required=names(n)), "x-kubernetes-list-map-keys": names(n)}, 201),
        "custom properties": lambda n: custom(struct(each(n, {**STRING, "default": "d"}), required=names(n)), each(n // 2, "v"), 200, each(n, "w", backwards=True)),
        "custom items with many properties": lambda n: custom(array(struct(each(n, STRING))), [{k: "v"} for k in names(n)], 201),
        "custom enum": lambda n: custom(array({**STRING, "enum": names(n)}), names(n), 201),
        "custom set": lambda n: custom(array(STRING, **{"x-kubernetes-list-type": "set"}), names(n), 201),
        "custom pattern": lambda n: custom({**STRING, "pattern": "[a-z]+[0-9]"}, "a" * 10 * n + "-1", 422),
        "custom map with rules": lambda n: custom(mapping(ruled(INTEGER, "self >= oldSelf")), each(n, 1), 200, each(n, 2, backwards=True)),
        "rule that reads a map": lambda n: custom(ruled({**mapping(INTEGER), "maxProperties": 5000}, "self.all(k, self[k] > 0)", "self == oldSelf || true"), each(n, 1), 200, each(n, 2)),
        "rule that compares sets": lambda n: custom(ruled(array(INTEGER, **{"x-kubernetes-list-type": "set"}), "self == oldSelf"), list(range(n)), 200, list(range(n))[::-1]),
        "rule that compares keyed lists": lambda n: custom(ruled(keyed, "self == oldSelf"), env(n), 200, env(n)[::-1]),
        "CEL terms": lambda n: policy(201, [" && ".join(f"object.{k} == 1" for k in names(n))]),
        "CEL literals": lambda n: policy(201, [f"size({json.dumps(each(n, [1]))}) > size({json.dumps([[]] * n)})"]),
        "CEL mistakes": lambda n: policy(422, [" || ".join(names(n))]),
        "CEL variables": lambda n: policy(201, ["true"], names(n)[::-1]),
    }.items()


# --- the manifests of the validation comparison, with seeded lists and maps grown ---

MAPS = ("labels", "annotations", "matchLabels", "nodeSelector", "data", "binaryData", "stringData", "parameters", "limits", "requests", "hard", "capacity",
        "attributes", "counters", "volumeAttributes", "options", "default", "defaultRequest", "max", "min", "maxLimitRequestRatio", "podFixed", "overhead", "extra")
IDENTIFYING = ("name", "key", "uid", "mountPath", "devicePath", "path", "topologyKey", "conditionType", "host", "hostname")


def growable(value, path=()):
    if value and (isinstance(value, list) or isinstance(value, dict) and path and path[-1] in MAPS):
        yield path
    for key, child in value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ():
        yield from growable(child, (*path, key))


def variant(value, i):
    """A list element that differs from the others, and is valid where that is easy."""
    if isinstance(value, str):
        return f"10.1.{i // 250}.{i % 250 + 1}{value[value.find('/'):] if '/' in value else ''}" if value[:3] == "10." else f"{value}{i}"
    if isinstance(value, dict):
        return {key: variant(v, i) if key in IDENTIFYING + ("ip",) and isinstance(v, str) else v + i if key.lower().endswith("port") and isinstance(v, int) else v
                for key, v in value.items()}
    return value


def grown(manifest, paths, n, distinct, step=1):
    result = copy.deepcopy(manifest)
    for path in paths:
        value = result
        for key in path:
            value = value[key]
        if isinstance(value, list):
            value += [variant(value[0], i) if distinct else value[0] for i in range(1, n)[::step]]
        else:
            key, first = next(iter(value.items()))
            value.update({f"{key}{i}" if "/" in key or path[-1] in MAPS[:8] else f"a.io/k{i}": first for i in range(1, n)[::step]})
    return result


def from_manifests(r, count, url_of):
    files = sorted(pathlib.Path("tests/conformance/validation/manifests").glob("*.yaml"))
    manifests = [{key: value for key, value in m.items() if key not in ("creates", "updates", "resize", "ephemeralcontainers", "approval", "finalize")}
                 for file in files for m in yaml.safe_load(file.read_text()) if "only" not in m]
    manifests = [m for m in manifests if any(growable(m))]
    r.shuffle(manifests)
    for manifest in itertools.islice(itertools.cycle(manifests), count):
        candidates, paths = list(growable(manifest)), []
        for path in r.sample(candidates, len(candidates)):
            element = manifest
            for key in path:
                element = element[key]
            if len(paths) < 6 and len(json.dumps(element)) < 300 and not any(path[:len(p)] == p or p[:len(path)] == path for p in paths):
                paths.append(path)
        distinct, url = r.random() < 0.75, url_of(manifest)
        if not url:
            continue
        name = f"{manifest['kind']} with {'distinct' if distinct else 'equal'} " + ", ".join(".".join(map(str, p)) for p in paths)
        yield f"create {name}", lambda n, a=(manifest, paths), d=distinct, url=url: create(url, grown(*a, n, d), None)
        yield f"update {name}", lambda n, a=(manifest, paths), d=distinct, url=url: change(url, grown(*a, n, d), unnamed(grown(*a, n, d, -1)), MERGE, None)
