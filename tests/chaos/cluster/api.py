"""A small Kubernetes client that keeps its connection and moves to another apiserver on errors."""
import functools
import http.client
import json
import os
import socket
import ssl
from typing import Any, Iterator

Object = dict[str, Any]
SERVERS = ["10.89.0.11", "10.89.0.12", "10.89.0.13"]
PKI = "build/cluster/pki"
NETWORK_ERRORS = (OSError, http.client.HTTPException, json.JSONDecodeError)
TIME_SCALE = 5 if os.environ.get("SLOW") else 1  # for the time-outs of all clients
UNKNOWN = 0  # the status of a request that may or may not have had its effect


class Unavailable(Exception):
    """A request did not succeed, as is normal during faults."""


@functools.cache
def tls_context() -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=f"{PKI}/ca.crt")
    context.load_cert_chain(f"{PKI}/admin.crt", f"{PKI}/admin.key")
    return context


def revision(item: Object) -> int:
    return int(item["metadata"]["resourceVersion"])


def name_of(item: Object) -> str:
    return item["metadata"]["name"]


def has_condition(item: Object, kind: str) -> bool:
    return any(c["type"] == kind and c["status"] == "True" for c in item.get("status", {}).get("conditions", []))


class Client:
    """For use by one thread. It never sends a request twice."""

    def __init__(self, server: int = 0, timeout: float = 3) -> None:
        self.server = server % len(SERVERS)
        self.timeout = timeout * TIME_SCALE
        self.connection: http.client.HTTPSConnection | None = None

    def move_on(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None
        self.server = (self.server + 1) % len(SERVERS)

    def _send(self, method: str, path: str, body: Object | None) -> http.client.HTTPResponse:
        if not self.connection:
            self.connection = http.client.HTTPSConnection(SERVERS[self.server], 6443, timeout=self.timeout, context=tls_context())
            self.connection.connect()
            self.connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        self.connection.request(method, path, None if body is None else json.dumps(body).encode(), {"Content-Type": kind})
        return self.connection.getresponse()

    def request(self, method: str, path: str, body: Object | None = None) -> tuple[int, Object]:
        """Returns the status and the response. Server and network errors have the status UNKNOWN."""
        try:
            response = self._send(method, path, body)
            answer = json.loads(response.read())
            if response.status < 500 and response.status != 401:  # 401: that apiserver's clock is wrong
                return response.status, answer
        except NETWORK_ERRORS as error:
            answer = {"message": repr(error)}
        self.move_on()
        return UNKNOWN, answer

    def call(self, method: str, path: str, body: Object | None = None) -> Object:
        status, answer = self.request(method, path, body)
        if status // 100 != 2:
            raise Unavailable(f"{method} {path}: {status} {answer.get('message')}")
        return answer

    def items(self, path: str) -> list[Object]:
        return self.call("GET", path)["items"]

    def watch(self, path: str, after: int) -> Iterator[Object]:
        """Yields events until the connection ends or is silent for the client's timeout."""
        try:
            response = self._send("GET", f"{path}?watch=1&allowWatchBookmarks=1&resourceVersion={after}", None)
            if response.status != 200:
                yield {"type": "ERROR", "object": {"code": response.status}}
                return
            for line in response:
                yield json.loads(line)
        except NETWORK_ERRORS:
            pass
        finally:
            self.move_on()
