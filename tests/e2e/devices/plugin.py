"""A device plugin for tests, which hands out /dev/null as the devices a, b and c of example.com/widget.

plugin.py serve DIR: a device is unhealthy while DIR/ID.sick exists; each call is logged in DIR/calls.
plugin.py announce DIR: the same, through a socket in a subdirectory of plugins_registry.
plugin.py register RESOURCE: prints why the kubelet refuses the name.
plugin.py resources METHOD: prints the answer of the kubelet's PodResources API as JSON.
"""
import os
import sys
import time
from concurrent import futures

import grpc
from google.protobuf.json_format import MessageToJson
from kubelet.csi import registration_pb2 as registration
from kubelet.devices import devices_pb2 as api

SOCKETS = "/var/lib/kubelet/device-plugins"
ANNOUNCED = "/var/lib/kubelet/plugins_registry/example.com/widget.sock"
TOPOLOGY = {"b": api.Topology(nodes=[api.NumaNode(id=1)]), "c": api.Topology(nodes=[api.NumaNode(id=2), api.NumaNode(id=3)])}
command, argument = sys.argv[1:3]


def call(socket, method, request, response_type):
    with grpc.insecure_channel(f"unix://{socket}") as channel:
        stub = channel.unary_unary(method, type(request).SerializeToString, response_type.FromString)
        return stub(request, timeout=10, wait_for_ready=True)


def register(resource):
    request = api.RegisterRequest(version="v1beta1", endpoint="widget.sock", resource_name=resource)
    call(f"{SOCKETS}/kubelet.sock", "/v1beta1.Registration/Register", request, api.Empty)


def note(text):
    with open(f"{argument}/calls", "a") as calls:
        print(text, file=calls)


def options(request, context):
    return api.Options(pre_start_required=True, get_preferred_allocation_available=True)


def list_and_watch(request, context):
    sent = None
    while context.is_active():
        health = {name: "Unhealthy" if os.path.exists(f"{argument}/{name}.sick") else "Healthy" for name in "abc"}
        if health != sent:
            yield api.DeviceList(devices=[api.Device(id=name, health=h, topology=TOPOLOGY.get(name)) for name, h in health.items()])
        sent = health
        time.sleep(0.1)


def prefer_last(request, context):
    choice = request.containers[0]
    return api.IdsByContainer(containers=[api.Ids(ids=sorted(choice.available, reverse=True)[: choice.size])])


def allocate(request, context):
    ids = sorted(request.containers[0].ids)
    note(f"Allocate {','.join(ids)}")
    grant = api.Grant(
        envs=[api.Entry(key="WIDGETS", value=",".join(ids))],
        mounts=[api.Mount(container_path="/widget-driver", host_path=argument, read_only=True)],
        devices=[api.DeviceNode(container_path=f"/dev/widget-{i}", host_path="/dev/null", permissions="rw") for i in ids],
    )
    return api.GrantByContainer(containers=[grant])


def pre_start(request, context):
    note(f"PreStartContainer {','.join(sorted(request.ids))}")
    return api.Empty()


def serve():
    def handler(function, request_type, kind=grpc.unary_unary_rpc_method_handler):
        return kind(function, request_type.FromString, lambda message: message.SerializeToString())

    methods = {
        "GetDevicePluginOptions": handler(options, api.Empty),
        "ListAndWatch": handler(list_and_watch, api.Empty, grpc.unary_stream_rpc_method_handler),
        "GetPreferredAllocation": handler(prefer_last, api.ChoiceByContainer),
        "Allocate": handler(allocate, api.IdsByContainer),
        "PreStartContainer": handler(pre_start, api.Ids),
    }
    if command == "announce":
        info = registration.PluginInfo(type="DevicePlugin", name="example.com/widget", supported_versions=["v1beta1", "v9"])
        registering = {
            "GetInfo": handler(lambda *_: info, registration.InfoRequest),
            "NotifyRegistrationStatus": handler(lambda *_: registration.RegistrationStatusResponse(), registration.RegistrationStatus),
        }
        services = {"v1beta1.DevicePlugin": methods, "pluginregistration.Registration": registering}
        server = grpc.server(futures.ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler(*each) for each in services.items()])
        os.makedirs(os.path.dirname(ANNOUNCED), exist_ok=True)
        server.add_insecure_port(f"unix://{ANNOUNCED}")
        server.start()
        server.wait_for_termination()
    while True:
        server = grpc.server(futures.ThreadPoolExecutor(4))
        server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("v1beta1.DevicePlugin", methods)])
        server.add_insecure_port(f"unix://{SOCKETS}/widget.sock")
        server.start()
        register("example.com/widget")
        while os.path.exists(f"{SOCKETS}/widget.sock"):  # a kubelet that starts removes it
            time.sleep(0.1)
        server.stop(0).wait()


if command in ("serve", "announce"):
    with open(f"{argument}/pid", "w") as file:
        print(os.getpid(), file=file)
    serve()
elif command == "register":
    try:
        register(argument)
    except grpc.RpcError as error:
        print(error.details())
else:
    answer = api.PodResourcesList if argument == "List" else api.Allocatable
    socket = "/var/lib/kubelet/pod-resources/kubelet.sock"
    print(MessageToJson(call(socket, f"/v1.PodResourcesLister/{argument}", api.Empty(), answer)))
