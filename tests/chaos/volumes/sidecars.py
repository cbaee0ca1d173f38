"""Plays the drivers' external provisioner and attacher. They can be slow and fail, but are otherwise correct: they read live objects."""
import contextlib
import hashlib
import time
from typing import Callable

import api
import history
import model
from api import ATTACHMENT, CLAIM, VOLUME, Object, at
from model import Claim, Disk

FINALIZER = "sidecars.test/protection"
busy: set[str] = set()  # the uids of the objects that are being worked on


def volume_spec(claim: Claim, policy: str) -> Object:
    return {"capacity": {"storage": "1Gi"}, "accessModes": claim.modes, "storageClassName": claim.storage_class, "persistentVolumeReclaimPolicy": policy,
            "csi": {"driver": claim.driver, "volumeHandle": claim.disk.handle}}


def remove_finalizer(kind: str, item: Object) -> None:
    api.update(kind, item, {"finalizers": [name for name in at(item, "metadata.finalizers", []) if name != FINALIZER]})


def provision(item: Object) -> None:
    """Like a real provisioner, it does not notice if the claim is deleted meanwhile."""
    claim = model.claims[at(item, "metadata.labels.id")]
    if claim.manifest:
        history.violation("data", f"a new, empty volume was requested for {claim}, although {claim.volume} is reserved for it")
        return
    time.sleep(model.call_delay())
    if not claim.disk:
        model.new_disk(claim)
    reference = {"apiVersion": "v1", "kind": CLAIM, "namespace": "default", "name": claim.name, "uid": at(item, "metadata.uid")}
    policy = "Retain" if claim.storage_class.endswith("retain") else "Delete"
    history.note(f"provisioner: {claim} gets {claim.disk}")
    while True:
        try:
            api.create(VOLUME, f"pvc-{reference['uid']}", {"finalizers": [FINALIZER], "annotations": {"pv.kubernetes.io/provisioned-by": claim.driver}},
                       spec=volume_spec(claim, policy) | {"claimRef": reference})
            return
        except api.Conflict:
            return
        except api.Failed:
            time.sleep(0.1)


def needs_provisioning(item: Object) -> bool:
    provisioner = at(item, "metadata.annotations", {}).get("volume.kubernetes.io/storage-provisioner")
    claim = model.claims[at(item, "metadata.labels.id")]
    return provisioner in model.CSI_DRIVERS and not at(item, "spec.volumeName") and bool(claim.manifest or not claim.disk)


def is_disposable(volume: Object) -> bool:
    return at(volume, "spec.persistentVolumeReclaimPolicy") == "Delete"


def needs_reclaiming(volume: Object) -> bool:
    if FINALIZER not in at(volume, "metadata.finalizers", []):
        return False
    return at(volume, "status.phase") == "Released" if is_disposable(volume) else api.is_deleting(volume)


def reclaim(volume: Object) -> None:
    name, disk = at(volume, "metadata.name"), model.disks[at(volume, "spec.csi.driver"), at(volume, "spec.csi.volumeHandle")]
    if any(at(item, "spec.source.persistentVolumeName") == name for item in api.items(ATTACHMENT)):
        return
    if not is_disposable(volume):
        remove_finalizer(VOLUME, volume)
    elif not api.is_deleting(volume):
        api.delete(VOLUME, name, preconditions={"resourceVersion": at(volume, "metadata.resourceVersion")})
    else:
        with model.lock:
            if any(disk.is_mounted_on(node) for node in model.NODES):
                return
            history.note(f"provisioner: {disk} is deleted")
            disk.exists = False
            (disk.directory / model.MARKER).unlink(missing_ok=True)
        remove_finalizer(VOLUME, volume)


def disk_of(attachment: Object) -> Disk:
    """The name of a VolumeAttachment identifies its disk, even if the PersistentVolume is gone."""
    with model.lock:
        names = {"csi-" + hashlib.sha256(f"{disk.handle}{disk.driver}{at(attachment, 'spec.nodeName')}".encode()).hexdigest(): disk
                 for disk in model.disks.values()}
    return names[at(attachment, "metadata.name")]


def call_controller(effect: Callable[[Disk, str], None], attachment: Object) -> bool:
    disk, node = disk_of(attachment), at(attachment, "spec.nodeName")
    time.sleep(model.call_delay())
    if model.happens(model.weather.failure_before):
        return False
    with model.lock:
        history.note(f"attacher: {effect.__name__} {disk}, {node}")
        effect(disk, node)
    time.sleep(model.call_delay())
    return not model.happens(model.weather.failure_after)


def attach(disk: Disk, node: str) -> None:
    if disk.driver != model.ATTACHING:
        history.violation("order", f"{disk} was attached to {node}, although its driver has attachRequired: false")
    if not disk.allows_many_nodes and (others := disk.attached - {node}):
        history.violation("access", f"{disk} is {disk.modes[0]}, but was attached to {node} while it was attached to {min(others)}")
    disk.attached.add(node)
    history.counts["attachments"] += 1


def detach(disk: Disk, node: str) -> None:
    if disk.driver == model.ATTACHING and disk.is_mounted_on(node):
        history.violation("order", f"{disk} was detached from {node} while it was mounted there")
    disk.attached.discard(node)


def sync_attachment(attachment: Object) -> None:
    if api.is_deleting(attachment):
        if call_controller(detach, attachment):
            remove_finalizer(ATTACHMENT, attachment)
        return
    volume = api.get(VOLUME, at(attachment, "spec.source.persistentVolumeName"))
    if volume and not api.is_deleting(volume):
        api.update(ATTACHMENT, attachment, {"finalizers": [FINALIZER]})
        is_attached = call_controller(attach, attachment)
        status = {"attached": is_attached, "attachError": None if is_attached else {"message": "injected"}}
        api.patch(ATTACHMENT, f"{at(attachment, 'metadata.name')}/status", status=status)


def needs_sync(attachment: Object) -> bool:
    return api.is_deleting(attachment) or not at(attachment, "status.attached")


def work(job: Callable[[Object], None], item: Object) -> None:
    with contextlib.suppress(api.Failed):
        job(item)
    busy.remove(at(item, "metadata.uid"))


def run() -> None:
    while True:
        for kind, is_due, job in ((CLAIM, needs_provisioning, provision), (VOLUME, needs_reclaiming, reclaim), (ATTACHMENT, needs_sync, sync_attachment)):
            was_busy = set(busy)  # The list may show these as they were before their job.
            with contextlib.suppress(api.Failed):
                for item in api.items(kind):
                    if at(item, "metadata.uid") not in was_busy and is_due(item):
                        busy.add(at(item, "metadata.uid"))
                        history.in_background(work, job, item)
        time.sleep(0.1)
