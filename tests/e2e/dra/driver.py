"""driver.py NAME DIR: a DRA driver. Every claim gets, for its request "first", /dev/zero as /dev/claimed and a variable; for "second" another
variable. Calls are noted in DIR/calls; preparing fails while DIR/broken exists. It ends when DIR is gone.
The first container's extended resource is like "first". DIR/health has the health to report, as JSON by device."""
import json, os, sys, time
from concurrent import futures
import grpc
from kubelet.csi import registration_pb2 as registration
from kubelet.dra import dra_pb2 as dra

name, folder = sys.argv[1:3]
socket = f"/var/lib/kubelet/plugins_registry/{name}.sock"


def note_call(what, claim):
    with open(f"{folder}/calls", "a") as calls:
        print(what, claim.name, file=calls)


def prepare(request, _):
    claim = request.claims[0]
    if os.path.exists(f"{folder}/broken"):
        return dra.PrepareResponse(claims={claim.uid: dra.Prepared(error="the device is on fire")})
    note_call("prepare", claim)
    devices = [dra.Device(request_names=requests, pool_name="worker-1", device_name=requests[0], cdi_device_ids=[f"{name}/test={requests[0]}"])
               for requests in (["first", "container-0-request-0"], ["second"])]
    return dra.PrepareResponse(claims={claim.uid: dra.Prepared(devices=devices)})


def unprepare(request, _):
    note_call("unprepare", request.claims[0])
    return dra.UnprepareResponse(claims={request.claims[0].uid: dra.Unprepared()})


def watch_health(_, context):
    while context.is_active():
        if os.path.exists(f"{folder}/health"):
            with open(f"{folder}/health") as file:
                devices = [{"name": {"pool": "worker-1", "device": device}, **health} for device, health in json.load(file).items()]
            yield dra.HealthReport(devices=[{}, *devices])  # the kubelet must skip an entry without a name
        time.sleep(0.2)


def service(full_name, request_type, handler=grpc.unary_unary_rpc_method_handler, **methods):
    return grpc.method_handlers_generic_handler(full_name, {
        method: handler(function, request_type.FromString, lambda m: m.SerializeToString())
        for method, function in methods.items()})


os.makedirs("/var/run/cdi", exist_ok=True)
with open(f"/var/run/cdi/{name}.json", "w") as spec:
    json.dump({"cdiVersion": "0.5.0", "kind": f"{name}/test", "devices": [
        {"name": "first", "containerEdits": {"env": ["FIRST=1"], "deviceNodes": [{"path": "/dev/claimed", "hostPath": "/dev/zero"}]}},
        {"name": "second", "containerEdits": {"env": ["SECOND=2"]}}]}, spec)
server = grpc.server(futures.ThreadPoolExecutor(max_workers=4), [
    service("k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin", dra.Request, NodePrepareResources=prepare, NodeUnprepareResources=unprepare),
    service("v1.DRAResourceHealth", dra.Request, grpc.unary_stream_rpc_method_handler, NodeWatchResources=watch_health),
    service("pluginregistration.Registration", registration.InfoRequest,
            GetInfo=lambda *_: registration.PluginInfo(type="DRAPlugin", name=name, supported_versions=["v1.DRAPlugin", "v1.DRAResourceHealth"]),
            NotifyRegistrationStatus=lambda *_: registration.RegistrationStatusResponse())])
hidden = f"{os.path.dirname(socket)}/.{name}"  # the kubelet sees the socket when it is served
server.add_insecure_port("unix://" + hidden)
server.start()
os.rename(hidden, socket)
while os.path.exists(folder):
    time.sleep(0.5)
os.unlink(socket)
os.unlink(spec.name)
server.stop(0)
