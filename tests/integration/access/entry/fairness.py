"""Priority and fairness. Requests are made slow by a webhook that holds them."""
import base64
import threading

from harness import MAPS, MOCK, OURS, PKI, acting_as, apiserver, ask, calls, check, connect, in_background, metric, observe, review_webhook, routes, wait_for

SCHEMAS, LEVELS = (f"/apis/flowcontrol.apiserver.k8s.io/v1/{r}" for r in ("flowschemas", "prioritylevelconfigurations"))
LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/x"
AUTOUPDATE = "apf.kubernetes.io/autoupdate-spec"


def schema_of(answer):
    return next((s["metadata"]["name"] for s in ask(SCHEMAS).body["items"] if s["metadata"]["uid"] == answer.headers["X-Kubernetes-PF-FlowSchema-UID"]), None)


def dangling(name):
    return next(({**c, "lastTransitionTime": None} for c in ask(f"{SCHEMAS}/{name}").body.get("status", {}).get("conditions", [])), {})


def dump(page):
    head, *rows = ([cell.strip() for cell in line.split(",")] for line in ask("/debug/api_priority_and_fairness/" + page).body.splitlines())
    observe(f"columns of {page}", head)
    return [dict(zip(head, row)) for row in rows]


def waiting(level):
    return sum(int(row["WaitingRequests"]) for row in dump("dump_priority_levels") if row["PriorityLevelName"] == level)


def add_level(name, response):
    """A level of one seat for the group of that name."""
    ask(SCHEMAS, {"metadata": {"name": name}, "spec": {"priorityLevelConfiguration": {"name": name}, "distinguisherMethod": {"type": "ByUser"}, "rules": [
        {"subjects": [{"kind": "Group", "group": {"name": name}}], "nonResourceRules": [{"verbs": ["get"], "nonResourceURLs": ["/slow/*", "/version"]}]}]}})
    check("a FlowSchema without its level dangles", observe(f"{name} dangles", wait_for(lambda: dangling(name)))["status"], "True")
    level = ask(LEVELS, {"metadata": {"name": name}, "spec": {"type": "Limited", "limited": {
        "nominalConcurrencyShares": 1, "borrowingLimitPercent": 0, "limitResponse": response}}}).body
    wait_for(lambda: dangling(name)["status"] == "False")
    wait_for(lambda: ask("/version", headers=acting_as("u", name)).headers["X-Kubernetes-PF-PriorityLevel-UID"] == level["metadata"]["uid"])


def check_defaults():
    levels, schemas = ask(LEVELS).body["items"], ask(SCHEMAS).body["items"]
    check("the default objects are there", (len(levels), len(schemas)), (8, 11))
    for kind, objects in ("level", levels), ("schema", schemas):
        for o in objects:
            observe(f"{kind} {o['metadata']['name']}", [o["spec"], o["metadata"]["annotations"], o["metadata"]["generation"]])
    observe("status of a default", wait_for(lambda: dangling("probes")))
    wait_for(lambda: metric("flowcontrol_nominal_limit_seats", "workload-low") == 25)
    observe("seats", sorted(line for line in ask("/metrics").body.splitlines()
                            if line.startswith(tuple(f"apiserver_flowcontrol_{limit}_limit_seats" for limit in ("nominal", "lower", "upper")))))
    for user, group, path, schema in [
            ("root", "system:masters", MAPS, "exempt"), ("system:anonymous", None, "/livez/ping", "probes"), ("jane", None, "/livezz", "global-default"),
            ("system:kube-scheduler", None, LEASE, "system-leader-election"), ("system:kube-scheduler", None, LEASE[:-2], "kube-scheduler"),
            ("system:kube-controller-manager", None, MAPS, "kube-controller-manager"),
            ("system:node:n", "system:nodes", "/api/v1/nodes/n/status", "system-node-high"), ("system:node:n", "system:nodes", LEASE, "system-node-high"),
            ("system:node:n", "system:nodes", MAPS + "?watch=1", "system-nodes"), ("system:serviceaccount:kube-system:a", None, LEASE, "system-leader-election"),
            ("system:serviceaccount:kube-system:a", None, MAPS, "kube-system-service-accounts"),
            ("system:serviceaccount:kube-systems:a", None, LEASE, "service-accounts"), ("jane", None, "/api/v1/namespaces/default/pods/p/log", None)]:
        check(f"{user} at {path} is {schema}", schema_of(ask(path, headers=acting_as(user, group))), schema)


def defaults_and_queues():
    gate, served = threading.Event(), []

    def hold(spec):
        slow = spec.get("nonResourceAttributes", {}).get("path", "").startswith("/slow/")
        if slow:
            served.append(spec["user"])
            gate.wait()
        return {"allowed": slow}

    def slow(user, level, name):
        return in_background(ask, f"/slow/{name}", headers=acting_as(user, level))

    with apiserver("--max-requests-inflight=40", "--max-mutating-requests-inflight=20", "--authorization-mode=Node,RBAC,Webhook",
                   "--authorization-webhook-config-file=" + review_webhook("hold", hold)):
        check_defaults()
        add_level("queued", {"type": "Queue", "queuing": {"queues": 64, "handSize": 2, "queueLengthLimit": 3}})
        add_level("rejecting", {"type": "Reject"})
        held = [slow("first", "rejecting", 0)] + [slow("noisy", "queued", i) for i in range(7)]
        wait_for(lambda: waiting("queued") == 6 and len(served) == 2)
        refused = slow("noisy", "queued", "more").result()
        check("a flow whose queues are full gets 429", (refused.status, refused.headers["Retry-After"], schema_of(refused)), (429, "1", "queued"))
        check("a level that rejects queues nothing", slow("second", "rejecting", 1).result().status, 429)
        check("a request waits a quarter of its timeout", slow("hasty", "queued", "x?timeout=" + ("100ms" if OURS else "8s")).result().status, 429)
        check("nodes and leaders are served meanwhile", [ask("/api/v1/nodes/node-1", who="node").status, ask("/api/v1/pods", who="scheduler").status], [404, 200])
        held.append(slow("quiet", "queued", 0))
        wait_for(lambda: waiting("queued") == 7)
        check("the noisy flow fills only its hand", sorted(int(q["PendingRequests"]) for q in dump("dump_queues"))[-4:], [0, 1, 3, 3])
        check("dump_requests shows who waits", [r["APIPath"] for r in dump("dump_requests?includeRequestDetails=1") if r["UserName"] == "quiet"], ["/slow/0"])
        check("metrics count who waits", metric("flowcontrol_current_inqueue_requests", '"queued"'), 7)
        leaving = connect()
        leaving.request("GET", "/slow/leaving", headers=acting_as("leaving", "queued"))
        wait_for(lambda: waiting("queued") == 8)
        leaving.close()
        wait_for(lambda: waiting("queued") == 7)
        check("a request leaves its queue with its client", "leaving" in served, False)
        for name, labels, bound in [("priority_level_seat_utilization", ['"executing"'], "0.99"), ("priority_level_request_utilization", ['"waiting"'], "0.03"),
                                    ("demand_seats", [], "2")]:
            check(f"{name} shows the load", metric(f"flowcontrol_{name}_bucket", '"queued"', f'le="{bound}"', *labels) <
                  metric(f"flowcontrol_{name}_count", '"queued"', *labels))
        check("histograms show queue lengths and seats", [metric(f"flowcontrol_{name}_sum", '"queued"') >= 9
                                                          for name in ("request_queue_length_after_enqueue", "work_estimated_seats")], [True, True])
        ask(LEVELS + "/queued", method="DELETE")
        wait_for(lambda: dangling("queued")["status"] == "True")
        rejections = [metric("flowcontrol_rejected_requests_total", *labels) for labels in (["queue-full"], ['"rejecting"', "concurrency-limit"], ["time-out"])]
        check("metrics count rejections", rejections, [1, 1, 2])
        check("Retry-After grows while a level keeps rejecting", wait_for(lambda: int(slow("second", "rejecting", 1).result().headers["Retry-After"]) - 1), 1)
        gate.set()
        check("a deleted level serves what it had queued", {h.result().status for h in held}, {404})
        wait_for(lambda: all(row["PriorityLevelName"] != "queued" for row in dump("dump_priority_levels")))

        ask(SCHEMAS + "/probes", method="DELETE")
        ask(SCHEMAS + "/queued", {"metadata": {"annotations": {AUTOUPDATE: "true"}}}, "PATCH")
        for name, value in ("kube-scheduler", "true"), ("system-nodes", "false"), ("service-accounts", None):
            ask(f"{SCHEMAS}/{name}", {"metadata": {"annotations": {AUTOUPDATE: value}}, "spec": {"matchingPrecedence": 777}}, "PATCH")


def restart_without_fairness():
    gate = threading.Event()
    routes["/admit"] = lambda review: (review["request"]["name"] != "held" or gate.wait()) and 403
    hooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    with apiserver("--enable-priority-and-fairness=false", "--max-mutating-requests-inflight=1", "--authorization-mode=AlwaysAllow"):
        wait_for(lambda: ask(SCHEMAS + "/queued").status == 404)
        kept = {s["metadata"]["name"]: (s["spec"]["matchingPrecedence"], s["metadata"].get("annotations", {}).get(AUTOUPDATE)) for s in ask(SCHEMAS).body["items"]}
        check("defaults are restored unless somebody has taken them over", [kept.get(n) for n in ("probes", "kube-scheduler", "system-nodes", "service-accounts", "rejecting")],
              [(2, "true"), (800, "true"), (777, "false"), (777, "false"), (1000, None)])
        check("without fairness nothing is classified", schema_of(ask(MAPS)), None)
        ask(hooks, {"metadata": {"name": "hold"}, "webhooks": [{
            "name": "hold.entry.test", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30, "failurePolicy": "Ignore",
            "clientConfig": {"url": MOCK + "/admit", "caBundle": base64.b64encode((PKI / "ca.crt").read_bytes()).decode()},
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}]}]})

        def create(name, who):
            return ask(MAPS + "?dryRun=All", {"metadata": {"name": name}}, who=who).status
        wait_for(lambda: create("probe", "admin") and calls["/admit"])
        held = in_background(wait_for, lambda: create("held", "nobody") == 201)
        wait_for(lambda: any(call.body["request"]["name"] == "held" for call in calls["/admit"]))
        check("the limit of writes holds, but not for masters or reads", [create("a", "nobody"), create("a", "admin"), ask(MAPS, who="nobody").status], [429, 201, 200])
        gate.set()
        held.result()
        ask(hooks + "/hold", method="DELETE")


SCENARIOS = [defaults_and_queues, restart_without_fairness]
