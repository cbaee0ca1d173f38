"""Constrained impersonation: each mode, what it refuses, its audit events, and the questions that a webhook gets."""
import contextlib
import json

from fixtures import WHO_AM_I, grant, rule
from harness import FOLDER, MAPS, acting_as, apiserver, ask, calls, check, connect, review_webhook, write

GROUP, DEFAULT = "authentication.k8s.io", "/api/v1/namespaces/default"
ACCOUNT, SCOPE = "system:serviceaccount:default:agent", "Extra-example.com%2fscope"
LEGACY = None


def allow(user, mode, *parts):
    grant(user, rule(f"impersonate-on:{mode}:create", "selfsubjectreviews", group=GROUP), *(rule("impersonate:" + mode, *part, group=GROUP) for part in parts))


def become(token, user, *more):
    """The new groups and the audited constraint, or the refusal."""
    with contextlib.closing(connect(None)) as c:
        c.putrequest("POST", WHO_AM_I)
        for header in ("Authorization", "Bearer " + token), ("Content-Length", 2), *(("Impersonate-" + k, v) for k, v in [("User", user), *more]):
            c.putheader(*header)
        c.endheaders(b"{}")
        answer = c.getresponse()
        body = json.load(answer)
    if answer.status != 201:
        return f"{answer.status} {body['message']}"
    event = json.loads([line for line in (FOLDER / "impersonation.log").read_text().splitlines() if answer.headers["Audit-Id"] in line][-1])
    assert event["impersonatedUser"] == body["status"]["userInfo"] and event["impersonatedUser"]["username"] == user
    return event["impersonatedUser"]["groups"][:-1], event.get("authenticationMetadata", {}).get("impersonationConstraint")


def refused(what, result, words):
    check(what, (result[:3] == "403" and words in result) or result)


def server(*flags):
    tokens = write("deputies", "".join(f"{name},{name},1\n" for name in ("deputy", "wide", "nodes", "accounts", "mixed", "remote")))
    policy = write("impersonation-policy", {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]})
    hook = review_webhook("deputies", lambda spec: {"allowed": spec["user"] == "remote" and "impersonate" in spec["resourceAttributes"]["verb"]})
    return apiserver("--etcd-prefix=/impersonation", "--token-auth-file=" + tokens, "--audit-policy-file=" + policy, f"--audit-log-path={FOLDER}/impersonation.log",
                     "--authorization-mode=RBAC,Webhook", "--authorization-webhook-config-file=" + hook, "--authorization-webhook-version=v1",
                     "--authorization-webhook-cache-unauthorized-ttl=0s", *flags)


def check_users():
    allow("deputy", "user-info", ("users", "jane"), ("groups", "staff"), ("uids", "7"), ("userextras/example.com/scope", "read"))
    check("a user with a group, a UID and extra fields", become("deputy", "jane", ("Group", "staff"), ("Uid", "7"), (SCOPE, "read")), (["staff"], "impersonate:user-info"))
    refused("not another user", become("deputy", "joe"), 'cannot impersonate:user-info resource "users" in API group "authentication.k8s.io"')
    for header, resource in ("Group", "groups"), ("Uid", "uids"), (SCOPE, "userextras/example.com/scope"):
        refused("not other " + resource, become("deputy", "jane", (header, "other")), f'resource "{resource}"')
    grant("jane", rule("list", "configmaps"))
    check("not for another request", "cannot impersonate-on:user-info:list" in ask(MAPS, token="deputy", headers=acting_as("jane")).body["message"])
    grant("deputy", rule("impersonate-on:user-info:list", "*"))
    check("the user's own permissions still count", [ask(p, token="deputy", headers=acting_as("jane")).status for p in (MAPS, DEFAULT + "/pods")], [200, 403])
    allow("wide", "user-info", ("*",))
    for header, words in ((("Group", "system:masters"), "the system:masters group"), (("Group", ""), "the empty string group"), (("Extra-scope", "x"), "an invalid key"),
                          (("Extra-a.b%2f%41", "x"), "a non-lowercase key"), ((SCOPE, ""), "the empty string value")):
        refused("never " + words, become("wide", "jane", header), "impersonating " + words)
    for name in ACCOUNT, "system:node:a":
        refused("user-info does not cover " + name, become("wide", name), "cannot impersonate-on:")
    allow("mixed", "user-info", ("groups",))
    grant("mixed", rule("impersonate", "users"))
    check("the verb impersonate still works", become("mixed", "system:node:a"), ([], LEGACY))
    refused("modes do not add up, and the last one that worked is reported", become("mixed", "jane", ("Group", "staff")), 'cannot impersonate resource "groups"')
    check("a webhook can allow it", become("remote", "jane", *(("Group", g) for g in "abcd")), (list("abcd"), "impersonate:user-info"))
    asked = [c.body["spec"]["resourceAttributes"].get("name") for c in calls["/deputies"] if c.body["spec"]["user"] == "remote"]
    check("and is asked for many groups at once", asked, [None, "jane", "*"])


def check_accounts_and_nodes():
    allow("accounts", "serviceaccount", ("serviceaccounts", "agent"), ("groups",))
    check("a ServiceAccount", become("accounts", ACCOUNT), (["system:serviceaccounts", "system:serviceaccounts:default"], "impersonate:serviceaccount"))
    refused("not another one", become("accounts", ACCOUNT + "2"), 'in the namespace "default"')
    refused("not with groups", become("accounts", ACCOUNT, ("Group", "staff")), "cannot impersonate resource")
    allow("nodes", "arbitrary-node", ("nodes", "a"))
    check("a named node", become("nodes", "system:node:a"), (["system:nodes"], "impersonate:arbitrary-node"))
    refused("not another one", become("nodes", "system:node:b"), 'nodes.authentication.k8s.io "b"')
    ask("/api/v1/nodes", {"metadata": {"name": "a"}})
    ask(DEFAULT + "/serviceaccounts", {"metadata": {"name": "agent"}})
    bound, unbound = (ask(DEFAULT + "/serviceaccounts/agent/token", {"spec": spec}).body["status"]["token"]
                      for spec in ({"boundObjectRef": {"apiVersion": "v1", "kind": "Node", "name": "a"}}, {}))
    refused("a token's own node needs permission", become(bound, "system:node:a"), "cannot impersonate-on:associated-node:create")
    extra = next(c.body["spec"]["extra"] for c in calls["/deputies"] if c.body["spec"]["user"] == ACCOUNT)
    check("for which a webhook sees no values of extra fields", list(extra), ["authentication.kubernetes.io/associated-node-keys"])
    allow(ACCOUNT, "associated-node", ("nodes",))
    check("a token's own node", become(bound, "system:node:a"), (["system:nodes"], "impersonate:associated-node"))
    refused("not another one", become(bound, "system:node:b"), "arbitrary-node")
    refused("nor with a token that has no node", become(unbound, "system:node:a"), "arbitrary-node")


def modes():
    with server():
        check_users()
        check_accounts_and_nodes()
    with server("--emulated-version=1.35"):
        refused("1.35 does not know the constrained verbs", become("deputy", "jane"), 'cannot impersonate resource "users" in API group ""')
        check("but the old one", become("mixed", "jane"), ([], LEGACY))


SCENARIOS = [modes]
