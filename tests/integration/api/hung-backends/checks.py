"""checks.py PKI URL SMALL_URL PID SMALL_PID [PART...]: the second apiserver may open only 1,000 descriptors."""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import struct
import subprocess
import sys
import time

import h2.connection
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named
from backends import DEAF_PORT, FULL_PORT, PATTERN, POD_ADDRESS, POD_PORT, TLS_PORT
from waiting import IS_SANITIZED

pki, url, small_url, pid, small_pid, *parts = sys.argv[1:]
admin = Api(url, pki)
CA = base64.b64encode(pathlib.Path(f"{pki}/ca.crt").read_bytes()).decode()
SPDY = {"Connection": "Upgrade", "Upgrade": "SPDY/3.1"}
WEBSOCKET = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Key": "a2V5", "Sec-WebSocket-Version": "13"}
TRANSLATED = {**WEBSOCKET, "Sec-WebSocket-Protocol": "v5.channel.k8s.io"}
POD = "/api/v1/namespaces/a/pods/p"
PROXY, FISH, BOATS = f"{POD}:{POD_PORT}/proxy", "/apis/fish.example/v1/namespaces/a", "/apis/boat.example/v2/boats"
TLS = {}
for protocol in ("h2", "http/1.1"):
    TLS[protocol] = ssl.create_default_context(cafile=f"{pki}/ca.crt")
    TLS[protocol].verify_flags &= ~ssl.VERIFY_X509_STRICT
    TLS[protocol].set_alpn_protocols([protocol])


def connect(server, protocol):
    plain = socket.create_connection(("127.0.0.1", int(server.rsplit(":", 1)[1])), timeout=60)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return TLS[protocol].wrap_socket(plain, server_hostname="127.0.0.1")


def send(path, headers=None, body=b"", user="alice", server=url):
    client = connect(server, "http/1.1")
    fields = {"Host": "api", "Authorization": f"Bearer {user}", "Content-Length": len(body), "Content-Type": "application/json"}
    lines = "".join(f"{name}: {value}\r\n" for name, value in {**fields, **(headers or {})}.items())
    client.sendall(f"{'POST' if body else 'GET'} {path} HTTP/1.1\r\n{lines}\r\n".encode() + body)
    return client


def response_of(client):
    response = http.client.HTTPResponse(client)
    response.begin()
    return response


def status_of(client):
    return int(client.recv(12)[9:])


def fetch(path, **options):
    with send(path, **options) as client:
        response = response_of(client)
        return response.status, response.read()


def close_all(clients):
    for client in clients:
        client.close()


def backend_connections(port, process=pid):
    command = ["ss", "-Htnp", "state", "established", "state", "syn-sent", f"dport = :{port}"]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.count(f"pid={process},")


def all_connections(process=pid):
    return backend_connections(POD_PORT, process) + backend_connections(TLS_PORT, process)


def usage(field):
    return int(re.search(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])


def check_bystander(beside, server=url):
    pod = "/api/v1/namespaces/b/pods/p"
    paths = (f"{pod}:{POD_PORT}/proxy/", f"{pod}/log?container=healthy", "/apis/fish.example/v1/namespaces/b/healthy", pod)
    check_equal(f"another user is served beside {beside}", [200] * 4, [fetch(path, user="bob", server=server)[0] for path in paths])


def set_up():
    rbac = "rbac.authorization.k8s.io"
    admin.must("POST", f"/apis/{rbac}/v1/clusterrolebindings", named(
        "tenants", subjects=[{"kind": "Group", "name": "tenants"}], roleRef={"kind": "ClusterRole", "name": "cluster-admin"}))
    admin.must("POST", "/api/v1/nodes", named("n", status={
        "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}], "daemonEndpoints": {"kubeletEndpoint": {"Port": TLS_PORT}}}))
    containers = [{"name": name, "image": "i"} for name in ("healthy", "silent", "open", "flood", "deaf")]
    for namespace in "abc":
        pods = f"/api/v1/namespaces/{namespace}/pods"
        admin.must("POST", "/api/v1/namespaces", named(namespace))
        admin.must("POST", pods, named("p", spec={"nodeName": "n", "containers": containers}))
        admin.must("PATCH", f"{pods}/p/status", {"status": {"podIP": POD_ADDRESS, "podIPs": [{"ip": POD_ADDRESS}]}})
    admin.must("POST", "/api/v1/namespaces/a/services", named("fish", spec={"type": "ExternalName", "externalName": "localhost"}))
    admin.must("POST", "/apis/apiregistration.k8s.io/v1/apiservices", named("v1.fish.example", spec={
        "group": "fish.example", "version": "v1", "groupPriorityMinimum": 2000, "versionPriority": 10, "insecureSkipTLSVerify": True,
        "service": {"namespace": "a", "name": "fish", "port": TLS_PORT}}))
    schema = {"openAPIV3Schema": {"type": "object"}}
    webhook = {"conversionReviewVersions": ["v1"], "clientConfig": {"url": f"https://127.0.0.1:{TLS_PORT}/convert", "caBundle": CA}}
    admin.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", named("boats.boat.example", spec={
        "group": "boat.example", "scope": "Cluster", "names": {"plural": "boats", "kind": "Boat"},
        "conversion": {"strategy": "Webhook", "webhook": webhook},
        "versions": [{"name": name, "served": True, "storage": name == "v1", "schema": schema} for name in ("v1", "v2")]}))
    for server in (url, small_url):
        check_becomes("the backends answer", [200] * 3, lambda: [fetch(path, server=server)[0] for path in (f"{PROXY}/", FISH, BOATS)])


def add_boat(name):
    admin.must("POST", BOATS.replace("v2", "v1"), named(name, apiVersion="boat.example/v1", kind="Boat"))


def open_http2_stream(path):
    """Returns the socket, and a function that resets the stream and leaves the connection open."""
    client, session = connect(url, "h2"), h2.connection.H2Connection()
    session.initiate_connection()
    headers = {":method": "GET", ":scheme": "https", ":authority": "api", ":path": path, "authorization": "Bearer alice"}
    session.send_headers(1, list(headers.items()), end_stream=True)
    client.sendall(session.data_to_send())

    def reset():
        session.reset_stream(1)
        client.sendall(session.data_to_send())
    return client, reset


def check_ends_with_client(what, port, leave):
    opened = eventually(lambda: backend_connections(port) == 1, 5)
    leave()
    # Less than the ten seconds after which connecting fails by itself.
    closed = eventually(lambda: backend_connections(port) == 0, 2)
    check_equal(f"{what}: the backend's connection is opened, and closed with the client", (True, True), (opened, closed))


def leaving():
    for what, port, path in (
            ("connecting", FULL_PORT, f"{POD}:{FULL_PORT}/proxy/"),
            ("a TLS handshake", DEAF_PORT, f"/api/v1/namespaces/a/pods/https:p:{DEAF_PORT}/proxy/"),
            ("awaiting a pod's headers", POD_PORT, f"{PROXY}/silent"),
            ("a pod's silent body", POD_PORT, f"{PROXY}/open"),
            ("a pod's unread body", POD_PORT, f"{PROXY}/crumbs"),
            ("awaiting a log", TLS_PORT, f"{POD}/log?container=silent"),
            ("a followed log", TLS_PORT, f"{POD}/log?container=open&follow=1"),
            ("awaiting an aggregated watch", TLS_PORT, f"{FISH}/silent?watch=1"),
            ("an aggregated watch", TLS_PORT, f"{FISH}/open?watch=1")):
        check_ends_with_client(f"{what}, HTTP/1.1", port, send(path).close)
        check_ends_with_client(f"{what}, HTTP/2", port, open_http2_stream(path)[0].close)
        client, reset = open_http2_stream(path)
        check_ends_with_client(f"{what}, a reset stream", port, reset)
        client.close()
    check_ends_with_client("sending a body", DEAF_PORT, send(f"{POD}:{DEAF_PORT}/proxy/", body=bytes(3000000)).close)
    for what, path, headers in (
            ("awaiting an exec", f"{POD}/exec?container=silent&command=x&stdout=1", SPDY),
            ("an exec", f"{POD}/exec?container=open&command=x&stdout=1", SPDY),
            ("a translated attach", f"{POD}/attach?container=deaf&stdout=1", TRANSLATED),
            ("a log in a WebSocket", f"{POD}/log?container=open", WEBSOCKET)):
        check_ends_with_client(what, TLS_PORT, send(path, headers).close)


def many_streams():
    kinds = ((f"{PROXY}/open", None, 200), (f"{POD}/log?container=open", None, 200), (f"{POD}/log?container=open", WEBSOCKET, 101),
             (f"{POD}/exec?container=open&command=x&stdout=1", SPDY, 101), (f"{FISH}/open?watch=1", None, 200)) * 10
    count, before = 250 if IS_SANITIZED else 5000, usage("RssAnon")
    clients, served = [], 0
    while len(clients) < count:
        clients += [send(path, headers) for path, headers, _ in kinds]
        served += sum(status_of(client) == status for client, (_, _, status) in zip(clients[-len(kinds):], kinds))
    check_equal("all streams of one user are served", count, served)
    check_becomes("each has its connection to a backend", count, all_connections)
    check_bystander(f"{count} streams")
    print(f"        {usage('Threads')} threads, {(usage('RssAnon') - before) // count} KB for each stream")
    check("they hold no threads", usage("Threads") < 100, usage("Threads"))
    check("and less than 100 KB each", IS_SANITIZED or usage("RssAnon") - before < 100 * count, usage("RssAnon") - before)
    close_all(clients)
    check_becomes("they end with their clients", 0, all_connections)
    burst = ["h2load", "-H", "Authorization: Bearer alice", "-c", "5", "-m", "1000", "-n", str(count), f"{url}{PROXY}/open"]
    with subprocess.Popen(burst, stdout=subprocess.DEVNULL) as client:
        check_becomes("streams that arrive all at once are served too", count, all_connections)
        client.kill()
    check_becomes("and end with their HTTP/2 connections", 0, all_connections)


def back_pressure():
    before = usage("RssAnon")
    floods = ((f"{PROXY}/flood", None), (f"{POD}/log?container=flood", None), (f"{POD}/log?container=flood", WEBSOCKET),
              (f"{POD}/exec?container=flood&command=x&stdout=1", SPDY), (f"{PROXY}/crumbs", None))
    clients = [send(path, headers) for path, headers in floods * 4]
    with send(f"{POD}/exec?container=deaf&command=x&stdin=1", SPDY) as writer:
        status_of(writer)
        writer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # a FIN would wait behind the unsent bytes
        writer.settimeout(2)
        taken = 0
        with contextlib.suppress(TimeoutError):
            while taken < 200 << 20:
                taken += writer.send(PATTERN)
    check("a backend that does not read stops its client", taken < 50 << 20, taken)
    check_bystander("floods")
    check("unread floods are not buffered", IS_SANITIZED or usage("RssAnon") - before < 16 << 10, usage("RssAnon") - before)
    for client in clients[:2]:
        check("a slow reader gets every byte", response_of(client).read() == PATTERN * 512)
    close_all(clients)
    check_becomes("blocked streams end with their clients", 0, all_connections)


def open_until_refused(path, **options):
    clients = []
    while (response := response_of(client := send(path, server=small_url, **options))).status == 200:
        clients.append(client)
        response.close()
    return clients, (response.status, response.headers["Retry-After"], json.load(response)["message"])


def shares():
    clients, refusal = open_until_refused(f"{PROXY}/open")
    check_equal("one user in one namespace gets three quarters of 400 streams", 300, len(clients))
    check_equal("and is then told why", (
        429, "1", 'there are too many open streams in the namespace "a" for the user "alice", please try again later'), refusal)
    check_equal("a watch in a WebSocket is a stream too", 429,
                fetch("/api/v1/namespaces/a/pods?watch=1", headers=WEBSOCKET, server=small_url)[0])
    more, refusal = open_until_refused(f"{PROXY}/open", user="bob")
    check("a namespace gets seven eighths", len(more) == 50 and 'for the namespace "a"' in refusal[2], (len(more), refusal))
    close_all(more)
    eventually(lambda: backend_connections(POD_PORT, small_pid) == 300)
    more, refusal = open_until_refused(f"{PROXY}/open".replace("/a/", "/c/"))
    check("a user gets seven eighths", len(more) == 50 and 'streams for the user "alice"' in refusal[2], (len(more), refusal))
    check_bystander("a user at the limit", small_url)
    close_all(clients + more)
    check_becomes("the streams are given back", 200, lambda: fetch(f"{PROXY}/", server=small_url)[0])

    clients = [send(f"{FISH}/silent") for _ in range(700 if not IS_SANITIZED else 150)]
    check_becomes("more requests wait for an aggregated server than there are seats", len(clients), lambda: backend_connections(TLS_PORT))
    check_bystander("a hung aggregated server")
    close_all(clients)
    check_becomes("those requests end with their clients", 0, all_connections)

    clients = [send(f"{POD}:{DEAF_PORT}/proxy/", body=bytes(3000000)) for _ in range(17)]
    check_becomes("requests that wait for a hung pod hold three quarters of 64 MB", 17, lambda: backend_connections(DEAF_PORT))
    check_equal("a further one is refused", 429, fetch(f"{PROXY}/", body=bytes(3000000))[0])
    large = json.dumps(named("large", data={"key": "x" * 500000})).encode()
    check_equal("and others' large requests are not", [201, 200], [
        fetch(f"/api/v1/namespaces/b/{path}", body=large, user="bob")[0] for path in ("configmaps", f"pods/p:{POD_PORT}/proxy/")])
    close_all(clients)


def watches():
    """Under ThreadSanitizer, this also makes the keeper, the cache and a watch's own thread meet."""
    future = send(f"{BOATS}?watch=1&resourceVersion=999999&timeoutSeconds=30")
    short = send(f"{BOATS}?watch=1&allowWatchBookmarks=true&timeoutSeconds=4")
    lasting = send(f"{BOATS}?watch=1")
    maps = "/api/v1/namespaces/c/configmaps"
    for i in range(12):
        admin.must("POST", maps, named(f"large-{i}", data={"key": "x" * 1000000}))
    for i in range(10):
        with send(f"{maps}?watch=1") as client:
            status_of(client)
        for k in range(5):
            admin.must("POST", maps, named(f"small-{i}-{k}"))
        add_boat(f"boat-{i}")
    with lasting, response_of(lasting) as response:
        events = [json.loads(response.readline()) for _ in range(10)]
    check_equal("a converted watch gets its events", [("ADDED", "boat.example/v2", f"boat-{i}") for i in range(10)],
                [(event["type"], event["object"]["apiVersion"], event["object"]["metadata"]["name"]) for event in events])
    added = [event for event in map(json.loads, response_of(short)) if event["type"] != "BOOKMARK"]
    check_equal("one with a timeout gets those until then", events[:len(added)], added)
    check_equal("a converted watch from a revision that the store has not reached gets 410", [410],
                [json.loads(line)["object"].get("code") for line in response_of(future)])


def has_exited(process):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return ") Z " in pathlib.Path(f"/proc/{process}/stat").read_text()
    return True


def stopping():
    waiting = send(f"{PROXY}/silent", server=small_url)
    streaming = response_of(send(f"{PROXY}/open", server=small_url))
    others = [send(f"{POD}/exec?container={name}&command=x&stdout=1", SPDY, server=small_url) for name in ("silent", "open")]
    others += [send(f"{FISH}/silent?watch=1", server=small_url), send(f"{POD}/log?container=open", WEBSOCKET, server=small_url)]
    check_becomes("requests wait for backends", 6, lambda: all_connections(small_pid))
    os.kill(int(small_pid), signal.SIGTERM)
    check("an apiserver exits beside hung backends", eventually(lambda: has_exited(small_pid), 10))
    check_equal("a waiting request gets an error", 503, status_of(waiting))
    with contextlib.suppress(http.client.IncompleteRead, OSError):
        check("a stream that is cut off does not look complete", False, streaming.read())

    # Three mutating webhooks, one after the other, take longer than systemd waits.
    hook = {"clientConfig": {"url": f"https://127.0.0.1:{TLS_PORT}/silent", "caBundle": CA}, "admissionReviewVersions": ["v1"],
            "sideEffects": "None", "timeoutSeconds": 30, "failurePolicy": "Ignore",
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"]}]}
    admin.must("POST", "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
               named("silent", webhooks=[{**hook, "name": f"hook{i}.silent.example"} for i in range(3)]))
    add_boat("silent")
    others.append(send(f"{BOATS}?watch=1"))
    writer = send("/api/v1/namespaces/a/secrets", body=json.dumps(named("s")).encode())
    check("requests wait for webhooks", eventually(lambda: backend_connections(TLS_PORT) >= 2))
    began = time.monotonic()
    os.kill(int(pid), signal.SIGTERM)
    check("an apiserver exits beside hung webhooks", eventually(lambda: has_exited(pid), 15))
    print(f"        after {time.monotonic() - began:.0f} s")
    with contextlib.suppress(OSError):
        check_equal("it has not waited for them, nor admitted the write without them", b"", writer.recv(100))


set_up()
for part in (leaving, back_pressure, many_streams, shares, watches, stopping):
    if part.__name__ in parts or not parts:
        print(f"-- {part.__name__.replace('_', ' ')}", flush=True)
        part()
finish()
