"""Changes that need several fields or objects to agree, which independent choices would hardly ever produce."""
from generator import Change
from values import INT32, INT64, QUANTITIES

CONTROLLERS_LABELS = ["pod-template-hash", "controller-revision-hash", "pod-template-generation", "apps.kubernetes.io/pod-index"]


def pod_spec_path(manifest):
    if manifest["kind"] == "Pod":
        return ["spec"]
    if manifest["kind"] == "CronJob":
        return ["spec", "jobTemplate", "spec", "template", "spec"]
    return ["spec", "template", "spec"] if "template" in manifest.get("spec", {}) else None


def of_pods(random, spec):
    container = [*spec, "containers", 0]
    amounts = {random.choice(["cpu", "memory", "ephemeral-storage"]): random.choice(QUANTITIES)}
    node = Change("PodSpec.nodeName", [*spec, "nodeName"], random.choice(["worker-1", "worker-2"]))
    doubling = [{"name": "A", "value": "a"}] + [{"name": "A", "value": "$(A)$(A)"}] * random.choice([16, 64])
    hooks = {random.choice(["postStart", "preStop"]): {"sleep": {"seconds": INT64}}}
    return [
        [node, Change("Container.resources", [*container, "resources"], {"requests": amounts, "limits": amounts})],
        [Change("Container.resources", [*container, "resources"], {"requests": dict.fromkeys(amounts, "0"), "limits": amounts})],
        [Change("PodSpec.resources", [*spec, "resources"], {"requests": dict.fromkeys(amounts, "2Mi"), "limits": amounts})],
        [Change("Container.env", [*container, "env"], doubling)],
        [Change("PodSpec.terminationGracePeriodSeconds", [*spec, "terminationGracePeriodSeconds"], INT64),
         Change("Container.lifecycle", [*container, "lifecycle"], hooks)],
        [Change("Container.startupProbe", [*container, "startupProbe"],
                {"exec": {"command": ["sleep", "9999"]}, "timeoutSeconds": INT32, "failureThreshold": INT32})],
    ]


def of_workloads(random, manifest):
    """Both make a controller replace what it has created, without end."""
    label = {random.choice(CONTROLLERS_LABELS): "0", "app": "a"}
    found = [[Change("LabelSelector.matchLabels", ["spec", "selector"], {"matchLabels": label}),
              Change("ObjectMeta.labels", ["spec", "template", "metadata"], {"labels": label})]]
    if manifest["kind"] == "StatefulSet":
        owners = [{"apiVersion": "v1", "kind": "Pod", "name": "absent", "uid": "absent"}]
        claim = {"metadata": {"name": "v", "ownerReferences": owners},
                 "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}}}
        found.append([Change("ObjectMeta.ownerReferences", ["spec", "volumeClaimTemplates"], [claim])])
    return found


def collision(random, manifest, earlier):
    """Returns a list of changes, which may be empty. earlier: the objects in the namespace, as the apiserver returned them."""
    choices = [[]]
    if spec := pod_spec_path(manifest):
        choices += of_pods(random, spec)
    if "replicas" in manifest.get("spec", {}) or manifest["kind"] in ("Deployment", "StatefulSet"):
        choices += [[Change(f"{manifest['kind']}Spec.replicas", ["spec", "replicas"], INT32)]] * 2
    if manifest["kind"] in ("Deployment", "StatefulSet", "DaemonSet"):
        choices += of_workloads(random, manifest)
    if manifest["kind"] == "Service":
        addresses = [item["spec"]["clusterIP"] for item in [*earlier, manifest] if "clusterIP" in item.get("spec", {})]
        choices += [[Change("ServiceSpec.externalIPs", ["spec", "externalIPs"], addresses)]] * 2
    owners = [{"apiVersion": item["apiVersion"], "kind": item["kind"], "name": item["metadata"]["name"], "uid": item["metadata"]["uid"],
               "blockOwnerDeletion": True} for item in earlier]
    choices.append([Change("ObjectMeta.ownerReferences", ["metadata", "ownerReferences"], owners)])
    return random.choice(choices)
