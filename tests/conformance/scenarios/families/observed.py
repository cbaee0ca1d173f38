"""A scenario of another family with an observer, and often with an operator's finalizer on its pods or a policy that refuses some."""
import importlib

from families.operators import HOLD

WORLD = "control"
FAMILIES = ["daemonsets", "deployments", "jobs", "ownership", "replicasets", "services", "statefulsets", "volumes"]
ADD_FINALIZER = {"webhook": "CREATE pods v1", "patch": [{"op": "add", "path": "/metadata/finalizers", "value": HOLD}]}
RELEASE = {"patch": "Pod/*", "type": "strategic", "with": {"metadata": {"$deleteFromPrimitiveList/finalizers": HOLD}}}
IS_CONTROLLER = "request.userInfo.username.startsWith('system:serviceaccount:kube-system:')"
# Each lets through what Kubernetes' controllers send.
POLICIES = [{"policy": f"!has(object.metadata.generateName) || {IS_CONTROLLER}", "operations": ["CREATE"], "resources": ["pods"]},
            {"policy": "has(request.options.gracePeriodSeconds) || has(oldObject.metadata.deletionTimestamp)",
             "operations": ["DELETE"], "resources": ["pods"]},
            {"policy": "request.userInfo.username != 'system:kube-controller-manager'",
             "operations": ["CREATE", "UPDATE", "DELETE"], "resources": ["pods", "replicasets", "endpointslices"]}]


def generate(random):
    family = random.choice(FAMILIES)
    scenario = importlib.import_module(f"families.{family}").generate(random)
    cluster = scenario.get("cluster", {})
    flags = {**cluster.get("flags", {})}
    flags["controller-manager"] = [*flags.get("controller-manager", []), "--use-service-account-credentials"]
    steps = scenario["steps"]
    if family != "jobs" and random.random() < 0.4:  # the patch would replace a Job's own finalizer
        steps = [ADD_FINALIZER, *steps, RELEASE]
    if random.random() < 0.3:
        steps = [random.choice(POLICIES), *steps]
    return {**scenario, "observe": True, "cluster": {**cluster, "flags": flags}, "steps": steps}
