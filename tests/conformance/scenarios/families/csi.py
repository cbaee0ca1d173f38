"""One or two pods with a volume of a CSI driver, whose capabilities and CSIDriver vary and whose calls may fail."""
from families.node_volumes import bound_claim, pod, security, some, touch

WORLD = "node"
CAPABILITIES = ["STAGE_UNSTAGE_VOLUME", "SINGLE_NODE_MULTI_WRITER", "VOLUME_MOUNT_GROUP", "GET_VOLUME_STATS"]
ACCESS_MODES = [["ReadWriteOnce"], ["ReadWriteOncePod"], ["ReadWriteMany"], ["ReadOnlyMany"], ["ReadOnlyMany", "ReadWriteOnce"]]
DETACHED = [{"until": "VolumeAttachment/*", "is": "gone"}]
SECRET = {"name": "a", "namespace": "$ID"}


def enlarge(name):
    """What a resizer does."""
    size, claim = {"storage": "2Gi"}, f"PersistentVolumeClaim/{name}"
    status = {"allocatedResources": size, "allocatedResourceStatuses": {"storage": "NodeResizePending"},
              "conditions": [{"type": "FileSystemResizePending", "status": "True"}]}
    return [{"patch": claim, "with": {"spec": {"resources": {"requests": size}}}},
            {"patch": claim, "subresource": "status", "with": {"status": status}},
            {"patch": f"PersistentVolume/$ID-{name}", "with": {"spec": {"capacity": size}}}]


def setting(random, is_inline):
    spec = some(random, podInfoOnMount=[True, False], fsGroupPolicy=["File", "None", "ReadWriteOnceWithFSType"], requiresRepublish=[True],
                tokenRequests=[[{"audience": ""}], [{"audience": "b", "expirationSeconds": 600}, {"audience": "a"}]])
    spec.update(attachRequired=random.random() < 0.3, volumeLifecycleModes=["Persistent", "Ephemeral"][:1 + (random.random() < 0.9)])
    objects = [{"kind": "Secret", "name": "a", "stringData": {"key": "value", "empty": ""}}, {"kind": "ServiceAccount", "name": "a"},
               {"kind": "StorageClass", "name": "$ID-class", "provisioner": "$ID.csi", "allowVolumeExpansion": True}]
    return objects + [{"kind": "CSIDriver", "name": "$ID.csi", "spec": spec}] * (is_inline or random.random() < 0.9)


def generate(random):
    is_inline, modes = random.random() < 0.25, random.choice(ACCESS_MODES)
    source = {"driver": "$ID.csi", **some(random, fsType=["ext4", "ext4", ""], volumeAttributes=[{"a": "b", "c": ""}])}
    objects = setting(random, is_inline)
    if is_inline:
        volume = {"csi": {**source, **some(random, readOnly=[True, False], nodePublishSecretRef=[{"name": "a"}])}}
    else:
        source.update(some(random, nodeStageSecretRef=[SECRET], nodePublishSecretRef=[SECRET], nodeExpandSecretRef=[SECRET]),
                      volumeHandle="v")
        objects += bound_claim("a", modes, csi=source, **some(random, mountOptions=[["noatime", "a=b"]]))
        volume = {"persistentVolumeClaim": {"claimName": "a", "readOnly": random.random() < 0.2}}

    def start(name):
        mount = {"name": "v", "mountPath": "/v/a", **some(random, readOnly=[True, False], subPath=["", "", "dir"])}
        return {"create": pod(name, {"v": volume}, [mount], securityContext=security(random), serviceAccountName="a")}

    def delete(name, *more):
        return {"together": [{"delete": f"Pod/{name}"}, {"until": f"Pod/{name}", "is": "gone"}, *more]}

    driver = {"driver": ["EXPAND_VOLUME"] + [name for name in CAPABILITIES if random.random() < 0.6],
              **some(random, limit=[0, 1, 2**31 - 1], topology=[{"$ID.csi/zone": "a", "$ID.csi/rack": ""}])}
    steps = [{"together": [{"create": objects}, driver]}]
    if random.random() < 0.25:
        failure = {"driver-answers": random.choice(["INTERNAL", "DEADLINE_EXCEEDED"]), "to": "Publish"}
        steps += [{"together": [failure, start("p")]}, delete("p", *DETACHED)]
        return {"world": WORLD, "steps": steps}
    steps += [{"together": [start("p"), {"until": "Pod/p", "is": "Running"}]}, {"files": "Pod/p"}]
    # Kubernetes expands a volume that it republishes in two ways, which race and report their failures differently.
    if not is_inline and "requiresRepublish" not in str(objects) and random.random() < 0.6:
        failure = {"driver-answers": random.choice(["OK", "OK", "INTERNAL", "OUT_OF_RANGE", "FAILED_PRECONDITION"]), "to": "Expand"}
        steps += [{"together": [failure, *enlarge("a"), touch("Pod/p", 1)]}]
    elif random.random() < 0.7:
        steps += [start("q"), {"files": "Pod/q"}, delete("q")]
    return {"world": WORLD, "steps": steps + [delete("p", *DETACHED), {"driver": "stop"}]}
