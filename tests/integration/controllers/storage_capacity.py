"""Checks that a scheduler honours CSIStorageCapacity. It needs the nodes a, b and c, whose label `rack` is their name."""
from api_checks import check_becomes, named

STORAGE = "/apis/storage.k8s.io/v1"
CAPACITIES = f"{STORAGE}/namespaces/default/csistoragecapacities"
CORE = "/api/v1/namespaces/default"
FULL = "3 node(s) did not have enough free storage"


def rack(name):
    return {"matchLabels": {"rack": name}}


# The claim asks for 2Gi.
CASES = {
    "enough": ("b", [{"nodeTopology": rack("a"), "capacity": "1Gi"}, {"nodeTopology": rack("b"), "capacity": "2Gi"}]),
    "maximum": ("c", [{"nodeTopology": rack("b"), "capacity": "9Gi", "maximumVolumeSize": "1Gi"},
                      {"nodeTopology": rack("c"), "capacity": "1Gi", "maximumVolumeSize": "2Gi"}]),
    "expression": ("b", [{"nodeTopology": {"matchExpressions": [{"key": "rack", "operator": "NotIn", "values": ["a", "c"]}]}, "capacity": "2Gi"}]),
    "incomplete": (FULL, [{"capacity": "9Gi"}, {"nodeTopology": {}}, {"nodeTopology": rack("gone"), "capacity": "9Gi"}]),
    "unpublished": (FULL, []),
}


def create_storage(api):
    """Call this before the scheduler starts, so that it knows the driver before any pod."""
    api.must("POST", f"{STORAGE}/csidrivers", named("disks.test", spec={"storageCapacity": True}))
    for name, (_, capacities) in CASES.items():
        api.must("POST", f"{STORAGE}/storageclasses", named(name, provisioner="disks.test", volumeBindingMode="WaitForFirstConsumer"))
        for number, capacity in enumerate(capacities):
            api.must("POST", CAPACITIES, named(f"{name}-{number}", storageClassName=name, **capacity))
        claim = {"accessModes": ["ReadWriteOnce"], "storageClassName": name, "resources": {"requests": {"storage": "2Gi"}}}
        api.must("POST", f"{CORE}/persistentvolumeclaims", named(name, spec=claim))


def check_storage_capacity(api):
    def outcome(name):
        node = api.must("GET", f"{CORE}/persistentvolumeclaims/{name}")["metadata"].get("annotations", {}).get("volume.kubernetes.io/selected-node")
        status = str(api.must("GET", f"{CORE}/pods/{name}")["status"])
        return node or (FULL if FULL in status else status)

    for name, (wanted, _) in CASES.items():
        spec = {"containers": [{"name": "c", "image": "x"}], "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": name}}]}
        api.must("POST", f"{CORE}/pods", named(name, spec=spec))
        check_becomes(f"storage capacity: {name}", wanted, lambda: outcome(name))
    api.must("PATCH", f"{CAPACITIES}/incomplete-1", {"capacity": "2Gi"})
    check_becomes("a pod is retried when capacity appears", True, lambda: outcome("incomplete") in ["a", "b", "c"])
    api.must("PATCH", f"{STORAGE}/csidrivers/disks.test", {"spec": {"storageCapacity": False}})
    check_becomes("or when the driver stops publishing it", True, lambda: outcome("unpublished") in ["a", "b", "c"])
