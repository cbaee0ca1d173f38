"""With `observe: true`, the view has the events that a watch has reported for each object in this step.

An event shows the generation, the deletion's grace period and the finalizers. Controllers and kubelets write a status as often as
their timing makes them, so a MODIFIED event that changes none of these counts only for the kinds that no controller writes.
"""
from api import at
from session import Player

ONLY_USERS_WRITE = {"ConfigMap", "Secret", "Widget"}
RACY = {"Event", "Lease", "Endpoints", "EndpointSlice", "ControllerRevision", "ResourceQuota"}
# Controllers remove these from a pod while others delete it.
RACY_FINALIZERS = {"Pod": {"batch.kubernetes.io/job-tracking", "foregroundDeletion", "orphan"}}


def state_of(thing):
    metadata = thing["metadata"]
    # How many steps a rollout takes depends on when pods become ready.
    has_generation = "generation" in metadata and not (thing["kind"] == "ReplicaSet" and metadata.get("ownerReferences"))
    return " ".join([*[f"generation={metadata.get('generation')}"] * has_generation,
                     *[f"deleting={metadata.get('deletionGracePeriodSeconds')}"] * ("deletionTimestamp" in metadata),
                     *sorted(set(at(thing, "metadata.finalizers", [])) - RACY_FINALIZERS.get(thing["kind"], set()))])


class Watcher(Player):
    def set_up(self):
        self.last, self.events = {}, []

    def notice(self, thing, is_deleted):
        if not self.session.body.get("observe") or thing["kind"] in RACY:
            return
        uid, version, state = thing["metadata"]["uid"], thing["metadata"]["resourceVersion"], state_of(thing)
        old_version, old_state = self.last.get(uid, (None, None))
        self.last[uid] = version, state
        if is_deleted or state != old_state or (version != old_version and thing["kind"] in ONLY_USERS_WRITE):
            kind = "DELETED" if is_deleted else "MODIFIED" if old_version else "ADDED"
            self.events.append((self.session.step, thing, f"{kind} {state}".strip()))

    def observe(self):
        """Objects with the same alias, such as the pods of a ReplicaSet, share an entry, which has each of their histories once."""
        histories, entries = {}, {}
        for step, thing, event in self.events:
            if step == self.session.step > 0:
                histories.setdefault((self.objects.key(thing), thing["metadata"]["uid"]), []).append(event)
        for (key, _), events in histories.items():
            entries.setdefault(f"Watch/{key}", set()).add(", ".join(events))
        return {key: {"events": "; ".join(sorted(each))} for key, each in entries.items()}


PLAYER = Watcher
