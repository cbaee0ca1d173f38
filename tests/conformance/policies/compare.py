"""compare.py OURS THEIRS PKI [SEED [CASES]]: each case is a namespace with a validating policy, a mutating policy or a webhook of its
own, or several of them, in which Deployments are created, changed, scaled and deleted. Prints each answer in which the servers differ."""
import json, random, sys
import cases
from api_checks import Api, check, eventually, finish, named
from http_server import start_webhook

GROUP = "/apis/admissionregistration.k8s.io"
RBAC = "/apis/rbac.authorization.k8s.io/v1"


def comparable(answer):
    body, shown = answer.body, {"status": answer.status, "warnings": sorted(answer.warnings)}
    if answer.status < 300:
        return {**shown, "spec": body.get("spec"), **{x: body["metadata"].get(x) for x in ("labels", "annotations")}}
    causes = body.get("details", {}).get("causes", [])
    if any("field" in c for c in causes):  # the message lists them, in an order that means nothing
        return {**shown, "causes": sorted(f"{c['field']}: {c['message']}" for c in causes)}
    return {**shown, "reason": body.get("reason"), "message": body["message"], "details": body.get("details")}


class Both:
    def __init__(self, *servers):
        self.servers = servers
        self.beta = [s for s in servers if s.ask("GET", f"{GROUP}/v1/mutatingadmissionpolicies").status == 404]

    def ask(self, method, path, body=None, user=None, about=None):
        """Whether both took it."""
        beta_path = path.replace("/v1/mutatingadmission", "/v1beta1/mutatingadmission")
        ours, theirs = (comparable(s.ask(method, beta_path if s in self.beta else path, body, user)) for s in self.servers)
        only = lambda x, y: json.dumps({k: v for k, v in x.items() if y.get(k) != v})
        check(f"{method} {path} {json.dumps(about or body)}", ours == theirs,
              f"ours:   {only(ours, theirs)}\n        theirs: {only(theirs, ours)}", quiet=True)
        return max(ours["status"], theirs["status"]) < 300

    def configure(self, name, objects):
        for plural, members in objects.items():
            self.ask("POST", f"{GROUP}/v1/{plural}", named(name, **members))


def set_up_case(both, r, ns, client):
    both.ask("POST", "/api/v1/namespaces", named(ns, {"case": ns, "env": r.choice(["prod", "test"])}))
    both.ask("POST", f"/api/v1/namespaces/{ns}/configmaps", named("limits", {"for": "policy"}, data={"max": str(r.randint(2, 4))}))
    objects, parts = {}, r.choice(["v", "v", "v", "m", "m", "m", "w", "vm", "vmw"])
    if "v" in parts:
        actions = r.choice([["Deny"], ["Deny", "Audit"], ["Warn"], ["Warn", "Audit"], ["Audit"]])
        objects["validatingadmissionpolicies"] = {"spec": cases.validating_policy(r, ns)}
        objects["validatingadmissionpolicybindings"] = {"spec": {**cases.binding(r, ns), "validationActions": actions}}
    if "m" in parts:
        objects["mutatingadmissionpolicies"] = {"spec": cases.mutating_policy(r, ns)}
        objects["mutatingadmissionpolicybindings"] = {"spec": cases.binding(r, ns)}
    if "w" in parts:
        objects[r.choice(["mutating", "validating"]) + "webhookconfigurations"] = {"webhooks": [cases.webhook(r, ns, client)]}
    both.configure(ns, objects)
    return objects


def wait_until_obeyed(both, r):
    """Policies take effect in the order in which they were stored: waits for a last one of each kind."""
    match = {"resourceRules": [cases.rule(["CREATE"], resourceNames=["last"])]}
    both.configure("last", {
        "mutatingadmissionpolicies": {"spec": {"matchConstraints": match, "reinvocationPolicy": "Never",
                                               "mutations": [cases.applied("Object{spec: Object.spec{paused: true}}")]}},
        "validatingadmissionpolicies": {"spec": {"matchConstraints": match, "validations": [{"expression": "!has(object.spec.paused)"}]}},
        "mutatingadmissionpolicybindings": {"spec": {"policyName": "last"}},
        "validatingadmissionpolicybindings": {"spec": {"policyName": "last", "validationActions": ["Deny"]}}})
    probe = cases.deployment(r, "last")
    for s in both.servers:
        obeyed = eventually(lambda: s.ask("POST", "/apis/apps/v1/namespaces/default/deployments?dryRun=All", probe).status == 422)
        check("policies take effect", obeyed, quiet=True)


def run_case(both, r, ns, about):
    path = f"/apis/apps/v1/namespaces/{ns}/deployments"
    for name in ("o0", "o1", "o2"):
        user = r.choice([None, "jane"])
        if both.ask("POST", path, cases.deployment(r, name), user, about):
            both.ask("PATCH", f"{path}/{name}{r.choice(['', '?dryRun=All'])}", {"spec": {"replicas": r.randint(1, 5)}}, user, about)
            both.ask("PATCH", f"{path}/{name}/scale", {"spec": {"replicas": r.randint(1, 5)}}, user, about)
            both.ask("DELETE", f"{path}/{name}", None, user, about)


def main():
    ours, theirs, pki = sys.argv[1:4]
    seed = int(sys.argv[4]) if len(sys.argv) > 4 else random.randrange(1 << 30)
    count = int(sys.argv[5]) if len(sys.argv) > 5 else 100
    print(f"seed {seed}")
    both, client, r = Both(Api(ours, pki), Api(theirs, pki)), start_webhook(pki, lambda _: {"allowed": True, "warnings": ["the webhook was asked"]}), random.Random(seed)
    both.ask("POST", f"{RBAC}/clusterroles", named("jane", rules=[{"apiGroups": ["apps"], "resources": ["*"], "verbs": ["create", "patch", "delete"]}]))
    both.ask("POST", f"{RBAC}/clusterrolebindings",
             named("jane", roleRef={"kind": "ClusterRole", "name": "jane"}, subjects=[{"kind": "User", "name": "jane"}]))
    for plural, spec in cases.doubtful_specs():
        both.ask("POST", f"{GROUP}/v1/{plural}?dryRun=All", named("p", spec=spec))
    for expression in cases.BROKEN:
        hook = {**cases.webhook(r, "none", client), "matchConditions": [{"name": "c", "expression": expression}]}
        both.ask("POST", f"{GROUP}/v1/validatingwebhookconfigurations?dryRun=All", named("w", webhooks=[hook]), about=expression)
    configured = {f"case-{i}": set_up_case(both, r, f"case-{i}", client) for i in range(count)}
    wait_until_obeyed(both, r)
    for ns, objects in configured.items():
        run_case(both, r, ns, objects)
    finish()


if __name__ == "__main__":
    main()
