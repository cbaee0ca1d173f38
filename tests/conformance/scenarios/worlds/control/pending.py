"""What the scheduler says about pods without a node.

ignored.txt drops the Event FailedScheduling, because a pod that gets a node may or may not have failed first. For a pod that still waits,
the Event and the condition PodScheduled must agree, and the view has an entry if they do not.

A message is only as new as the pod's last attempt, and in a shared cluster other scenarios cause attempts too. A scenario that changes
the reasons without causing an attempt says `messages: after-retry`. Its messages are then compared only in the steps `retry`.
"""
from api import at
from session import Player
from worlds.control.nodes import without_foreign_nodes


def scheduled_condition(pod):
    return next((each for each in at(pod, "status.conditions", []) if each["type"] == "PodScheduled"), {})


class Pending(Player):
    def set_up(self):
        self.hides_messages, self.retried_in, self.failed = self.session.body.get("messages") == "after-retry", None, set()

    def waiting_pods(self):
        return [pod for pod in self.objects.of_kind("Pod") if not at(pod, "spec.nodeName")]

    def step_retry(self, step):
        """{retry: TARGET}: makes the scheduler try these pods again, by giving them another toleration."""
        self.retried_in = self.session.step
        patch = [{"op": "add", "path": "/spec/tolerations/-", "value": {"key": f"retry-{self.session.step}", "operator": "Exists"}}]
        for pod in self.session.find(step["retry"]):
            if not at(pod, "spec.nodeName"):
                self.api.call("PATCH", self.api.path_of(pod), patch, "json")

    def notice(self, thing, is_deleted):
        if thing["kind"] == "Event" and (thing.get("reason"), thing["type"]) == ("FailedScheduling", "Warning"):
            self.failed.add(thing["involvedObject"].get("uid"))

    def adjust(self, thing):
        if thing["kind"] == "Pod" and self.hides_messages:
            for key in ("message", "observedGeneration"):
                scheduled_condition(thing).pop(key, None)

    def observe(self):
        entries = {}
        for pod in self.waiting_pods():
            condition, entry, has_event = scheduled_condition(pod), {}, pod["metadata"]["uid"] in self.failed
            if has_event != (condition.get("reason") in ("Unschedulable", "SchedulerError")):
                entry["FailedScheduling"] = has_event
            if self.hides_messages and self.retried_in == self.session.step:
                entry["message"] = without_foreign_nodes(condition.get("message", ""))
            if entry:
                entries[f"Pending/{pod['metadata']['name']}"] = entry
        return entries


PLAYER = Pending
