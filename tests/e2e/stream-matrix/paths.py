"""Every path of a stream, with each of its protocols and the faults that must end it with an error."""
import itertools
import os
from dataclasses import dataclass
from typing import Callable
from urllib.parse import urlencode

from clients import PKI
from sandbox import HOST, KUBECTL, NS, WORK, node_port, start_pod

CLIENT = ["/usr/bin/python3", "tests/e2e/stream-matrix/clients.py"]
CURL = ["curl", "-sSfN", "--noproxy", "*"]
API_CURL = CURL + ["--cacert", f"{PKI}/ca.crt", "--cert", f"{PKI}/admin.crt", "--key", f"{PKI}/admin.key"]
API, NAMESPACE = "https://127.0.0.1:6443", f"/api/v1/namespaces/{NS}"
HTTP = {"HTTP/1.1": "--http1.1", "HTTP/2": "--http2"}
LOG_BYTES = 77 * 60_000  # whole lines, and too few for a rotation
WATCH_BYTES = 6_000_000

WATCH_FAULTS = {"the load balancer is killed", "the apiserver is killed"}
API_FAULTS = WATCH_FAULTS | {"the apiserver stops", "the node vanishes"}
PROXY_FAULTS = API_FAULTS | {"the backend is killed"}
LOG_FAULTS = API_FAULTS | {"the kubelet is killed", "the kubelet stops"}
ATTACH_FAULTS = LOG_FAULTS | {"containerd is killed"}
EXEC_FAULTS = ATTACH_FAULTS | {"the backend is killed", "the shim is killed"}
RELAY_FAULTS = {"the sandbox's relay is killed", "the node vanishes"}
PASSTHROUGH_FAULTS = RELAY_FAULTS | {"the backend is killed", "the ingress controller is killed"}

numbers = itertools.count()


@dataclass
class Path:
    """
    A download prints the data. An upload sends it, and prints the pod's checksum. An echo sends it and prints it.
    command(size, pace) is the client; the size 0 means a stream without an end, and only an upload passes the pace on.
    """
    name: str
    command: Callable[[int, str], list]
    faults: set
    kind: str = "download"
    most_bytes: int = 40_000_000
    has_one_size: bool = False
    greeting: bytes = b""


def kubectl(protocol, *arguments):
    is_on = str(protocol == "WebSocket").lower()
    return ["env", f"KUBECTL_REMOTE_COMMAND_WEBSOCKETS={is_on}", f"KUBECTL_PORT_FORWARD_WEBSOCKETS={is_on}", *KUBECTL, *arguments]


def print_data(size):
    return f"head -c {size} /data/data" if size else "cat /data/endless"


def attach(protocol, size):
    script = "read go; " + (print_data(size) if size else print_data(LOG_BYTES) + "; sleep 9999")
    return kubectl(protocol, "attach", "-qi", start_pod(f"attach-{next(numbers)}", script, stdin=True))


def copy(protocol, size):
    """kubectl writes to a FIFO, so that the reader sets the pace."""
    fifo = f"{WORK}/copy-{next(numbers)}"
    os.mkfifo(fifo)
    command = kubectl(protocol, "cp", "backend:/data/" + ("data" if size else "endless"), fifo)
    return ["sh", "-c", 'cat "$0" & "$@" >&2; status=$?; : <>"$0"; wait; exit $status', fifo, *command]


def kubectl_paths(p):
    def in_backend(*command):
        return kubectl(p, "exec", "-i", "backend", "--", *command)

    def forward(*curl):
        return CLIENT + ["forward", *kubectl(p, "port-forward", "backend", ":8080"), "--", *CURL, *curl]

    yield Path(f"exec, {p}", lambda size, _: kubectl(p, "exec", "backend", "--", "sh", "-c", print_data(size)), EXEC_FAULTS)
    yield Path(f"exec into /dev/stdin, {p}", lambda *_: in_backend("sh", "-c", "sleep 1; cat /dev/stdin"), EXEC_FAULTS, "echo")
    yield Path(f"exec with input, {p}", lambda _, pace: in_backend("node", "/data/backend.js", "consume", pace), EXEC_FAULTS, "upload")
    yield Path(f"attach, {p}", lambda size, _: attach(p, size), ATTACH_FAULTS, greeting=b"go\n")
    yield Path(f"cp, {p}", lambda size, _: copy(p, size), EXEC_FAULTS, most_bytes=1 << 30, has_one_size=True)
    yield Path(f"port-forward, {p}", lambda size, _: forward(f"LOCAL/?size={size}"), EXEC_FAULTS)
    yield Path(f"port-forward upload, {p}", lambda _, pace: forward("-T-", f"LOCAL/x?pace={pace}"), EXEC_FAULTS, "upload")


def websocket_exec(name, prefix, **options):
    def command(size, _):
        query = urlencode({"stdout": 1, "command": ["sh", "-c", prefix + print_data(size)], **options}, doseq=True)
        return CLIENT + ["websocket_exec", f"{NAMESPACE}/pods/backend/exec?{query}"]

    return Path(name, command, EXEC_FAULTS)


def log_paths():
    def path(name, command):
        return Path(name, lambda size, _: command("false" if size else "true"), LOG_FAULTS, most_bytes=LOG_BYTES, has_one_size=True)

    log = f"{NAMESPACE}/pods/log/log?follow="
    yield path("logs, kubectl", lambda follow: KUBECTL + ["logs", "log", f"--follow={follow}"])
    yield path("logs, HTTP/1.1", lambda follow: API_CURL + ["--http1.1", API + log + follow])
    yield path("logs, WebSocket", lambda follow: CLIENT + ["websocket_log", log + follow])
    yield path("nodes/proxy", lambda follow: API_CURL + [f"{API}/api/v1/nodes/{HOST}/proxy/containerLogs/{NS}/log/main?follow={follow}"])


def watch_paths():
    def path(name, *curl):
        return Path(f"watch, {name}", lambda size, _: CLIENT + ["watch", str(size), watch, *curl], WATCH_FAULTS, most_bytes=WATCH_BYTES)

    watch = f"{NAMESPACE}/configmaps?watch=1&labelSelector=app"
    yield path("WebSocket")
    for name, flag in HTTP.items():
        yield path(name, *API_CURL, flag, API + watch + "&pretty=false")


def http_paths(name, curl, url, faults):
    yield Path(name, lambda size, _: curl + [f"{url}?size={size}"], faults)
    yield Path(f"{name}, with a length", lambda size, _: curl + [f"{url}?size={size}&length"], faults)
    yield Path(f"{name}, upload", lambda _, pace: curl + ["-T-", f"{url}?pace={pace}"], faults, "upload")


def raw_paths(name, command, faults):
    """A backend that dies closes these cleanly, so its client cannot know."""
    yield Path(f"{name}, after a half-close", lambda size, _: CLIENT + command(str(size)), faults)
    yield Path(f"{name}, both ways", lambda *_: CLIENT + command("echo"), faults, "echo")


def all_paths():
    pod_proxy = f"{NAMESPACE}/pods/backend:8080/proxy"
    tcp, http, https = node_port("backend", "tcp"), *(node_port("ingress-nginx-controller", p, "ingress-nginx") for p in ("http", "https"))
    to_ingress = CURL + ["-k", "--connect-to", f":80:127.0.0.1:{http}", "--connect-to", f":443:127.0.0.1:{https}"]
    nginx_faults = PASSTHROUGH_FAULTS | {"nginx is killed"}
    yield from kubectl_paths("WebSocket")
    yield from kubectl_paths("SPDY")
    yield websocket_exec("exec, v4.channel.k8s.io", "")
    yield websocket_exec("exec with a terminal", "stty -opost; ", tty=1, stdin=1)
    yield from log_paths()
    yield from watch_paths()
    for name, flag in HTTP.items():
        yield from http_paths(f"pods/proxy, {name}", API_CURL + [flag], f"{API}{pod_proxy}/x", PROXY_FAULTS)
        aggregated = f"{API}/apis/streams.example.com/v1/things/x"
        yield from http_paths(f"aggregated API, {name}", API_CURL + [flag], aggregated, PROXY_FAULTS)
        yield from http_paths(f"Ingress with TLS, {name}", to_ingress + [flag], "https://plain.streams.test/x", nginx_faults)
    yield from http_paths("services/proxy", API_CURL, f"{API}{NAMESPACE}/services/https:backend:https/proxy/x", PROXY_FAULTS)
    yield from http_paths("Ingress", to_ingress, "http://plain.streams.test/x", nginx_faults)
    yield from http_paths("Ingress with ssl-passthrough", to_ingress, "https://passthrough.streams.test/x", PASSTHROUGH_FAULTS)
    yield from raw_paths("upgrade through pods/proxy", lambda size: ["upgrade", f"{pod_proxy}/{size}"], API_FAULTS)
    yield from raw_paths("published node port", lambda size: ["tcp", tcp, size], RELAY_FAULTS)
