#!/usr/bin/env python3
"""rules.py OURS THEIRS PKI: the same definitions with rules in CEL for two servers of custom resources, good and bad ones, and objects that
follow or break them. Compares verdict, fields and messages. Prints each difference and, at the end, "N passed, M failed"."""
import json, sys, time
from compare import CRDS, Server

LOOSE = {  # nothing says how much there may be of anything
    "size": {"type": "integer"},
    "s": {"type": "string"},
    "ports": {"type": "array", "items": {"type": "object", "properties": {"name": {"type": "string"}}}},
    "m": {"type": "object", "additionalProperties": {"type": "string"}},
    "b": {"type": "array", "maxItems": 20, "items": {"type": "string", "maxLength": 30}},
}
DEFINED = [
    "self.ports.all(p, self.ports.all(q, self.ports.all(r, p.name + q.name + r.name != '')))",
    "self.ports.all(p, self.ports.exists(q, p.name == q.name))",
    "self.ports.all(p, self.ports.all(q, p.name.matches(q.name)))",
    "self.m.exists(k, self.m.exists(j, self.m[k].contains(self.m[j])))",
    "self.m.all(k, self.m[k] != '')",
    "self.b.all(x, self.b.all(y, x == y || x.contains(y)))",
    "self.size",
    "self.size < 5",
    "self.size == 'a'",
    "self.other == 1",
    "self.s.matches('^a+$')",
    "self.s.matches('(')",
    "self.ports.map(p, p.name).sum() > 1",
    "size(self.s) < 10 &&",
    "oldSelf.size == self.size",
    "self.s == oldSelf.s && self.b.isSorted()",
    "[1, 2].exists(i, i == self.size) ? true : 'x'",
    "isURL(self.s) && url(self.s).getHost() == 'a'",
    "self.s.find('[0-9]+') != ''",
    "quantity(self.s).isGreaterThan(quantity('1Gi'))",
]

BOUNDED = {
    "size": {"type": "integer"},
    "name": {"type": "string", "maxLength": 20},
    "when": {"type": "string", "format": "date-time"},
    "q": {"x-kubernetes-int-or-string": True},
    "ports": {
        "type": "array", "maxItems": 8, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
        "items": {
            "type": "object", "required": ["name"],
            "properties": {"name": {"type": "string"}, "port": {"type": "integer"}},
            "x-kubernetes-validations": [{"rule": "self.port >= oldSelf.port", "message": "ports only grow"}],
        },
    },
}
JUDGED = [  # a rule, and objects for it
    ({"rule": "self.size < 5"}, [{"size": 4}, {"size": 5}, {}]),
    ({"rule": "!has(self.size) || self.size < 5", "message": "small only", "reason": "FieldValueForbidden", "fieldPath": ".size"},
     [{"size": 4}, {"size": 7}, {}]),
    ({"rule": "self.size < 5", "messageExpression": "'size is ' + (self.size > 7 ? 'huge' : 'large')"}, [{"size": 9}, {"size": 6}]),
    ({"rule": "self.size == oldSelf.size", "message": "fixed"}, [{"size": 9}]),
    ({"rule": "self.ports.exists(p, p.port > 10)"},
     [{"ports": [{"name": "a", "port": 3}]}, {"ports": [{"name": "a", "port": 30}]}, {"ports": [{"name": "a"}]}]),
    ({"rule": "type(self.q) == int ? self.q > 3 : self.q.endsWith('%')"}, [{"q": 1}, {"q": 5}, {"q": "5%"}, {"q": "x"}]),
    ({"rule": "self.when < timestamp('2026-01-01T00:00:00Z')"}, [{"when": "2025-05-05T00:00:00Z"}, {"when": "2027-05-05T00:00:00Z"}]),
    ({"rule": "self.size / 0 == 1"}, [{"size": 1}]),
    ({"rule": "oldSelf.hasValue() || self.size > 1", "optionalOldSelf": True}, [{"size": 1}, {"size": 2}]),
    ({"rule": "self.name.lowerAscii() == self.name && self.name.split('-').size() == 2"}, [{"name": "a-b"}, {"name": "A-b"}, {"name": "ab"}]),
]
CHANGE = {"spec": {"size": 2, "ports": [{"name": "a", "port": 2}]}}


def definition(name, properties, rule):
    spec = {"type": "object", "properties": properties, "x-kubernetes-validations": [rule]}
    version = {"name": "v1", "served": True, "storage": True,
               "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}}
    names = {"plural": name + "s", "singular": name, "kind": name.title(), "listKind": name.title() + "List"}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"{name}s.rules.example.com"},
            "spec": {"group": "rules.example.com", "scope": "Namespaced", "names": names, "versions": [version]}}


def verdict(status, answer):
    causes = sorted((c.get("field"), c.get("message")) for c in answer.get("details", {}).get("causes", []))
    causes = [(f, m.replace('Invalid value: "object": ', "Invalid value: ")) for f, m in causes]  # as 1.34 says it
    return [status] if status < 300 else [status, causes or answer.get("message")]


def main():
    servers = [Server(url, sys.argv[3]) for url in sys.argv[1:3]]
    passed = failed = 0

    def compare(what, *request):
        nonlocal passed, failed
        ours, theirs = (verdict(*s.ask(*request)) for s in servers)
        if ours == theirs:
            passed += 1
            return
        failed += 1
        print(f"  FAIL  {what}\n        ours:   {json.dumps(ours)}\n        theirs: {json.dumps(theirs)}")

    for i, rule in enumerate(DEFINED):
        compare(rule, "POST", CRDS, definition(f"loose{i}", LOOSE, {"rule": rule}))
    for i, (rule, _) in enumerate(JUDGED):
        compare(rule, "POST", CRDS, definition(f"bound{i}", BOUNDED, rule))
    time.sleep(8)  # until both serve them
    for i, (rule, objects) in enumerate(JUDGED):
        path = f"/apis/rules.example.com/v1/namespaces/default/bound{i}s"
        for k, spec in enumerate(objects):
            o = {"apiVersion": "rules.example.com/v1", "kind": f"Bound{i}", "metadata": {"name": f"o{k}"}, "spec": spec}
            compare((rule, spec), "POST", path, o)
            compare((rule, spec, "changed"), "PATCH", f"{path}/o{k}", CHANGE, "application/merge-patch+json")
    print(f"{passed} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
