"""The test's own API client. It bypasses the proxy, so it gets no faults."""
import http.client
import json
import ssl
import threading
import time
from typing import Any, Callable, Iterator

import waiting
from model import WORK
from waiting import PATIENCE

Object = dict[str, Any]
PORT = 6443
NETWORK_ERRORS = (OSError, http.client.HTTPException)
CERTIFICATE, KEY = WORK / "tls.crt", WORK / "tls.key"
NAMESPACED = {"Pod", "PersistentVolumeClaim", "ConfigMap", "Service", "Shop"}
API_VERSIONS = {
    "Shop": "shops.test/v1",  # A step changes it.
    "CustomResourceDefinition": "apiextensions.k8s.io/v1",
    "APIService": "apiregistration.k8s.io/v1",
} | dict.fromkeys(["StorageClass", "VolumeAttachment", "CSIDriver", "CSINode"], "storage.k8s.io/v1")
CLAIM, VOLUME, ATTACHMENT = "PersistentVolumeClaim", "PersistentVolume", "VolumeAttachment"
_thread = threading.local()


class Failed(Exception):
    """A request has failed, or its outcome is unknown."""


class Conflict(Failed):
    """The object has changed or is gone since it was read."""


def at(item: Object | None, path: str, default: Any = None) -> Any:
    for key in path.split("."):
        item = (item or {}).get(key)
    return default if item is None else item


def is_deleting(item: Object) -> bool:
    return "deletionTimestamp" in item["metadata"]


def api_version(kind: str) -> str:
    return API_VERSIONS.get(kind, "v1")


def path_of(kind: str, name: str = "") -> str:
    version = api_version(kind)
    namespace = "/namespaces/default" if kind in NAMESPACED else ""
    plural = kind.lower() + ("es" if kind.endswith("s") else "s")
    return f"/{'apis' if '/' in version else 'api'}/{version}{namespace}/{plural}/{name}".rstrip("/")


def connect(timeout: float | None) -> http.client.HTTPSConnection:
    return http.client.HTTPSConnection("127.0.0.1", PORT, timeout=timeout, context=ssl.create_default_context(cafile=CERTIFICATE))


def request(method: str, path: str, body: Object | None = None) -> Object | None:
    """Returns None if a GET or DELETE does not find the object."""
    if not getattr(_thread, "connection", None):
        _thread.connection = connect(30 * PATIENCE)
    headers = {"Authorization": "Bearer admin", "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
    try:
        _thread.connection.request(method, path, body and json.dumps(body).encode(), headers)
        response = _thread.connection.getresponse()
        text = response.read()
    except NETWORK_ERRORS as error:
        _thread.connection.close()
        raise Failed(f"{method} {path}: {error!r}") from None
    if response.status == 404 and method in ("GET", "DELETE"):
        return None
    if response.status >= 300:
        raise (Conflict if response.status in (404, 409) else Failed)(f"{method} {path}: {text.decode()}")
    return json.loads(text) if text.startswith(b"{") else {"text": text.decode()}


def get(kind: str, name: str) -> Object | None:
    return request("GET", path_of(kind, name))


def items(kind: str) -> list[Object]:
    return request("GET", path_of(kind))["items"]


def create(kind: str, name: str, metadata: Object | None = None, **fields: Any) -> Object:
    return request("POST", path_of(kind), {"apiVersion": api_version(kind), "kind": kind, "metadata": {"name": name, **(metadata or {})}, **fields})


def patch(kind: str, name: str, **fields: Any) -> Object:
    return request("PATCH", path_of(kind, name), fields)


def update(kind: str, item: Object, metadata: Object | None = None, **fields: Any) -> Object:
    """Patches the object if it has not changed since it was read."""
    return patch(kind, at(item, "metadata.name"), metadata={"resourceVersion": at(item, "metadata.resourceVersion"), **(metadata or {})}, **fields)


def delete(kind: str, name: str, **options: Any) -> Object | None:
    return request("DELETE", path_of(kind, name), options or None)


def watch(kind: str) -> Iterator[tuple[str, Object]]:
    """Yields events for ever. It may miss some when the apiserver restarts."""
    version = ""
    while True:
        connection = connect(None)
        try:
            connection.request("GET", f"{path_of(kind)}?watch=1&resourceVersion={version}", headers={"Authorization": "Bearer admin"})
            for line in connection.getresponse():
                event = json.loads(line)
                version = at(event, "object.metadata.resourceVersion", "")
                if version:
                    yield event["type"], event["object"]
        except (*NETWORK_ERRORS, json.JSONDecodeError):
            pass
        connection.close()
        time.sleep(0.1)


def wait_for(what: str, condition: Callable[[], Any]) -> None:
    waiting.wait_for(what, condition, 60, retry_on=(Failed,))


def holds_soon(condition: Callable[[], Any]) -> bool:
    """For a step that goes on in either case."""
    return bool(waiting.eventually(condition, 0.5 / PATIENCE, pause=0.02))
