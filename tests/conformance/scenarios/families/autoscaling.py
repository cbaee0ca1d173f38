"""A HorizontalPodAutoscaler with metrics of every type, whose load, bounds, behavior and target change."""
from families.jobs import some
from families.objects import workload

WORLD = "control"
SERVICE = {"apiVersion": "v1", "kind": "Service", "name": "front"}


def metric(random):
    def one(kind, **source):
        return {"type": kind, kind[0].lower() + kind[1:]: source}

    def average(value):
        return {"type": "AverageValue", "averageValue": value}

    resource, amount = random.choice([("cpu", "100m"), ("memory", "64Mi")])
    share = random.choice([average(amount), {"type": "Utilization", "averageUtilization": random.choice([50, 100, 200])}])
    total = random.choice([average("10"), {"type": "Value", "value": "20"}])
    name = {"name": "queue", **some(random, selector=[{"matchLabels": {"b": "1", "a": "2"}}])}
    return random.choice([one("Resource", name=resource, target=share),
                          one("ContainerResource", name=resource, container="c", target=share),
                          one("Pods", metric=name, target=average("20")), one("External", metric=name, target=total),
                          one("Object", metric=name, describedObject=SERVICE, target=total)])


def rules(random):
    """No period or window ends during a scenario."""
    policies = [{"type": kind, "value": value, "periodSeconds": 1800} for kind, value in (("Pods", 1), ("Pods", 3), ("Percent", 50))]
    return {"policies": random.sample(policies, random.choice([1, 2])), "stabilizationWindowSeconds": random.choice([0, 0, 0, 3600]),
            **some(random, selectPolicy=["Max", "Min", "Disabled"])}


def load(random):
    values = {"cpu": random.choice(["0", "50m", "105m", "400m"]), "memory": random.choice(["1000001", "64Mi", "200Mi"]),
              "queue": random.choice(["0", "10", "21", "60"])}
    if random.random() < 0.2:
        del values[random.choice(list(values))]
    return {"metrics": values, **random.choice([{}] * 8 + [{"without": "Pod/a-0"}, {"fail": random.choice([404, 500, 503])}])}


def generate(random):
    target = workload("StatefulSet", replicas=random.choice([0, 1, 2, 2, 3, 3]), podManagementPolicy="Parallel")
    target["spec"]["template"]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "100m", "memory": "64Mi"}}
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "a"}, "maxReplicas": random.choice([2, 3, 4]),
            "metrics": [metric(random) for _ in range(random.choice([1, 1, 2]))], **some(random, minReplicas=[1, 2])}
    if random.random() < 0.6:
        spec["behavior"] = {"scaleUp": rules(random), "scaleDown": rules(random)}
    steps = [{"together": [{"create": target}, load(random)]}, {"create": {"kind": "HorizontalPodAutoscaler", "name": "h", "spec": spec}}]
    for _ in range(random.randint(3, 4)):
        change = random.choice([{"maxReplicas": random.choice([2, 4])}, {"minReplicas": random.choice([1, 2])},
                                {"metrics": [metric(random)]}])
        steps.append(random.choice([
            *(load(random) for _ in range(4)), *[{"patch": "HorizontalPodAutoscaler/h", "with": {"spec": change}}] * 2,
            {"patch": "StatefulSet/a", "with": {"spec": {"replicas": random.choice([0, 1, 5])}}},
            {"pod": "Pod/a-0", "becomes": "unready"}]))
    # The autoscaler syncs once a second, and its conditions follow a change of size only in the next sync.
    return {"cluster": {"metrics": True}, "steps": [steps[0], *({"together": [step, {"wait": 1.5}]} for step in steps[1:])]}
