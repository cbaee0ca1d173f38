"""See ../loading.sh. The first apiserver runs throughout and is the reference for the second."""
import atexit
import base64
import hashlib
import http.client
import json
import random
import ssl
import subprocess
import sys
import threading
import time
from pathlib import Path

from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named
from store_gate import StoreGate

FIRST, SECOND, STORE_PORT, WORK = sys.argv[1:]
PKI = f"{WORK}/pki"
CORE = "/api/v1/namespaces/default"
WIDGETS = "/apis/example.com/v1/namespaces/default/widgets"
POLICIES = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
REVOKED = "/api/v1/namespaces/kube-system/configmaps"
METADATA = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
POD = {"nodeName": "node-1", "containers": [{"name": "c", "image": "i", "envFrom": [{"secretRef": {"name": "original"}}]}]}
first, store = Api(FIRST, PKI), Api(f"https://127.0.0.1:{STORE_PORT}", PKI, "nobody")
gate = StoreGate(f"{WORK}/gate", int(STORE_PORT), PKI, "/registry/pods/")  # pods are loaded first, so this holds back all


class Server:
    process = None

    def restart(self, *flags, through_gate=True):
        self.kill()
        gate.open.clear()
        command = Path(WORK, "command").read_text().splitlines()
        if through_gate:
            command[1] = f"--etcd-servers=unix://{WORK}/gate"
        with open(f"{WORK}/apiserver1.log", "a") as log:
            self.process = subprocess.Popen([*command, *flags], stderr=log)
        return eventually(lambda: status("/readyz") == 200)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()


def ask(method, path, body=None, user="admin", **options):
    return Api(SECOND, PKI, user).ask(method, path, body, **options)


def status(path, user="admin"):
    try:
        return ask("GET", path, user=user).status
    except (OSError, http.client.HTTPException):
        return None


def status_with_token(token):
    tls = ssl.create_default_context(cafile=f"{PKI}/ca.crt")
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    connection = http.client.HTTPSConnection(SECOND.split("//")[1], context=tls)
    connection.request("GET", "/api", headers={"Authorization": f"Bearer {token}"})
    return connection.getresponse().status


def open_response(path):
    connection = Api(SECOND, PKI).http
    connection.request("GET", path)
    return connection.getresponse()


def put(pairs):
    operations = [{"request_put": {"key": base64.b64encode(k.encode()).decode(), "value": base64.b64encode(v.encode()).decode()}} for k, v in pairs]
    for start in range(0, len(operations), 100):
        store.must("POST", "/v3/kv/txn", {"success": operations[start : start + 100]})


def create_with_copies(path, prefix, count, **members):
    original = first.must("POST", path, named("original", **members))
    copies = ({**original, "metadata": {"name": f"copy-{n}", "namespace": "default", "uid": str(n)}} for n in range(count))
    put((f"/registry/{prefix}/default/copy-{n}", json.dumps(copy, separators=(",", ":"))) for n, copy in enumerate(copies))


def revocation_of(user):
    return {"user." + hashlib.sha256(user.encode()).hexdigest(): f"{int(time.time() + 60) * 1000} {user}"}


def fill():
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    definition = {"group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"}, "versions": [version]}
    first.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", named("widgets.example.com", spec=definition))
    eventually(lambda: first.ask("GET", WIDGETS).status == 200)
    first.must("POST", f"{CORE}/serviceaccounts", named("default"))
    create_with_copies(f"{CORE}/pods", "pods", 2500, spec=POD)
    create_with_copies(f"{CORE}/secrets", "secrets", 600)
    create_with_copies(f"{CORE}/configmaps", "configmaps", 600, labels={"is": "parameter"})
    create_with_copies(WIDGETS, "example.com/widgets", 600, apiVersion="example.com/v1", kind="Widget")
    create_with_copies(f"{CORE}/events", "events", 11000, involvedObject={"namespace": "default"})
    first.must("POST", REVOKED, named("skiff-revoked-certificates", data=revocation_of("nobody")))
    token = {"token-id": "abcdef", "token-secret": "0123456789abcdef", "usage-bootstrap-authentication": "true"}
    first.must("POST", "/api/v1/namespaces/kube-system/secrets", named("bootstrap-token-abcdef", type="bootstrap.kubernetes.io/token", stringData=token))
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["serviceaccounts"]}
    policy = {"failurePolicy": "Ignore", "paramKind": {"apiVersion": "v1", "kind": "ConfigMap"}, "matchConstraints": {"resourceRules": [rule]}}
    first.must("POST", POLICIES + "ies", named("p", spec={**policy, "validations": [{"expression": "object.metadata.name != params.metadata.name"}]}))
    reference = {"selector": {"matchLabels": {"is": "parameter"}}, "parameterNotFoundAction": "Allow"}
    first.must("POST", POLICIES + "ybindings", named("p", spec={"policyName": "p", "validationActions": ["Deny"], "paramRef": reference}))


def check_reads():
    for path in (f"{CORE}/pods", f"{CORE}/secrets", f"{CORE}/events", "/apis/events.k8s.io/v1/namespaces/default/events", WIDGETS):
        check_equal(f"{path}: an object comes from the store", first.must("GET", f"{path}/copy-7"), ask("GET", f"{path}/copy-7?resourceVersion=0").body)
        check_equal("  a missing one is not found", 404, status(f"{path}/missing"))
        page = ask("GET", f"{path}?limit=2").body
        items = page["items"] + ask("GET", f"{path}?limit=2&continue={page['metadata']['continue']}").body["items"]
        check_equal("  so do pages of a namespace", first.must("GET", f"{path}?limit=4")["items"], items)
        queries = ("", "resourceVersion=0&limit=5", "limit=5&labelSelector=a", "watch=1", "watch=1&resourceVersion=1")
        answers = {(r.status, r.getheader("Retry-After")) for r in (open_response(f"{path}?{query}") for query in queries)}
        check_equal("  other lists and watches are to be retried", {(429, "1")}, answers)
    check_equal("so is deleting a collection", 429, ask("DELETE", f"{CORE}/pods").status)
    check_equal("a small resource is listed", 1, len(ask("GET", "/api/v1/serviceaccounts").body["items"]))
    metrics = ask("GET", "/metrics").body["message"]
    check("metrics do not claim that there are no pods", 'objects{resource="pods"} -1' in metrics)


def check_decisions():
    check_equal("a node is not refused its pod's Secret", 429, status(f"{CORE}/secrets/original", "node"))
    check_equal("nor is it given another", 429, status(f"{CORE}/secrets/copy-3", "node"))
    check_equal("it can write its Lease", 201, ask("POST", "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", named("node-1"), "node").status)
    request = {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "copy-1"}}}
    token = ask("POST", f"{CORE}/serviceaccounts/default/token", request).body["status"]["token"]
    check_equal("a pod's token is accepted", 200, status_with_token(token))
    first.must("DELETE", f"{CORE}/pods/copy-1?gracePeriodSeconds=0")
    check_equal("until the pod is deleted", 401, status_with_token(token))
    check_equal("a bootstrap token is accepted", 200, status_with_token("abcdef.0123456789abcdef"))
    check_equal("a revoked certificate is refused", 401, status("/api", "nobody"))
    first.must("PATCH", f"{REVOKED}/skiff-revoked-certificates", {"data": None})
    check_becomes("and the list of those is followed", 200, lambda: status("/api", "nobody"))
    created = [ask("POST", f"{CORE}/serviceaccounts", named(name)).status for name in ("original", "other")]
    check_equal("a policy has its parameters", [422, 201], created)


def check_hand_over():
    since = ask("GET", f"{CORE}/pods?limit=1").body["metadata"]["resourceVersion"]
    writes = [
        ask("POST", f"{CORE}/pods", named("new", spec=POD)),
        ask("PATCH", f"{CORE}/pods/new", {"metadata": {"labels": {"a": "b"}}}),
        ask("POST", f"{CORE}/pods", named("copy-2", spec=POD)),
        ask("DELETE", f"{WIDGETS}/copy-2"),
    ]
    check_equal("writes work", [201, 200, 409, 200], [write.status for write in writes])
    gate.open.set()
    check_becomes("the last cache is loaded", 200, lambda: status(WIDGETS))
    check("Events are not", 'objects{resource="events"} -1' in ask("GET", "/metrics").body["message"])
    first.must("DELETE", f"{CORE}/events/copy-3")
    check_becomes("until they are listed", True, lambda: list_is_exact("events"))
    watch = open_response(f"{CORE}/pods?watch=1&resourceVersion={since}")
    check_equal("a watch continues a list from the store", ["ADDED", "MODIFIED"], [json.loads(watch.readline())["type"] for _ in range(2)])
    for path in (f"{CORE}/pods", WIDGETS):
        check(f"{path} is the same on both servers", first.must("GET", path)["items"] == ask("GET", path).body["items"])
    check_equal("the node reads only its pod's Secret", [200, 403], [status(f"{CORE}/secrets/{name}", "node") for name in ("original", "copy-3")])


def check_disturbed_loads(server):
    key = "/registry/pods/default/copy-9"
    good = base64.b64decode(store.must("POST", "/v3/kv/range", {"key": base64.b64encode(key.encode()).decode()})["kvs"][0]["value"]).decode()
    put([(key, "garbage")])
    server.restart()
    put([(key, good)])
    gate.open.set()
    check_becomes("an object that is repaired during the load can be listed", 200, lambda: status("/api/v1/pods?limit=1"))
    server.restart()
    put([(key, "garbage")])
    gate.open.set()
    check_becomes("one that is damaged during it is not left out", 500, lambda: status("/api/v1/pods?limit=1"))
    put([(key, "k8s:enc:aescbc:v1:unknown:bytes")])
    server.restart()
    gate.open.set()
    check_becomes("a cache that cannot be loaded makes the server not ready", 500, lambda: status("/readyz/informer-sync"))
    check_becomes("and holds up no other", 200, lambda: status(WIDGETS))
    put([(key, good)])
    check_becomes("it is retried", [200, 200], lambda: [status("/readyz"), status("/api/v1/pods?limit=1")])
    server.restart()
    revision = first.must("POST", f"{CORE}/pods", named("compacted", spec=POD))["metadata"]["resourceVersion"]
    store.must("POST", "/v3/kv/compaction", {"revision": revision})
    gate.open.set()
    check_becomes("a load survives a compaction", True, lambda: list_is_exact("pods"))


def list_is_exact(resource):
    """Compares a list with the store at the list's revision. None if it is to be retried."""
    answer = ask("GET", f"/api/v1/{resource}?resourceVersion=0", accept=METADATA)
    if answer.status == 429:
        return None
    start, end = (base64.b64encode(f"/registry/{resource}{last}".encode()).decode() for last in "/0")
    kvs = store.must("POST", "/v3/kv/range", {"key": start, "range_end": end, "keys_only": True, "revision": answer.body["metadata"]["resourceVersion"]})["kvs"]
    listed = [(item["metadata"]["name"], item["metadata"]["resourceVersion"]) for item in answer.body["items"]]
    return listed == [(base64.b64decode(kv["key"]).decode().split("/")[-1], kv["mod_revision"]) for kv in kvs]


def write_until(done):
    api, choices = Api(FIRST, PKI), random.Random(1)
    while not done.wait(0.001):
        path, name = f"{CORE}/{choices.choice(['pods', 'secrets'])}", f"copy-{choices.randrange(50)}"
        if api.ask("POST", path, named(name, spec=POD)).status == 409:
            api.ask("DELETE", f"{path}/{name}?gracePeriodSeconds=0")


def check_restarts_under_load(server):
    done = threading.Event()
    threading.Thread(target=write_until, args=[done], daemon=True).start()
    results = []
    for _ in range(5):
        server.restart(through_gate=False)
        for resource in ("secrets", "pods") * 2:
            eventually(lambda resource=resource: results.append(list_is_exact(resource)) or results[-1] is not None)
    done.set()
    check_equal("after five kills under load, every list equals the store", [True] * 20, [result for result in results if result is not None])


second = Server()
atexit.register(second.kill)
fill()
check("the server is ready before it has read its pods", second.restart())
check_reads()
check_decisions()
check_hand_over()
check_disturbed_loads(second)
check_restarts_under_load(second)
second.restart("--wait-for-watch-caches")
check_equal("with --wait-for-watch-caches, a ready server lists", 200, status("/api/v1/pods?limit=1"))
finish()
