"""Nodes without machines. A scenario has its own: `nodes: 2`, or `nodes: {n1: {labels: ..., spec: ..., capacity: ...}}`.

Their names are $ID-n1 and so on. Unless the scenario is `alone`, its pods get a node selector for them.
"""
import re

from api import at, timestamp
from names import controller_of
from session import Player

ATTACHED_BY_CONTROLLER = "volumes.kubernetes.io/controller-managed-attach-detach"
POD_SPECS = ("spec.jobTemplate.spec.template.spec", "spec.template.spec")
# The reasons for which the nodes of other scenarios are refused.
FOREIGN = r"\d+ (node\(s\) (didn't match Pod's node affinity/selector|had untolerated taint(\(s\)| \{[^}]*\})|were unschedulable|" \
          r"didn't satisfy plugin\(s\) \[[\w ]*\])|Preemption is not helpful for scheduling)(, )?"


class Nodes(Player):
    def set_up(self):
        nodes = self.session.body.get("nodes", 1)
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
        path = self.api.path("Node", name=f"{self.session.id}-{step['node']}")
        return self.api.call("PATCH", path + "/status", {"status": {"conditions": conditions}}, "strategic")[0]

    def prepare(self, thing):
        spec = thing.get("spec") if thing["kind"] == "Pod" else next(filter(None, (at(thing, path) for path in POD_SPECS)), None)
        if isinstance(spec, dict) and not self.is_alone:
            spec["nodeSelector"] = {**(spec.get("nodeSelector") or {}), "scenario": self.session.id}

    def adjust(self, thing):
        """Which of several nodes a pod gets is a tie, unless the scenario says `placement: true`."""
        for condition in at(thing, "status.conditions", []):
            if condition["type"] == "PodScheduled" and "message" in condition and not self.is_alone:
                condition["message"] = re.sub(r"0/\d+", "0/N", re.sub(FOREIGN, "", condition["message"])).replace(", .", ".")
        if self.is_placement_compared or controller_of(thing).get("kind") == "DaemonSet":
            return
        addresses = [each for subset in thing.get("subsets", [])
                     for key in ("addresses", "notReadyAddresses") for each in subset.get(key, [])]
        for part in [thing["spec"]] if thing["kind"] == "Pod" else addresses + (thing.get("endpoints") or []):
            part.update({key: "<any>" for key in ("nodeName", "zone") if key in part})


PLAYER = Nodes
