#!/usr/bin/env python3
"""compare.py OURS THEIRS PKI [SEED [DEFINITIONS]]: gives two servers of custom resources the same definitions, objects, patches and applies,
made at random by a seed and then changed as people err, and compares what each says and keeps. PKI holds ca.crt, admin.crt and admin.key.
Rules in CEL have a comparison of their own (rules.py). Prints a line for each difference and, at the end, "N passed, M failed"."""
import copy, http.client, json, random, re, ssl, sys, time

GROUP = "compare.example.com"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


class Server:
    def __init__(self, url, pki):
        self.host = url.split("//")[1]
        self.tls = ssl.create_default_context(cafile=f"{pki}/ca.crt")
        self.tls.check_hostname = False
        self.tls.load_cert_chain(f"{pki}/admin.crt", f"{pki}/admin.key")
        self.connect()

    def connect(self):
        self.http = http.client.HTTPSConnection(self.host, context=self.tls, timeout=30)

    def ask(self, method, path, body=None, kind="application/json"):
        data = None if body is None else json.dumps(body)
        for again in (True, False):
            try:
                self.http.request(method, path, data, {"Content-Type": kind, "Accept": "application/json"})
                answer = self.http.getresponse()
                text = answer.read().decode()
                return answer.status, json.loads(text) if text.startswith("{") else {"message": text}
            except (http.client.HTTPException, OSError):
                if not again:
                    raise
                self.connect()


# --- schemas ---

def scalar(r):
    return r.choice([
        lambda: {"type": "string"},
        lambda: {"type": "string", "minLength": 1, "maxLength": r.randint(3, 12)},
        lambda: {"type": "string", "enum": r.sample(["red", "green", "blue", "black"], 2)},
        lambda: {"type": "string", "pattern": r.choice(["^[a-z]+$", r"^\d+(ms|s|m)$", "^(a|b)*c?$"])},
        lambda: {"type": "string", "format": r.choice(["date-time", "ipv4", "uuid", "byte", "duration", "uri", "hostname", "cidr", "unheard-of"])},
        lambda: {"type": "integer"},
        lambda: {"type": "integer", "format": r.choice(["int32", "int64"])},
        lambda: {"type": "integer", "minimum": r.randint(-5, 2), "maximum": r.randint(3, 9)},
        lambda: {"type": "integer", "multipleOf": r.randint(2, 5)},
        lambda: {"type": "number", "minimum": 0.5, "exclusiveMinimum": True},
        lambda: {"type": "boolean"},
        lambda: {"x-kubernetes-int-or-string": True},
        lambda: {"anyOf": [{"type": "integer"}, {"type": "string"}], "x-kubernetes-int-or-string": True, "pattern": "^[0-9]+%?$"},
    ])()


def schema(r, depth):
    kind = r.choice(["scalar"] * 4 + (["object", "list", "set", "keyed", "map", "open", "embedded"] if depth else []))
    if kind == "scalar":
        s = scalar(r)
    elif kind == "object":
        names = r.sample(["alpha", "beta", "gamma", "delta", "size", "when"], r.randint(1, 4))
        s = {"type": "object", "properties": {n: schema(r, depth - 1) for n in names}}
        if r.random() < 0.5:
            s["required"] = r.sample(names, 1)
        if len(names) > 1 and r.random() < 0.3:
            s[r.choice(["oneOf", "anyOf"])] = [{"required": [n]} for n in names[:2]]
        if r.random() < 0.1:
            s["not"] = {"required": [names[0], names[-1]]}
    elif kind == "list":
        s = {"type": "array", "items": schema(r, depth - 1)}
        if r.random() < 0.4:
            s[r.choice(["minItems", "maxItems"])] = r.randint(1, 3)
    elif kind == "set":
        s = {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": r.choice(["string", "integer"])}}
    elif kind == "keyed":
        properties = {"name": {"type": "string"}, "value": schema(r, depth - 1)}
        s = {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
             "items": {"type": "object", "required": ["name"], "properties": properties}}
    elif kind == "map":
        s = {"type": "object", "additionalProperties": schema(r, depth - 1)}
        if r.random() < 0.3:
            s["maxProperties"] = 2
    elif kind == "open":
        s = r.choice([{"type": "object", "x-kubernetes-preserve-unknown-fields": True},
                      {"type": "array", "items": {"type": "object"}, "x-kubernetes-preserve-unknown-fields": True},
                      {"x-kubernetes-preserve-unknown-fields": True}])
    else:
        s = {"type": "object", "x-kubernetes-embedded-resource": True, "x-kubernetes-preserve-unknown-fields": True}
    if r.random() < 0.15:
        s["nullable"] = True
    if kind == "scalar" and r.random() < 0.25:
        s["default"] = value(r, s)
    return s


def value(r, s):
    """What a schema allows, mostly."""
    if "enum" in s:
        return r.choice(s["enum"])
    if s.get("x-kubernetes-int-or-string"):
        return r.choice([r.randint(0, 99), f"{r.randint(0, 99)}%"])
    kind = s.get("type")
    if kind == "string":
        samples = {"date-time": "2026-01-02T03:04:05Z", "ipv4": "10.1.2.3", "uuid": "123e4567-e89b-42d3-a456-426614174000", "byte": "YWJj",
                   "duration": "1h30m", "uri": "https://example.com/x", "hostname": "a.example.com", "cidr": "10.0.0.0/8"}
        patterns = {"^[a-z]+$": "abc", r"^\d+(ms|s|m)$": "15ms", "^(a|b)*c?$": "abac"}
        return samples.get(s.get("format")) or patterns.get(s.get("pattern")) or r.choice(["one", "two", "six"])
    if kind == "integer":
        step = s.get("multipleOf", 1)
        return step * r.randint(max(s.get("minimum", 0), 0), max(s.get("maximum", 9), 0)) // (step if "minimum" in s else 1)
    if kind == "number":
        return r.choice([1.5, 2, 0.75, 1e3])
    if kind == "boolean":
        return r.random() < 0.5
    if kind == "array":
        items = [value(r, s["items"]) for _ in range(r.randint(1, 3))]
        if s.get("x-kubernetes-list-type"):
            unique = {}
            for i, item in enumerate(items):
                if isinstance(item, dict):
                    item["name"] = f"n{i}"
                unique[json.dumps(item)] = item
            items = list(unique.values())
        return items
    if s.get("x-kubernetes-embedded-resource"):
        return {"apiVersion": "v1", "kind": "Thing", "metadata": {"name": "x"}, "data": {"a": 1}}
    if "additionalProperties" in s:
        return {k: value(r, s["additionalProperties"]) for k in r.sample(["k1", "k2", "k3"], r.randint(1, 2))}
    out = {}
    for name, p in s.get("properties", {}).items():
        if name in s.get("required", []) or r.random() < 0.7:
            out[name] = value(r, p)
    return out or ({"free": {"to": "say"}} if s.get("x-kubernetes-preserve-unknown-fields") else out)


# --- mistakes ---

def places(v, found=None):
    """Every (container, key) below a value."""
    found = [] if found is None else found
    for key in v if isinstance(v, dict) else range(len(v)) if isinstance(v, list) else []:
        found.append((v, key))
        places(v[key], found)
    return found


def err(r, v):
    at = places(v)
    if not at:
        return
    holder, key = r.choice(at)
    mistakes = [lambda: holder.__setitem__(key, None),
                lambda: holder.__delitem__(key),
                lambda: holder.__setitem__(key, r.choice([7, -1, 1.5, "text", "", True, {}, [], {"a": "b"}, ["x", "x"], 9007199254740993, "x" * 40]))]
    if isinstance(holder, dict):
        mistakes.append(lambda: holder.__setitem__(str(key) + "s", holder.pop(key)))
        mistakes.append(lambda: holder.__setitem__("surprise", r.choice([1, None, {"a": None}])))
    else:
        mistakes.append(lambda: holder.append(copy.deepcopy(holder[key])))
    r.choice(mistakes)()


def err_in_schema(r, s):
    at = [(h, k) for h, k in places(s) if isinstance(h, dict)]
    holder, key = r.choice(at)
    r.choice([lambda: holder.__delitem__(key),
              lambda: holder.__setitem__("type", r.choice(["strin", "array", "object", "", "null"])),
              lambda: holder.__setitem__("uniqueItems", True),
              lambda: holder.__setitem__("pattern", r.choice(["(", "^(?!x)", r"\1", "a++", "[b-a]", "x{2000}"])),
              lambda: holder.__setitem__("default", r.choice([1, "x", {}])),
              lambda: holder.__setitem__("x-kubernetes-list-type", r.choice(["set", "map", "bag"]))])()


# --- comparing ---

def shown(status, answer):
    """What an answer says, without what no two servers have in common."""
    if status >= 300:
        causes = sorted({(c.get("field", ""), c.get("message", "")) for c in (answer.get("details") or {}).get("causes", [])})
        causes = [(f, re.sub(r'^Invalid value: ".*}": ', "", m) if f == "patch" else m) for f, m in causes]  # the whole object, with its uid
        return {"status": status, "errors": causes or answer.get("message")}
    answer = copy.deepcopy(answer)
    metadata = answer.get("metadata", {})
    for name in ("uid", "creationTimestamp", "resourceVersion", "selfLink"):
        metadata.pop(name, None)
    for entry in metadata.get("managedFields", []):
        entry.pop("time", None)
        entry["fieldsV1"] = json.loads(json.dumps(entry["fieldsV1"]).replace("9007199254740993", "9007199254740992"))  # Go reads them as floats
    metadata.get("managedFields", []).sort(key=lambda entry: entry["manager"])  # they come in the order of their times
    return {"status": status, "object": answer}


def lost_its_managers(ours, theirs):
    """Both accept a list for a string that has a format. Kubernetes then drops the object's managedFields, and fails each later apply."""
    if "object" not in ours or "object" not in theirs or "managedFields" in theirs["object"]["metadata"]:
        return False
    metadata = {k: v for k, v in ours["object"]["metadata"].items() if k != "managedFields"}
    return {**ours["object"], "metadata": metadata} == theirs["object"]


def name_one_embedded_resource(ours, theirs):
    """Of several mistakes in an embedded resource, Kubernetes reports the first in a random order."""
    found = [re.search(r"cannot be handled as a \w+: (\S+)\.(apiVersion|kind|metadata): ", str(x.get("errors"))) for x in (ours, theirs)]
    return all(found) and found[0].groups() != found[1].groups()


class Comparison:
    def __init__(self, ours, theirs):
        self.servers, self.passed, self.failed, self.set_aside = (ours, theirs), 0, 0, 0

    def ask(self, what, method, path, body=None, kind="application/json", verdict_only=False):
        """The status; 0 when the answers are set aside."""
        ours, theirs = (shown(*s.ask(method, path, body, kind)) for s in self.servers)
        if verdict_only:
            ours, theirs = ({"status": x["status"]} for x in (ours, theirs))
        if ours != theirs and (lost_its_managers(ours, theirs) or name_one_embedded_resource(ours, theirs)):
            self.set_aside += 1
            return 0
        if ours == theirs:
            self.passed += 1
            return ours["status"]
        self.failed += 1
        print(f"  FAIL  {what}: {method} {path} {json.dumps(body)[:2000]}\n        ours:   {json.dumps(ours)[:9000]}\n        theirs: {json.dumps(theirs)[:9000]}")
        return max(ours["status"], theirs["status"])


def definition(number, s):
    plural = f"things{number}"
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"{plural}.{GROUP}"},
            "spec": {"group": GROUP, "scope": "Cluster", "names": {"plural": plural, "singular": f"thing{number}", "kind": f"Thing{number}", "listKind": f"Thing{number}List"},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": s}}}}]}}


def served(server, path):
    end = time.monotonic() + 30
    while time.monotonic() < end:
        if server.ask("GET", path)[0] == 200:
            return
        time.sleep(0.05)
    raise SystemExit(f"{path} is not served by {server.host}")


def compare_objects(c, r, number, s):
    path = f"/apis/{GROUP}/v1/things{number}"
    for server in c.servers:
        served(server, path)

    def thing(name, mistakes):
        o = {"apiVersion": f"{GROUP}/v1", "kind": f"Thing{number}", "metadata": {"name": name}, "spec": value(r, s)}
        for _ in range(mistakes):
            err(r, o["spec"])
        return o

    for i in range(20):
        name = f"o{i}"
        if c.ask("create", "POST", path, thing(name, i % 3)) != 201:
            continue
        if not c.ask("merge patch", "PATCH", f"{path}/{name}", {"spec": thing(name, 1)["spec"]}, "application/merge-patch+json"):
            continue
        c.ask("JSON patch", "PATCH", f"{path}/{name}", [{"op": "add", "path": "/spec/surprise", "value": {"a": None}}], "application/json-patch+json")
        for who, mistakes in (("first", 0), ("second", 1), ("first", 0)):
            if not c.ask("apply", "PATCH", f"{path}/{name}?fieldManager={who}&force=true", thing(name, mistakes), "application/apply-patch+yaml"):
                break


def main():
    ours, theirs, pki = sys.argv[1:4]
    seed = int(sys.argv[4]) if len(sys.argv) > 4 else random.randrange(1 << 30)
    count = int(sys.argv[5]) if len(sys.argv) > 5 else 30
    print(f"seed {seed}")
    c = Comparison(Server(ours, pki), Server(theirs, pki))
    defined = []
    for number in range(count):
        r = random.Random(f"{seed}-{number}")
        s = {"type": "object", "properties": {n: schema(r, 3) for n in ("alpha", "beta", "gamma", "delta")}}
        for _ in range(3):
            wrong = copy.deepcopy(s)
            err_in_schema(r, wrong)
            c.ask("definition", "POST", CRDS + "?dryRun=All", definition(number, wrong), verdict_only=True)
        if c.ask("definition", "POST", CRDS, definition(number, s), verdict_only=True) < 300:
            defined.append((r, number, s))
    for r, number, s in defined:  # Kubernetes holds up creates in the first seconds of a definition
        compare_objects(c, r, number, s)
        for server in c.servers:
            server.ask("DELETE", f"{CRDS}/things{number}.{GROUP}")
    print(f"{c.set_aside} answers set aside, in which the other server has a fault or chooses at random")
    print(f"{c.passed} passed, {c.failed} failed")
    raise SystemExit(c.failed > 0)


if __name__ == "__main__":
    main()
