"""compare.py OURS THEIRS PKI [--words] [KIND...]. A comparison fails when one server takes what the other refuses, or with other warnings or dropped fields, unless
differences.txt has a pattern for it. Kubernetes' answers are kept in build/conformance, which makes later runs fast."""
import collections, hashlib, json, os, pathlib, re, sys
import yaml
from api_checks import Api, check, finish
from changes import Changes, changed, merged

HERE = pathlib.Path(__file__).parent
KEPT = pathlib.Path("build/conformance/validation-answers")
KNOWN = [line for line in (HERE / "differences.txt").read_text().splitlines() if line and line[0] != "#"]
servers = ours, theirs = [Api(url, sys.argv[3]) for url in sys.argv[1:3]]
kinds = [word for word in sys.argv[4:] if word != "--words"]
apart = collections.Counter()
needed = set()


def digest(value):
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()[:24]


def dropped(sent, kept, path=""):
    if isinstance(sent, list) and isinstance(kept, list):
        sent, kept = dict(enumerate(sent)), dict(enumerate(kept))
    if isinstance(sent, dict) and isinstance(kept, dict):
        for key, value in sent.items():
            if value and key not in kept:
                yield f"dropped {path}{key}"
            elif value and value != kept[key]:
                yield from dropped(value, kept[key], f"{path}{key}.")


def outcome(server, method, url, body):
    """Why the request is refused; and if it is not, its warnings and the fields that are dropped."""
    try:
        answer = server.ask(method, url + "?dryRun=All", body)
    except ConnectionError:
        if server is ours:
            raise
        return ["panic"], []
    if answer.status < 300:
        return [], sorted([*answer.warnings, *dropped(body, answer.body)])
    if answer.status == 409 and method == "PUT":  # a controller of the server has written meanwhile
        version = server.must("GET", url)["metadata"]["resourceVersion"]
        if version != body["metadata"]["resourceVersion"]:
            return outcome(server, method, url, changed(body, ("metadata", "resourceVersion"), version))
    causes = answer.body.get("details", {}).get("causes", [])
    return sorted({f"{c.get('field')}: {c.get('message')}" for c in causes}) or [answer.body["message"]], []


def comparable(answers):
    """Without what only Go can print (diffs, its structs)."""
    return sorted({re.sub(r"value: ([{[].*[]}]|null)(:|$)", r"value: ...\2", answer.split("\n")[0]) for answer in answers})


def is_known(text):
    pattern = next((pattern for pattern in KNOWN if re.match(pattern, text)), None)
    needed.add(pattern)
    return bool(pattern)


def comparable_effects(request, effects):
    if sum(len(effect) for effect in effects if effect.startswith("299")) > 3000 and not any("Skiff" in effect for effect in effects):
        return ["many warnings"]  # the servers cut long lists at different places
    return comparable(effect for effect in effects if not is_known(f"effect {request} {effect}"))


class Comparison:
    """Of one manifest."""

    def __init__(self, manifest):
        self.cases = {verb: manifest.pop(verb, []) for verb in ("creates", "updates", "resize", "ephemeralcontainers", "approval", "finalize")}
        self.only = manifest.pop("only", "")
        self.manifest = manifest
        self.file = KEPT / digest([manifest, theirs.must("GET", "/version"), os.environ["PEER_GATES"]])
        self.kept = json.loads(self.file.read_text()) if self.file.exists() else {}
        base = ("/apis/" if "/" in manifest["apiVersion"] else "/api/") + manifest["apiVersion"]
        served = theirs.ask("GET", base).body.get("resources", [])
        self.resource = next(r for r in served if r["kind"] == manifest["kind"] and "/" not in r["name"])
        self.url = f"{base}{'/namespaces/default' if self.resource['namespaced'] else ''}/{self.resource['name']}"

    def compare(self, verb, change, url, objects):
        """Whether both take the change, which is a merge patch or a path with a value."""
        if isinstance(change, dict):
            what, bodies = json.dumps(change)[:300], [merged(o, change) for o in objects]
        else:
            what = f"{'.'.join(map(str, change[0]))}={json.dumps(change[1])[:100]}"
            try:
                bodies = [changed(o, *change) for o in objects]
            except LookupError:  # a server has not stored that field
                return False
        what, key, method = f"{verb} {self.manifest['kind']} {what}", digest([verb, change]), "POST" if verb == "create" else "PUT"
        if key not in self.kept:
            self.kept[key] = outcome(theirs, method, url, bodies[1])
        (our, our_effects), (their, their_effects) = outcome(ours, method, url, bodies[0]), self.kept[key]
        our, their = comparable(our), comparable(their)
        our_effects, their_effects = (comparable_effects(f"{verb} {self.manifest['kind']}", effects) for effects in (our_effects, their_effects))
        differ = bool(our) != bool(their) or our_effects != their_effects
        if differ and (their == ["panic"] or is_known(what)):
            apart["known"] += 1
            return False
        only = lambda these, those: "; ".join(a[:400] for a in these if a not in those)[:900] or ("the rest" if these else "taken")
        detail = f"ours:   {only(our or our_effects, their or their_effects)}\n        theirs: {only(their or their_effects, our or our_effects)}"
        check(what, not differ, detail, quiet=True)
        if our and their:
            apart["refused"] += 1
            apart["words"] += our != their
            apart["disjoint"] += not set(our) & set(their)
            if our != their and "--words" in sys.argv:
                print(f"  words {what}\n        {detail}")
        return not our and not their

    def compare_updates(self, every, taken):
        stored = [s.must("POST", self.url, self.manifest) for s in servers]
        url = f"{self.url}/{self.manifest['metadata']['name']}"
        try:
            if "status" in self.manifest:
                stored = [s.must("PATCH", url + "/status", {"status": self.manifest["status"]}) for s in servers]
            stored = [merged(o, {"metadata": {"managedFields": None}}) for o in stored]
            for change in every:
                if change[0][0] == "status" and "status" in self.manifest:
                    self.compare("status", change, url + "/status", stored)
            tried = collections.Counter()
            for change in taken:
                tried[change[0]] += 1
                if tried[change[0]] <= 2 and change[0] != ("metadata", "name"):
                    self.compare("update", change, url, stored)
            for verb, patches in self.cases.items():
                for patch in patches if verb != "creates" else ():
                    part = "/" + verb if verb != "updates" else "/status" if "status" in patch else ""
                    self.compare(part[1:] or "update", patch, url + part, stored)
        finally:
            for s in servers:
                s.ask("DELETE", url, {"gracePeriodSeconds": 0})
                s.ask("PATCH", url, {"metadata": {"finalizers": None}})

    def run(self, changes):
        refusals = [outcome(server, "POST", self.url, self.manifest)[0] for server in servers]
        if any(refusals):  # it may need a gate
            return check(f"{self.manifest['kind']} as it is", all(refusals) and os.environ["PEER_GATES"] == "none", refusals)
        every = [c for c in changes.of(self.manifest) if re.search(self.only, ".".join(map(str, c[0])))]
        taken = [c for c in every if c[0][0] != "status" and self.compare("create", c, self.url, [self.manifest] * 2)]
        for patch in self.cases["creates"]:
            self.compare("create", patch, self.url, [self.manifest] * 2)
        try:
            if "update" in self.resource["verbs"] and self.manifest["kind"] != "PodTemplate":
                self.compare_updates(every, taken)
        except SystemExit as refused:
            check(f"{self.manifest['kind']} is stored", False, refused)
        self.file.write_text(json.dumps(self.kept))


KEPT.mkdir(exist_ok=True)
for server in servers:
    server.must("POST", "/api/v1/namespaces/default/serviceaccounts", {"metadata": {"name": "default"}, "automountServiceAccountToken": False})
    server.must("PATCH", "/api/v1/namespaces/default", {"metadata": {"labels": {"resource.kubernetes.io/admin-access": "true"}}})
documents = [{"metadata": {"name": "x"}, **d} for f in sorted(HERE.glob("manifests/*.yaml")) for d in yaml.safe_load(f.read_text())]
changes = Changes(theirs.must("GET", "/openapi/v2")["definitions"], documents)
for document in documents:
    if not kinds or document["kind"] in kinds:
        Comparison(document).run(changes)
print(f"{apart['words']} of {apart['refused']} refusals differ in their words, {apart['disjoint']} have no cause in common; {apart['known']} known differences")
if not kinds:
    print("Patterns that this run did not need:", *(pattern for pattern in KNOWN if pattern not in needed), sep="\n  ")
finish()
