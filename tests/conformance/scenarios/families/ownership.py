"""Two trees of objects that own each other, with finalizers and wrong references, which are deleted in every way."""
from families.objects import pod

WORLD = "control"
HOLD = ["example.com/hold"]
VERSIONS = {"ConfigMap": "v1", "Secret": "v1", "Widget": "example.com/v1", "ClusterRole": "rbac.authorization.k8s.io/v1"}
WIDGETS = {"kind": "CustomResourceDefinition", "apiVersion": "apiextensions.k8s.io/v1", "metadata": {"name": "widgets.example.com"},
           "spec": {"group": "example.com", "scope": "Namespaced", "names": {"kind": "Widget", "plural": "widgets"},
                    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}


def reference(target, **more):
    kind, name = target.split("/")
    return {"apiVersion": VERSIONS[kind], "kind": kind, "name": name, "uid": f"$UID({target})", **more}


def create(target, owners=(), finalizers=()):
    kind, name = target.split("/")
    return {"kind": kind, "metadata": {"name": name, "ownerReferences": list(owners), "finalizers": list(finalizers)}}


def metadata(target, **members):
    return {"patch": target, "with": {"metadata": members}}


def wrong_reference(random, target, number):
    return reference(target, **random.choice([
        {"uid": f"$ID-{number}"}, {"name": "other"}, {"kind": "ServiceAccount", "apiVersion": "v1"}, {"kind": "Unknown"},
        {"apiVersion": VERSIONS[target.split("/")[0]] + "beta9"}, {"kind": target.split("/")[0].lower()}]))


def delete(random, target):
    return {"delete": target, "policy": random.choice(["Background", "Foreground", "Foreground", "Orphan"])}


def trees(random):
    """To avoid races, only leaves have references that do not block, and no two owners of an object are in the same tree."""
    def named(name):
        return f"{random.choice(['ConfigMap', 'Secret', 'Widget'])}/{name}"

    root, other, middle = named("root"), random.choice([named("other"), "ClusterRole/$ID-other"]), named("middle")
    leaves = [named(f"leaf{number}") for number in range(3)]
    made = []
    for leaf in leaves:
        owners = [reference(random.choice([root, middle]), **random.choice([{}, {"blockOwnerDeletion": True}, {"controller": True}]))]
        owners += random.choice([[], [], [reference(other, blockOwnerDeletion=random.random() < 0.5)]])
        made.append(create(leaf, owners, random.choice([[], HOLD])))
    steps = [{"create": [create(root, [], random.choice([[], [], HOLD])), create(other)]},
             {"create": create(middle, [reference(root, blockOwnerDeletion=True)], random.choice([[], [], HOLD]))}, {"create": made}]
    for number in range(random.randint(3, 5)):
        owner, leaf = random.choice([root, middle, other]), random.choice(leaves)
        late = random.choice([named(f"late{number}")] * 3 + [f"ClusterRole/$ID-late{number}"])
        steps.append(random.choice([
            delete(random, owner), delete(random, root), delete(random, owner), delete(random, leaf),
            metadata(random.choice([root, middle, leaf, leaf]), finalizers=None), metadata(leaf, ownerReferences=None),
            {"create": create(late, [reference(owner, blockOwnerDeletion=random.random() < 0.5)])},
            {"create": create(late, [wrong_reference(random, owner, number), *random.choice([[], [reference(other)]])])}]))
    if random.random() < 0.1:
        deletion = {"delete": random.choice([root, other]), "policy": random.choice(["Background", "Orphan"])}
        steps.insert(3, {"restart": "controller-manager", "meanwhile": [deletion]})
    return steps


def cycle(random):
    targets = [f"ConfigMap/c{number}" for number in range(random.randint(1, 3))]
    close = [metadata(target, ownerReferences=[reference(owner, blockOwnerDeletion=True)])
             for target, owner in zip(targets, targets[1:] + targets)]
    return [{"create": [create(target) for target in targets]}, {"together": close}, delete(random, targets[0])]


def namespace(random):
    """Kubernetes starts after five seconds, and notices after eight more that finalizers have gone."""
    finalizers = [[], HOLD, ["z.example.com/z", *HOLD]]
    contents = [create(f"{kind}/a", [], random.choice(finalizers)) for kind in ("Widget", "Secret", "ConfigMap")]
    contents += random.choice([[], [], [pod("p", image="stuck", terminationGracePeriodSeconds=random.choice([1, 3600]))]])
    return [{"create": contents}, {"lag": 7, "after": {"delete": "Namespace/$ID"}}, {"create": create("ConfigMap/late")},
            {"lag": 9, "after": metadata("*/a", finalizers=None)}]


def generate(random):
    return {"cluster": {"objects": [WIDGETS]}, "steps": random.choice([trees] * 8 + [cycle, namespace])(random)}
