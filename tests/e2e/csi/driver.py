"""A CSI driver for tests: a volume is a directory of the host, bound where the kubelet wants it.

driver.py NAME NODE ROOT DATA LOG: serves NAME below the kubelet's ROOT, keeps volumes in DATA, writes each call to LOG.
A volume is sick of what stands in DATA/VOLUME.sick.
The file DATA/VOLUME.METHOD changes a call: "hold" delays it until the file is gone, and a status such as INTERNAL is
returned instead of its effect. With "late STATUS" it takes effect first. A call that overlaps another for the same volume
is logged as "Overlap". The file DATA/old takes the capability SINGLE_NODE_MULTI_WRITER away, DATA/node-id changes the
node's ID, and NodeGetInfo fails while DATA/starting exists.
The modules csi_pb2 and registration_pb2 come from protoc and kubelet/csi/*.proto.
"""
import json
import os
import signal
import subprocess
import sys
import threading
import time
from concurrent import futures

import grpc
from google.protobuf.json_format import MessageToDict
from kubelet.csi import csi_pb2 as csi
from kubelet.csi import registration_pb2 as registration

name, node, root, data, log = sys.argv[1:6]
lock = threading.Lock()
busy = []


def note(method, request):
    with lock, open(log, "a") as f:
        f.write(json.dumps({"method": method, **MessageToDict(request)}, sort_keys=True) + "\n")


def setting(file):
    try:
        with open(os.path.join(data, file)) as f:
            return f.read().strip()
    except FileNotFoundError:
        return None


def volume_call(method, function):
    def call(request, context):
        volume = request.volume_id
        note("Overlap" if volume in busy else method, request)
        busy.append(volume)
        try:
            while (order := setting(f"{volume}.{method}")) == "hold":
                time.sleep(0.05)
            answer = function(request, context) if not order or order.startswith("late ") else None
            if order:
                context.abort(grpc.StatusCode[order.split()[-1]], "as the test has ordered")
            return answer
        finally:
            busy.remove(volume)
    return handler(call, getattr(csi, method + "Request"))


def mount(*args):
    subprocess.run(["mount", *args], check=True)


def mounted(path):
    with open("/proc/self/mounts") as f:
        return any(line.split(" ")[1] == path for line in f)


def bind(source, target, readonly=False):
    os.makedirs(target, exist_ok=True)
    if not mounted(target):
        mount("--bind", source, target)
        if readonly:
            mount("-o", "remount,bind,ro", target)


def unmount(target):
    while mounted(target):
        subprocess.run(["umount", target], check=True)
    if os.path.isdir(target):
        os.rmdir(target)
    elif os.path.exists(target):
        os.unlink(target)


def get_info(request, context):
    if setting("starting") is not None:
        note("NodeGetInfo", request)
        context.abort(grpc.StatusCode.UNAVAILABLE, "starting")
    return csi.NodeGetInfoResponse(node_id=setting("node-id") or "id-" + node,
                                   max_volumes_per_node=7 if os.path.exists(data + "/more-volumes") else 5,
                                   accessible_topology=csi.Topology(segments={name + "/node": node}))


def get_capabilities(request, context):
    kinds = csi.NodeServiceCapability.RPC
    newer = [kinds.SINGLE_NODE_MULTI_WRITER] if setting("old") is None else []
    return csi.NodeGetCapabilitiesResponse(capabilities=[
        csi.NodeServiceCapability(rpc=kinds(type=t)) for t in (
            kinds.STAGE_UNSTAGE_VOLUME, kinds.EXPAND_VOLUME, kinds.GET_VOLUME_STATS, kinds.VOLUME_CONDITION, *newer)])


def get_stats(request, context):
    usage = [csi.VolumeUsage(unit=csi.VolumeUsage.BYTES, total=1000, used=300, available=700),
             csi.VolumeUsage(unit=csi.VolumeUsage.INODES, total=50, used=20, available=30)]
    message = setting(request.volume_id + ".sick") or ""
    return csi.NodeGetVolumeStatsResponse(usage=usage, volume_condition=csi.VolumeCondition(abnormal=message != "", message=message))


def loop_device(volume):
    """A block volume: a file of the host, as a device. On a machine without loop devices, /dev/zero."""
    path = os.path.join(data, volume + ".img")
    if not os.path.exists(path):
        with open(path, "wb") as f:
            f.truncate(1 << 20)
    found = subprocess.run(["losetup", "-j", path, "-O", "NAME", "-n"], capture_output=True, text=True, check=False).stdout.strip()
    if found:
        return found
    made = subprocess.run(["losetup", "-f", "--show", path], capture_output=True, text=True, check=False)
    return made.stdout.strip() or "/dev/zero"


def expand(request, context):
    return csi.NodeExpandVolumeResponse(capacity_bytes=request.capacity_range.required_bytes)


def stage(request, context):
    if request.volume_id == "broken":
        context.abort(grpc.StatusCode.INTERNAL, "this volume is broken")
    if request.volume_capability.HasField("block"):
        return csi.NodeStageVolumeResponse()
    source = os.path.join(data, request.volume_id)
    os.makedirs(source, exist_ok=True)
    bind(source, request.staging_target_path)
    return csi.NodeStageVolumeResponse()


def unstage(request, context):
    unmount(request.staging_target_path)
    image = os.path.join(data, request.volume_id + ".img")
    if os.path.exists(image) and loop_device(request.volume_id) != "/dev/zero":
        subprocess.run(["losetup", "-d", loop_device(request.volume_id)], check=True)
    return csi.NodeUnstageVolumeResponse()


def publish(request, context):
    if request.volume_capability.HasField("block"):
        with open(request.target_path, "a"):
            pass
        if not mounted(request.target_path):
            mount("--bind", loop_device(request.volume_id), request.target_path)
        return csi.NodePublishVolumeResponse()
    source = request.staging_target_path
    if request.volume_context.get("csi.storage.k8s.io/ephemeral") == "true":
        source = os.path.join(data, request.volume_id)
        os.makedirs(source, exist_ok=True)
        with open(os.path.join(source, "content"), "w") as f:
            f.write(request.volume_context.get("content", "") + "\n")
    bind(source, request.target_path, request.readonly)
    return csi.NodePublishVolumeResponse()


def unpublish(request, context):
    unmount(request.target_path)
    return csi.NodeUnpublishVolumeResponse()


def plugin_info(request, context):
    return registration.PluginInfo(type="CSIPlugin", name=name, endpoint=endpoint, supported_versions=["1.0.0"])


def registered(request, context):
    note("NotifyRegistrationStatus", request)
    return registration.RegistrationStatusResponse()


def handler(function, request):
    return grpc.unary_unary_rpc_method_handler(function, request_deserializer=request.FromString,
                                               response_serializer=lambda m: m.SerializeToString())


def serve(socket, service, methods):
    os.makedirs(os.path.dirname(socket), exist_ok=True)
    if os.path.exists(socket):
        os.unlink(socket)
    server = grpc.server(futures.ThreadPoolExecutor(max_workers=16))
    server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler(service, methods),))
    server.add_insecure_port("unix://" + socket)
    server.start()
    return server


endpoint = f"{root}/plugins/{name}/csi.sock"
registry = f"{root}/plugins_registry/{name}-reg.sock"
servers = [
    serve(endpoint, "csi.v1.Node", {
        "NodeGetInfo": handler(get_info, csi.NodeGetInfoRequest),
        "NodeGetCapabilities": handler(get_capabilities, csi.NodeGetCapabilitiesRequest),
        "NodeStageVolume": volume_call("NodeStageVolume", stage),
        "NodeUnstageVolume": volume_call("NodeUnstageVolume", unstage),
        "NodePublishVolume": volume_call("NodePublishVolume", publish),
        "NodeGetVolumeStats": volume_call("NodeGetVolumeStats", get_stats),
        "NodeExpandVolume": volume_call("NodeExpandVolume", expand),
        "NodeUnpublishVolume": volume_call("NodeUnpublishVolume", unpublish),
    }),
    serve(registry, "pluginregistration.Registration", {
        "GetInfo": handler(plugin_info, registration.InfoRequest),
        "NotifyRegistrationStatus": handler(registered, registration.RegistrationStatus),
    }),
]
stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())
signal.signal(signal.SIGINT, lambda *_: stop.set())
stop.wait()
os.unlink(registry)
for s in servers:
    s.stop(0)
