"""advisories.py API DIRECTORY: see advisories.sh. Every address that is connected to belongs to a server of this test."""
import base64
import http.client
import json
import pathlib
import socket
import ssl
import subprocess
import sys

from api_checks import Api, check, check_equal, eventually, finish, named
from http_server import Handler, Server, server_tls

URL, WORK = sys.argv[1], pathlib.Path(sys.argv[2])
PKI, API_PORT, OWN_ADDRESS = WORK / "pki", int(URL.rpartition(":")[2]), "192.0.2.10"
api, node = Api(URL, PKI), Api(URL, PKI, "node")
CORE, RBAC, NODE = "/api/v1/namespaces/x", "/apis/rbac.authorization.k8s.io/v1", "/api/v1/nodes/node-1"
PODS, DRY, CONTAINER = f"{CORE}/pods", "?dryRun=All", {"name": "c", "image": "i"}
EXEC, LOG, PROXY = f"{PODS}/p/exec?command=true&stdout=1", f"{PODS}/p/log", f"{NODE}/proxy/healthz"
UPGRADE = {"Connection": "Upgrade", "Upgrade": "SPDY/3.1"}
MIRROR = {"annotations": {"kubernetes.io/config.mirror": "1"}}


def expect(what, answer, status, text=""):
    check(what, answer.status == status and text in json.dumps(answer.body), f"wanted: {status} {text}\n        got:    {answer}")


def client_tls(certificate=PKI / "admin.crt", key=PKI / "admin.key"):
    tls = ssl.create_default_context(cafile=PKI / "ca.crt")
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if certificate:
        tls.load_cert_chain(certificate, key)
    return tls


def connect(tls=None):
    return http.client.HTTPSConnection("127.0.0.1", API_PORT, context=tls or client_tls(), timeout=120)


def send(connection, method, path, headers=None, body=None):
    connection.request(method, path, body, headers or {})
    response = connection.getresponse()
    return response, response.read().decode()


class Kubelet(Handler):
    """Records the paths that it is asked for, answers with `status`, and keeps the connection open."""
    paths, status = [], 200

    def do_GET(self):
        Kubelet.paths.append(self.path.partition("?")[0])
        elsewhere = f"https://{OWN_ADDRESS}:{self.server.server_port}/elsewhere"
        self.reply(200 if self.path == "/elsewhere" else Kubelet.status, headers={"Location": elsewhere})

    do_POST = do_GET


def start_kubelet():
    return Server(Kubelet, "0.0.0.0", tls=server_tls(PKI / "kubelet.crt", PKI / "server.key")).start().server_port


def set_kubelet(address=OWN_ADDRESS, status=200):
    reported = {"addresses": [{"type": "Hostname", "address": address}], "daemonEndpoints": {"kubeletEndpoint": {"Port": KUBELET_PORT}}}
    node.must("PATCH", f"{NODE}/status", {"status": reported})
    Kubelet.paths, Kubelet.status = [], status


def check_failed_upgrades():
    for name, path in ("exec", EXEC), ("the node proxy", PROXY):
        set_kubelet(status=400)
        connection = connect()
        statuses = [send(connection, "POST", path, UPGRADE)[0].status, send(connection, "GET", "/runningpods/")[0].status]
        check_equal(f"CVE-2018-1002105: after {name} fails to upgrade, the next request stays in the apiserver",
                    ([400, 404], 1), (statuses, len(Kubelet.paths)))


def check_redirects():
    for cve, name, method, path, headers in ("2018-1002102", "a log", "GET", LOG, {}), ("2020-8559", "exec", "POST", EXEC, UPGRADE):
        set_kubelet(status=307)
        response, _ = send(connect(), method, path, headers)
        check_equal(f"CVE-{cve}: a kubelet's redirect of {name} is neither followed nor passed on",
                    (1, None), (len(Kubelet.paths), response.getheader("Location")))


def check_node_addresses():
    set_kubelet()
    check_equal("the node proxy reaches a kubelet", (200, ["/healthz"]), (api.ask("GET", PROXY).status, Kubelet.paths))
    for address in "127.0.0.1", "127.1", "localhost", "::ffff:127.0.0.1", "0.0.0.0":
        set_kubelet(address)
        paths = PROXY, f"{NODE}:{KUBELET_PORT}/proxy/healthz", f"{NODE}:{API_PORT}/proxy/healthz"
        check_equal(f"CVE-2022-3294: but not a node at {address}, on any port",
                    (["address not allowed"] * 3, []), ([api.ask("GET", path).body["message"] for path in paths], Kubelet.paths))
    for address in f"{OWN_ADDRESS}]:{KUBELET_PORT}/elsewhere#", f"{OWN_ADDRESS}]:{KUBELET_PORT}/\r\nName: value":
        set_kubelet(address)
        texts = [send(connect(), *request)[1] for request in (("GET", LOG), ("POST", EXEC, UPGRADE), ("GET", PROXY))]
        check_equal(f"CVE-2022-3294: the node address {address!r} does not become part of a request",
                    ([True] * 3, []), (["not an IP address or a host name" in text for text in texts], Kubelet.paths))
    api.must("PATCH", f"{PODS}/p/status", {"status": {"podIP": "127.0.0.1", "podIPs": [{"ip": "127.0.0.1"}]}})
    expect("CVE-2020-8562: the pod proxy refuses loopback", api.ask("GET", f"{PODS}/https:p:{KUBELET_PORT}/proxy/"), 400, "not allowed")


def check_names():
    set_kubelet()
    expect("CVE-2015-7528: a log is that of the pod's own container", api.ask("GET", f"{LOG}?container=../other/c"), 400, "is not valid")
    for name in "..", "../secrets/x", "a%2Fb":
        expect(f"CVE-2015-5305: no object is named {name}", api.ask("POST", f"{RBAC}/namespaces/x/roles", named(name)), 422, "may not")


def define_kind(plural, scope):
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    spec = {"group": "example.test", "scope": scope, "names": {"plural": plural, "kind": plural.title()}, "versions": [version]}
    api.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", named(f"{plural}.example.test", spec=spec))
    path = f"/apis/example.test/v1/{'namespaces/x/' * (scope == 'Namespaced')}{plural}"
    assert eventually(lambda: api.ask("POST", path, named("hidden", apiVersion="example.test/v1", kind=plural.title())).status == 201)


def check_custom_resources():
    for plural, scope in ("globals", "Cluster"), ("locals", "Namespaced"), ("others", "Namespaced"):
        define_kind(plural, scope)
    group = "/apis/example.test/v1"
    expect("a cluster-scoped custom resource is served", api.ask("GET", f"{group}/globals/hidden"), 200)
    statuses = [api.ask(method, f"{group}/namespaces/x/globals{name}", {} if method == "PATCH" else None).status
                for method, name in (("GET", ""), ("GET", "/hidden"), ("PATCH", "/hidden"), ("DELETE", "/hidden"))]
    check_equal("CVE-2019-11247: but not in a namespace", [404] * 4, statuses)
    for namespace in "..", "%2E%2E", "..%2Fothers":
        for query in "", "?resourceVersion=0", "?limit=1":
            answer = api.ask("GET", f"{group}/namespaces/{namespace}/locals{query}")
            check(f"CVE-2022-3162: the namespace {namespace} lists nothing{query}", "hidden" not in json.dumps(answer.body), answer)


def check_node_admission():
    policies = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["nodes", "nodes/status"], "operations": ["UPDATE"]}
    same = "object.metadata.?labels == oldObject.metadata.?labels && object.spec == oldObject.spec"
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": same, "message": "it is frozen"}]}
    api.must("POST", f"{policies}ies", named("frozen", spec=spec))
    api.must("POST", f"{policies}ybindings", named("frozen", spec={"policyName": "frozen", "validationActions": ["Deny"]}))
    label, cordon = {"metadata": {"labels": {"a": "b"}}}, {"spec": {"unschedulable": True}}
    eventually(lambda: api.ask("PATCH", NODE + DRY, label).status != 200)
    expect("CVE-2016-1905: admission sees the result of a patch", api.ask("PATCH", NODE, label), 422, "it is frozen")
    expect("CVE-2021-25735: and the stored Node", api.ask("PUT", NODE, {**api.must("GET", NODE), **cordon}), 422, "it is frozen")
    expect("CVE-2021-25735: also for its status", api.ask("PATCH", f"{NODE}/status", label), 422, "it is frozen")
    owner = {"apiVersion": "v1", "kind": "Node", "name": "node-1", "uid": api.must("GET", NODE)["metadata"]["uid"], "controller": True}
    for path in NODE, f"{NODE}/status":
        answer = node.ask("PATCH", path, {"metadata": {"ownerReferences": [owner]}})
        expect(f"CVE-2025-5187: a node cannot give itself an owner at {path}", answer, 403, "not allowed to modify ownerReferences")
    pod = {"metadata": {"name": "m", "ownerReferences": [owner], **MIRROR}, "spec": {"nodeName": "node-1", "containers": [CONTAINER]}}
    expect("a node creates a mirror pod", node.ask("POST", PODS + DRY, pod), 201)
    for claim in {"resourceClaimName": "a"}, {"resourceClaimTemplateName": "a"}:
        pod["spec"]["resourceClaims"] = [{"name": "a", **claim}]
        expect(f"CVE-2025-4563: but none with a {[*claim][0]}", node.ask("POST", PODS + DRY, pod), 403, "reference resourceclaims")


def uses_of(secret):
    """Containers that use the Secret, by the advisory that is about them."""
    variable = {"name": "A", "valueFrom": {"secretKeyRef": {"name": secret, "key": "k"}}}
    return {"CVE-2023-2728": {**CONTAINER, "name": "d", "env": [variable]},
            "CVE-2024-3177": {**CONTAINER, "name": "d", "envFrom": [{"secretRef": {"name": secret}}]}}


def check_mountable_secrets():
    def create(account="limited", metadata=None, query=DRY, **spec):
        spec = {"serviceAccountName": account, "containers": [CONTAINER], **spec}
        return api.ask("POST", PODS + query, {"metadata": {"name": "new", **(metadata or {})}, "spec": spec})

    metadata = {"name": "limited", "annotations": {"kubernetes.io/enforce-mountable-secrets": "true"}}
    api.must("POST", f"{CORE}/serviceaccounts",
             {"metadata": metadata, "secrets": [{"name": "own"}], "imagePullSecrets": [{"name": "pull"}]})
    create(metadata={"name": "running"}, query="")
    for secret, is_refused in ("own", False), ("foreign", True):
        answers = {"a volume": create(volumes=[{"name": "v", "secret": {"secretName": secret}}])}
        for cve, container in uses_of(secret).items():
            answers[f"{cve}: a container"] = create(containers=[container])
            answers[f"{cve}: an init container"] = create(initContainers=[container])
            answers[f"{cve}: an ephemeral container"] = api.ask("PATCH", f"{PODS}/running/ephemeralcontainers{DRY}",
                                                                {"spec": {"ephemeralContainers": [container]}})
        for what, answer in answers.items():
            if is_refused:
                expect(f"{what} cannot use a Secret that its ServiceAccount does not list", answer, 403, "does not reference that secret")
            else:
                check(f"{what} can use a listed Secret", answer.status < 300, answer)
    expect("a pull secret must be listed as one", create(imagePullSecrets=[{"name": "own"}]), 403, "that imagePullSecret")
    foreign = [uses_of("foreign")["CVE-2024-3177"]]
    expect("a ServiceAccount without the annotation is not limited", create("default", containers=foreign), 201)
    token = [{"name": "v", "projected": {"sources": [{"serviceAccountToken": {"path": "t"}}]}}]
    expect("a mirror pod has no ServiceAccount", create(metadata=MIRROR, nodeName="n"), 403, "may not reference service accounts")
    expect("no Secret", create("", MIRROR, nodeName="n", containers=foreign), 403, "a mirror pod may not reference secrets")
    expect("and no token", create("", MIRROR, nodeName="n", volumes=token), 403, "may not use ServiceAccountToken volume projections")


def check_endpoints():
    for family, address in ("IPv4", "127.0.0.1"), ("IPv4", "169.254.1.1"), ("IPv6", "::1"):
        body = named("s", addressType=family, endpoints=[{"addresses": [address]}])
        answer = api.ask("POST", f"/apis/discovery.k8s.io/v1/namespaces/x/endpointslices{DRY}", body)
        expect(f"CVE-2021-25737: an EndpointSlice cannot name {address}", answer, 422, "may not be in the")
    roles = [api.must("GET", f"{RBAC}/clusterroles/system:aggregate-to-{role}") for role in ("admin", "edit", "view")]
    verbs = {verb for role in roles for rule in role["rules"]
             if {"endpoints", "endpointslices", "*"} & set(rule["resources"]) for verb in rule["verbs"]}
    check_equal("CVE-2021-25740: the roles admin, edit and view only read endpoints", {"get", "list", "watch"}, verbs)


def check_patch_size():
    patch = [{"op": "test", "path": "/kind", "value": "Pod"}] * 10001
    answer = api.ask("PATCH", f"{PODS}/p", patch, media_type="application/json-patch+json")
    expect("CVE-2019-1002100: a JSON patch has at most 10,000 operations", answer, 413, "10000")


def check_metrics():
    connection = connect()
    for path in "/marker", "/api/marker/pods", "/apis/marker/v1/marker", "/api/v1/marker", f"{PODS}/marker", f"{PODS}/p/marker":
        for method in "GET", "DELETE", "PURGE":
            send(connection, method, f"{path}?dryRun=marker", {"User-Agent": "marker", "Accept": "marker/marker"})
    text = send(connection, "GET", "/metrics")[1]
    check_equal("CVE-2020-8552: no text of a request becomes a metric's label", (True, []),
                ("apiserver_request_total" in text, [line for line in text.splitlines() if "marker" in line or "purge" in line.lower()]))


def user_of(tls):
    review = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
    return json.loads(send(connect(tls), "POST", review, {"Content-Type": "application/json"}, "{}")[1])["status"]["userInfo"]["username"]


def check_identity():
    (WORK / "chain.crt").write_text((PKI / "nobody.crt").read_text() + (PKI / "admin.crt").read_text())
    check_equal("CVE-2016-7075: the first certificate of a chain is the user", "nobody",
                user_of(client_tls(WORK / "chain.crt", PKI / "nobody.key")))


def frame(kind, flags, stream, payload):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def ends_connection(batches):
    """Does the server close the connection or send GOAWAY, for frames that are sent without reading?"""
    tls = client_tls(None)
    tls.set_alpn_protocols(["h2"])
    with tls.wrap_socket(socket.create_connection(("127.0.0.1", API_PORT), 120), server_hostname="localhost") as connection:
        assert connection.selected_alpn_protocol() == "h2"
        try:
            connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b""))
            for batch in batches:
                connection.sendall(batch)
            reader = connection.makefile("rb")
            while len(head := reader.read(9)) == 9 and head[3] != 7:
                reader.read(int.from_bytes(head[:3], "big"))
        except OSError as error:
            return not isinstance(error, TimeoutError)
        return True


def check_http2():
    get_version = b"\x82\x87\x04\x08/version\x01\x01a"
    canceled = (frame(1, 5, stream, get_version) + frame(3, 0, stream, b"\0\0\0\x08") for stream in range(1, 20000, 2))
    check("CVE-2023-44487, CVE-2019-9514: a client that cancels all its requests loses its connection",
          ends_connection([b"".join(canceled)]))
    check("CVE-2019-9512: so does one that does not read the answers to its pings",
          ends_connection([frame(6, 0, 0, bytes(8)) * 4000] * 1000))
    expect("and others are still served", api.ask("GET", "/version"), 200)


def write_kubeconfig(token_line):
    (WORK / "kubeconfig").write_text(f"""current-context: x
contexts: [{{name: x, context: {{cluster: c, user: u}}}}]
clusters: [{{name: c, cluster: {{server: "{URL}", certificate-authority: {PKI}/ca.crt}}}}]
users:
- name: u
  user:
    {token_line}
""")
    return ["build/bin/scheduler", f"--kubeconfig={WORK}/kubeconfig", "--secure-port=0", "--v=10"]


def check_logs():
    anonymous = client_tls(None)
    statuses = [send(connect(anonymous), "GET", PODS, {"Authorization": f"Bearer {token}"})[0].status
                for token in ("a-valid-secret", "a-wrong-secret")]
    check_equal("one token is accepted and one refused", [200, 401], statuses)
    api.must("POST", f"{CORE}/secrets", named("s", stringData={"k": "a-stored-secret"}))
    log = WORK / "client.log"
    with log.open("w") as output:
        subprocess.run(write_kubeconfig('token: "a-valid-secret'), stderr=output, timeout=120)
        client = subprocess.Popen(write_kubeconfig("token: a-valid-secret"), stderr=output)
    check("a client with that token logs its requests", eventually(lambda: '"Request"' in log.read_text()), log.read_text())
    client.terminate()
    client.wait()
    text = log.read_text() + (WORK / "apiserver0.log").read_text()
    secrets = "a-valid-secret", "a-wrong-secret", "a-stored-secret", base64.b64encode(b"a-stored-secret").decode()
    check_equal("CVE-2019-11250, CVE-2020-8565: at --v=10, no log has a token or a Secret",
                [], [secret for secret in secrets if secret in text])


KUBELET_PORT = start_kubelet()
api.must("POST", "/api/v1/namespaces", named("x"))
api.must("POST", f"{CORE}/serviceaccounts", named("default"))
api.must("POST", "/api/v1/nodes", named("node-1"))
api.must("POST", PODS, named("p", spec={"nodeName": "node-1", "containers": [CONTAINER]}))
for group_of_checks in (check_failed_upgrades, check_redirects, check_node_addresses, check_names, check_custom_resources,
                        check_node_admission, check_mountable_secrets, check_endpoints, check_patch_size, check_metrics, check_identity,
                        check_http2, check_logs):
    group_of_checks()
finish()
