"""measure.py DIRECTORY NAME,URL,PKI,PID,PID...: the servers take turns at each row. The first one is compared with the others."""
import contextlib
import json
import os
import re
import statistics
import sys
import time
import zlib
import objects
import webhook
from api_checks import MERGE, eventually
from protobuf_records import records
from server import Request, Server, sending_ms

PROTOBUF = "application/vnd.kubernetes.protobuf"
TYPED = f"{PROTOBUF},application/json"
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json"
METADATA = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
METADATA_PROTOBUF = f"{PROTOBUF};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,{METADATA}"
APPLY = "application/apply-patch+yaml"
PODS, NEW_PODS = "/api/v1/namespaces/read/pods", "/api/v1/namespaces/written/pods"
EVENTS = "/apis/events.k8s.io/v1/namespaces/read/events"
PIPELINES = "/apis/example.com/v1/namespaces/{}/pipelines"
LISTED, WATCHERS = 500, 100


class WatchFailed(Exception):
    pass


def post(path, body):
    return Request(path, method="POST", body=body)


def apply(collection, body):
    return Request(f"{collection}/{body['metadata']['name']}?fieldManager=bench", method="PATCH", body=body, content_type=APPLY)


def fill(server):
    for namespace in ("read", "written"):
        server.send([post("/api/v1/namespaces", {"metadata": {"name": namespace}}),
                     post(f"/api/v1/namespaces/{namespace}/serviceaccounts", {"metadata": {"name": "default"}})])
    server.send([post("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", objects.pipeline_definition())])
    server.send([post(PODS, objects.pod({"name": f"web-{i}", "labels": {**objects.LABELS, "shard": str(i % 10)}},
                                        nodeName=f"node-{i % 10}")) for i in range(LISTED)])
    server.send([Request(f"{PODS}/web-{i}/status?fieldManager=kubelet", method="PATCH", body=objects.running_status(i), content_type=MERGE)
                 for i in range(LISTED)])
    server.send([post(EVENTS, objects.event(f"web-{i}")) for i in range(LISTED)])
    server.send([apply(PIPELINES.format("read"), objects.pipeline(f"p-{i}")) for i in range(LISTED)])


def pod_in_protobuf(server):
    """A pod as a controller sends it. On the wire, a PodTemplateSpec has the fields of a Pod."""
    template = {"metadata": {"name": "web"},
                "template": {"metadata": {"generateName": "web-", "labels": objects.LABELS}, "spec": objects.pod_spec()}}
    answer = server.fetch(post("/api/v1/namespaces/written/podtemplates?dryRun=All", template)._replace(accept=PROTOBUF))
    pod = records(records(answer[4:], 2)[0], 2)[0]
    return b"k8s\0\x0a\x09\x0a\x02v1\x12\x03Pod\x12" + bytes([len(pod) & 0x7f | 0x80, len(pod) >> 7]) + pod


def read(path, accept="application/json", gzip=False, count=11):
    return lambda server: server.send([Request(path, accept, gzip)] * count)


def write(request_of, collection=None):
    def measure(server):
        used = server.send([request_of(server, f"new-{next(server.serial)}") for _ in range(201)])
        if collection:  # later rounds meet the same cache
            server.send([Request(collection, method="DELETE")])
        return used
    return measure


def create_in_protobuf(server):
    request = Request(NEW_PODS, TYPED, True, "POST", pod_in_protobuf(server), PROTOBUF)
    return write(lambda *_: request, NEW_PODS)(server)


def create_through_webhook(server):
    configurations = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"
    server.send([post(configurations, webhook.start(server.pki))])
    pod = objects.pod({"generateName": "web-", "labels": {"hooked": "yes"}})
    if not eventually(lambda: b'"seen"' in server.fetch(post(f"{NEW_PODS}?dryRun=All", pod))):
        raise SystemExit(f"{server.name} does not call the webhook")
    used = write(lambda *_: post(NEW_PODS, pod), NEW_PODS)(server)
    server.send([Request(f"{configurations}/label", method="DELETE")])
    return used


def patch_status(server, text):
    patch = {"metadata": {"annotations": {"change": text}}, "status": {"message": text}}
    return Request(f"{PODS}/web-0/status?fieldManager=kubelet", TYPED, True, "PATCH", patch, "application/strategic-merge-patch+json")


@contextlib.contextmanager
def watching(server, request, count):
    """Gives a function that waits until each watch has received a text."""
    watches = [server.watch(request, i) for i in range(count)]

    def has_received(output, text):
        received = output.read_bytes()
        return text.encode() in (zlib.decompressobj(31).decompress(received) if received.startswith(b"\x1f\x8b") else received)

    def wait_for(text):
        for process, output in watches:
            eventually(lambda: process.poll() is not None or has_received(output, text))
            if not has_received(output, text):
                raise WatchFailed(f"{server.name}: {request.path} has not sent {text}: {output.read_bytes()[-300:]!r}")
    try:
        yield wait_for
    finally:
        for process, _ in watches:
            process.kill()
            process.wait()


def initial_stream(gzip):
    def measure(server):
        path = f"{PODS}?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
        began, count = server.cpu_ms(), 5
        with watching(server, Request(path, TYPED, gzip), count) as wait_for:
            try:
                wait_for("k8s.io/initial-events-end")
            except WatchFailed as failure:
                if "RequestWatchProgress" not in str(failure):  # which etcd 3.4.23 lacks
                    raise
                return None
            server.response_bytes = (server.work / "events-0").stat().st_size
            return (server.cpu_ms() - began) / count
    return measure


def change_with_watchers(accept):
    def measure(server):
        first, *others = [f"change-{next(server.serial)}." for _ in range(21)]
        version = json.loads(server.fetch(Request(f"{PODS}?limit=1")))["metadata"]["resourceVersion"]
        with watching(server, Request(f"{PODS}?watch=true&resourceVersion={version}", accept), WATCHERS) as wait_for:
            server.send([patch_status(server, first)])
            wait_for(first)
            began = server.cpu_ms()
            for text in others:  # a change has reached all watchers before the next one
                server.send([patch_status(server, text)])
                wait_for(text)
            server.response_bytes = (server.work / "events-0").stat().st_size // (1 + len(others))
            return (server.cpu_ms() - began) / len(others)
    return measure


ROWS = {
    "LIST 500 pods, JSON": read(PODS),
    "LIST 500 pods, JSON, gzip": read(PODS, gzip=True),
    "LIST 500 pods, protobuf": read(PODS, TYPED),
    "LIST 500 pods, protobuf, gzip": read(PODS, TYPED, True),
    "LIST 500 pods, protobuf, resourceVersion=0": read(f"{PODS}?limit=500&resourceVersion=0", TYPED),
    "LIST 500 pods, metadata": read(PODS, METADATA),
    "LIST 500 pods, metadata, protobuf": read(PODS, METADATA_PROTOBUF),
    "LIST 500 pods, Table": read(f"{PODS}?limit=500", TABLE),
    "LIST 500 pods, Table, gzip": read(f"{PODS}?limit=500", TABLE, True),
    "LIST 50 of them by label, protobuf": read(f"{PODS}?labelSelector=shard%3D3", TYPED, count=31),
    "LIST 50 of them by node, protobuf": read("/api/v1/pods?fieldSelector=spec.nodeName%3Dnode-3", TYPED, count=31),
    "LIST 500 custom resources, Table": read(PIPELINES.format("read"), TABLE, count=4),
    "LIST 500 converted Events, Table": read(EVENTS, TABLE, count=31),
    "GET a pod, JSON": read(f"{PODS}/web-1", gzip=True, count=501),
    "GET a pod, protobuf": read(f"{PODS}/web-1", TYPED, True, 501),
    "GET a pod, Table": read(f"{PODS}/web-1", TABLE, True, 501),
    "Initial stream of 500 pods, protobuf": initial_stream(False),
    "Initial stream of 500 pods, protobuf, gzip": initial_stream(True),
    "A change for 100 watchers, protobuf": change_with_watchers(TYPED),
    "A change for 100 watchers, metadata": change_with_watchers(METADATA_PROTOBUF.replace("MetadataList", "Metadata")),
    "Create an empty ConfigMap": write(lambda _, name: post("/api/v1/namespaces/written/configmaps", {"metadata": {"name": name}})),
    "Create a pod, JSON": write(lambda _, name: post(NEW_PODS, objects.pod({"name": name})), NEW_PODS),
    "Create a pod, protobuf": create_in_protobuf,
    "Create a pod, mutating webhook": create_through_webhook,
    "Patch a pod's status": write(patch_status),
    "Apply a new Deployment": write(lambda _, name: apply("/apis/apps/v1/namespaces/written/deployments", objects.deployment(name))),
    "Apply a new custom resource": write(lambda _, name: apply(PIPELINES.format("written"), objects.pipeline(name))),
}


def cell(times, ours):
    if None in times:
        return "refused"
    median, lowest, highest = (f"{ms:.3g}" if ms < 100 else f"{ms:.0f}" for ms in (statistics.median(times), min(times), max(times)))
    return f"{median} ({lowest}..{highest})" + (f" {statistics.median(times) / ours:5.1f}x" if ours else "")


def sending_cell(name, server, ours):
    """Only for rows in which sending is much of the work."""
    if not name.startswith(("LIST", "Initial", "A change")):
        return ""
    ms = sending_ms(server, server.response_bytes, WATCHERS if "watchers" in name else 1)
    return f"{ms:.3g} {ours / ms:4.1f}x"


def main():
    servers = [Server(description, sys.argv[1]) for description in sys.argv[2:]]
    for server in servers:
        fill(server)
    time.sleep(3)  # what follows the writes is not counted
    print("CPU time of apiserver and store for one request, in ms: median (range), and how many times Skiff's that is")
    print("Sending: the CPU time to write Skiff's bytes to TLS connections, and how many times that Skiff takes")
    print(f"{'':44}" + "".join(f"{server.name:>32}" for server in servers) + f"{'Sending':>14}", flush=True)
    for name, measure in ROWS.items():
        if not re.search(os.environ.get("ROWS", ""), name):
            continue
        rounds = [[measure(server) for server in servers] for _ in range(int(os.environ.get("ROUNDS", 3)))]
        if any(times[0] is None for times in rounds):
            sys.exit(f"Skiff refused the requests of this row: {name}")
        ours = statistics.median(times[0] for times in rounds)
        cells = [cell(times, ours if i else None) for i, times in enumerate(zip(*rounds))]
        print(f"{name:44}" + "".join(f"{cell:>32}" for cell in cells) + f"{sending_cell(name, servers[0], ours):>14}", flush=True)


main()
