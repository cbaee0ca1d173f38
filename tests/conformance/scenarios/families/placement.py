"""Objects and steps for the families `scheduling` and `nodes`."""
from families.objects import pod

HOST, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
REQUIRED, PREFERRED = "requiredDuringSchedulingIgnoredDuringExecution", "preferredDuringSchedulingIgnoredDuringExecution"
DRIVER = "$ID.example.com"
HOLD = ["example.com/hold"]


def sized_pod(name, node=None, priority=None, requests=None, **more):
    thing = pod(name, **more)
    thing["spec"].update({"nodeName": f"$ID-{node}"} if node else {})
    thing["spec"].update({"priorityClassName": f"$ID-{priority}"} if priority else {})
    if requests:
        limits = {key: value for key, value in requests.items() if "/" in key}
        thing["spec"]["containers"][0]["resources"] = {"requests": requests, **({"limits": limits} if limits else {})}
    return thing


def priority_class(value, **more):
    return {"kind": "PriorityClass", "name": f"$ID-{value}", "value": value, **more}


def label_term(key, *values, operator="In"):
    return {"matchExpressions": [{"key": key, "operator": operator, **({"values": list(values)} if values else {})}]}


def set_taints(node, *taints):
    return {"patch": f"Node/$ID-{node}", "with": {"spec": {"taints": list(taints) or None}}}


def set_labels(target, labels):
    return {"patch": target, "with": {"metadata": {"labels": labels}}}


def cordon(node, is_cordoned=True):
    return {"patch": f"Node/$ID-{node}", "with": {"spec": {"unschedulable": is_cordoned}}}


def set_allocatable(node, resources):
    return {"patch": f"Node/$ID-{node}", "subresource": "status", "with": {"status": {"allocatable": resources}}}


def storage_class(provisioner="kubernetes.io/no-provisioner", mode="WaitForFirstConsumer", **more):
    return {"kind": "StorageClass", "name": "$ID-class", "provisioner": provisioner, "volumeBindingMode": mode, **more}


def volume(name, size="1Gi", node=None, mode="ReadWriteOnce", **more):
    affinity = {"nodeAffinity": {"required": {"nodeSelectorTerms": [label_term(HOST, f"$ID-{node}")]}}} if node else {}
    return {"kind": "PersistentVolume", "name": f"$ID-{name}",
            "spec": {"capacity": {"storage": size}, "accessModes": [mode], "storageClassName": "$ID-class",
                     "csi": {"driver": DRIVER, "volumeHandle": name}, **affinity, **more}}


def unattached_driver(**more):
    return {"kind": "CSIDriver", "name": DRIVER, "spec": {"attachRequired": False, **more}}


def volume_claim(name, size="1Gi", mode="ReadWriteOnce", **more):
    return {"kind": "PersistentVolumeClaim", "name": name,
            "spec": {"accessModes": [mode], "resources": {"requests": {"storage": size}}, "storageClassName": "$ID-class", **more}}


def claim_volumes(*names):
    return [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in names]


def device_class(**more):
    selector = {"cel": {"expression": f'device.driver == "{DRIVER}"'}}
    return {"kind": "DeviceClass", "name": "$ID-gpu", "spec": {"selectors": [selector], **more}}


def device_slice(node, count=1):
    devices = [{"name": f"d{number}", "attributes": {"index": {"int": number}}} for number in range(count)]
    return {"kind": "ResourceSlice", "name": f"$ID-{node}",
            "spec": {"driver": DRIVER, "nodeName": f"$ID-{node}", "devices": devices,
                     "pool": {"name": node, "generation": 1, "resourceSliceCount": 1}}}


def device_claim(name, is_template=False, **more):
    spec = {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "$ID-gpu", **more}}]}}
    return {"kind": "ResourceClaimTemplate" if is_template else "ResourceClaim", "name": name,
            "spec": {"spec": spec} if is_template else spec}


def claim_devices(name, is_template=False):
    return [{"name": "gpu", "resourceClaimTemplateName" if is_template else "resourceClaimName": name}]
