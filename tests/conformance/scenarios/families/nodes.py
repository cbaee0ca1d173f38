"""Two nodes change their conditions, taints and labels, or fall silent, while pods with various tolerations run, end or terminate there.

No pod is left to the pod garbage collector, whose timer differs from run to run.
"""
from families import placement as p

WORLD = "control"
CONDITIONS = ("MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable", "example.com/Other")
KEYS = ("a", "b", "node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")
SILENT_CLUSTER = {"flags": {"controller-manager": ["--node-monitor-grace-period=8s"]}}


def toleration(random):
    match = random.choice([{"operator": "Exists"}, {"key": random.choice(KEYS), "operator": "Exists"},
                           {"key": random.choice(KEYS), "operator": "Exists"}, {"key": "a", "value": random.choice(["", "x"])}])
    seconds = [{"effect": "NoExecute", "tolerationSeconds": each} for each in (-1, 0, 3600, 2**31 - 1)]
    return {**match, **random.choice([{}, {"effect": "NoSchedule"}, {"effect": "NoExecute"}, *seconds])}


def placed_pod(random, name):
    thing = p.sized_pod(name, random.choice(["n1", "n1", "n2"]), restartPolicy="Never",
                        image=random.choice(["app:1", "app:1", "stuck", "unready", "bad", "exit0", "exit1"]),
                        tolerations=[toleration(random) for _ in range(random.randrange(3))])
    return {**thing, "finalizers": p.HOLD} if random.random() < 0.3 else thing


def taint(random):
    return {"key": random.choice(KEYS[:2]), "effect": random.choice(["NoExecute"] * 3 + ["NoSchedule", "PreferNoSchedule"]),
            **random.choice([{}, {"value": "x"}]), **random.choice([{}, {}, {"timeAdded": "$AGO(7200)"}])}


def system_labels(random):
    keys = [f"{prefix}kubernetes.io/{name}" for prefix in ("", "beta.") for name in ("os", "arch")]
    return {key: random.choice(["linux", "other", None]) for key in random.sample(keys, 2)}


def change(random, number, may_fall_silent):
    node, pod = random.choice(["n1", "n1", "n2"]), f"Pod/*#{random.randrange(4)}"
    # A list that replaced the node's taints would remove those of the controller, and race with their return.
    add_taint = {"patch": f"Node/$ID-{node}", "type": "json", "with": [{"op": "add", "path": "/spec/taints/0", "value": taint(random)}]}
    remove_taint = {"patch": f"Node/$ID-{node}", "type": "json", "with": [
        {"op": "test", "path": "/spec/taints/0/key", "value": random.choice(KEYS[:2])}, {"op": "remove", "path": "/spec/taints/0"}]}
    readiness = {"node": node, "Ready": random.choice(["True", "False", "False", "Unknown"])}
    return random.choice([
        add_taint, add_taint, add_taint, remove_taint, readiness, readiness, *[{"silence": node}] * 4 * may_fall_silent,
        {"node": node, random.choice(CONDITIONS): random.choice(["True", "True", "False", "Unknown"])},
        p.cordon(node, random.random() < 0.7),
        p.set_labels(f"Node/$ID-{node}", system_labels(random)), {"create": placed_pod(random, f"late-{number}")},
        {"patch": pod, "type": "json", "with": [{"op": "add", "path": "/spec/tolerations/-", "value": toleration(random)}]},
        {"delete": pod, "grace": random.choice([None, 3600])}, {"evict": pod},
        {"pod": pod, "becomes": random.choice(["ready", "unready", "succeeded"])}])


def generate(random):
    spec = {"taints": [{"key": "own", "effect": "PreferNoSchedule"}]}
    nodes = {name: {"labels": system_labels(random), "spec": spec} for name in ("n1", "n2")}
    may_fall_silent = random.random() < 0.15
    steps = [{"create": [placed_pod(random, name) for name in "abcd"]}]
    steps += [change(random, number, may_fall_silent) for number in range(random.randint(4, 7))]
    heartbeats = {"heartbeats": True, "cluster": SILENT_CLUSTER} if may_fall_silent else {}
    return {"nodes": nodes, "placement": True, **heartbeats, "steps": steps}
