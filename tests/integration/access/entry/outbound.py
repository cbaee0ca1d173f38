"""Calls to other people's servers: certificates, answers, redirects, retries and DNS, for each kind of caller."""
import base64
import contextlib
import itertools
import json
import socket
import ssl
import time

import authentication
from foreign import CLOSE, NO_LENGTH, RESET, Reply, b64, certificate_cases, in_turn, issue, redirect, requests, routes, serve, use_chain
from harness import CONFIG, FOLDER, MAPS, OURS, PATIENCE, PKI, acting_as, apiserver, ask, check, connect, in_background, observe, wait_for, write

CASES = certificate_cases()
SERVERS = {name: serve(chain) for name, (chain, _, _) in CASES.items()}
PLAIN, BUNDLE = SERVERS["ordinary"], CASES["ordinary"][1]
FOR_EVERY_CALLER = ["empty-subject", "subject-of-the-ca", "twin-first", "unreadable-block", "no-digital-signature", "no-san", "other-ca"]
BUSY = Reply(503, {"Retry-After": 0})


def create(path, body):
    answer = ask(path, body)
    assert answer.status in (201, 409), answer.body


def by_service(server, path, bundle):
    create("/api/v1/namespaces/default/services", {"metadata": {"name": "hook"}, "spec": {"type": "ExternalName", "externalName": "localhost"}})
    return {"service": {"namespace": "default", "name": "hook", "port": server.server_port, "path": path}, "caBundle": b64(bundle)}


def by_url(url, bundle=BUNDLE):
    return {"url": url, "caBundle": b64(bundle)}


# --- admission ---
def answering(**response):
    return lambda request: {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
                            "response": {"uid": request.body["request"]["uid"], "allowed": True, **response}}


def patching(patch, encode=b64):
    return answering(patchType="JSONPatch", patch=encode(json.dumps(patch)))


routes["/allow"], routes["/deny"] = answering(), answering(allowed=False)


def write_for(hook):
    """A dry run that only this webhook sees."""
    return ask(MAPS + "?dryRun=All", {"metadata": {"generateName": "m-", "labels": {"hook": hook}, "finalizers": ["a.test/a", "a.test/b"]}, "data": {"k": "v"}})


def outcome(hook):
    answer = write_for(hook)
    return "admitted" if answer.status == 201 else answer.body["message"]


def check_outcome(what, got, wanted):
    """wanted: a part of the error, or None if the write is admitted."""
    check(what, (got == "admitted" if wanted is None else wanted in got) or got)


@contextlib.contextmanager
def webhooks(kind, hooks):
    """hooks: by name, the clientConfig and other fields."""
    path = f"/apis/admissionregistration.k8s.io/v1/{kind}webhookconfigurations"
    hooks = {**hooks, "ready": {"clientConfig": by_url(PLAIN.url + "/deny")}}
    create(path, {"metadata": {"name": "outbound"}, "webhooks": [{
        "name": f"{name}.outbound.test", "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": 30, "objectSelector": {"matchLabels": {"hook": name}},
        "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}], **fields} for name, fields in hooks.items()]})
    try:
        wait_for(lambda: outcome("ready") != "admitted")
        yield
    finally:
        ask(path + "/outbound", method="DELETE")
        wait_for(lambda: outcome("ready") == "admitted")


def check_certificates():
    hooks = {name: {"clientConfig": by_service(SERVERS[name], "/allow", bundle)} for name, (_, bundle, _) in CASES.items()}
    hooks["no-address"] = {"clientConfig": by_url(SERVERS["other-name"].url + "/allow")}
    for name, version in ("tls12", ssl.TLSVersion.TLSv1_2), ("tls13", ssl.TLSVersion.TLSv1_3):
        hooks[name] = {"clientConfig": by_url(serve(CASES["no-digital-signature"][0], version).url + "/allow")}
    with webhooks("validating", hooks):
        for name, (_, _, error) in CASES.items():
            before = len(requests["/allow"])
            check_outcome(f"certificate {name}: {error or 'accepted'}", outcome(name), error)
            assert len(requests["/allow"]) == before + (not error), "only a trusted server may get the request"
        check_outcome("an address must be among the names", outcome("no-address"), "127.0.0.1 because it doesn't contain any IP SANs")
        check("TLS 1.2 and 1.3", [outcome("tls12"), outcome("tls13")], ["admitted"] * 2)


def check_rotation():
    old, new = (issue("", names=["127.0.0.1"]) for _ in range(2))
    server = serve([old], keeps_connections=True)
    with webhooks("validating", {name: {"clientConfig": by_url(server.url + "/allow", c.pem)} for name, c in [("old", old), ("new", new)]}):
        check_outcome("a connection is opened and kept", outcome("old"), None)
        check_outcome("... but not used under a bundle that does not trust it", outcome("new"), "unknown authority")
        outcome("old")
        use_chain(server.context, [new])
        check_outcome("after a rotation, a connection with the old certificate does no harm", outcome("new"), None)


def check_answers():
    add, unchanged = [{"op": "add", "path": "/data/added", "value": "x" * 100}], {"data": {"k": "v"}, "finalizers": ["a.test/a", "a.test/b"]}
    added = {**unchanged, "data": {"k": "v", "added": "x" * 100}}
    accepted = {
        "null-patch": (patching(None), unchanged),
        "empty-patch": (patching([]), unchanged),
        "null-fields": (answering(patch=None, patchType=None, status=None, warnings=None), unchanged),
        "line-breaks": (patching(add, lambda text: base64.encodebytes(text.encode()).decode().replace("\n", "\r\n")), added),
        "byte-array": (patching(add, lambda text: list(text.encode())), added),
        "last-index": (patching([{"op": "remove", "path": "/metadata/finalizers/-1"}]), {**unchanged, "finalizers": ["a.test/a"]}),
        "no-value": (patching([{"op": "add", "path": "/metadata/annotations"}]), unchanged),
        "no-length": (lambda request: NO_LENGTH(patching(add)(request)), added),
    }
    failed = {
        "allowed-text": (answering(allowed="true"), "cannot unmarshal string into Go struct field AdmissionResponse.response.allowed of type bool"),
        "warnings-text": (answering(warnings="careful"), "cannot unmarshal string into Go struct field AdmissionResponse.response.warnings"),
        "code-text": (answering(allowed=False, status={"code": "403"}), "cannot unmarshal string into Go struct field Status.response.status.code"),
        "unpadded": (answering(patchType="JSONPatch", patch="W10"), "illegal base64 data"),
        "object-patch": (patching({}), "received undecodable patch in webhook response: json: cannot unmarshal object"),
        "number-operation": (patching([1]), "received undecodable patch in webhook response: json: cannot unmarshal number"),
        "denial-with-type": (answering(allowed=False, patchType="JSONPatch"), "webhook returned response.patchType but not response.patch"),
        "truncated": (lambda _: Reply(200, {"Content-Length": 99}, "{"), "unexpected EOF"),
        "closed": (lambda _: CLOSE, ": EOF"),
    }
    hooks = {}
    for name, (route, _) in {**accepted, **failed}.items():
        routes["/" + name] = route
        hooks[name] = {"clientConfig": by_url(f"{PLAIN.url}/{name}")}
        hooks[name + "-ignored"] = {**hooks[name], "failurePolicy": "Ignore"}
    with webhooks("mutating", hooks):
        for name, (_, wanted) in accepted.items():
            bodies = [write_for(hook).body for hook in (name, name + "-ignored")]
            check(f"answer {name} is accepted", [b.get("message") or {"data": b["data"], "finalizers": b["metadata"]["finalizers"]} for b in bodies], [wanted] * 2)
        for name, (_, error) in failed.items():
            check_outcome(f"answer {name} is a failed call", outcome(name), error)
            check_outcome("... which failurePolicy can ignore", outcome(name + "-ignored"), None)


def check_request():
    routes["/seen"] = answering()
    for kind in "mutating", "validating":
        with webhooks(kind, {"seen": {"clientConfig": by_url(PLAIN.url + "/seen")}}):
            name = write_for("seen").body["metadata"]["name"]
            request = requests["/seen"][-1].body["request"]
            metadata = request["object"]["metadata"]
            check(f"the name that a {kind} webhook gets", [request.get("name"), metadata.get("name")], [name if kind == "validating" else None] * 2)
            check("... and managedFields", [entry["manager"] for entry in metadata.get("managedFields", [])], ["entry"])
            check("... and the ID of the client's certificate", list(request["userInfo"]["extra"]), ["authentication.kubernetes.io/credential-id"])
            observe(f"the metadata that a {kind} webhook gets", sorted(key for key, value in metadata.items() if value))


def check_http():
    allow, untrusted = answering(), SERVERS["other-name"].url
    cases = {  # the route, a part of the error, and how often the route is asked
        "307": (redirect(307, "/allow"), None, 1),
        "308": (redirect(308, SERVERS["twin-last"].url + "/allow"), None, 1),
        "302": (redirect(302, "get"), "the server does not allow this method", 1),
        "loop": (redirect(307, "loop"), "stopped after 10 redirects", 10),
        "to-untrusted": (redirect(307, untrusted + "/allow"), "failed to verify certificate", 1),
        "to-other-scheme": (redirect(307, PLAIN.url.replace("https", "ftp")), "ftp", 1),
        "retry-after": (in_turn(Reply(429, {"Retry-After": 1}), BUSY, allow), None, 3),
        "always-busy": (in_turn(BUSY), "the server is currently unable to handle the request", 11),
        "busy-without-header": (in_turn(Reply(429), allow), "the server has received too many requests", 1),
        "header-on-400": (in_turn(Reply(400, {"Retry-After": 0}), allow), "the server rejected our request", 1),
        "header-with-date": (in_turn(Reply(503, {"Retry-After": "Wed, 21 Oct 2015 07:28:00 GMT"}), allow), "currently unable", 1),
        "reset": (in_turn(RESET, allow), "connection reset by peer", 1),
    }
    routes.update({"/get": lambda _: Reply(405), **{"/" + name: route for name, (route, _, _) in cases.items()}})
    hooks = {name: {"clientConfig": by_url(f"{PLAIN.url}/{name}")} for name in cases}
    routes["/long-pause"] = in_turn(Reply(429, {"Retry-After": 3}))
    hooks["long-pause"] = {"clientConfig": by_url(PLAIN.url + "/long-pause"), "timeoutSeconds": 2}
    with webhooks("validating", {**hooks, "service": {"clientConfig": by_service(PLAIN, "/307", BUNDLE)}}):
        for name, (_, error, count) in cases.items():
            check_outcome(f"HTTP {name}: {error or 'admitted'}", outcome(name), error)
            check(f"... after {count} requests", len(requests["/" + name]), count)
        check_outcome("a Retry-After beyond the timeout ends the call at its timeout", outcome("long-pause"), "deadline exceeded")
        check("... after one request", len(requests["/long-pause"]), 1)
        check("a 302 turns the request into a GET", [(r.method, r.body) for r in requests["/get"]], [("GET", None)])
        check_outcome("a Service redirects to its own path", outcome("service"), None)


# --- conversion webhooks and aggregated APIs ---
def convert(request):
    asked = request.body["request"]
    objects = [{**o, "apiVersion": asked["desiredAPIVersion"]} for o in asked["objects"]]
    return {**request.body, "request": None, "response": {"uid": asked["uid"], "result": {"status": "Success"}, "convertedObjects": objects}}


@contextlib.contextmanager
def converted_kind(name, client_config):
    """Defines Net, which is stored as v1 and also served as v2. Yields its group."""
    group, path = f"{name}.outbound.test", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"text": {"type": "string"}}}}
    versions = [{"name": v, "served": True, "storage": v == "v1", "schema": schema} for v in ("v1", "v2")]
    create(path, {"metadata": {"name": "nets." + group}, "spec": {
        "group": group, "scope": "Cluster", "names": {"plural": "nets", "kind": "Net"}, "versions": versions,
        "conversion": {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": client_config}}}})
    yield group
    ask(f"{path}/nets.{group}", method="DELETE")


def create_net(group, version, name, text=""):
    net = {"apiVersion": f"{group}/{version}", "kind": "Net", "metadata": {"name": name}, "text": text}
    return wait_for(lambda: (a := ask(f"/apis/{group}/{version}/nets", net)).status != 404 and a)


def converted(name, client_config):
    with converted_kind(name, client_config) as group:
        answer = create_net(group, "v2", "n")
    return "admitted" if answer.status == 201 else answer.body["message"]


def check_slow_reader():
    """The webhook makes the objects large. Together they exceed what a watch may queue, and the client reads late."""
    def inflate(request):
        review = convert(request)
        for converted_object in review["response"]["convertedObjects"]:
            converted_object["text"] = "x" * 100_000
        return review

    count, routes["/inflate"] = 500, inflate
    with converted_kind("large", by_url(PLAIN.url + "/inflate")) as group:
        for i in range(count):
            create_net(group, "v1", f"n{i}")
        with contextlib.closing(connect()) as connection:
            connection.request("GET", f"/apis/{group}/v2/nets?watch=1")
            wait_for(lambda: sum(len(r.body["request"]["objects"]) for r in requests["/inflate"]) >= count)
            time.sleep(2)
            events = itertools.islice(connection.getresponse(), count)
            check("a slow client gets all initial events of converted objects", sum(b'"type":"ADDED"' in line for line in events), count)


def check_conversion():
    routes.update({"/convert": convert, "/convert-later": in_turn(BUSY, redirect(307, "/convert")),
                   "/convert-badly": lambda request: {**convert(request), "response": {"uid": 7}}})
    cases = {name: (by_service(SERVERS[name], "/convert", CASES[name][1]), CASES[name][2]) for name in FOR_EVERY_CALLER}
    cases["later"], cases["badly"] = (by_url(PLAIN.url + "/convert-later"), None), (by_url(PLAIN.url + "/convert-badly"), "cannot unmarshal number")
    results = {name: in_background(converted, name, config) for name, (config, _) in cases.items()}
    for name, (_, error) in cases.items():
        check_outcome(f"conversion webhook {name}: {error or 'accepted'}", results[name].result(), error)


def check_aggregation():
    path = "/apis/apiregistration.k8s.io/v1/apiservices"
    for name in FOR_EVERY_CALLER:
        group, config = f"{name}.aggregated.test", by_service(SERVERS[name], None, CASES[name][1])
        routes[f"/apis/{group}/v1"] = in_turn({"kind": "APIResourceList", "groupVersion": group + "/v1", "resources": []})
        routes[f"/apis/{group}/v1/fish"] = in_turn({"kind": "FishList"})
        create(path, {"metadata": {"name": "v1." + group}, "spec": {"group": group, "version": "v1", "groupPriorityMinimum": 9, "versionPriority": 9, **config}})
    for name in FOR_EVERY_CALLER:
        group, wanted = f"{name}.aggregated.test", 503 if CASES[name][2] else 200
        wait_for(lambda: ask(f"{path}/v1.{group}").body["status"].get("conditions") and ask(f"/apis/{group}/v1/fish").status == wanted)
        check(f"aggregated API {name} is available", ask(f"{path}/v1.{group}").body["status"]["conditions"][0]["status"], "True")
        check(f"aggregated API {name}: {wanted}", bool(requests[f"/apis/{group}/v1/fish"]), wanted == 200)
        ask(f"{path}/v1.{group}", method="DELETE")


def check_slow_dns(resolver):
    hooks = {"slow": {"clientConfig": by_url("https://slow.outbound.test/"), "timeoutSeconds": 1}, "other": {"clientConfig": by_url(PLAIN.url + "/allow")}}
    with webhooks("validating", hooks):
        check_outcome("a call whose DNS lookup hangs ends at its own timeout", outcome("slow"), "failed calling webhook")
        check("... which did ask the resolver", any(b"slow" in resolver.recv(512) for _ in range(2)))
        check_outcome("... and other calls go on", outcome("other"), None)


def extension_servers():
    """The apiserver has a resolv.conf of its own, whose server never answers."""
    address = "127.0.53.53"
    resolv_conf = write("resolv.conf", f"nameserver {address}\noptions timeout:30 attempts:5\n")
    wrapper = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', resolv_conf]
    with socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.bind((address, 53))
        resolver.settimeout(PATIENCE)
        with apiserver(wrapper=wrapper):
            for step in check_certificates, check_rotation, check_answers, check_request, check_http, check_conversion, check_slow_reader, check_aggregation:
                step()
            check_slow_dns(resolver)


# --- authentication, authorization and audit ---
def kubeconfig(case, path):
    user = {"token": "secret", "client-certificate-data": b64((PKI / "nobody.crt").read_text()), "client-key-data": b64((PKI / "nobody.key").read_text())}
    return write(path + ".kubeconfig", {
        "apiVersion": "v1", "kind": "Config", "current-context": "x", "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": {"server": f"{SERVERS[case].url}/{path}", "certificate-authority-data": b64(CASES[case][1])}}],
        "users": [{"name": "u", "user": user}]})


def reviewing(**status):
    return lambda request: {**request.body, "status": status}


def oidc_issuer(case):
    url = f"{SERVERS[case].url}/{case}"
    routes[f"/{case}/.well-known/openid-configuration"] = redirect(301, f"/{case}/discovery")
    routes[f"/{case}/discovery"] = in_turn({"issuer": url, "jwks_uri": url + "/keys"})
    routes[f"/{case}/keys"] = redirect(302, "/moved-keys")
    routes["/moved-keys"] = in_turn({"keys": [authentication.web_key("ES256")]})
    return {"issuer": {"url": url, "audiences": ["skiff"], "certificateAuthority": CASES[case][1]}, "claimMappings": {"username": {"claim": "sub", "prefix": ""}}}


def check_reviews(path, what, works, good, wrong_type):
    """works(name) makes the apiserver send a review that it has not cached."""
    for name, first, wanted in [("a reset", RESET, True), ("Retry-After", BUSY, True), ("a 502", Reply(502), True), ("a redirect", redirect(307, path), True),
                                ("a 503", Reply(503), False), ("a value of the wrong type", wrong_type, False)]:
        routes[path] = in_turn(first, good)
        check(f"{what} {'succeeds' if wanted else 'fails'} after {name}", works(name.replace(" ", "-")), wanted)
    check("... always with the token and the client certificate", {(r.headers["Authorization"], r.certificate) for r in requests[path]}, {("Bearer secret", True)})


def access_servers():
    routes["/audit"], routes["/tokens"] = in_turn(RESET, BUSY, redirect(307, "/events")), reviewing(authenticated=False)
    routes["/events"] = in_turn({})
    issuers = {case: oidc_issuer(case) for case in FOR_EVERY_CALLER if case != "unreadable-block"}
    authorizers = [{"type": "Webhook", "name": case, "webhook": {
        "timeout": "30s", "subjectAccessReviewVersion": "v1", "matchConditionSubjectAccessReviewVersion": "v1", "failurePolicy": "Deny",
        "matchConditions": [{"expression": f"request.user.startsWith('{case}')"}],
        "connectionInfo": {"type": "KubeConfigFile", "kubeConfigFile": kubeconfig(case, "access-" + case)}}} for case in FOR_EVERY_CALLER]
    policy = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata", "nonResourceURLs": ["/version"]}]}
    with apiserver(authentication.config(*issuers.values()), "--authentication-token-webhook-config-file=" + kubeconfig("empty-subject", "tokens"),
                   "--authorization-config=" + write("authorizers", {"apiVersion": CONFIG, "kind": "AuthorizationConfiguration", "authorizers": [*authorizers, {"type": "RBAC", "name": "rbac"}]}),
                   "--audit-policy-file=" + write("policy", policy), "--audit-webhook-config-file=" + kubeconfig("subject-of-the-ca", "audit"),
                   "--audit-webhook-initial-backoff=10ms", "--audit-webhook-batch-max-wait=10ms"):
        ask("/version", headers={"Audit-ID": "audited"})
        check("audit events arrive after a reset, Retry-After and a redirect", wait_for(lambda: requests["/events"])[0].body["items"][0]["auditID"], "audited")
        for case, config in issuers.items():
            token, refused = authentication.token(case, "ES256", iss=config["issuer"]["url"]), bool(CASES[case][2])
            user = authentication.whoami(token) if refused or OURS else wait_for(lambda: (u := authentication.whoami(token)) != 401 and u)
            check(f"OIDC issuer {case} with redirects: {'refused' if refused else 'accepted'}", user == 401, refused)
        for case in FOR_EVERY_CALLER:
            routes["/access-" + case], refused = reviewing(allowed=True), bool(CASES[case][2])
            check(f"authorization webhook {case}: {'refused' if refused else 'accepted'}", ask(MAPS, headers=acting_as(case)).status != 200, refused)
        check_reviews("/access-twin-first", "authorization", lambda name: ask(MAPS, headers=acting_as("twin-first-" + name)).status == 200,
                      reviewing(allowed=True), reviewing(allowed="true"))
        check_reviews("/tokens", "authentication", lambda name: authentication.whoami(name) != 401,
                      reviewing(authenticated=True, user={"username": "jane"}), reviewing(authenticated=True, user={"username": "jane", "groups": "a"}))
        routes["/access-twin-first"] = redirect(307, PLAIN.url.replace("127.0.0.1", "localhost") + "/elsewhere")
        routes["/elsewhere"] = reviewing(allowed=True)
        check("a redirect to another host is followed", ask(MAPS, headers=acting_as("twin-first-moved")).status, 200)
        if OURS:  # Kubernetes sends it to any host
            check("... without the token", [r.headers["Authorization"] for r in requests["/elsewhere"]], [None])


def system_cas():
    (FOLDER / "cas").mkdir()
    write("cas/ca.pem", BUNDLE)
    servers = {"ordinary": PLAIN, "other-ca": serve([issue("", names=["127.0.0.1"])])}
    with apiserver(wrapper=["env", f"SSL_CERT_DIR={FOLDER}/absent:{FOLDER}/cas"]):
        with webhooks("validating", {name: {"clientConfig": {"url": server.url + "/allow"}} for name, server in servers.items()}):
            check_outcome("without a bundle, the CAs in SSL_CERT_DIR are trusted", outcome("ordinary"), None)
            check_outcome("... and no others", outcome("other-ca"), "x509")


SCENARIOS = [system_cas, extension_servers, access_servers]
