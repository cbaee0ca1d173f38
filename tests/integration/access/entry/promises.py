"""Promises of SECURITY.md: all that an anonymous user, a node and their tokens can reach, and the limits on input and responses."""
import contextlib
import json
import pathlib
import re
import threading
import time

from authentication import KEYS, sign
from credentials import POD, create
from foreign import b64, load
from harness import MOCK, OURS, PKI, apiserver, ask, calls, check, connect, in_background, review_webhook, routes, wait_for

CORE, RBAC = "/api/v1/namespaces/promises", "/apis/rbac.authorization.k8s.io/v1"
MAPS, DEFINITIONS = f"{CORE}/configmaps", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MERGE, APPLY, SECRET_PART = "application/merge-patch+json", "application/apply-patch+yaml", "0" * 16


def send(connection, method, path, body=None, media_type="application/json", **headers):
    connection.request(method, path, body, {"Content-Type": media_type, **headers})
    answer = connection.getresponse()
    return answer.status, answer.read().decode()


# --- who reaches what ---
def install_bootstrap_roles():
    """Those that `skiff init` adds to the apiserver's own."""
    for document in pathlib.Path("deploy/addons/bootstrap.yaml").read_text().split("\n---\n"):
        kind, metadata = re.search(r"^kind: (\w+)\nmetadata:(.*(?:\n .*)*)", document, re.M).groups()
        name, namespace = (re.search(rf'\b{field}: "?([\w:.-]+)', metadata) for field in ("name", "namespace"))
        path = f"{RBAC}{'/namespaces/' + namespace[1] if namespace else ''}/{kind.lower()}s/{name[1]}?fieldManager=test"
        with contextlib.closing(connect()) as connection:
            status, text = send(connection, "PATCH", path, document, APPLY)
        assert status < 300, text
    ask(MAPS)  # a consistent read waits for the cache


def requests_for_other_objects():
    """(verb, resource, method, path) for every resource and subresource, on the collection and on an object named "other"."""
    versions = ["/api/v1"] + ["/apis/" + group["preferredVersion"]["groupVersion"] for group in ask("/apis").body["groups"]]
    for version in versions:
        for resource in ask(version).body["resources"]:
            plural, _, subresource = resource["name"].partition("/")
            namespace = "kube-node-lease" if plural == "leases" else "promises"
            collection = f"{version}{f'/namespaces/{namespace}' * resource['namespaced']}/{plural}"
            item = f"{collection}/other/{subresource}".rstrip("/")
            ways = {"get": ("GET", item), "list": ("GET", collection), "create": ("POST", item if subresource else collection),
                    "update": ("PUT", item), "patch": ("PATCH", item), "delete": ("DELETE", item),
                    "deletecollection": ("DELETE", collection)}
            yield from ((verb, resource["name"], *ways[verb]) for verb in resource["verbs"] if verb in ways)


def not_refused(requests, who=None, token=None):
    found, headers = set(), {"Authorization": f"Bearer {token}.{SECRET_PART}"} if token else {}
    with contextlib.closing(connect(who)) as connection:
        for verb, resource, method, path in requests:
            # The authorizer's refusal of a body would cost a new connection, so only what it has passed is sent again with one.
            bodies = [None] + [json.dumps({"metadata": {"name": "other"}})] * (method in ("POST", "PUT", "PATCH"))
            media_type = MERGE if method == "PATCH" else "application/json"
            if all(send(connection, method, path, body, media_type, **headers)[0] != 403 for body in bodies):
                found.add(f"{verb} {resource}")
    return found


def add_bootstrap_token(name, group):
    create("/api/v1/namespaces/kube-system/secrets", "bootstrap-token-" + name, type="bootstrap.kubernetes.io/token", stringData={
        "token-id": name, "token-secret": SECRET_PART, "usage-bootstrap-authentication": "true", "auth-extra-groups": group})
    wait_for(lambda: ask("/api", token=f"{name}.{SECRET_PART}").status == 200)


def add_objects():
    create("/api/v1/namespaces", "promises")
    for name, node in ("own", "node-1"), ("other", "other"):
        for plural in "secrets", "configmaps", "serviceaccounts":
            create(f"{CORE}/{plural}", name)
        volumes = [{"name": "s", "secret": {"secretName": name}}, {"name": "m", "configMap": {"name": name}}]
        create(f"{CORE}/pods", name, spec={**POD, "nodeName": node, "serviceAccountName": name, "volumes": volumes})
    create("/api/v1/nodes", "other")
    create("/api/v1/namespaces/kube-public/configmaps", "cluster-info")
    add_bootstrap_token("joiner", "system:bootstrappers:kubeadm:default-node-token")
    add_bootstrap_token("renews", "system:bootstrappers:skiff:node-renewal")


def check_rights():
    def verbs(resource, names):
        return {f"{verb} {resource}" for verb in names.split()}

    requests = list(requests_for_other_objects())
    check("every resource is tried", len(requests) > 400)
    check("an anonymous user reaches no resource", not_refused(requests), set())
    paths = ask("/").body["paths"] + ["/", "/metrics", "/logs/", "/flow/v1/components", "/skiff/addresses",
                                      "/debug/api_priority_and_fairness/dump_queues"]
    check("an anonymous user reads only the health checks and the version", not_refused([("get", path, "GET", path) for path in paths]),
          {"get /healthz", "get /livez", "get /readyz", "get /version"})
    public = [("get", name, "GET", f"/api/v1/namespaces/kube-public/configmaps/{name}") for name in ("cluster-info", "other", "")]
    check("and of kube-public only cluster-info", not_refused(public), {"get cluster-info"})
    everybody = not_refused(requests, "nobody")
    check("a user without roles can only ask about itself",
          {r for r in everybody if not re.search(" (selfsubject|clustertrustbundles)", r)}, set())
    signing = "certificatesigningrequests"
    check("a renewal token can only request a certificate", not_refused(requests, token="renews") - everybody, verbs(signing, "create get"))
    check("a join token can only request certificates and look up a node", not_refused(requests, token="joiner") - everybody,
          verbs(signing, "create get list") | {"get nodes"})
    of_node = not_refused(requests, "node") - everybody
    check("a node changes nothing of others but Events",
          {r for r in of_node if not r.startswith(("get", "list")) and not r.endswith("reviews")},
          verbs("events", "create update patch") | {"create " + signing})
    check("a node reads no Secret, ConfigMap, pod or Node of others",
          {r for r in of_node if re.search(" (secrets|configmaps|pods|nodes)", r)}, set())
    check("it reads those of its own pod", [ask(f"{CORE}/{plural}/own", who="node").status for plural in ("secrets", "configmaps")],
          [200, 200])


def rights():
    with apiserver("--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction", "--enable-bootstrap-token-auth"):
        install_bootstrap_roles()
        add_objects()
        check_rights()


# --- limits: growth.sh has those on the work for one object ---
def definition(group, schema, **spec):
    versions = [{"name": name, "served": True, "storage": name == "v1", "schema": {"openAPIV3Schema": schema}} for name in ("v1", "v2")]
    return {"metadata": {"name": "things." + group},
            "spec": {"group": group, "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"}, "versions": versions, **spec}}


def check_request_limits():
    def config_map(padding=0, **fields):
        return json.dumps({"metadata": {"name": "a", **fields.pop("metadata", {})}, **fields}).ljust(padding)

    def pattern(text):
        return json.dumps(definition("a.example", {"type": "object", "properties": {"a": {"type": "string", "pattern": text}}}))

    def tagged(length):
        return f"metadata: {{name: a}}\ndata: !{'t' * length} {{}}"

    def copies(length):
        steps = [{"op": "add", "path": "/x", "value": "x" * length}, *[{"op": "copy", "from": "/x", "path": "/y"}] * 4]
        return json.dumps(steps + [{"op": "remove", "path": path} for path in ("/x", "/y")])

    def repeated_owner(length):
        return json.dumps({"metadata": {"ownerReferences": [{"uid": "a", "name": "x" * length}, *[{"uid": "a"}] * 4]}})

    ask(MAPS, {"metadata": {"name": "owned", "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "a", "uid": "a"}]}})
    dry, operation = MAPS + "?dryRun=All", {"op": "test", "path": "/kind", "value": "ConfigMap"}
    for what, below, above, status, words, request in [
            ("headers", 79 << 10, 81 << 10, 431, "", lambda n: ("GET", f"/version?{'x' * n}")),
            ("a body", 3 << 20, (3 << 20) + 1, 413, "3145728", lambda n: ("POST", dry, config_map(n))),
            ("a JSON patch", 10000, 10001, 413, "10000",
             lambda n: ("PATCH", f"{MAPS}/own", json.dumps([operation] * n), "application/json-patch+json")),
            ("a JSON patch's copies", 767 << 10, 769 << 10, 422, "rejected",
             lambda n: ("PATCH", f"{MAPS}/own", copies(n), "application/json-patch+json")),
            ("repeated merges", 767 << 10, 769 << 10, 413, "repeats the merge keys",
             lambda n: ("PATCH", f"{MAPS}/owned?dryRun=All", repeated_owner(n), "application/strategic-merge-patch+json")),
            ("a YAML tag", 1000, 1025, 400, "tag", lambda n: ("POST", dry, tagged(n), "application/yaml")),
            ("a ConfigMap's data", 1 << 20, (1 << 20) + 1, 422, "1048576", lambda n: ("POST", dry, config_map(data={"a": "x" * n}))),
            ("a Secret's data", (1 << 20) - 1, (1 << 20) + 1, 422, "1048576",
             lambda n: ("POST", f"{CORE}/secrets?dryRun=All", config_map(stringData={"a": "x" * n}))),
            ("annotations", 262143, 262144, 422, "262144", lambda n: ("POST", dry, config_map(metadata={"annotations": {"a": "x" * n}}))),
            ("a pattern's length", 90000, 100001, 422, "too large", lambda n: ("POST", DEFINITIONS + "?dryRun=All", pattern("a" * n))),
            ("a pattern's groups", 190, 201, 422, "too deeply",
             lambda n: ("POST", DEFINITIONS + "?dryRun=All", pattern("(" * n + ")" * n)))]:
        with contextlib.closing(connect("nobody")) as connection:
            accepted, refused = (send(connection, *request(size)) for size in (below, above))
        check(f"the limit on {what}", [accepted[0] < 300 or accepted[1][-200:], refused[0], words in refused[1] or refused[1][-200:]],
              [True, status, True])


def check_response_limits():
    def refusal(labels):
        return ask(MAPS, {"metadata": {"name": "a", "labels": labels}}, who="nobody").body

    check("a response has at most 1,000 field errors", len(refusal({f"a{i}": "-" for i in range(2000)})["details"]["causes"]), 1000)
    sizes = [len(cause["message"]) for cause in refusal({f"a{i}": "x" * 70000 for i in range(40)})["details"]["causes"]]
    check("it cuts values after 64 KiB, and stops after 1 MiB", [max(sizes) < 66000, sum(sizes[:-1]) < 1 << 20], [True, True])
    unknown = {f"{i}{'x' * 300}": 1 for i in range(50)}
    warnings = ask(MAPS + "?dryRun=All", {"metadata": {"name": "a"}, **unknown}, who="nobody").headers.get_all("Warning")
    check("warnings are cut and dropped", [len(warnings), max(map(len, warnings)) < 270], [16, True])


def check_token_and_webhook_limits():
    uid = ask(f"{CORE}/serviceaccounts/own").body["metadata"]["uid"]
    claims = {"iss": "https://api.test", "aud": "https://api.test", "sub": "system:serviceaccount:promises:own",
              "exp": int(time.time()) + 3600,
              "kubernetes.io": {"namespace": "promises", "serviceaccount": {"name": "own", "uid": uid}}}
    tokens = [sign({"alg": "ES256"}, {**claims, "padding": "x" * size}, "cluster") for size in (48000, 50000)]
    check("the limit on a JSON Web Token", [ask("/api", token=token).status for token in tokens], [200, 401])
    check("the limit on an authentication webhook's response", [ask("/api", token=f"size-{size}").status for size in (1000, 1100)],
          [200, 401])
    check("the limit on an authorization webhook's response", [ask(f"/size-{size}", who="nobody").status for size in (1000, 1100)],
          [404, 500])

    def convert(review):
        request = review.pop("request")
        objects = [{**item, "apiVersion": request["desiredAPIVersion"]} for item in request["objects"]]
        response = {"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": objects}
        return json.dumps({**review, "response": response}).ljust(int(objects[0]["metadata"]["name"]) << 20)

    routes["/convert"] = convert
    webhook = {"conversionReviewVersions": ["v1"], "clientConfig": {"url": MOCK + "/convert", "caBundle": b64(load("ca").pem)}}
    ask(DEFINITIONS, definition("b.example", {"type": "object"}, conversion={"strategy": "Webhook", "webhook": webhook}))
    wait_for(lambda: ask("/apis/b.example/v1/things").status == 200)
    for name in "1", "65":
        create("/apis/b.example/v1/things", name, apiVersion="b.example/v1", kind="Thing")
    check("the limit on a conversion webhook's response", [ask(f"/apis/b.example/v2/things/{name}").status for name in ("1", "65")],
          [200, 500])
    ask(DEFINITIONS + "/things.b.example", {"spec": {"conversion": {"strategy": "None", "webhook": None}}}, "PATCH")


def check_handled_requests():
    """A webhook holds large requests until they fill the budget of 32 MiB."""
    def post(name, size):
        with contextlib.closing(connect("nobody")) as connection:
            return send(connection, "POST", MAPS + "?dryRun=All", json.dumps({"metadata": {"name": name}}).ljust(size))[0]

    def hold(review):
        if review["request"]["name"] == "held":
            gate.wait()
        return {**review, "response": {"uid": review["request"]["uid"], "allowed": True}}

    gate, held, hooks = threading.Event(), [], "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    routes["/hold-large"] = hold
    create(hooks, "hold", webhooks=[{
        "name": "hold.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30,
        "clientConfig": {"url": MOCK + "/hold-large", "caBundle": b64(load("ca").pem)},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"], "operations": ["CREATE"]}]}])
    wait_for(lambda: post("quick", 0) == 201 and calls["/hold-large"])
    while len(held) < 13 and not (held and held[-1].done()):
        seen = len(calls["/hold-large"])
        held.append(in_background(post, "held", 3000000))
        wait_for(lambda: len(calls["/hold-large"]) > seen or held[-1].done())
    check("while handled requests fill the budget, large ones get 429 and small ones are served",
          [held[-1].done() and held[-1].result(), post("quick", 8000)], [429, 201])
    gate.set()
    check("afterwards large ones are served again", wait_for(lambda: post("quick", 3000000) == 201))
    ask(hooks + "/hold", method="DELETE")


def limits():
    def padded(text, status):
        return {**status, "padding": "x" * 1000 * int(text[5:])} if text.startswith("size-") else {}

    KEYS["cluster"] = load("ca").key
    tokens = review_webhook("padded-tokens", lambda spec: padded(spec["token"], {"authenticated": True, "user": {"username": "a"}}))
    access = review_webhook("padded-access",
                            lambda spec: padded(spec.get("nonResourceAttributes", {}).get("path", "")[1:], {"allowed": True}))
    with apiserver("--authorization-mode=RBAC,Webhook", "--authorization-webhook-config-file=" + access, "--client-memory-budget=32",
                   "--authentication-token-webhook-config-file=" + tokens, f"--service-account-key-file={PKI}/ca.crt"):
        create(f"{RBAC}/clusterroles", "limits", rules=[{"apiGroups": ["", "apiextensions.k8s.io"], "verbs": ["create", "patch"],
                                                         "resources": ["configmaps", "secrets", "customresourcedefinitions"]}])
        create(f"{RBAC}/clusterrolebindings", "limits", roleRef={"kind": "ClusterRole", "name": "limits"},
               subjects=[{"kind": "User", "name": "nobody"}])
        wait_for(lambda: ask(MAPS + "?dryRun=All", {"metadata": {"name": "a"}}, who="nobody").status == 201)
        check_request_limits()
        check_response_limits()
        check_token_and_webhook_limits()
        check_handled_requests()


SCENARIOS = [rights, limits] * OURS
