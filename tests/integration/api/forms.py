"""forms.py URL PKI: see forms.sh."""
import gzip
import json
import re
import sys
import zlib
from api_checks import Api, check, check_equal, eventually, finish, named
from protobuf_records import records

PROTOBUF = "application/vnd.kubernetes.protobuf"
FORMS = {
    "JSON": "application/json",
    "protobuf": PROTOBUF,
    "metadata": "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
    "v1beta1 metadata": "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1beta1",
    "protobuf metadata": f"{PROTOBUF};as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
    "Table": "application/json;as=Table;g=meta.k8s.io;v=v1",
}
INITIAL_EVENTS = "watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
PODS = "/api/v1/namespaces/default/pods"
EVENTS = ("/api/v1/namespaces/default/events", "/apis/events.k8s.io/v1/namespaces/default/events")
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
# The cache packs more than 1,000 pods, and a response keeps at most 8 MB of its blocks unpacked.
POD_COUNT, FILLER = 1050, 'a "quoted" <line> of é\n' * 400
api = Api(*sys.argv[1:])


def request(path, accept, compressed=False, http=api.http):
    http.request("GET", path, headers={"Accept": accept, "Accept-Encoding": "gzip" if compressed else "identity"})
    response = http.getresponse()
    if response.status != 200 or (response.headers["Content-Encoding"] == "gzip") != compressed:
        raise SystemExit(f"{path} as {accept}: {response.status} {response.headers}")
    return response


def comparable(value):
    """Without the kind, which the items of a list lack, and the cells that show an age."""
    if "rows" in value:
        return comparable(value["rows"][0])
    if "cells" in value:
        return {**value, "cells": [cell for cell in value["cells"] if not re.fullmatch(r"(\d+[sm])+", str(cell))]}
    return value if value.get("kind") == "PartialObjectMetadata" else {key: value[key] for key in value.keys() - {"kind", "apiVersion"}}


def get(path, accept):
    body = request(path, accept).read()
    return records(body[4:], 2)[0] if accept.startswith(PROTOBUF) else comparable(json.loads(body))


def list_items(path, accept, compressed):
    body = request(path, accept.replace("Metadata", "MetadataList"), compressed).read()
    body = gzip.decompress(body) if compressed else body
    if accept.startswith(PROTOBUF):
        return records(records(body[4:], 2)[0], 2)
    value = json.loads(body)
    return [comparable(item) for item in value.get("rows") or value["items"]]


class Watch:
    def __init__(self, path, accept, compressed=False):
        self.accept, self.received, self.with_columns = accept, b"", []
        self.response = request(path, accept, compressed, Api(*sys.argv[1:]).http)
        self.decode = zlib.decompressobj(31).decompress if compressed else bytes

    def take(self, length):
        while len(self.received) < length:
            self.received += self.decode(self.response.read1(1 << 16) or sys.exit("a watch has ended"))
        taken, self.received = self.received[:length], self.received[length:]
        return taken

    def next(self):
        if self.accept.startswith(PROTOBUF):
            event = self.take(int.from_bytes(self.take(4), "big"))
            return records(event, 1)[0].decode(), records(records(records(event, 2)[0], 1)[0][4:], 2)[0]
        while b"\n" not in self.received:
            self.received = self.take(len(self.received) + 1) + self.received
        event = json.loads(self.take(self.received.index(b"\n") + 1))
        self.with_columns.append(bool(event["object"].get("columnDefinitions")))
        return event["type"], comparable(event["object"])


def check_reads(path, names):
    for form, accept in FORMS.items():
        wanted = [get(f"{path}/{name}", accept) for name in names]
        for compressed in (False, True):
            how = f"{path} as {form}{' with gzip' * compressed}"
            check(f"a list of {how} has what each GET has", list_items(path, accept, compressed) == wanted)
            watch = Watch(f"{path}?{INITIAL_EVENTS}", accept, compressed)
            check(f"the initial events of {how} have what each GET has", all(watch.next() == ("ADDED", item) for item in wanted))
            check_equal(f"a bookmark ends the initial events of {how}", "BOOKMARK", watch.next()[0])
            watch.response.close()


def check_websocket(path, count):
    http = Api(*sys.argv[1:]).http
    http.request("GET", f"{path}?watch=1", headers={"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                                                    "Sec-WebSocket-Key": "A" * 22 + "==", "Origin": sys.argv[1]})
    stream, lines = http.sock.makefile("rb"), []
    while stream.readline().strip():
        pass
    while sum(lines) < count:
        length = stream.read(2)[1]
        length = length if length < 126 else int.from_bytes(stream.read(2 if length == 126 else 8), "big")
        lines.append(len(stream.read(length).splitlines()))
    check_equal(f"each initial event of {path} is one WebSocket message", {1}, set(lines))


def check_shared_events(paths, name):
    """Watchers of all forms are open at once. Those with the selector see the first change as an addition."""
    def start(path, accept, query):
        version = api.must("GET", f"{path}?limit=1")["metadata"]["resourceVersion"]
        return path, query, Watch(f"{path}?watch=1&resourceVersion={version}&{query}", accept)

    queries = ("", "", "labelSelector=step", "includeObject=Object")
    watches = []
    for step in ("first", "second"):
        started = [start(path, accept, query) for path in paths for accept in FORMS.values() for query in queries]
        watches += started
        api.must("PATCH", f"{paths[0]}/{name}", {"metadata": {"labels": {"step": step}}})
        wrong = [(path, query, watch.accept) for path, query, watch in watches if watch.next() != (
            "ADDED" if step == "first" and "Selector" in query else "MODIFIED", get(f"{path}/{name}?{query}", watch.accept))]
        check_equal(f"each of {len(watches)} watchers of {name} gets the {step} change in its own form", [], wrong)
    check_equal(f"only the first Table of a watch of {name} has the columns", {(True,), (True, False)},
                {tuple(watch.with_columns) for _, _, watch in watches if "Table" in watch.accept})
    for _, _, watch in watches:
        watch.response.close()


def check_versions():
    """A custom resource is read twice in each version, because the first read decides how later ones are served."""
    def version(name, *fields):
        return {"name": name, "served": True, "storage": name == "v1",
                "schema": {"openAPIV3Schema": {"type": "object", "properties": {field: {"type": "string"} for field in fields}}}}

    def path(name):
        return f"/apis/example.com/{name}/namespaces/default/notes"

    def read(name):
        return [(note["apiVersion"], note.get("a"), note.get("b")) for note in api.must("GET", path(name))["items"]]

    names = [f"v{i}" for i in range(1, 8)]
    versions = [version(name, "a", *["b"] * (i % 2 == 0)) for i, name in enumerate(names)]
    api.must("POST", DEFINITIONS, {"metadata": {"name": "notes.example.com"}, "spec": {
        "group": "example.com", "scope": "Namespaced", "names": {"plural": "notes", "kind": "Note"}, "versions": versions}})
    eventually(lambda: "Established" in json.dumps(api.must("GET", f"{DEFINITIONS}/notes.example.com")["status"]))
    for name, fields in (("one", {"a": FILLER}), ("two", {"a": FILLER, "b": "b"})):
        api.must("POST", path("v1"), {"apiVersion": "example.com/v1", "kind": "Note", "metadata": {"name": name}, **fields})
    wanted = [[(f"example.com/{name}", FILLER, None), (f"example.com/{name}", FILLER, None if i % 2 else "b")]
              for i, name in enumerate(names)]
    check("each version of a custom resource has its own apiVersion and fields", [read(name) for name in names * 2] == wanted * 2)


pods, events = [f"web-{i:04}" for i in range(POD_COUNT)], [f"note-{i:03}" for i in range(20)]
api.must("POST", "/api/v1/namespaces/default/serviceaccounts", named("default"))
for name in pods:
    api.must("POST", PODS, {"metadata": {"name": name, "annotations": {"text": FILLER}},
                            "spec": {"containers": [{"name": "web", "image": name}]}})
for name in events:
    api.must("POST", EVENTS[0], {"metadata": {"name": name, "annotations": {"text": FILLER}}, "message": name,
                                 "involvedObject": {"kind": "Pod", "namespace": "default", "name": "web"}})
check_reads(PODS, pods)
check_reads(EVENTS[1], events)
check_websocket(PODS, len(pods))
check_websocket(EVENTS[1], len(events))
check_shared_events([PODS], pods[-1])
check_shared_events(EVENTS, events[0])
check_versions()
finish()
