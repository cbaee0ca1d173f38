"""May they: a chain of authorizers from a file, with webhooks before and behind RBAC."""
import threading

from harness import CONFIG, MAPS, acting_as, apiserver, ask, calls, check, check_refused, metric, observe, review_webhook, wait_for, write

NODE, RBAC = {"type": "Node", "name": "node"}, {"type": "RBAC", "name": "rbac"}


def authorizer(name, status_of, *conditions, **more):
    return {"type": "Webhook", "name": name, "webhook": {
        "timeout": "30s", "authorizedTTL": "1h", "unauthorizedTTL": "1h", "failurePolicy": "Deny", "subjectAccessReviewVersion": "v1",
        "matchConditionSubjectAccessReviewVersion": "v1", "matchConditions": [{"expression": c} for c in conditions],
        "connectionInfo": {"type": "KubeConfigFile", "kubeConfigFile": review_webhook(name, status_of)}, **more}}


def config(*authorizers):
    return "--authorization-config=" + write("authorization", {"apiVersion": CONFIG, "kind": "AuthorizationConfiguration", "authorizers": authorizers})


def status(user, path=MAPS):
    answer = ask(path, headers=acting_as(user))
    if answer.status == 403:
        observe(f"refusal of {user} at {path}", answer.body)
    return answer.status


def review(user, **attributes):
    spec = {"user": user, "uid": "7", "extra": {"k": ["v"]}, "resourceAttributes": {"verb": "list", "resource": "configmaps", "namespace": "default", **attributes}}
    return observe(f"review of {user}", ask("/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": spec}).body["status"])


def asked(name, user):
    return [call.body["spec"] for call in calls["/" + name] if call.body["spec"]["user"] == user]


def chain():
    verdicts = {"friend": {"allowed": True, "reason": "a friend"}, "system:kube-controller-manager": {"denied": True, "reason": "not here"},
                "broken": 403, "confused": {"allowed": True, "denied": True}, "liar": {"allowed": "yes"}}
    guard = authorizer("guard", lambda spec: verdicts.get(spec["user"], {"reason": "unknown to the guard"}),
                       "request.resourceAttributes.namespace == 'default'", "has(request.resourceAttributes)", "request.user != 'odd' || request.extra['x'][0] == ''")
    lax = authorizer("lax", lambda _: threading.Event().wait(), "request.user.startsWith('patient')", failurePolicy="NoOpinion", timeout="100ms")
    last = authorizer("last", lambda spec: {"allowed": spec["user"] not in ("stranger", "patient-stranger"), "reason": "by the last"},
                      subjectAccessReviewVersion="v1beta1", cacheAuthorizedRequests=False)
    with apiserver(config(guard, lax, NODE, RBAC, last)):
        selected = MAPS + "?labelSelector=a%3Db,!c&fieldSelector=metadata.name!%3Dx"
        check("a webhook allows", [status("friend", selected), status("friend", selected)], [200, 200])
        check("... and is asked once", len(observe("a SubjectAccessReview", asked("guard", "friend"))), 1)
        check("it denies what RBAC allows, where its conditions match", [status("system:kube-controller-manager", p) for p in (MAPS, "/api/v1/configmaps", "/api")], [403, 200, 200])
        check("without an opinion the next is asked", [status("guest"), status("guest"), status("stranger"), status("stranger", "/metrics")], [200, 200, 403, 403])
        check("a cache can be turned off", [len(asked(name, "guest")) for name in ("guard", "last")], [1, 2])
        check("v1beta1 has another name for groups", observe("reviews of v1beta1", asked("last", "stranger"))[0]["group"], ["system:authenticated"])
        check("failurePolicy Deny", [status(user) for user in ("broken", "confused", "liar", "odd")], [500] * 4)
        check("failurePolicy NoOpinion", [status("patient"), status("patient-stranger")], [200, 500])
        check("masters need nobody's word", (ask(MAPS).status, asked("guard", "kubernetes-admin")), (200, []))
        check("a webhook allows impersonation and a write", ask(MAPS + "?dryRun=All", {"metadata": {"name": "x"}, "data": {"k": "v" * 99999}},
                                                               who="nobody", headers=acting_as("friend")).status, 201)
        observe("a review of impersonation", [{**spec, "extra": list(spec["extra"])} for spec in asked("last", "nobody")])
        check("reviews tell of a denial", review("system:kube-controller-manager"), {"allowed": False, "denied": True, "reason": "not here"})
        review("stranger")
        review("odd")
        review("friend", labelSelector={"requirements": [{"key": "a", "operator": "In", "values": ["b"]}]})
        check("reviews pass the whole user on", observe("a review passed on", asked("guard", "friend")[-1])["extra"], {"k": ["v"]})
        config(NODE, RBAC, guard)
        wait_for(lambda: ask(MAPS, headers=acting_as("guest")).status == 403)
        check("a reload changes the order", status("system:kube-controller-manager"), 200)
        config(NODE, last)
        wait_for(lambda: metric("authorization_config_controller_automatic_reloads_total", "failure"))
        check("a reload cannot remove RBAC", status("guest"), 403)
    check_refused("can not be specified when --authorization-mode", config(RBAC), "--authorization-mode=RBAC")
    check_refused("<= 30s", config(authorizer("x", None, timeout="1m")))
    check_refused("undefined field 'verb'", config(authorizer("x", None, "request.verb == 'get'")))


SCENARIOS = [chain]
