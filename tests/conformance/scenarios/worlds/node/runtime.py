"""A proxy between the kubelet and containerd that records CRI calls, and a player that adds their contents to the view:

    Sandbox/POD          the last RunPodSandbox, and whether StopPodSandbox has followed
    Container/POD/NAME   the last CreateContainer, with the first StopContainer and the last UpdateContainerResources for that name
    Pull/IMAGE           the last PullImage
    Pulls/waiting        the images whose pulls the registry stalls
"""
import base64
import collections
import functools
import glob
import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import grpc
from google.protobuf import descriptor_pb2, json_format, message_factory

from api import at
from cluster import ROOT, SESSION_ID
from session import Player

os.environ["GRPC_ENABLE_FORK_SUPPORT"] = "0"
RECORDED = {"RunPodSandbox", "StopPodSandbox", "CreateContainer", "StartContainer", "StopContainer", "UpdateContainerResources",
            "PullImage"}
LONG_GRACE = 5  # seconds; a scenario goes on while a container that has more time is being stopped


@functools.cache
def messages():
    described = subprocess.check_output(["protoc", "-o/dev/stdout", "runtime.proto"], cwd=ROOT / "common/cri-client")
    return message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(described).file)


def decode(name, data):
    return json_format.MessageToDict(messages()[f"runtime.v1.{name}"].FromString(data), preserving_proto_field_name=True)


class Runtime(grpc.GenericRpcHandler):
    def __init__(self, directory):
        messages()
        self.calls, self.owners = collections.defaultdict(list), {}  # by session; (session, key in the view) by ID
        self.channel = grpc.insecure_channel(f"unix://{directory}/containerd.sock", [("grpc.default_authority", "localhost")])
        self.server = grpc.server(ThreadPoolExecutor(500), [self])
        self.server.add_insecure_port(f"unix://{directory}/cri.sock")
        self.server.start()

    def call(self, method, **fields):
        """Calls containerd without a record. Waits while it is starting."""
        name = method.partition("/")[2]
        request = messages()[f"runtime.v1.{name}Request"](**fields).SerializeToString()
        while True:
            try:
                return decode(f"{name}Response", self.channel.unary_unary(f"/runtime.v1.{method}")(request, 60, wait_for_ready=True))
            except grpc.RpcError as error:
                if "not initialized" not in error.details():
                    raise
                time.sleep(0.05)

    def record(self, name, data):
        request = decode(f"{name}Request", data)
        pod = at(request, "sandbox_config.metadata") or at(request, "config.metadata") or {}
        key = {"RunPodSandbox": f"Sandbox/{pod.get('name')}", "PullImage": f"Pull/{at(request, 'image.image')}",
               "CreateContainer": f"Container/{pod.get('name')}/{at(request, 'config.metadata.name')}"}.get(name)
        found = SESSION_ID.search(pod.get("namespace", ""))
        subject = request.get("container_id") or request.get("pod_sandbox_id")
        owner = (found and found[0], key) if key else self.owners.get(subject, (None, None))
        call = SimpleNamespace(name=name, request=request, owner=owner, key=owner[1], is_done=False, id=None)
        self.calls[owner[0]].append(call)
        return call

    def forward(self, method, data, context):
        """A call with one response looks on the wire like a stream of one."""
        name = method.rpartition("/")[2]
        call = self.record(name, data) if name in RECORDED else SimpleNamespace()
        metadata = [pair for pair in context.invocation_metadata() if pair[0].startswith("containerd")]
        responses = self.channel.unary_stream(method)(data, metadata=metadata)
        context.add_callback(responses.cancel)
        try:
            for response in responses:
                if name in ("RunPodSandbox", "CreateContainer"):
                    call.id, = decode(f"{name}Response", response).values()
                    self.owners[call.id] = call.owner
                yield response
        except grpc.RpcError as error:
            context.abort(error.code(), error.details())
        finally:
            call.is_done = True

    def service(self, details):
        return grpc.unary_stream_rpc_method_handler(functools.partial(self.forward, details.method))

    def stop(self):
        self.server.stop(0).wait()
        self.channel.close()


def describe_swap(resources):
    """How swap is limited depends on the kernel and its cgroups, so only swap that a container may use is shown."""
    together = resources.pop("memory_swap_limit_in_bytes", None)
    if os.path.exists("/sys/fs/cgroup/memory/memory.memsw.limit_in_bytes"):
        if together != resources.get("memory_limit_in_bytes"):
            resources["swap"] = together or "unlimited"
    elif glob.glob("/sys/fs/cgroup/*/memory.swap.max") and (limit := at(resources, "unified", {}).get("memory.swap.max")) != "0":
        resources["swap"] = limit or "unlimited"
    return resources


def container_config(config):
    """Variables and mounts by their names, because Kubernetes' order is that of a map."""
    envs = {each["key"]: base64.b64decode(each.get("value", "")).decode(errors="replace") for each in config.get("envs", [])}
    mounts = {each["container_path"]: {**each, "container_path": None} for each in config.get("mounts", [])}
    security = at(config, "linux.security_context", {})
    security.update({key: " ".join(sorted(security[key])) for key in ("masked_paths", "readonly_paths") if key in security})
    describe_swap(at(config, "linux.resources", {}))
    notes = config.get("annotations", {})
    notes.update({key: json.loads(text) for key, text in notes.items() if key.endswith((".ports", ".preStopHandler"))})
    if SESSION_ID.search(at(config, "image.user_specified_image", "")):
        notes.pop("io.kubernetes.container.hash", None)
    return {**config, "envs": envs, "mounts": mounts}


class Calls(Player):
    def set_up(self):
        self.calls, self.seen, self.entries, self.stalled = self.cluster.runtime.calls[self.session.id], 0, {}, set()

    def is_working(self, call):
        if call.name == "PullImage":
            return not any(mode == "stall" and call.key.endswith(image) for image, mode in list(self.cluster.registry.modes.items()))
        return call.name != "StopContainer" or int(call.request.get("timeout", 0)) <= LONG_GRACE

    def act(self):
        """The scenario has not settled while the runtime works for it."""
        return any(not call.is_done and self.is_working(call) for call in list(self.calls))

    def observe(self):
        new = self.calls[self.seen:]
        self.seen += len(new)
        for call in new:
            entry, request = self.entries.setdefault(call.key, {}), call.request
            if call.name == "RunPodSandbox":
                entry.update(config=request["config"], handler=request.get("runtime_handler"), stopped=None)
            elif call.name == "StopPodSandbox":
                entry["stopped"] = True
            elif call.name == "CreateContainer":
                entry["config"] = container_config(request["config"])
            elif call.name == "StopContainer":
                has_hook = "io.kubernetes.container.preStopHandler" in at(entry, "config.annotations", {})
                entry.setdefault("stopTimeout", "what preStop has left" if has_hook else int(request.get("timeout", 0)))
            elif call.name == "UpdateContainerResources":
                entry["update"] = describe_swap(request.get("linux", {}))
            elif call.name == "PullImage":
                entry.update(image=request["image"], auth=request.get("auth"))
        waiting = [call for call in self.calls[:self.seen] if call.name == "PullImage" and not call.is_done and not self.is_working(call)]
        stalled = {at(call.request, "sandbox_config.metadata.name") for call in waiting}
        if stalled != self.stalled:
            self.stalled = stalled
            self.objects.flat.clear()
        return {**self.entries, "Pulls/waiting": {call.request["image"]["image"]: True for call in waiting} or None}

    def adjust(self, thing):
        if thing["kind"] == "Pod" and thing["metadata"]["name"] in self.stalled:
            thing["status"] = {}


PLAYER = Calls
