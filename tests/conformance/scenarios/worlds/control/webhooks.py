"""With `observe: true`, a mutating and a validating webhook see every write in the scenario's namespace.

The view has each call for the user "operator" (operators.py) in this step, in order and with what it was shown. Of the controllers'
calls, whose number depends on timing, it has who asked for what.
"""
import base64
import json
from pathlib import Path

from api import at
from cluster import wait_for
from http_server import Handler, Server, server_tls
from ignored import flatten
from names import TOKEN
from session import Player

OPERATOR = "operator"
PROBE = "webhook-probe"
STAGES = {"mutating": "MutatingWebhookConfiguration", "validating": "ValidatingWebhookConfiguration"}
# Their values differ in every run, but not whether they are there.
SERVER_FIELDS = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")


def fields_of(thing):
    if not thing:
        return {}
    thing = json.loads(TOKEN.sub("<generated>", json.dumps(thing)))  # an object that is refused has no alias
    metadata = thing.setdefault("metadata", {})
    entries = metadata.pop("managedFields", [])
    fields = {"metadata has": " ".join(key for key in SERVER_FIELDS if metadata.get(key)), **flatten(thing.get("kind", ""), thing)}
    if thing.get("kind") not in ("Scale", "Eviction"):  # Kubernetes shows managedFields even in these
        fields["operator owns"] = " ".join(sorted(each["operation"] for each in entries if each["manager"] == OPERATOR))
    return fields


def changes(old, new):
    return {path: new.get(path, "<absent>") for path in {*old, *new} if old.get(path) != new.get(path)} or None


def describe_options(request):
    options = {key: value for key, value in (request.get("options") or {}).items() if key != "apiVersion" and value}
    return json.dumps({**options, **({"preconditions": sorted(options["preconditions"])} if "preconditions" in options else {})},
                      sort_keys=True)


def describe(request):
    return " ".join([request["operation"], f"{request['resource']['resource']}/{request.get('subResource', '')}".rstrip("/"),
                     f"{request['kind']['version']}.{request['kind']['kind']}", "named" if request.get("name") else "unnamed"])


def is_incidental(request):
    """Events; a status that races with a deletion; and what Kubernetes' StatefulSet controller writes even if nothing changes."""
    resource = request["resource"]["resource"]
    if request["userInfo"]["username"].endswith(":statefulset-controller") and request["operation"] == "UPDATE":
        if resource in ("pods", "persistentvolumeclaims"):
            return True
    return resource == "events" or bool(request.get("subResource") == "status" and at(request, "oldObject.metadata.deletionTimestamp"))


def without_repetition(calls):
    """Kubernetes repeats an update of a claim that changes nothing, if the claim is stored without its default phase."""
    is_claim_update = all(describe(request).startswith("UPDATE persistentvolumeclaims") for _, request in calls)
    return calls[:2] if is_claim_update and [stage for stage, _ in calls] == [*STAGES, *STAGES] else calls


class Reviews(Handler):
    def do_POST(self):
        review = self.read_json()
        request = review.pop("request")
        response = self.server.answer(self.path[1:].partition("?")[0], request)
        self.reply(200, {**review, "response": {**response, "uid": request["uid"]}})


class Webhooks(Player):
    def set_up(self):
        self.server, self.calls, self.behaviour, self.probed = None, [], {}, set()
        if not self.session.body.get("observe"):
            return
        self.server = Server(Reviews, tls=server_tls(f"{self.cluster.pki}/server.crt", f"{self.cluster.pki}/server.key")).start()
        self.server.answer = self.answer
        for stage, kind in STAGES.items():
            self.api.must("POST", self.api.path(kind), {"metadata": {"name": self.session.id}, "webhooks": [self.webhook(stage)]})
        probe = self.api.path("ConfigMap", self.session.id) + "?dryRun=All", {"metadata": {"name": PROBE}}
        wait_for("the webhooks", lambda: self.api.call("POST", *probe) and len(self.probed) == len(STAGES))

    def webhook(self, stage):
        rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE", "DELETE"]}
        authority = base64.b64encode(Path(self.cluster.pki, "ca.crt").read_bytes()).decode()
        return {"name": f"{stage}.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30,
                "clientConfig": {"url": f"{self.server.url}/{stage}", "caBundle": authority},
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.session.id}},
                "rules": [{**rule, "resources": ["*/*"], "scope": "Namespaced"}, {**rule, "resources": ["namespaces", "namespaces/*"]}]}

    def answer(self, stage, request):
        if request.get("name") == PROBE:
            self.probed.add(stage)
            return {"allowed": True}
        self.calls.append((self.session.step, stage, request))
        wanted, user = self.behaviour, request["userInfo"]["username"]
        if not describe(request).startswith(wanted.get("webhook") or "nothing") or wanted.get("user", user) != user:
            return {"allowed": True}
        if wanted.get("deny") == stage:
            return {"allowed": False, "status": {"code": 403, "message": "not now"}}
        if stage == "mutating" and "patch" in wanted:
            return {"allowed": True, "patchType": "JSONPatch", "patch": base64.b64encode(json.dumps(wanted["patch"]).encode()).decode()}
        return {"allowed": True}

    def step_webhook(self, step):
        """{webhook: "UPDATE pods", user: NAME, deny: mutating|validating, patch: JSON PATCH}: from now on, for such requests."""
        self.behaviour = step

    def operator_calls(self, calls):
        """An object is shown as its changes from the old one, or from that of the previous call."""
        entries, shown_old, shown_new = {}, {}, {}
        for stage, request in calls:
            old, new = (fields_of(request.get(member)) for member in ("oldObject", "object"))
            entry = {"request": f"{stage} {describe(request)}", "options": describe_options(request),
                     "old": changes(shown_old, old) if shown_old else old.get("metadata has"),
                     "object": changes(old or shown_new, new) if new else None}
            shown_old, shown_new = old, new
            entries[f"Admission/{len(entries) + 1}"] = entry
        return entries

    def observe(self):
        calls = [(stage, request) for step, stage, request in list(self.calls) if step == self.session.step > 0]
        entries = self.operator_calls(without_repetition([call for call in calls if call[1]["userInfo"]["username"] == OPERATOR]))
        for stage, request in calls:
            user = request["userInfo"]["username"]
            if stage == "mutating" and user.startswith("system:") and not is_incidental(request):
                policy = at(request, "options.propagationPolicy", "").replace("Background", "")  # the default
                entries.setdefault(f"Requests/{user.rpartition(':')[2]}", {})[f"{describe(request)} {policy}".strip()] = True
        return entries

    def tear_down(self):
        if self.server:
            for kind in STAGES.values():
                self.api.call("DELETE", self.api.path(kind, name=self.session.id))
            self.server.shutdown()


PLAYER = Webhooks
