"""Requirements of Kubernetes' current conformance tests that need no kubelet. ../newer-conformance.sh provides the address and kubectl."""
import json
import os
import re
import subprocess

from harness import API_PORT, FOLDER, PKI, apiserver, ask, check, wait_for, write
from http_server import Handler, Server

CORE, SLICES = "/api/v1/namespaces/default", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
RBAC, ADDRESS = "/apis/rbac.authorization.k8s.io/v1", "192.0.2.7"
STRATEGIC = {"Content-Type": "application/strategic-merge-patch+json"}
CONDITION = {"type": "Mine", "status": "True", "lastTransitionTime": None}
KUBECONFIG = "--kubeconfig=" + write("kubeconfig", (PKI / "admin.kubeconfig").read_text().replace('server: ""', f'server: "https://127.0.0.1:{API_PORT}"'))


def must(*arguments, **more):
    answer = ask(*arguments, **more)
    assert answer.status < 300, answer.body
    return answer.body


def names(path):
    return [item["metadata"]["name"] for item in must(path)["items"]]


def kubectl(*arguments, body=None):
    return subprocess.run([os.environ["KUBECTL"], KUBECONFIG, f"--cache-dir={FOLDER}/cache", *arguments], input=json.dumps(body), text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout


def check_prints(what, text, *parts):
    check(what, bool(re.search(".*".join(map(re.escape, parts)), text, re.S)) or text)


def running_pod(name, address, port):
    container = {"name": "c", "image": "i", "ports": [{"name": "web", "containerPort": port}]}
    must(CORE + "/pods", {"metadata": {"name": name, "labels": {"app": "web", "pod": name}}, "spec": {"nodeName": "n", "containers": [container]}})
    conditions = [{"type": kind, "status": "True"} for kind in ("Ready", "ContainersReady")]
    must(f"{CORE}/pods/{name}/status", {"status": {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "conditions": conditions}}, "PATCH")


def service(name, selector):
    must(CORE + "/services", {"metadata": {"name": name}, "spec": {"selector": selector, "ports": [{"port": 80, "targetPort": "web"}]}})
    return f"{SLICES}?labelSelector=kubernetes.io/service-name={name}"


def check_slices_become(what, path, wanted):
    def summary():
        return sorted([e["addresses"][0] for e in s.get("endpoints") or []] + [p["port"] for p in s.get("ports") or []] for s in must(path)["items"])
    check(what, wait_for(lambda: summary() == wanted))


def check_endpoint_slices():
    empty, both, manual = service("empty", {"app": "none"}), service("both", {"app": "web"}), service("manual", None)
    check_slices_become("a Service without pods has an empty slice", empty, [[]])
    check("of its controller", must(empty)["items"][0]["metadata"]["labels"]["endpointslice.kubernetes.io/managed-by"], "endpointslice-controller.k8s.io")
    wait_for(lambda: "empty" in names(CORE + "/endpoints"))
    must(CORE + "/services/empty", method="DELETE")
    check("it and the Endpoints are deleted with the Service", wait_for(lambda: not names(empty) and "empty" not in names(CORE + "/endpoints")))
    by_port = [[ADDRESS, 3000], ["192.0.2.8", 3001]]
    check_slices_become("a named port with two numbers makes two slices", both, by_port)
    check("and two subsets", wait_for(lambda: len(ask(CORE + "/endpoints/both").body.get("subsets", [])) == 2))
    must(both, method="DELETE")
    check_slices_become("deleted slices come back", both, by_port)
    for method, path, address in ("POST", "", "192.0.2.20"), ("PUT", "/manual", "192.0.2.21"):
        must(f"{CORE}/endpoints{path}", {"metadata": {"name": "manual"}, "subsets": [{"addresses": [{"ip": address}], "ports": [{"port": 81}]}]}, method)
        check_slices_become(f"a {method} of Endpoints is mirrored", manual, [[address, 81]])
    must(CORE + "/endpoints/manual", method="DELETE")
    check_slices_become("and so is their deletion", manual, [])
    own = must(SLICES, {"metadata": {"generateName": "own"}, "addressType": "IPv4", "endpoints": [{"addresses": ["192.0.2.30", "192.0.2.31"]}]})
    path = f"{SLICES}/{own['metadata']['name']}"
    patched = must(path, {"metadata": {"annotations": {"a": "b"}}}, "PATCH")
    check("a slice without ports can be patched and replaced", must(path, patched, "PUT")["metadata"]["annotations"], {"a": "b"})


class Echo(Handler):
    protocol_version = "HTTP/1.0"

    def do_GET(self):
        self.reply(200, headers={"Seen": f"{self.command} {self.path}"})

    do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = do_TRACE = do_GET


def check_proxies():
    Server(Echo, ADDRESS, 3000).start()
    service("first", {"pod": "first"})
    wait_for(lambda: ask(CORE + "/services/first/proxy/").status == 200)
    methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"]
    pod = CORE + "/pods/first/proxy"
    for path in pod, CORE + "/services/first/proxy", "/api/v1/nodes/http:n:3000/proxy":
        check(f"{path} passes on seven methods", [ask(path + "/a?b", method=m).headers["Seen"] for m in methods], [m + " /a?b" for m in methods])
        check("but not TRACE", ask(path + "/a", method="TRACE").status, 405)
    check("without a path, only reads are redirected", [ask(pod, method=m).status for m in methods], [301] * 2 + [200] * 5)
    check("nothing else takes OPTIONS", [ask(f"{CORE}/pods{rest}", method="OPTIONS").status for rest in ("", "/first", "/first/log", "/first/exec")], [405] * 4)
    must(RBAC + "/clusterroles", {"metadata": {"name": "proxy"}, "rules": [
        {"apiGroups": [""], "resources": ["pods/proxy"], "verbs": ["get", "create", "update", "patch", "delete", "options"]},
        {"apiGroups": [""], "resources": ["services/proxy"], "verbs": ["*"]}]})
    must(RBAC + "/clusterrolebindings", {"metadata": {"name": "proxy"}, "subjects": [{"kind": "User", "name": "nobody"}], "roleRef": {"kind": "ClusterRole", "name": "proxy"}})
    wait_for(lambda: ask(pod + "/", who="nobody").status == 200)
    check("OPTIONS has no verb, so it needs *", [ask(f"{CORE}/{kind}/first/proxy/", method="OPTIONS", who="nobody").status for kind in ("pods", "services")], [403, 200])


def check_service_accounts():
    def mounts_token(account, wish):
        spec = {"serviceAccountName": account, "automountServiceAccountToken": wish, "containers": [{"name": "c", "image": "i"}]}
        return "volumeMounts" in must(CORE + "/pods?dryRun=All", {"metadata": {"name": "p"}, "spec": spec})["spec"]["containers"][0]

    for name, wish in ("on", True), ("off", False):
        must(CORE + "/serviceaccounts", {"metadata": {"name": name}, "automountServiceAccountToken": wish})
    check("the pod decides about its token, or else its ServiceAccount",
          [[mounts_token(account, wish) for account in ("default", "on", "off")] for wish in (None, True, False)], [[True, True, False], [True] * 3, [False] * 3])
    token = must(CORE + "/serviceaccounts/default/token", {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "first"}}})["status"]["token"]
    user = must("/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": token}})["status"]["user"]
    extra = {key.removeprefix("authentication.kubernetes.io/"): value for key, (value,) in user["extra"].items()}
    check("a pod's token has its groups", sorted(user["groups"]), ["system:authenticated", "system:serviceaccounts", "system:serviceaccounts:default"])
    check("and names itself, the pod and the node", (extra.pop("credential-id")[:4], extra), ("JTI=", {
        "pod-name": "first", "pod-uid": must(CORE + "/pods/first")["metadata"]["uid"], "node-name": "n", "node-uid": must("/api/v1/nodes/n")["metadata"]["uid"]}))


def check_pod_updates():
    path = CORE + "/pods/second"
    must(path, {"metadata": {"creationTimestamp": None}, "spec": {"containers": [{"name": "c", "image": "new", "resources": {}}]}, "status": {}}, "PATCH", headers=STRATEGIC)
    pod = must(path + "/status")
    check("a Go struct serves as a pod's patch", pod["spec"]["containers"][0]["image"], "new")
    for condition in pod["status"]["conditions"]:
        condition["status"] = "False"
    check("its conditions can be replaced", [c["status"] for c in must(path + "/status", pod, "PUT")["status"]["conditions"]], ["False"] * 2)
    must(CORE + "/pods?labelSelector=pod=second", {"gracePeriodSeconds": 1}, "DELETE")
    check("a collection is deleted with a grace period", must(path)["metadata"]["deletionGracePeriodSeconds"], 1)


def check_events():
    def read():
        event = must(events + "/e")
        del event["metadata"]["resourceVersion"], event["metadata"]["managedFields"]
        return event

    events, time = "/apis/events.k8s.io/v1/namespaces/default/events", "2020-01-01T00:00:0{}.000000Z"
    must(events, {"metadata": {"name": "e"}, "regarding": {"namespace": "default"}, "eventTime": time.format(5), "note": "n", "action": "Try", "reason": "Why",
                  "type": "Normal", "reportingController": "me", "reportingInstance": "here"})
    check("both APIs select an Event by its reporter", names(events + "?fieldSelector=reportingController=me") + names(CORE + "/events?fieldSelector=source=me"), ["e", "e"])
    event = {**read(), "series": {"count": 2, "lastObservedTime": time.format(0)}}
    must(events + "/e", {"series": event["series"]}, "PATCH", headers=STRATEGIC)
    check("a patch of its series changes nothing else", read(), event)
    event["series"]["count"] = 9
    must(events + "/e", event, "PUT")
    check("nor does an update without resourceVersion", read(), event)
    must(events + "/e", method="DELETE")
    check("it is deleted", "e" in names(events), False)


def check_daemon_set():
    def numbers():
        return sorted(item["revision"] for item in must(revisions)["items"])

    def is_observed():
        current = must(daemon)
        return current["status"].get("observedGeneration") == current["metadata"]["generation"]

    apps, labels = "/apis/apps/v1/namespaces/default", {"app": "daemon"}
    daemon, revisions = apps + "/daemonsets/d", apps + "/controllerrevisions"
    must(apps + "/daemonsets", {"metadata": {"name": "d"}, "spec": {
        "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c", "image": "i"}]}}}})
    wait_for(is_observed)
    first, = must(revisions)["items"]
    must(revisions, {"data": first["data"], "revision": 2, "metadata": {
        "name": "copy", "labels": {**labels, "controller-revision-hash": "copy"}, "ownerReferences": first["metadata"]["ownerReferences"]}})
    must(daemon, {"spec": {"minReadySeconds": 1}}, "PATCH")
    wait_for(is_observed)
    check("a copy of a ControllerRevision stays beside it", numbers(), [1, 2])
    must(f"{revisions}/{first['metadata']['name']}", method="DELETE")
    must(daemon, {"spec": {"template": {"spec": {"terminationGracePeriodSeconds": 1}}}}, "PATCH")
    check("and the next one is numbered after it", wait_for(lambda: numbers() == [2, 3]))
    empty = {"selector": None, "template": {"metadata": {}, "spec": {"containers": None}}, "updateStrategy": {}}
    patched = must(daemon + "/status", {"spec": empty, "status": {"numberReady": 0, "conditions": [CONDITION]}}, "PATCH")
    check("a patch of a status ignores an empty spec", (patched["status"]["conditions"], patched["spec"]["selector"]), ([CONDITION], {"matchLabels": labels}))


def check_namespace():
    path = "/api/v1/namespaces/changed"
    must("/api/v1/namespaces", {"metadata": {"name": "changed"}})
    patched = must(path + "/status", {"metadata": {"annotations": {"a": "b"}}, "status": {"conditions": [CONDITION]}}, "PATCH")
    check("a Namespace's status takes annotations and conditions", (patched["metadata"].get("annotations"), patched["status"]["conditions"]), ({"a": "b"}, [CONDITION]))
    patched["status"]["conditions"].append({**CONDITION, "type": "Other"})
    check("and can be replaced", must(path + "/status", patched, "PUT")["status"], patched["status"])
    for spec in {"finalizers": ["kubernetes", "skiff.test/mine"]}, {"finalizers": ["kubernetes"]}:
        check("its finalizers can be replaced", must(path + "/finalize", {**must(path), "spec": spec}, "PUT")["spec"], spec)


def check_published_schema():
    part = {"type": "object", "required": ["name"], "properties": {
        "colours": {"type": "array", "description": "Its paints.", "items": {"type": "string", "enum": ["red"]}}, "name": {"type": "string", "description": "Its name."}}}
    spec = {"type": "object", "description": "The design.", "properties": {"parts": {"type": "array", "description": "All parts.", "items": part}}}
    must("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": "toys.skiff.test"}, "spec": {
        "group": "skiff.test", "scope": "Namespaced", "names": {"kind": "Toy", "plural": "toys"}, "versions": [{
            "name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object", "description": "A toy.", "properties": {"spec": spec}}}}]}})
    wait_for(lambda: "apis/skiff.test/v1" in must("/openapi/v3")["paths"] and ask("/apis/skiff.test/v1/toys").status == 200)
    for field, parts in {
        "toys": ["DESCRIPTION:", "A toy.", "FIELDS:", "apiVersion", "<string>", "APIVersion defines", "spec", "<Object>", "The design."],
        "toys.metadata": ["DESCRIPTION:", "Standard object's metadata", "FIELDS:", "creationTimestamp", "<string>", "CreationTimestamp is a timestamp"],
        "toys.spec": ["DESCRIPTION:", "The design.", "FIELDS:", "parts", "<[]Object>", "All parts."],
        "toys.spec.parts": ["FIELD:", "parts", "<[]Object>", "DESCRIPTION:", "All parts.", "FIELDS:", "colours", "<[]string>", "Its paints.", "name", "<string>", "Its name."],
        "toys.spec.none": ['field "none" does not exist'],
    }.items():
        check_prints("kubectl explain " + field, kubectl("explain", field), *parts)
    for verb, given, words in [("create", {"parts": [{"name": "a", "colours": ["blue"]}]}, 'Unsupported value: "blue"'), ("apply", {"size": 1}, 'unknown field "spec.size"'),
                               ("create", {"parts": [{}]}, "spec.parts[0].name: Required value"), ("apply", {"parts": [{"name": "a"}]}, "toy.skiff.test/t created")]:
        check_prints(f"kubectl {verb}: {words}", kubectl(verb, "-f-", body={"apiVersion": "skiff.test/v1", "kind": "Toy", "metadata": {"name": "t"}, "spec": given}), words)


def conformance():
    with apiserver("--authorization-mode=RBAC"), subprocess.Popen(
            ["build/bin/controller-manager", KUBECONFIG, "--leader-elect=false", "--secure-port=0",
             "--controllers=daemonset,endpoint,endpointslice,endpointslicemirroring,garbagecollector"], stderr=subprocess.DEVNULL) as controllers:
        try:
            must(CORE + "/serviceaccounts", {"metadata": {"name": "default"}})
            must("/api/v1/nodes", {"metadata": {"name": "n"}, "status": {"addresses": [{"type": "InternalIP", "address": ADDRESS}]}})
            running_pod("first", ADDRESS, 3000)
            running_pod("second", "192.0.2.8", 3001)
            for checks in (check_endpoint_slices, check_proxies, check_service_accounts, check_pod_updates, check_events,
                           check_daemon_set, check_namespace, check_published_schema):
                checks()
            check("kubectl version shows the server's", bool(re.search(r"Server Version: v1\.\d+\.\d", kubectl("version"))))
        finally:
            controllers.kill()


SCENARIOS = [conformance]
