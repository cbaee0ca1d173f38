"""Steps that the generators of workloads share."""
from families.objects import set_image

PAUSE, ONCE, RESUME = ({"kubelets": mode} for mode in ("pause", "once", "resume"))


def some(random, **choices):
    """Each member is absent, or has one of its values."""
    return {key: random.choice(values) for key, values in choices.items() if random.random() < 0.5}


def set_spec(target, **spec):
    return {"patch": target, "with": {"spec": spec}}


def new_image(random, target, images=("app:1", "app:2", "app:2", "app:3", "bad", "unready", "stuck")):
    return set_image(target, random.choice(images))


def pod_trouble(random, pod):
    return random.choice([
        {"pod": pod, "becomes": "unready"}, {"pod": pod, "becomes": "ready"}, {"delete": pod}, {"delete": pod, "grace": 0},
        {"pod": pod, "becomes": random.choice(["failed", "succeeded", "evicted"])}, {"eviction": pod}])


def budget_steps(random, chance):
    limit = {random.choice(["minAvailable", "maxUnavailable"]): random.choice([0, 1, 2, "0%", "34%", "50%", "100%"])}
    spec = {"selector": {"matchLabels": {"app": "a"}}, **limit,
            **some(random, unhealthyPodEvictionPolicy=["AlwaysAllow", "IfHealthyBudget"])}
    return [{"create": {"kind": "PodDisruptionBudget", "name": "a", "spec": spec}}] if random.random() < chance else []


def recreation(random, thing):
    """Deletes a workload. Its successor adopts what was orphaned."""
    target, policy = f"{thing['kind']}/a", random.choice(["Orphan", "Orphan", "Background"])
    return [{"delete": target, "policy": policy}, *([{"create": thing}] if policy == "Orphan" else [])]


def with_restart(random, steps):
    """In one of twelve scenarios, a change is made while the controller-manager is down."""
    patches = [index for index, step in enumerate(steps) if "patch" in step]
    if patches and random.random() < 1 / 12:
        index = random.choice(patches)
        steps[index] = {"restart": "controller-manager", "meanwhile": [steps[index]]}
    return steps
