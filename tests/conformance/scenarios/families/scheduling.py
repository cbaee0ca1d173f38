"""A pod meets one or two obstacles on two nodes, and then the cluster changes. Only one pod waits at a time, so that none race."""
from collections import namedtuple

from families import placement as p
from fields import Fields, members, type_of_kind, TYPES

WORLD = "control"
NODES = ("n1", "n2")
# objects exist before the pod; spec is added to the pod's; changes may or may not help it.
Obstacle = namedtuple("Obstacle", "objects spec changes")


def each_node(random, make):
    """Usually for both nodes."""
    return [make(node) for node in NODES if random.random() < 0.9]


def resident(random, name, node, **more):
    """The priorities of all residents differ, so that the choice of victims has no ties."""
    return p.sized_pod(f"{name}-{node}", node, image=random.choice(["app:1", "app:1", "stuck"]), **more)


def leavings(random, name):
    target = f"Pod/{name}-*#{random.randrange(4)}"
    return [{"delete": target}, {"delete": target, "grace": 0}, {"pod": target, "becomes": "succeeded"},
            {"pod": target, "becomes": "evicted"}]


def resources(random):
    name, full, half = random.choice([("cpu", "4", "2"), ("memory", "4Gi", "2Gi"), ("example.com/gpu", "4", "2")])
    residents = each_node(random, lambda node: resident(random, "big", node, app="big", requests={name: random.choice([full, half])}))
    residents += each_node(random, lambda node: resident(random, "small", node, app="small", requests={name: "1"}))
    budget = {"kind": "PodDisruptionBudget", "name": "b",
              "spec": {"selector": {"matchLabels": {"app": random.choice(["big", "small"])}}, "minAvailable": random.choice([0, 1, 2])}}
    size = {name: random.choice([full, full, half, "8" + full[1:]])}
    return Obstacle(residents + [budget] * random.randrange(2), {"containers": p.sized_pod("", requests=size)["spec"]["containers"]},
                    [*leavings(random, "big"), *leavings(random, "small"),
                     p.set_allocatable(random.choice(NODES), {name: "16" + full[1:]})])


def host_ports(random):
    def port():
        return {"containerPort": 80, "hostPort": 80, **random.choice([{}, {}, {}, {"protocol": "UDP"}, {"hostIP": "127.0.0.1"}])}

    def sidecar():
        return {"initContainers": [{"name": "i", "image": "app:1", "restartPolicy": "Always", "ports": [port()]}]}
    return Obstacle(each_node(random, lambda node: resident(random, "port", node, **sidecar())), sidecar(), leavings(random, "port"))


def node_labels(random):
    term = random.choice([p.label_term("disk", "ssd"), p.label_term("disk", operator="Exists"), p.label_term("disk", "4", operator="Gt"),
                          {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["$ID-n3"]}]}])
    return Obstacle([], {"affinity": {"nodeAffinity": {p.REQUIRED: {"nodeSelectorTerms": [term]}}}},
                    [p.set_labels(f"Node/$ID-{node}", {"disk": value}) for node in NODES for value in ("ssd", "5")])


def other_pods(random):
    kind = random.choice(["podAffinity", "podAntiAffinity", "repelled"])
    term = {"labelSelector": {"matchLabels": {"app": "a" if kind == "repelled" else "peer"}},
            "topologyKey": random.choice([p.HOST, p.ZONE])}
    affinity = {"affinity": {kind.replace("repelled", "podAntiAffinity"): {p.REQUIRED: [term]}}}
    more = affinity if kind == "repelled" else {"app": "other" if kind == "podAffinity" else "peer"}
    changes = [p.set_labels(f"Pod/peer-{node}", {"app": app}) for node in NODES for app in ("peer", "other")]
    return Obstacle(each_node(random, lambda node: resident(random, "peer", node, **more)), {} if kind == "repelled" else affinity,
                    [*leavings(random, "peer"), *changes, p.set_labels("Pod/p", {"app": "b"}), p.set_labels("Node/$ID-n2", {p.ZONE: None})])


def spreading(random):
    constraint = {"maxSkew": 1, "topologyKey": random.choice([p.HOST, p.ZONE, "rack"]), "whenUnsatisfiable": "DoNotSchedule",
                  "labelSelector": {"matchLabels": {"app": "a"}}, "minDomains": random.choice([1, 3, 3]),
                  "nodeTaintsPolicy": random.choice(["Honor", "Ignore"])}
    return Obstacle(each_node(random, lambda node: resident(random, "twin", node)), {"topologySpreadConstraints": [constraint]},
                    [*leavings(random, "twin"), p.set_labels("Pod/twin-n2", {"app": "b"}), p.set_labels("Node/$ID-n2", {"rack": "r"})])


def drawn_fields(random):
    """Some of the fields that the scheduler reads come from the schema. Selectors of namespaces would reach other scenarios."""
    samples = {"topologyKey": [p.HOST, p.ZONE, "rack"], "key": ["app", "t"], "namespaces": [["$ID"], ["default"]],
               "matchLabelKeys": [["app"]], "mismatchLabelKeys": [["app"]],
               "whenUnsatisfiable": ["DoNotSchedule", "ScheduleAnyway"], "maxSkew": [1, 2, 2**31 - 1],
               "requests": [{"cpu": "0"}, {"cpu": "4"}, {"cpu": "4001m"}, {"memory": "4Gi"}], "limits": [{"cpu": "5"}, {"memory": "4Gi"}]}
    fields = Fields(random, samples, never=["namespaceSelector", "nodeAffinity", "claims", "tolerationSeconds"])
    pod_spec = next(TYPES[owner.target(field)] for owner, field in members(type_of_kind("Pod")) if field.name == "spec")
    read = [pair for pair in members(pod_spec) if pair[1].name in ("affinity", "resources", "tolerations", "topologySpreadConstraints")]

    def draw():
        return {field.name: fields.value(owner, field) for owner, field in random.sample(read, 1)}
    return Obstacle(each_node(random, lambda node: resident(random, "drawn", node, app=random.choice("ab"), **draw())), draw(),
                    [*leavings(random, "drawn"), p.set_labels(f"Pod/drawn-{random.choice(NODES)}", {"app": random.choice("ab")})])


def gates(random):
    return Obstacle([], {"schedulingGates": [{"name": "one"}, {"name": "two"}][:random.randint(1, 2)]},
                    [{"patch": "Pod/p", "type": "json", "with": [{"op": "remove", "path": "/spec/schedulingGates/0"}]}] * 6)


def disks(random):
    def disk():
        """Of the types that can conflict, Kubernetes would attach all others."""
        source = {"monitors": random.sample(["192.0.2.1", "192.0.2.2", "192.0.2.3"], 2), "image": random.choice("aaab")}
        return {"volumes": [{"name": "d", "rbd": {**source, "readOnly": random.random() < 0.4}}]}
    return Obstacle(each_node(random, lambda node: resident(random, "disk", node, **disk())), disk(), leavings(random, "disk"))


def some_missing(random, objects):
    """Those that exist at first, and the steps that create the others."""
    late = [thing for thing in objects if random.random() < 0.3]
    return [thing for thing in objects if thing not in late], [{"create": thing} for thing in late] * 4


def waiting_claims(random):
    sizes = random.sample(["1Gi", "2Gi", "3Gi"], random.randint(1, 2))
    claims = [p.volume_claim(f"c{number}", size) for number, size in enumerate(sizes)]
    volumes = [p.volume(f"v{size}", f"{size}Gi", random.choice([*NODES, None])) for size in random.sample(range(1, 6), 3)]
    objects, changes = some_missing(random, claims + volumes)
    return Obstacle([p.unattached_driver(), p.storage_class(), *objects], {"volumes": p.claim_volumes(*(each["name"] for each in claims))},
                    [*changes, {"delete": "PersistentVolumeClaim/c0"}])


def bound_claims(random):
    mode = random.choice(["ReadWriteOnce", "ReadWriteOncePod"])
    objects = [p.unattached_driver()]
    for name in ("own", "other"):
        labels = {p.ZONE: random.choice(["n1", "n2", "n1__n2", "n3"])} if random.random() < 0.3 else {}
        objects += [{**p.volume(name, node=random.choice([*NODES, None, None]), mode=mode), "labels": labels},
                    p.volume_claim(name, mode=mode, volumeName=f"$ID-{name}")]
    objects += each_node(random, lambda node: {"kind": "CSINode", "name": f"$ID-{node}", "spec": {
        "drivers": [{"name": p.DRIVER, "nodeID": node, "allocatable": {"count": random.choice([0, 1, 1, 2])}}]}})
    objects.append(resident(random, "user", random.choice(NODES), volumes=p.claim_volumes(random.choice(["own", "other"]))))
    return Obstacle(objects, {"volumes": p.claim_volumes("own")}, leavings(random, "user"))


def devices(random):
    is_template = random.random() < 0.5
    request = random.choice([{}, {}, {"count": 2}, {"allocationMode": "All"},
                             {"selectors": [{"cel": {"expression": f'device.attributes["{p.DRIVER}"].index == 1'}}]}])
    slices = [p.device_slice(node, random.randint(1, 2)) for node in random.sample(NODES, random.randint(1, 2))]
    # Kubernetes finds a template that comes late only when a backoff ends.
    claims = [p.device_claim("g", is_template, **request)]
    objects, changes = some_missing(random, [p.device_class(), *slices, *([] if is_template else claims)])
    return Obstacle(objects + (claims if is_template else []), {"resourceClaims": p.claim_devices("g", is_template)},
                    [*changes, {"pod": "Pod/p", "becomes": "succeeded"}])


def any_change(random):
    node = random.choice(NODES)
    return random.choice([p.cordon(node), p.cordon(node, False),
                          p.set_taints(node, {"key": "t", "effect": "NoSchedule"}), p.set_taints(node),
                          {"node": node, "DiskPressure": random.choice(["True", "False"])}, {"add-nodes": {"n3": describe_node("n3")}},
                          {"patch": "Pod/p", "type": "json",
                           "with": [{"op": "add", "path": "/spec/tolerations/-", "value": {"key": "t", "operator": "Exists"}}]}])


def describe_node(name):
    return {"labels": {p.ZONE: name}, "capacity": {"cpu": "4", "memory": "4Gi", "example.com/gpu": "4"}}


def generate(random):
    kinds = [resources, resources, resources, host_ports, node_labels, other_pods, other_pods, spreading, gates, devices, devices,
             drawn_fields, drawn_fields, random.choice([disks, waiting_claims, waiting_claims, bound_claims, bound_claims])]
    kinds += kinds[-1:] * 2
    obstacles = [kind(random) for kind in dict.fromkeys(random.sample(kinds, random.randint(1, 2)))]
    objects = [thing for obstacle in obstacles for thing in obstacle.objects]
    residents = [thing for thing in objects if thing["kind"] == "Pod"]
    priorities = random.sample(range(1, 20), len(residents))
    for thing, priority in zip(residents, priorities):
        thing["spec"]["priorityClassName"] = f"$ID-{priority}"
    own = random.choice([None, 20, 20, 20])
    classes = [p.priority_class(value) for value in priorities]
    classes.append(p.priority_class(20, preemptionPolicy=random.choice(["Never", *["PreemptLowerPriority"] * 5])))

    subject = p.sized_pod("p", priority=own)
    for obstacle in obstacles:
        affinity = {**subject["spec"].get("affinity", {}), **obstacle.spec.get("affinity", {})}
        subject["spec"].update(obstacle.spec, affinity=affinity)
    order = zip(random.sample(["n1", "n2", "n3"], 3), (100, 40, 1))
    subject["spec"]["affinity"].setdefault("nodeAffinity", {})[p.PREFERRED] = [
        {"weight": weight, "preference": p.label_term(p.HOST, f"$ID-{node}")} for node, weight in order]

    steps = [{"create": classes + [thing for thing in objects if thing not in residents]}, {"create": residents}]
    steps += [any_change(random) for _ in range(random.randrange(2))] + [{"create": subject}, {"retry": "Pod/p"}]
    changes = [change for obstacle in obstacles for change in obstacle.changes]
    steps += [random.choice(changes) if random.random() < 0.75 else any_change(random) for _ in range(random.randint(2, 4))]
    if random.random() < 0.1:
        steps[-1] = {"restart": "scheduler", "meanwhile": [steps[-1]]}
    steps.append(random.choice([{"retry": "Pod/p"}, {"retry": "Pod/p"}, {"delete": "Pod/p"}]))
    return {"nodes": {node: describe_node(node) for node in NODES}, "placement": True, "messages": "after-retry", "steps": steps}
