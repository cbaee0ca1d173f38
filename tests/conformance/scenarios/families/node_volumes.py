"""Objects for the generators of volumes on a real node."""


def pod(name, volumes, mounts, **spec):
    """volumes: {NAME: SOURCE}."""
    container = {"name": "c", "image": "app:1", "volumeMounts": mounts, **spec.pop("container", {})}
    return {"kind": "Pod", "name": name, "spec": {"nodeName": "node", "terminationGracePeriodSeconds": 1, "containers": [container],
                                                  "volumes": [{"name": key, **source} for key, source in volumes.items()], **spec}}


def bound_claim(name, modes, **spec):
    """A PersistentVolume and its claim."""
    common = {"accessModes": modes, "storageClassName": "$ID-class", "volumeMode": spec.pop("volumeMode", "Filesystem")}
    return [{"kind": "PersistentVolume", "name": f"$ID-{name}", "spec": {"capacity": {"storage": "1Gi"}, **common, **spec}},
            {"kind": "PersistentVolumeClaim", "name": name,
             "spec": {"resources": {"requests": {"storage": "1Gi"}}, "volumeName": f"$ID-{name}", **common}}]


def some(random, **choices):
    """Each field is absent, or has one of its values."""
    return {field: random.choice(values) for field, values in choices.items() if random.random() < 0.5}


def security(random):
    return some(random, fsGroup=[0, 2000, 2000, 2**31 - 1], runAsUser=[0, 1000], fsGroupChangePolicy=["Always", "OnRootMismatch"])


def touch(target, value):
    """Makes the kubelet sync the pod."""
    return {"patch": target, "with": {"metadata": {"annotations": {"touched": str(value)}}}}
