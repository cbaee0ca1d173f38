"""A Deployment that is changed during its rollouts."""
from families.objects import workload
from families.rollouts import ONCE, PAUSE, RESUME, new_image, pod_trouble, recreation, set_spec, some, with_restart

WORLD = "control"
TARGET = "Deployment/a"
LIMITS = [(0, 1), (1, 0), (1, 1), (2, 0), (0, 2), ("25%", "25%"), ("100%", 0), (0, "100%"), ("0%", "1%"), (10, 10), ("50%", "0%")]
FIELDS = {"minReadySeconds": [0, 60], "revisionHistoryLimit": [0, 1, 2**31 - 1], "progressDeadlineSeconds": [3600, 2**31 - 1]}


def strategy(random):
    surge, unavailable = random.choice(LIMITS)
    rolling = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable}}
    return random.choice([rolling, rolling, rolling, {"type": "Recreate", "rollingUpdate": None}])


def change(random):
    annotation = random.choice([{"kubernetes.io/change-cause": random.choice(["one", "two", None])},
                                {"deprecated.deployment.rollback.to": random.choice(["0", "1", "9"])}])
    return random.choice([
        *(new_image(random, TARGET) for _ in range(4)), *(set_spec(TARGET, replicas=random.choice([0, 1, 2, 3, 5, 7])) for _ in range(2)),
        set_spec(TARGET, paused=random.random() < 0.6), set_spec(TARGET, strategy=strategy(random)),
        set_spec(TARGET, **some(random, **FIELDS)), {"patch": TARGET, "with": {"metadata": {"annotations": annotation}}},
        pod_trouble(random, "Pod/*#0"), {"delete": f"ReplicaSet/*#{random.randint(0, 1)}"}])


def generate(random):
    deployment = workload("Deployment", **some(random, **FIELDS), replicas=random.randint(1, 5), strategy=strategy(random))
    steps = [{"create": deployment}, *(change(random) for _ in range(random.randint(1, 3)))]
    if random.random() < 0.5:
        steps += [{"together": [PAUSE, new_image(random, TARGET, ["app:4"])]}, ONCE, random.choice([ONCE, change(random)]), ONCE, RESUME]
    else:
        steps += [change(random) for _ in range(2)] + (recreation(random, deployment) if random.random() < 0.3 else [])
    return {"steps": with_restart(random, steps)}
