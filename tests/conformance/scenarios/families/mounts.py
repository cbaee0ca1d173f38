"""A pod with volumes of the types that need no driver. Their sources come, change and go, and its container restarts."""
from families.node_volumes import bound_claim, pod, security, some, touch

WORLD = "node"
HOST = "/var/lib/$ID"
PREPARE = (f"mkdir -p {HOST}/dir/a {HOST}/local/a; cd {HOST}; echo data | tee file dir/k local/k >local/a/k; chown 7:7 dir local/k; "
           f"chmod 750 dir; chmod 600 local/k; ln -s a dir/link; ln -s {HOST}/dir/a dir/absolute; ln -s .. dir/up")
MODES = [0, 0o400, 0o444, 0o640, 0o777]
HERE = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}
SOURCES = [{"kind": "ConfigMap", "name": "a", "data": {"k": "one", "l": "", ".m": "hidden"}, "binaryData": {"n": "YmluYXJ5"}},
           {"kind": "Secret", "name": "a", "stringData": {"k": "secret", "l": ""}}]


def items(random, describe):
    paths = random.sample(["k", "a/k", "./b", "c//d/e", "x" * 255, "f..g"], random.randint(1, 3))
    return [{"path": path, **describe(), **some(random, mode=MODES)} for path in paths]


def keys(random, name_field="name"):
    chosen = items(random, lambda: {"key": random.choice(["k"] * 6 + ["l", "l", "absent"])})
    return {name_field: random.choice(["a"] * 7 + ["absent"]), **some(random, optional=[True, True, False], items=[chosen])}


def downward(random):
    fields = [{"fieldRef": {"fieldPath": f"metadata.{path}"}}
              for path in ("name", "uid", "labels", "labels['a']", "annotations['touched']")]
    resources = [{"resourceFieldRef": {"containerName": "c", "resource": name, **some(random, divisor=[divisor])}}
                 for name, divisor in (("requests.cpu", "1m"), ("limits.memory", "1Mi"), ("requests.ephemeral-storage", "1k"))]
    return {"items": items(random, lambda: random.choice(fields + resources))}


def source(random):
    mode = some(random, defaultMode=MODES)
    projections = [{"configMap": keys(random)}, {"secret": {"name": "a"}}, {"serviceAccountToken": {"path": "token"}}]
    path, kind = random.choice([("dir", ""), ("dir", "Directory"), ("dir", "DirectoryOrCreate"), ("file", "File"), ("new", "FileOrCreate"),
                                ("new/dir", "DirectoryOrCreate"), ("other", ""), ("file", "Directory"), ("dir", "Socket")])
    return random.choice([
        {"configMap": {**keys(random), **mode}}, {"secret": {**keys(random, "secretName"), **mode}},
        {"downwardAPI": {**downward(random), **mode}}, {"projected": {"sources": random.sample(projections, random.randint(0, 3)), **mode}},
        {"emptyDir": some(random, medium=["Memory"] * 4 + ["Other"], sizeLimit=["0", "1Mi", "1Ti"])},
        {"hostPath": {"path": f"{HOST}/{path}", "type": kind}},
        {"persistentVolumeClaim": {"claimName": "a", **some(random, readOnly=[True, False])}}])


def mount(random, name):
    part = [{}] * 9 + [{"subPath": path} for path in ("k", "a", "new/dir", "link", "absolute", "up", "k/below")]
    part += [{"subPathExpr": f"$({variable})"} for variable in ("NAME", "EMPTY", "UP")]
    return {"name": name, "mountPath": f"/v/{name}", **random.choice(part),
            **some(random, readOnly=[True, False], mountPropagation=["None", "HostToContainer"])}


def generate(random):
    volumes = {name: source(random) for name in "xyz"[:random.randint(1, 3)]}
    claims = [name for name in volumes if "persistentVolumeClaim" in volumes[name] or "hostPath" in volumes[name]]
    volumes = {name: each for name, each in volumes.items() if name not in claims[1:]}
    container = {"env": [{"name": "NAME", "value": "p"}, {"name": "EMPTY"}, {"name": "UP", "value": "../p"}],
                 "resources": {"limits": {"memory": "64Mi"}}}
    subject = pod("p", volumes, [mount(random, name) for name in volumes], securityContext=security(random), container=container)
    local = random.choice([{"local": {"path": f"{HOST}/local"}, "nodeAffinity": HERE, **some(random, mountOptions=[["noexec"], ["ro"]])},
                           {"hostPath": {"path": f"{HOST}/local"}}])
    setting = [*SOURCES, {"kind": "ServiceAccount", "name": "a"}, *bound_claim("a", ["ReadWriteOnce"], **local)]
    subject["spec"]["serviceAccountName"] = "a"
    steps = [{"together": [{"on-node": PREPARE}, {"create": setting}, {"until": "PersistentVolumeClaim/a", "is": "Bound"}]},
             {"create": subject}, {"files": "Pod/p"}]
    changes = [{"patch": "ConfigMap/a", "with": {"data": {"k": "two", "l": None, "new": "x"}}}, {"delete": "ConfigMap/a"},
               {"patch": "Secret/a", "with": {"stringData": {"k": "rotated"}}}, {"delete": "Secret/a"},
               {"patch": "Pod/p", "with": {"metadata": {"labels": {"a": "1", "b": ""}}}},
               {"run": "for dir in /v/*; do echo $dir >$dir/written; done", "in": "Pod/p"}]
    for number, change in enumerate(random.sample(changes, 2)):
        steps += [{"together": [change, {"wait": 0.5}, touch("Pod/p", number)]}, {"files": "Pod/p"}]
    if random.random() < 0.3:
        steps += [{"end": "Pod/p", "code": 1}, {"files": "Pod/p"}]
    steps += [{"together": [{"delete": "Pod/p"}, {"until": "Pod/p", "is": "gone"},
                            {"on-node": f"cd {HOST}; find . | sort | xargs stat -c '%n %a %u:%g'"}]}]
    return {"world": WORLD, "steps": steps}
