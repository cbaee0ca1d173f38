"""Adds to the view the order in which an ordered StatefulSet has deleted its pods in this step."""
from api import at
from session import Player


class Deletions(Player):
    def set_up(self):
        self.seen, self.order = set(), []

    def notice(self, thing, is_deleted):
        metadata = thing["metadata"]
        if thing["kind"] != "Pod" or not (is_deleted or "deletionTimestamp" in metadata) or metadata["uid"] in self.seen:
            return
        self.seen.add(metadata["uid"])
        owner = self.objects.owner_of(thing)
        is_disrupted = any(condition["type"] == "DisruptionTarget" for condition in at(thing, "status.conditions", []))
        if at(owner, "spec.podManagementPolicy") == "OrderedReady" and not at(owner, "metadata.deletionTimestamp") and not is_disrupted:
            self.order.append((self.session.step, owner["metadata"]["uid"], metadata["name"]))

    def observe(self):
        deleted = {}
        for step, uid, name in self.order:
            if step == self.session.step and uid in self.objects.by_uid:
                deleted.setdefault(self.objects.by_uid[uid]["metadata"]["name"], []).append(name)
        return {f"Deletions/{owner}": {"order": " ".join(names)} for owner, names in deleted.items()}


PLAYER = Deletions
