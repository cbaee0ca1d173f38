"""Keeps a scenario from settling while a pod's status is known to be behind, as it is on a busy machine or before a retry."""
import time

from api import at
from session import Player

from .runtime import Calls

LONGEST = 17  # seconds; Kubernetes' kubelet retries a failed sync after 10 to 15


class Lag(Player):
    def set_up(self):
        self.ended, self.changed = set(), {}  # the IDs of containers that a step has ended; times by pod

    def notice(self, thing, is_deleted):
        if thing["kind"] == "Pod":
            self.changed[thing["metadata"]["uid"]] = time.monotonic(), self.session.step

    def is_behind(self, pod):
        metadata, status, calls = pod["metadata"], pod["status"], self.session.player(Calls)
        name = metadata["name"]
        own = [call for call in list(calls.calls) if call.key.split("/")[1] == name]
        is_stopping = any(call.name == "StopContainer" and not call.is_done for call in own)
        if at(pod, "spec.nodeName") != "node" or status["phase"] in ("Succeeded", "Failed") or name in calls.stalled or is_stopping:
            return False
        containers = [each for kind in ("initC", "c", "ephemeralC") for each in status.get(f"{kind}ontainerStatuses", [])]
        reported = {each.get("containerID", "").partition("://")[2]: each["state"] for each in containers}
        started = {call.key: call.request["container_id"] for call in own if call.name == "StartContainer"}
        stopped = self.ended | {call.request["container_id"] for call in own if call.name == "StopContainer"}
        is_idle = {at(each, "state.waiting.reason") for each in containers} <= {None, "ContainerCreating", "PodInitializing"}
        has_failed = ("Pod", name, "Failed", "Warning") in self.objects.events
        return any(["startTime" not in status, "deletionTimestamp" in metadata,
                    status.get("observedGeneration", metadata["generation"]) != metadata["generation"],
                    not set(started.values()) <= reported.keys(), any("running" in reported.get(each, {}) for each in stopped),
                    is_idle and has_failed and any("waiting" in each["state"] for each in containers)])

    def act(self):
        now = time.monotonic()
        for uid, (_, step) in self.changed.items():
            if step != self.session.step:
                self.changed[uid] = now, self.session.step
        return any(now < self.changed[pod["metadata"]["uid"]][0] + LONGEST and self.is_behind(pod) for pod in self.objects.of_kind("Pod"))


PLAYER = Lag
