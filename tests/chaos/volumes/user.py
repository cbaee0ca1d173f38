"""The user's steps. Each returns what it has done, or None if it does not apply now.

Their preconditions leave out what is unsafe in Kubernetes too, so that every rule must hold after any sequence.
"""
import contextlib
from random import Random
from typing import Callable, Iterable, TypeVar

import api
import model
import sidecars
from api import CLAIM, VOLUME, Object, at
from model import LOCAL, Claim, Owner, Pod

T = TypeVar("T")
MODES = [["ReadWriteOnce"]] * 4 + [["ReadWriteOncePod"], ["ReadWriteMany"], ["ReadOnlyMany"], ["ReadWriteOnce", "ReadOnlyMany"]]
MAX_CLAIMS, MAX_PODS = 7, 9  # Few, so that the steps meet each other.
drivers = [model.ATTACHING] * 3 + [model.PLAIN, LOCAL, LOCAL]


def pick(random: Random, choices: Iterable[T]) -> T | None:
    choices = list(choices)
    return random.choice(choices) if choices else None


def wanted_claims() -> list[Claim]:
    return [claim for claim in model.claims.values() if claim.is_wanted]


def class_name(driver: str, policy: str) -> str:
    return f"{'local' if driver == LOCAL else driver.removesuffix('.test')}-{policy.lower()}"


def shop_versions(*served: str) -> list[Object]:
    return [{"name": name, "served": name in served, "storage": name == served[0], "schema": {"openAPIV3Schema": {"type": "object"}}} for name in ("v1", "v2")]


def install() -> None:
    for driver in model.CSI_DRIVERS:
        api.create("CSIDriver", driver, spec={"attachRequired": driver == model.ATTACHING})
    for driver in set(drivers):
        for policy in ("Delete", "Retain"):
            api.create("StorageClass", class_name(driver, policy), provisioner=driver, reclaimPolicy=policy)
    api.create("CustomResourceDefinition", "shops.shops.test", spec={
        "group": "shops.test", "scope": "Namespaced", "names": {"plural": "shops", "kind": "Shop"}, "versions": shop_versions("v1")})
    api.wait_for("the CRD", lambda: api.get("Shop", ""))


def change(kind: str, name: str, write: Callable[[Object], object]) -> bool:
    """Repeats a conditional write until there is no conflict. False if the object is gone or `write` declines."""
    while item := api.get(kind, name):
        with contextlib.suppress(api.Conflict):
            return bool(write(item))
    return False


def live_claim(claim: Claim) -> Object | None:
    item = api.get(CLAIM, claim.name)
    return item if at(item, "metadata.uid") == claim.uid else None


def is_bound(claim: Claim) -> bool:
    return at(live_claim(claim), "status.phase") == "Bound"


def references(owners: Iterable[Owner]) -> list[Object]:
    return [{"apiVersion": api.api_version(owner.kind), "kind": owner.kind, "name": owner.name, "uid": owner.uid, "blockOwnerDeletion": True} for owner in owners]


def new_claim(driver: str, modes: list[str], storage_class: str = "") -> Claim:
    name = f"c{len(model.claims) + 1}"
    return Claim(name, name, driver, modes, storage_class or f"static-{name}", data=name)


def submit_claim(random: Random, claim: Claim, **spec: str) -> str:
    living = [owner for owner in model.owners if not owner.is_deleted]
    claim.owners = random.sample(living, min(len(living), random.choice([0, 1, 2, 2])))
    model.claims[claim.id] = claim
    metadata = {"labels": {"id": claim.id}, "ownerReferences": references(claim.owners),
                "annotations": {"volume.kubernetes.io/selected-node": claim.node} if claim.node else {}}
    spec |= {"accessModes": claim.modes, "storageClassName": claim.storage_class, "resources": {"requests": {"storage": "1Gi"}}}
    claim.uid = at(api.create(CLAIM, claim.name, metadata, spec=spec), "metadata.uid")
    return f"create {claim}, {' and '.join(claim.modes)}, of class {claim.storage_class}" + "".join(f", owned by {owner.name}" for owner in claim.owners)


def create_dynamic_claim(random: Random) -> str | None:
    if len(wanted_claims()) >= MAX_CLAIMS:
        return None
    driver, policy = random.choice(drivers), random.choice(["Delete", "Delete", "Retain"])
    claim = new_claim(driver, MODES[0] if driver == LOCAL else random.choice(MODES), class_name(driver, policy))
    claim.node = random.choice(model.NODES) if driver == LOCAL else ""
    claim.is_volume_retained = claim.is_data_retained = policy == "Retain"
    earlier = pick(random, (old for old in model.claims.values() if not old.is_wanted and old.volume.startswith("pvc-")))
    if earlier and random.random() < 0.5 and not api.get(CLAIM, earlier.name):
        claim.name = earlier.name
    text = submit_claim(random, claim)
    claim.volume = f"pvc-{claim.uid}"
    return f"{text}, for the volume {claim.volume}"


def create_static_claim(random: Random) -> str | None:
    """The volume is matched by its class, named by the claim, or reserved for it. Its disk may have another volume already."""
    if len(wanted_claims()) >= MAX_CLAIMS:
        return None
    claim = new_claim(random.choice([driver for driver in drivers if driver != LOCAL]), random.choice(MODES))
    twin = pick(random, (other for other in wanted_claims() if other.manifest and "ReadWriteOncePod" not in other.modes))
    if twin and random.random() < 0.4:
        claim.driver, claim.modes, claim.disk, claim.data, claim.has_data = twin.driver, twin.modes, twin.disk, twin.data, True
    else:
        model.new_disk(claim)
    claim.volume, claim.manifest = f"volume-of-{claim.id}", sidecars.volume_spec(claim, "Retain")
    claim.is_volume_retained = claim.is_data_retained = True
    way = random.choice(["matched", "named", "reserved"])
    reservation = {"claimRef": {"namespace": "default", "name": claim.name}} if way == "reserved" else {}
    api.create(VOLUME, claim.volume, {"finalizers": [sidecars.FINALIZER]}, spec=claim.manifest | reservation)
    model.claims[claim.id] = claim
    # A controller that has not yet seen the reservation would rightly ask for a new volume.
    if reservation and api.holds_soon(lambda: at(api.get(VOLUME, claim.volume), "status.phase") == "Available"):
        claim.storage_class = class_name(claim.driver, "Delete")
    return f"{submit_claim(random, claim, **({'volumeName': claim.volume} if way == 'named' else {}))}, for the {way} {claim.volume} on {claim.disk}"


def create_rival_claim(random: Random) -> str | None:
    """It fits a volume that is or was bound to another claim, and must never get it."""
    first = pick(random, (claim for claim in model.claims.values() if claim.manifest and not claim.has_rival))
    if not first or not at(api.get(VOLUME, first.volume), "spec.claimRef.uid"):
        return None
    first.has_rival = True
    return f"{submit_claim(random, new_claim(first.driver, first.modes, first.manifest['storageClassName']))}, as a rival for {first.volume}"


def delete_claim(random: Random) -> str | None:
    if claim := pick(random, wanted_claims()):
        claim.is_deleted = True
        api.delete(CLAIM, claim.name)
        return f"delete {claim}"
    return None


def set_retain(claim: Claim | None) -> str | None:
    def write(volume: Object) -> Object | None:
        return None if api.is_deleting(volume) else api.update(VOLUME, volume, spec={"persistentVolumeReclaimPolicy": "Retain"})

    if not claim or not change(VOLUME, claim.volume, write):
        return None
    claim.is_volume_retained, claim.is_data_retained = True, claim.is_wanted
    return f"set the volume of {claim} to Retain"


def retain_volume(random: Random) -> str | None:
    return set_retain(pick(random, (claim for claim in wanted_claims() if claim.volume and not claim.is_volume_retained)))


def retain_released_volume(random: Random) -> str | None:
    """It may be too late for the data, but the PersistentVolume must stay if the change is accepted."""
    released = {at(volume, "metadata.name") for volume in api.items(VOLUME) if at(volume, "status.phase") == "Released"}
    return set_retain(pick(random, (claim for claim in model.claims.values() if claim.volume in released and not claim.is_volume_retained)))


def request_volume_deletion(claim: Claim) -> bool:
    if volume := api.get(VOLUME, claim.volume):
        model.deleted_volumes.add(at(volume, "metadata.uid"))
        api.delete(VOLUME, claim.volume)
    return bool(volume)


def delete_volume(random: Random) -> str | None:
    claim = pick(random, (claim for claim in model.claims.values() if claim.volume and not claim.is_volume_deleted))
    if not claim or (live_claim(claim) and not is_bound(claim)) or not request_volume_deletion(claim):
        return None
    claim.is_volume_deleted = True
    return f"delete the volume of {claim}"


def remove_volume_object(random: Random) -> str | None:
    """As is done to change an immutable field."""
    claim = pick(random, (claim for claim in wanted_claims() if claim.manifest and not claim.is_volume_deleted and not claim.is_volume_missing))
    if not claim or not is_bound(claim) or not request_volume_deletion(claim):
        return None
    claim.is_volume_missing = True
    change(VOLUME, claim.volume, lambda volume: api.update(VOLUME, volume, {"finalizers": None}))
    return f"remove the object {claim.volume}, with its finalizers"


def restore_volume_object(random: Random) -> str | None:
    claim = pick(random, (claim for claim in model.claims.values() if claim.is_volume_missing))
    if not claim:
        return None
    is_reserved = claim.has_rival or random.random() < 0.3  # A volume without claimRef is free for anybody.
    reservation = {"claimRef": {"namespace": "default", "name": claim.name, "uid": claim.uid}} if is_reserved else {}
    api.create(VOLUME, claim.volume, {"finalizers": [sidecars.FINALIZER]}, spec=claim.manifest | reservation)
    claim.is_volume_missing = False
    return f"create {claim.volume} again, {'with' if is_reserved else 'without'} claimRef"


def submit_pod(random: Random, claims: list[Claim], node: str) -> str:
    pod = Pod(f"p{len(model.pods) + 1}", claims[0].node or node,
              {claim: claim.modes == ["ReadOnlyMany"] or random.random() < 0.2 for claim in claims}, has_finalizer=random.random() < 0.15)
    model.pods[pod.id] = pod
    api.create("Pod", pod.id, {"finalizers": ["user.test/hold"] if pod.has_finalizer else []}, spec={
        "nodeName": pod.node, "hostNetwork": True, "dnsPolicy": "Default", "enableServiceLinks": False,
        "volumes": [{"name": claim.id, "persistentVolumeClaim": {"claimName": claim.name, "readOnly": is_readonly}} for claim, is_readonly in pod.claims.items()],
        "containers": [{"name": "main", "image": "skiff.local/none:1", "volumeMounts": [{"name": claim.id, "mountPath": f"/data/{pod.id}/{claim.id}"} for claim in claims]}]})
    used = " and ".join(f"{claim}{' (readOnly)' if is_readonly else ''}" for claim, is_readonly in pod.claims.items())
    return f"create pod {pod.id} on {pod.node} with {used}" + (", with a finalizer" if pod.has_finalizer else "")


def living_pods() -> list[Pod]:
    return [pod for pod in model.pods.values() if not pod.is_deleted]


def create_pod(random: Random) -> str | None:
    first = pick(random, (claim for claim in wanted_claims() if claim.volume))
    if not first or len(living_pods()) >= MAX_PODS:
        return None
    second = pick(random, (claim for claim in wanted_claims() if claim.volume and claim.driver != LOCAL and claim.data != first.data))
    return submit_pod(random, [first, second] if second and random.random() < 0.15 else [first], random.choice(model.NODES))


def end_pod(random: Random, pod: Pod) -> str:
    pod.is_deleted, pod.is_forced = True, random.random() < 0.2
    api.delete("Pod", pod.id, gracePeriodSeconds=0 if pod.is_forced else 30)
    return f"delete pod {pod.id}" + (" by force" if pod.is_forced else "")


def delete_pod(random: Random) -> str | None:
    pod = pick(random, living_pods())
    return pod and end_pod(random, pod)


def replace_pod(random: Random) -> str | None:
    pod = pick(random, (pod for pod in living_pods() if all(claim.is_wanted for claim in pod.claims)))
    return pod and f"{end_pod(random, pod)}, and {submit_pod(random, list(pod.claims), random.choice([pod.node, *model.NODES]))}"


def abandon_claim(random: Random) -> str | None:
    """Deletes the newest claim together with its pods, perhaps while its volume is still being created or mounted."""
    if not (claims := wanted_claims()):
        return None
    claims[-1].is_deleted = True
    api.delete(CLAIM, claims[-1].name)
    return ", and ".join([f"delete {claims[-1]}", *(end_pod(random, pod) for pod in living_pods() if claims[-1] in pod.claims)])


def release_pod(random: Random) -> str | None:
    if pod := pick(random, (pod for pod in model.pods.values() if pod.is_deleted and pod.has_finalizer)):
        pod.has_finalizer = False
        api.patch("Pod", pod.id, metadata={"finalizers": None})
        return f"remove the finalizer of pod {pod.id}"
    return None


def create_owner(random: Random) -> str | None:
    if sum(not owner.is_deleted for owner in model.owners) >= 4:
        return None
    kind = random.choice(["ConfigMap", "Shop", "Shop"])
    name = f"{kind.lower()}-{len(model.owners) + 1}"
    model.owners.append(Owner(kind, name, at(api.create(kind, name), "metadata.uid")))
    return f"create the owner {name}"


def delete_owner(random: Random) -> str | None:
    if owner := pick(random, (owner for owner in model.owners if not owner.is_deleted)):
        owner.is_deleted, policy = True, random.choice(["Background", "Foreground"])
        api.delete(owner.kind, owner.name, propagationPolicy=policy)
        return f"delete the owner {owner.name} in the {policy.lower()}"
    return None


def change_crd_version(_: Random) -> str:
    """Serves both versions, updates the owner references, and then stops serving the old version."""
    def serve(*versions: str) -> None:
        api.patch("CustomResourceDefinition", "shops.shops.test", spec={"versions": shop_versions(*versions)})

    def update_references(item: Object) -> Object:
        owners = [owner | {"apiVersion": api.api_version(owner["kind"])} for owner in at(item, "metadata.ownerReferences", [])]
        return api.update(CLAIM, item, {"ownerReferences": owners})

    old, new = ("v1", "v2") if api.api_version("Shop").endswith("v1") else ("v2", "v1")
    serve(new, old)
    api.API_VERSIONS["Shop"] = f"shops.test/{new}"
    api.wait_for(f"shops in {new}", lambda: api.get("Shop", ""))
    for item in api.items(CLAIM):
        change(CLAIM, at(item, "metadata.name"), update_references)
    serve(new)
    return f"move the CRD of the shops, and the references to them, from {old} to {new}"


BASIC_STEPS = {create_dynamic_claim: 8, create_static_claim: 5, delete_claim: 2, create_pod: 14, replace_pod: 12, delete_pod: 5, release_pod: 3,
               create_owner: 4, restore_volume_object: 4}
OTHER_STEPS = {abandon_claim: 2, create_rival_claim: 1, delete_owner: 2, delete_volume: 1, retain_volume: 1, retain_released_volume: 10,
               remove_volume_object: 2, change_crd_version: 2}
DELETIONS = {delete_pod: 6, release_pod: 3, delete_claim: 3, delete_owner: 2, delete_volume: 1, retain_released_volume: 3}
