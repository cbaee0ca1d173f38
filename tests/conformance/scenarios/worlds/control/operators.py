"""An operator, which sends any write with any option as the user "operator", and an administrator who sets policies."""
import re

from api import at
from cluster import wait_for
from session import Player
from worlds.control.webhooks import OPERATOR


def merged(thing, change):
    if not isinstance(thing, dict) or not isinstance(change, dict):
        return change
    return {key: merged(thing.get(key), change[key]) if key in change else thing[key]
            for key in {**thing, **change} if change.get(key, True) is not None}


def summary(code, body):
    if code >= 300:
        # Validation's texts are compared by tests/conformance/validation.
        message = None if code in (400, 422) else re.sub(r"\d+", "N", re.sub(r"\S{8}(-\S{4}){3}-\S{12}", "UID", at(body, "message", "")))
        return {"code": code, "reason": at(body, "reason"), "message": message and message.replace("sNx", "ID")}
    return {"code": code, "is": at(body, "kind"), "generation": at(body, "metadata.generation"),
            "deleting": at(body, "metadata.deletionTimestamp"), "finalizers": at(body, "metadata.finalizers")}


class Operators(Player):
    def step_send(self, step):
        """{send: POST|PUT|PATCH|DELETE, to: KIND[/NAME[/SUBRESOURCE]], with: BODY, query: "dryRun=All", type: merge|apply|...}

        A PUT reads the object first, if there is one, and merges the body into it.
        """
        kind, _, name = step["to"].partition("/")
        path, body = self.api.path(kind, self.session.id, name), step.get("with")
        if step["send"] == "PUT":
            code, present = self.api.call("GET", path.removesuffix("/finalize"))
            body = merged(present if code == 200 else step.get("or", {}), body)
        query = f"?fieldManager={OPERATOR}&" if step.get("type") == "apply" else "?"
        return summary(*self.api.call(step["send"], path + query + step.get("query", ""), body, step.get("type", "merge"), user=OPERATOR))

    def step_policy(self, step):
        """{policy: CEL EXPRESSION, operations: [CREATE], resources: [pods]}: what these requests must satisfy from now on."""
        name = f"{self.session.id}-{self.session.step}"
        rules = [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": step["operations"], "resources": step["resources"]},
                 {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"], "resourceNames": [name]}]
        is_probe = f"has(request.name) && request.name == '{name}'"
        policy = {"matchConstraints": {"resourceRules": rules,
                                       "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.session.id}}},
                  "validations": [{"expression": f"!({is_probe}) && ({step['policy']})", "message": "refused", "reason": "Forbidden"}]}
        binding = {"policyName": name, "validationActions": ["Deny"]}
        for kind, spec in ("ValidatingAdmissionPolicy", policy), ("ValidatingAdmissionPolicyBinding", binding):
            self.api.must("POST", self.api.path(kind), {"metadata": {"name": name}, "spec": spec})
        probe = self.api.path("ConfigMap", self.session.id) + "?dryRun=All", {"metadata": {"name": name}}
        wait_for("the policy", lambda: self.api.call("POST", *probe)[0] == 403)


PLAYER = Operators
