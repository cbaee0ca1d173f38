"""Audit: what the policy selects, what events say, and how they reach a log and a webhook."""
import gzip
import json
import re
import threading

from harness import FOLDER, MAPS, OURS, acting_as, apiserver, ask, calls, check, check_refused, in_background, metric, observe, wait_for, webhook, write

SECRETS, SETS = "/api/v1/namespaces/default/secrets", "/apis/apps/v1/namespaces/default/replicasets"
BOTH = ["RequestReceived", "ResponseComplete"]
LASTING = ["RequestReceived", "ResponseStarted", "ResponseComplete"]


def policy(*rules, **more):
    return "--audit-policy-file=" + write("policy", {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": rules, **more})


def comparable(value, name=""):
    """Without what differs from run to run, and from Go's types: a status of zeros that nobody sent, an internal version."""
    if name == "requestObject":
        value = {k: "v1" if v == "meta.k8s.io/__internal" else v for k, v in value.items() if k != "status"}
    if re.search("Timestamp$|^uid$|^resourceVersion$|credential-id$|^managedFields$", name):
        return bool(value)
    if isinstance(value, dict):
        return {k: comparable(v, k) for k, v in value.items() if "latency" not in k}
    return [comparable(v) for v in value] if isinstance(value, list) else value


def logged():
    return [e for e in map(json.loads, (FOLDER / "audit.log").read_text().split("\n")[:-1]) if e["auditID"].startswith("case")]


def posted(name):
    return [event for call in calls["/" + name] for event in call.body["items"]]


def stamps(events):
    return {(e["auditID"], e["stage"], e["level"]) for e in events}


def audited(what, level, stages, *request, headers=None, **more):
    name = "case " + what
    ask(*request, headers={"Audit-ID": name, **(headers or {})}, **more)
    if not OURS or stages == LASTING:  # else the event is out before the answer
        wait_for(lambda: sum(e["auditID"] == name for e in logged()) >= len(stages))
    events = [e for e in logged() if e["auditID"] == name]
    check(f"{what} is audited at {level}", [(e["level"], e["stage"]) for e in events], [(level, stage) for stage in stages])
    observe(f"events of {what}", comparable(events))
    return events and events[-1]


def check_events():
    whole = "RequestResponse"
    event = audited("a create", whole, BOTH, MAPS, {"metadata": {"name": "a", "labels": {"a": "b"}}, "data": {"k": "v"}, "unknown": 1})
    check("... with name and bodies", (event["objectRef"]["name"], event["requestObject"]["data"], "managedFields" in event["responseObject"]["metadata"]), ("a", {"k": "v"}, False))
    audited("an update", whole, BOTH, MAPS + "/a", {**ask(MAPS + "/a").body, "data": {"k": "w"}}, "PUT")
    audited("a patch", whole, BOTH, MAPS + "/a", {"data": {"k": None}}, "PATCH")
    audited("a conflict", whole, BOTH, MAPS, {"metadata": {"name": "a"}})
    event = audited("a list in protobuf", whole, BOTH, MAPS + "?labelSelector=a", headers={"Accept": "application/vnd.kubernetes.protobuf"})
    check("... with its items", len(event["responseObject"]["items"]), 1)
    event = audited("a proxied get", whole, BOTH, MAPS + "/a", headers={"X-Forwarded-For": "192.0.2.1, x, 192.0.2.2", "X-Real-Ip": "192.0.2.1"})
    check("... with its addresses", event["sourceIPs"], ["192.0.2.1", "192.0.2.2", "127.0.0.1"])
    audited("a watch", whole, LASTING, MAPS + "?watch=1&resourceVersion=0&timeoutSeconds=1")
    audited("a delete", whole, BOTH, MAPS + "/a", {"kind": "DeleteOptions", "apiVersion": "v1", "gracePeriodSeconds": 0}, "DELETE")
    audited("a name that is left out", "None", [], MAPS + "/quiet")
    audited("another namespace", "Metadata", BOTH, "/api/v1/namespaces/other/configmaps/a")
    audited("a path that is left out", "None", [], "/readyz/ping")
    audited("a node", "None", [], MAPS, who="node")
    event = audited("a Secret", "Metadata", ["ResponseComplete"], SECRETS, {"metadata": {"name": "s"}, "stringData": {"k": "v"}})
    check("... without its content", [k for k in event if k.endswith("Object")], [])
    template = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}
    event = audited("a ReplicaSet", "Request", BOTH, SETS, {"metadata": {"name": "r"}, "spec": {"selector": {"matchLabels": {"a": "b"}}, "template": template}})
    check("... with defaults, and without the answer", (event["requestObject"]["spec"]["replicas"], "responseObject" in event), (1, False))
    audited("a scale", whole, BOTH, SETS + "/r/scale", {"metadata": {"name": "r"}, "spec": {"replicas": 2}}, "PUT")
    audited("a log", "Metadata", LASTING, "/api/v1/namespaces/default/pods/p/log")
    event = audited("a refusal", whole, BOTH, MAPS, headers=acting_as("jane", "dev"))
    check("... with both users", [event["user"]["username"], event["impersonatedUser"]["username"], event["annotations"]["authorization.k8s.io/decision"]],
          ["kubernetes-admin", "jane", "forbid"])
    audited("a refused impersonation", "Metadata", BOTH, "/api", who="nobody", headers=acting_as("jane"))
    event = audited("an anonymous request", "Metadata", BOTH, "/version", who=None)
    check("... with the binding that allows it", "system:public-info-viewer" in event["annotations"]["authorization.k8s.io/reason"])
    audited("a failed login", "Metadata", ["ResponseStarted"], "/api", token="wrong")


def log_and_batches():
    rules = policy({"level": "None", "users": ["system:apiserver"]}, {"level": "None", "userGroups": ["system:nodes"], "verbs": ["list"]},
                   {"level": "None", "nonResourceURLs": ["/readyz*"]}, {"level": "None", "resources": [{"resources": ["configmaps"], "resourceNames": ["quiet"]}]},
                   {"level": "Metadata", "resources": [{"resources": ["secrets"]}], "omitStages": ["RequestReceived"]},
                   {"level": "RequestResponse", "namespaces": ["default"], "resources": [{"resources": ["configmaps"]}, {"group": "apps", "resources": ["*/scale"]}]},
                   {"level": "Request", "resources": [{"group": "apps"}]}, {"level": "Metadata"}, omitManagedFields=True)
    with apiserver("--authorization-mode=RBAC", rules, f"--audit-log-path={FOLDER}/audit.log", "--audit-webhook-batch-max-wait=100ms",
                   "--audit-webhook-initial-backoff=10ms", "--audit-webhook-truncate-enabled", "--audit-webhook-truncate-max-event-size=9000",
                   "--audit-webhook-config-file=" + webhook("batches", lambda _: 200 if len(calls["/batches"]) > 1 else 500)):
        check_events()
        check("the webhook gets the same events", wait_for(lambda: stamps(logged()) <= stamps(posted("batches"))))
        check("a batch that failed is sent again", wait_for(lambda: posted("batches").count(posted("batches")[0]) == 2))
        ask(MAPS, {"metadata": {"name": "long"}, "data": {"k": "v" * 300000}})
        event = wait_for(lambda: [e for e in posted("batches") if e.get("objectRef", {}).get("name") == "long"])[0]
        check("a long event is truncated", (event["annotations"]["audit.k8s.io/truncated"], "requestObject" in event), ("true", False))
    check_refused("must be the final character", policy({"level": "None", "nonResourceURLs": ["/*/x"]}), "--audit-log-path=-")


def blocking_webhook():
    gate = threading.Event()

    def receive(events):
        names = [e["auditID"] for e in events["items"]]
        if "held" in names:
            gate.wait()
        return 403 if "lost" in names else 200

    with apiserver(policy({"level": "Metadata", "users": ["kubernetes-admin"], "verbs": ["create"]}), "--audit-webhook-mode=blocking-strict",
                   "--audit-webhook-config-file=" + webhook("strict", receive), f"--audit-log-path={FOLDER}/legacy.log", "--audit-log-format=legacy"):
        held = in_background(ask, MAPS, {"metadata": {"name": "held"}}, headers={"Audit-ID": "held"})
        wait_for(lambda: posted("strict"))
        check("a request waits for a blocking webhook, and others do not", (ask(MAPS + "/held").status, held.done()), (404, False))
        gate.set()
        check("... and goes on", (held.result().status, [e["stage"] for e in posted("strict")]), (201, BOTH))
        lines = observe("the legacy format", [line.split(" ", 1)[1] for line in (FOLDER / "legacy.log").read_text().splitlines()])
        check("the legacy format", [line.split()[-1] for line in lines], ['response="<deferred>"', 'response="201"'])
        check("blocking-strict refuses what cannot be audited", [ask(MAPS, {"metadata": {"name": "lost"}}, headers={"Audit-ID": "lost"}).status,
                                                                 ask(MAPS + "/lost").status, metric("audit_requests_rejected_total")], [500, 404, 1])


def rotation_and_stop():
    folder = FOLDER / "rotated"
    folder.mkdir()
    old, foreign = folder / "a-2001-01-01T00-00-00.000.log", folder / "a-notes.log"
    old.touch()
    foreign.touch()
    with apiserver(policy({"level": "RequestResponse", "namespaces": ["default"]}, omitStages=["RequestReceived"]), f"--audit-log-path={folder}/a.log",
                   "--audit-log-maxsize=1", "--audit-log-maxbackup=2", "--audit-log-maxage=1", "--audit-log-compress",
                   "--audit-webhook-config-file=" + webhook("late", lambda _: 200)):
        check("a file beyond its age is removed", wait_for(lambda: not old.exists()))
        for i in range(10):
            ask(MAPS + "/long", headers={"Audit-ID": i})
    texts = [gzip.decompress(f.read_bytes()) for f in sorted(folder.glob("*.gz"))] + [(folder / "a.log").read_bytes()]
    check("the newest files are kept, compressed", ["".join(json.loads(line)["auditID"] for line in t.splitlines()) for t in texts], ["345", "678", "9"])
    check("... for their owner only", [f.stat().st_mode & 0o777 for f in folder.iterdir() if f != foreign] + [foreign.exists()], [0o600] * 3 + [True])
    check("buffered events are sent at the stop", len(posted("late")), 10)


SCENARIOS = [log_and_batches, blocking_webhook] + [rotation_and_stop] * OURS
