"""The rules about API objects and data. The driver, the attacher and the runtime check their own calls."""
from typing import Iterator

import api
import history
import model
import mounts
import sidecars
import user
from api import ATTACHMENT, CLAIM, VOLUME, at
from programs import Cluster


def watch_claims() -> None:
    for event, item in api.watch(CLAIM):
        claim, volume = model.claims[at(item, "metadata.labels.id")], at(item, "spec.volumeName")
        history.note(f"{claim} is {event.lower()}: {at(item, 'status.phase')}{', terminating' * api.is_deleting(item)}")
        if volume and volume != (claim.volume if claim.manifest else f"pvc-{at(item, 'metadata.uid')}"):
            history.violation("data", f"{claim} was bound to {volume}, which is not its volume")
        if (event == "DELETED" or api.is_deleting(item)) and claim.is_wanted:
            owners = " and ".join(owner.name for owner in claim.owners if not owner.is_deleted)
            history.violation("owner", f"{claim} was deleted, although " + (f"it is still owned by {owners}" if owners else "nobody asked for that"))
        if event == "DELETED":
            check_no_pod_uses(claim)


def check_no_pod_uses(claim: model.Claim) -> None:
    try:
        for pod in list(model.pods.values()):
            if claim in pod.claims and api.get("Pod", pod.id):
                history.violation("owner", f"{claim} is gone while its pod {pod.id} still exists")
    except api.Failed:
        pass  # The apiserver is restarting.


def watch_volumes() -> None:
    for event, item in api.watch(VOLUME):
        name, policy = at(item, "metadata.name"), at(item, "spec.persistentVolumeReclaimPolicy")
        history.note(f"volume {name} is {event.lower()}: {at(item, 'status.phase')}, {policy}{', terminating' * api.is_deleting(item)}")
        if (event == "DELETED" or api.is_deleting(item)) and policy == "Retain" and at(item, "metadata.uid") not in model.deleted_volumes:
            history.violation("retain", f"the volume {name} was deleted, although its reclaim policy is Retain")


def check_data(cluster: Cluster) -> None:
    for claim in model.claims.values():
        if claim.has_data and (claim.is_wanted or claim.is_data_retained) and model.read_marker(claim.directory) != claim.data:
            history.violation("retain", f"the data of {claim} is gone, although {'the claim is wanted' if claim.is_wanted else 'its volume has Retain'}")
    for node in cluster.nodes:
        node.runtime.check_running()


def pods_that_must_run() -> Iterator[list[model.Pod]]:
    """Yields groups of pods of which one must run, because they compete for a disk."""
    for data in {claim.data for claim in user.wanted_claims()}:
        claims = [claim for claim in model.claims.values() if claim.data == data]
        pods = [pod for pod in user.living_pods() if any(claim in pod.claims for claim in claims)]
        # A pod that can never start, or that waits for a second disk, may keep this one from the others.
        if not pods or any(len(pod.claims) > 1 for pod in pods) or any(not claim.is_wanted or claim.is_volume_deleted for claim in claims):
            continue
        is_exclusive = "ReadWriteOncePod" in claims[0].modes or (claims[0].driver == model.ATTACHING and claims[0].modes == ["ReadWriteOnce"])
        yield from [pods] if is_exclusive else ([pod] for pod in pods)


def missing_progress(cluster: Cluster) -> Iterator[str]:
    items = {at(item, "metadata.uid"): item for item in api.items(CLAIM)}
    for claim in model.claims.values():
        item = items.get(claim.uid)
        if item and not claim.is_wanted and not api.is_deleting(item):
            yield f"{claim} is not collected, although its owners were deleted"
        if claim.is_wanted and claim.volume and not claim.is_volume_deleted and (phase := at(item, "status.phase", "gone")) != "Bound":
            yield f"{claim} is {phase}, and not Bound"
    running = {pod for node in cluster.nodes for pod, _, _ in node.runtime.running()}
    for pods in pods_that_must_run():
        if running.isdisjoint(pods):
            yield f"pod {' or '.join(pod.id for pod in pods)} does not run"


def leftovers(cluster: Cluster) -> Iterator[str]:
    if sidecars.busy:
        yield "the provisioner or the attacher is still at work"
    for kind in ("Pod", CLAIM, ATTACHMENT):
        yield from (f"the {kind} {at(item, 'metadata.name')} remains" for item in api.items(kind))
    yield from (f"the owner {owner.name} remains" for owner in model.owners if api.get(owner.kind, owner.name))
    for item in api.items(VOLUME):
        if api.is_deleting(item) or sidecars.is_disposable(item):
            yield f"the volume {at(item, 'metadata.name')} remains, in the phase {at(item, 'status.phase')}"
    for claim in model.claims.values():
        if claim.volume and not claim.is_volume_retained and (claim.directory.exists() if claim.node else claim.disk and claim.disk.exists):
            yield f"the data of {claim} remains, although its reclaim policy is Delete"
    for disk in list(model.disks.values()):
        yield from (f"{disk} is still mounted on {node}" for node in model.NODES if disk.is_mounted_on(node))
        yield from (f"{disk} is still attached to {node}" for node in model.NODES if node in disk.attached)
    for node in cluster.nodes:
        yield from (f"{point} is still mounted" for point in mounts.below(node.root / "pods"))
        status = at(api.get("Node", node.name), "status")
        names = status.get("volumesInUse", []) + [volume["name"] for volume in status.get("volumesAttached", [])]
        yield from (f"the status of {node.name} still lists {name}" for name in names if name.startswith("kubernetes.io/csi/"))
