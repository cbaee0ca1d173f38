"""A StatefulSet, with or without claims, that is changed during its rollouts."""
from families.objects import workload
from families.rollouts import ONCE, PAUSE, RESUME, budget_steps, new_image, pod_trouble, recreation, set_spec, some, with_restart

WORLD = "control"
TARGET = "StatefulSet/a"
POLICIES = [{"whenDeleted": deleted, "whenScaled": scaled} for deleted in ("Retain", "Delete") for scaled in ("Retain", "Delete")]
STRATEGIES = [{"type": "OnDelete", "rollingUpdate": None}, {"type": "RollingUpdate", "rollingUpdate": None},
              *({"type": "RollingUpdate", "rollingUpdate": {"partition": partition}} for partition in (0, 0, 1, 2, 9))]
FIELDS = {"minReadySeconds": [0, 60], "revisionHistoryLimit": [0, 1], "ordinals": [{"start": 0}, {"start": 0}, {"start": 1}, {"start": 2}],
          "updateStrategy": STRATEGIES, "persistentVolumeClaimRetentionPolicy": POLICIES}
CLAIM = {"metadata": {"name": "data"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "volumeName": "none"}}


def change(random):
    pod, field = f"Pod/*#{random.randint(0, 3)}", random.choice(list(FIELDS))
    label = random.choice(["statefulset.kubernetes.io/pod-name", "controller-revision-hash", "apps.kubernetes.io/pod-index"])
    return random.choice([
        *(new_image(random, TARGET, ["app:1", "app:2", "app:3", "app:4", "bad", "fresh", "stuck"]) for _ in range(3)),
        *(set_spec(TARGET, replicas=random.randint(0, 4)) for _ in range(2)), *(pod_trouble(random, pod) for _ in range(3)),
        *[set_spec(TARGET, **{field: random.choice(FIELDS[field])})] * 2, {"patch": pod, "with": {"metadata": {"labels": {label: None}}}}])


def generate(random):
    spec = some(random, **FIELDS, serviceName=["a"], podManagementPolicy=["Parallel"], volumeClaimTemplates=[[CLAIM]])
    stateful_set = workload("StatefulSet", **spec, replicas=random.randint(1, 3))
    if "volumeClaimTemplates" in spec:  # the scheduler would wait for volumes
        stateful_set["spec"]["template"]["spec"]["nodeName"] = "$ID-n1"
    steps = [{"create": stateful_set}, *budget_steps(random, 0.3), *(change(random) for _ in range(random.randint(1, 3)))]
    if random.random() < 0.5:
        steps += [{"together": [PAUSE, change(random)]}, random.choice([ONCE, change(random)]), ONCE, change(random), RESUME]
    else:
        steps += [change(random) for _ in range(2)] + (recreation(random, stateful_set) if random.random() < 0.4 else [])
    return {"steps": with_restart(random, steps)}
