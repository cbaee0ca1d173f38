"""Nodes without machines. A scenario has its own: `nodes: 2`, or `nodes: {n1: {labels: ..., spec: ..., capacity: ...}}`.

Their names are $ID-n1 and so on. Unless the scenario is `alone`, its pods get a node selector for them.
With `heartbeats: true` they post their status every second, for a cluster with a short --node-monitor-grace-period.
"""
import re
import time

from api import at, timestamp
from names import controller_of
from session import Player

ATTACHED_BY_CONTROLLER = "volumes.kubernetes.io/controller-managed-attach-detach"
POD_SPECS = ("spec.jobTemplate.spec.template.spec", "spec.template.spec")
# The reasons for which the nodes of other scenarios are refused.
FOREIGN = r"\d+ (node\(s\) (didn't match Pod's node affinity/selector|had untolerated taint(\(s\)| \{[^}]*\})|were unschedulable|" \
          r"didn't satisfy plugin\(s\) \[[\w ]*\])|Preemption is not helpful for scheduling)(, )?"


def without_foreign_nodes(message):
    return re.sub(r"0/\d+", "0/N", re.sub(FOREIGN, "", message)).replace(", .", ".")


class Nodes(Player):
    def set_up(self):
        nodes = self.session.body.get("nodes", 1)
        self.silent, self.last_heartbeat = set(), 0
        self.is_alone = self.session.body.get("alone")
        self.is_placement_compared = self.session.body.get("placement", nodes == 1)
        self.step_add_nodes({"add-nodes": {f"n{number + 1}": {} for number in range(nodes)} if isinstance(nodes, int) else nodes})

    def step_add_nodes(self, step):
        """{add-nodes: {NAME: {labels: ..., annotations: ..., spec: ..., capacity: ..., status: ...}}}. A label that is null is left out."""
        for short_name, node in step["add-nodes"].items():
            name, scenario = f"{self.session.id}-{short_name}", self.session.id
            labels = {"scenario": scenario, "kubernetes.io/hostname": name, "topology.kubernetes.io/region": scenario,
                      **node.get("labels", {})}
            capacity = {"cpu": "64", "memory": "256Gi", "pods": "110", "ephemeral-storage": "100Gi", **node.get("capacity", {})}
            self.api.call("POST", "/api/v1/nodes", {
                "metadata": {"name": name, "labels": {key: value for key, value in labels.items() if value is not None},
                             "annotations": {ATTACHED_BY_CONTROLLER: "true", **node.get("annotations", {})}},
                "spec": node.get("spec", {}),
                "status": {"capacity": capacity, "conditions": [self.condition("Ready", "True")], **node.get("status", {})}})

    def condition(self, kind, status):
        return {"type": kind, "status": status, "reason": "Scenario", "lastHeartbeatTime": timestamp(), "lastTransitionTime": timestamp()}

    def step_node(self, step):
        """{node: NAME, Ready: "False", DiskPressure: "True"}: sets conditions."""
        conditions = [self.condition(kind, str(status)) for kind, status in step.items() if kind != "node"]
        name = f"{self.session.id}-{step['node']}"
        self.silent.discard(name)
        return self.post(name, conditions)

    def post(self, name, conditions):
        return self.api.call("PATCH", self.api.path("Node", name=name) + "/status", {"status": {"conditions": conditions}}, "strategic")[0]

    def step_silence(self, step):
        """{silence: NAME}: stops the node's heartbeats until the next step `node`, and waits until it is Unknown."""
        name, deadline = f"{self.session.id}-{step['silence']}", time.monotonic() + self.cluster.limit
        self.silent.add(name)
        while time.monotonic() < deadline and any(
                (each["type"], each["status"]) in (("Ready", "True"), ("Ready", "False"))
                for each in at(self.objects.get("Node", name), "status.conditions", [])):
            self.session.perform({"wait": self.cluster.poll})

    def act(self):
        if self.session.body.get("heartbeats") and time.monotonic() > self.last_heartbeat + 1:
            self.last_heartbeat = time.monotonic()
            self.post("healthy", [self.condition("Ready", "True")])
            for name in {node["metadata"]["name"] for node in self.objects.of_kind("Node")} - self.silent:
                self.post(name, [{"type": "Ready", "lastHeartbeatTime": timestamp()}])

    def prepare(self, thing):
        spec = thing.get("spec") if thing["kind"] == "Pod" else next(filter(None, (at(thing, path) for path in POD_SPECS)), None)
        if isinstance(spec, dict) and not self.is_alone:
            spec["nodeSelector"] = {**(spec.get("nodeSelector") or {}), "scenario": self.session.id}

    def adjust(self, thing):
        """Which of several nodes a pod gets is a tie, unless the scenario says `placement: true`."""
        for condition in at(thing, "status.conditions", []):
            if condition["type"] == "PodScheduled" and "message" in condition and not self.is_alone:
                condition["message"] = without_foreign_nodes(condition["message"])
        if self.is_placement_compared or controller_of(thing).get("kind") == "DaemonSet":
            return
        addresses = [each for subset in thing.get("subsets", [])
                     for key in ("addresses", "notReadyAddresses") for each in subset.get(key, [])]
        for part in [thing["spec"]] if thing["kind"] == "Pod" else addresses + (thing.get("endpoints") or []):
            part.update({key: "<any>" for key in ("nodeName", "zone") if key in part})


PLAYER = Nodes
