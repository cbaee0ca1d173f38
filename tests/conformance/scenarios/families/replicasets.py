"""A ReplicaSet or ReplicationController that adopts pods in different states, and is scaled down under a PodDisruptionBudget."""
from families.objects import pod, workload
from families.rollouts import budget_steps, pod_trouble, set_spec, some, with_restart

WORLD = "control"
COST = "controller.kubernetes.io/pod-deletion-cost"


def generate(random):
    kind, count = random.choice(["ReplicaSet", "ReplicationController"]), random.randint(3, 5)
    target, pods = f"{kind}/a", [pod(f"p{number}", nodeName=f"$ID-n{random.randint(1, 2)}") for number in range(count)]
    for each in pods:
        each["metadata"]["annotations"] = some(random, **{COST: ["0", "-1", "1", "2147483647", "-2147483648"]})
    ages = random.sample(range(10, 20), count)  # ages are compared by their logarithm
    states = [{"pod": f"Pod/p{number}", "becomes": "ready", "ago": int(1.5 * 2 ** age)} for number, age in enumerate(ages)]
    for restarts, state in enumerate(random.sample(states, random.randint(0, 2))):
        state.update(becomes="unready", restarts=restarts + 1)
    owner = workload(kind, replicas=count, **some(random, minReadySeconds=[60, 20000]))
    owner["spec"]["template"]["metadata"]["labels"].update(some(random, tier=["a"]))
    steps = [{"create": pods}, {"together": states}, {"create": owner}, *budget_steps(random, 1)]
    for size in sorted(random.sample(range(count), 2), reverse=True):
        steps += [{"eviction": f"Pod/p*#{random.randrange(count)}", "query": "dryRun=All"}, set_spec(target, replicas=size)]
    steps += [pod_trouble(random, "Pod/*#0"), {"delete": target, "policy": random.choice(["Background", "Orphan"])}]
    return {"nodes": 2, "steps": with_restart(random, steps)}
