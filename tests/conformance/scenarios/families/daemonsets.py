"""A DaemonSet whose template and nodes change. Kubernetes updates nodes in any order, so a rollout either may take all nodes at once,
or runs on nodes that are all alike."""
from families.objects import workload
from families.rollouts import ONCE, PAUSE, RESUME, budget_steps, new_image, pod_trouble, recreation, set_spec, some, with_restart

WORLD = "control"
TARGET = "DaemonSet/a"
FIELDS = {"minReadySeconds": [0, 60], "revisionHistoryLimit": [0, 1]}
TAINTS = [None, [{"key": "k", "effect": "NoSchedule"}], [{"key": "k", "effect": "PreferNoSchedule"}]]
BRIEFLY = {"key": "node.kubernetes.io/not-ready", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 9}
POD_FIELDS = {"tolerations": [None, [{"operator": "Exists"}], [{"key": "k", "operator": "Exists", "effect": "NoSchedule"}], [BRIEFLY]],
              "nodeSelector": [{"role": "a"}, {"role": None}], "hostNetwork": [True, False]}


def strategy(random, limits):
    limit = random.choice(limits)
    rolling = random.choice([{"maxUnavailable": limit, "maxSurge": 0}, {"maxUnavailable": 0, "maxSurge": limit}])
    return {"type": random.choice(["RollingUpdate"] * 4 + ["OnDelete"]), "rollingUpdate": rolling}


def change(random, nodes):
    node, pod, field = f"Node/*#{random.randrange(nodes)}", f"Pod/*#{random.randrange(nodes)}", random.choice(list(POD_FIELDS))
    return random.choice([
        *(new_image(random, TARGET, ["app:1", "app:2", "app:3", "bad", "unready", "fresh", "stuck"]) for _ in range(3)),
        pod_trouble(random, pod), pod_trouble(random, pod),
        set_spec(node, taints=random.choice(TAINTS)), set_spec(node, unschedulable=True),
        {"patch": node, "with": {"metadata": {"labels": {"role": random.choice(["a", None])}}}},
        {"patch": pod, "with": {"metadata": {"labels": {"app": "other"}}}}, set_spec(TARGET, **some(random, **FIELDS)),
        set_spec(TARGET, template={"spec": {field: random.choice(POD_FIELDS[field])}}),
        set_spec(TARGET, updateStrategy=strategy(random, [9]))])


def gradual_rollout(random):
    daemon_set = workload("DaemonSet", **some(random, **FIELDS), updateStrategy=strategy(random, [1, 2, "1%", "50%"]))
    steps = [{"create": daemon_set}, {"together": [PAUSE, new_image(random, TARGET, ["app:2", "bad", "unready"])]},
             *[ONCE] * random.randint(1, 4), RESUME, new_image(random, TARGET, ["app:1", "app:3"])]
    return {"nodes": random.randint(2, 4), "equal-nodes": True, "steps": steps}


def generate(random):
    if random.random() < 0.2:
        return gradual_rollout(random)
    nodes = random.randint(1, 3)
    daemon_set = workload("DaemonSet", **some(random, **FIELDS), updateStrategy=strategy(random, [9] if nodes > 1 else [1, "1%", "100%"]))
    steps = [{"create": daemon_set}, *budget_steps(random, 0.15), *(change(random, nodes) for _ in range(3))]
    if random.random() < 0.5:
        steps += [{"together": [PAUSE, change(random, nodes)]}, ONCE, change(random, nodes), RESUME]
    else:
        steps += [change(random, nodes), *(recreation(random, daemon_set) if random.random() < 0.4 else [])]
    described = {f"n{number + 1}": {"labels": some(random, role=["a"])} for number in range(nodes)}
    return {"nodes": described, "steps": with_restart(random, steps)}
