"""Replaces generated names, UIDs and addresses by aliases that are the same in every run.

    a-<a.2>      the second ReplicaSet, ControllerRevision or Job that `a` has created
    a-<a.2>-@3   an object with a generated name that was created in step 3; there may be several
    <uid of a>   <ip of a>
"""
import collections
import re

from api import at

TOKEN = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|\b\d+\.\d+\.\d+\.\d+\b|\bfd[0-9a-f]{2}:[0-9a-f:]*[0-9a-f]")
NUMBERED_CHILDREN = {"ReplicaSet": "Deployment", "Job": "CronJob", "ControllerRevision": "StatefulSet DaemonSet"}


def controller_of(thing):
    return next((owner for owner in at(thing, "metadata.ownerReferences", []) if owner.get("controller")), {})


class Names:
    def __init__(self, session_id):
        self.id, self.parts, self.tokens, self.children = session_id, {}, {}, collections.Counter()

    def add(self, part, alias):
        """From now on, this part of any text is replaced."""
        if part not in self.parts:
            self.parts = dict(sorted({**self.parts, part: alias}.items(), key=lambda pair: -len(pair[0])))

    def replace(self, text):
        text = TOKEN.sub(lambda found: self.tokens.get(found[0], found[0]), text)
        for part, alias in self.parts.items():
            text = text.replace(part, alias)
        return text.replace(self.id, "$ID")

    def learn(self, thing, step):
        """To be called for each version of an object, and for owners first."""
        kind, metadata, owner = thing["kind"], thing["metadata"], controller_of(thing)
        name, prefix = metadata["name"], metadata.get("generateName")
        if metadata["uid"] not in self.tokens:
            suffix = name.rpartition("-")[2]
            if owner.get("kind", "none") in NUMBERED_CHILDREN.get(kind, "").split() and len(suffix) > 5 and suffix not in self.parts:
                self.children[owner["name"]] += 1
                self.add(suffix, f"<{self.replace(owner['name'])}.{self.children[owner['name']]}>")
            elif prefix and len(name) == min(len(prefix), 58) + 5:
                self.add(name, f"{self.replace(prefix)}@{step}")
            elif kind == "VolumeAttachment" and name.startswith("csi-"):
                self.add(name, self.replace(f"{at(thing, 'spec.source.persistentVolumeName')}-on-{thing['spec']['nodeName']}"))
            self.tokens[metadata["uid"]] = f"<uid of {self.replace(name)}>"
        addresses = at(thing, "spec.clusterIPs", []) if kind == "Service" else []
        if kind == "Pod" and not at(thing, "spec.hostNetwork"):
            addresses = [each["ip"] for each in at(thing, "status.podIPs", [])]
        for address in addresses:
            self.tokens[address] = f"<{'ipv6' if ':' in address else 'ip'} of {self.replace(name)}>"
