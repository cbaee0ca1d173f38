"""What a user can see of one scenario: {"KIND/NAME": {path: value}}."""
import collections
import json

from api import at
from ignored import flatten
from names import Names, controller_of

IMPROVEMENT = "DiffersFromKubernetes"  # the reason of the Event with which Skiff reports a documented improvement
OWNERS_FIRST = {"ReplicaSet": 0, "ControllerRevision": 0, "Job": 0, "PersistentVolumeClaim": 2, "PersistentVolume": 3,
                "VolumeAttachment": 4}


def differences(expected, actual):
    """{(key, path): (expected value, actual value)}. The path is "" for an object that only one side has."""
    found = {}
    for key in expected.keys() | actual.keys():
        one, other = expected.get(key), actual.get(key)
        if (one is None or other is None) and not key.startswith("Events/"):
            found[key, ""] = ("exists" if one else None, "exists" if other else None)
        elif one != other:
            one, other = one or {}, other or {}
            found.update({(key, path): (one.get(path), other.get(path)) for path in {*one, *other} if one.get(path) != other.get(path)})
    return found


def has_improvement(view):
    return any(path.endswith(IMPROVEMENT) for key, fields in view.items() if key.startswith("Events/") for path in fields)


class Objects:
    """The objects of one scenario, as its watches have reported them."""

    def __init__(self, session_id):
        self.names = Names(session_id)
        self.by_uid, self.born, self.events, self.flat = {}, {}, set(), {}

    def update(self, changes, step):
        """Returns whether an object has come or gone."""
        before, aliases = (len(self.born), len(self.by_uid)), len(self.names.tokens)
        for thing, is_deleted in sorted(changes, key=lambda change: OWNERS_FIRST.get(change[0]["kind"], 1)):
            uid = thing["metadata"]["uid"]
            if thing["kind"] == "Event":
                subject = thing["involvedObject"]
                self.events.add((subject.get("kind"), subject.get("name", ""), thing.get("reason"), thing["type"]))
                continue
            self.born.setdefault(uid, step)
            self.names.learn(thing, step)
            self.by_uid[uid] = thing
            self.flat.pop(uid, None)
            if is_deleted:
                del self.by_uid[uid]
        if aliases != len(self.names.tokens):
            self.flat.clear()
        return before != (len(self.born), len(self.by_uid))

    def of_kind(self, kind):
        return [thing for thing in self.by_uid.values() if thing["kind"] == kind]

    def get(self, kind, name):
        return next((thing for thing in self.of_kind(kind) if thing["metadata"]["name"] == name), None)

    def owner_of(self, thing):
        return self.by_uid.get(controller_of(thing).get("uid"))

    def key(self, thing):
        namespace = thing["metadata"].get("namespace", self.names.id)
        return self.names.replace(f"{thing['kind']}/{'' if namespace == self.names.id else namespace + '/'}{thing['metadata']['name']}")

    def with_aliases(self, value):
        return json.loads(self.names.replace(json.dumps(value)))

    def fields(self, thing, adjust):
        uid = thing["metadata"]["uid"]
        if uid not in self.flat:
            copy = {**self.with_aliases(thing), "createdInStep": self.born[uid]}
            for part in [copy.get("status"), *at(copy, "status.conditions", [])]:
                if isinstance(part, dict) and "observedGeneration" in part:
                    part["observedGeneration"] = "current" if part["observedGeneration"] == at(copy, "metadata.generation") else "old"
            adjust(copy)
            self.flat[uid] = self.key(thing), flatten(thing["kind"], copy)
        return self.flat[uid]

    def in_order(self, adjust):
        """(key, fields, object) for each object. Those with the same key are sorted by their contents."""
        entries = [(*self.fields(thing, adjust), thing) for thing in self.by_uid.values()]
        counts = collections.Counter(entry[0] for entry in entries)
        return sorted(entries, key=lambda entry: (entry[0].partition("@")[0], entry[1].get("createdInStep", 0), entry[0],
                                                  counts[entry[0]] > 1 and json.dumps(entry[1], sort_keys=True)))

    def view(self, adjust, observations):
        view, counts = {}, collections.Counter()
        for key, fields, _ in self.in_order(adjust):
            counts[key] += 1
            view[key if counts[key] == 1 else f"{key} ({counts[key]})"] = fields
        for kind, name, reason, severity in self.events:
            view.setdefault(f"Events/{self.names.replace(name)}", {}).update(flatten("Events", severity, f"{kind}.{reason}"))
        for key, value in self.with_aliases(observations).items():
            view[key] = flatten(key.partition("/")[0], value)
        return {key: fields for key, fields in view.items() if fields}
