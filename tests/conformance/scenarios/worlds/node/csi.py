"""A CSI driver named $ID.csi and its attacher. A volume is a directory of the node, which starts with the files `file` and `dir/file`.

    Csi/HANDLE   the order of the calls for a volume without repetitions, and the last request of each kind
    Csi/node     what the Node and the CSINode say about the driver
"""
import functools
import hashlib
import json
import re
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc
from google.protobuf import descriptor_pb2, json_format, message_factory

from api import at
from cluster import ROOT, once, wait_for
from session import Player

BIND = 'mkdir -p "$2" && { mountpoint -q "$2" || mount --bind "$1" "$2"; }'
FILL = '[ -d "$1" ] || { mkdir -p "$1/dir" && echo data | tee "$1/file" >"$1/dir/file"; }; '
UNBIND = '! mountpoint -q "$2" || umount "$2"; rm -df "$2"'


@functools.cache
def messages():
    described = subprocess.check_output(["protoc", "-o/dev/stdout", "csi.proto", "registration.proto"], cwd=ROOT / "kubelet/csi")
    found = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(described).file)
    return {name.rpartition(".")[2]: message for name, message in found.items()}


class Driver(Player, grpc.GenericRpcHandler):
    def set_up(self):
        self.name, self.server, self.settings, self.failures = f"{self.session.id}.csi", None, None, {}
        self.is_full = False
        self.volumes, self.latest, self.registered, self.lock = {}, {}, None, threading.Lock()
        self.socket = self.cluster.kubelet_directory / f"plugins_registry/{self.name}.sock"

    def step_driver(self, step):
        """{driver: [CAPABILITY...], limit: VOLUMES, topology: {KEY: VALUE}} starts the driver, and {driver: stop} ends it."""
        self.tear_down()
        if step["driver"] != "stop":
            with once:
                messages()
            self.settings, self.registered = step, None
            self.server = grpc.server(ThreadPoolExecutor(8), [self])
            self.server.add_insecure_port(f"unix://{self.socket}")
            self.server.start()
            wait_for("the driver's registration", lambda: self.registered is not None)

    def step_driver_answers(self, step):
        """{driver-answers: STATUS, to: Stage|Publish|Expand|Unpublish|Unstage}. A status other than OK is returned without any effect."""
        self.failures[step["to"]] = step["driver-answers"]

    def step_driver_is_full(self, step):
        """{driver-is-full: VOLUMES}: from now on the driver has this limit, and the attacher reports ResourceExhausted."""
        self.settings, self.is_full = {**self.settings, "limit": step["driver-is-full"]}, True

    def tear_down(self):
        if self.server:
            self.server.stop(0).wait()
            self.socket.unlink(missing_ok=True)
            self.server = None

    def service(self, details):
        return grpc.unary_unary_rpc_method_handler(functools.partial(self.answer, details.method.rpartition("/")[2]))

    def answer(self, method, data, context):
        types = {"GetInfo": ("InfoRequest", "PluginInfo"), "NotifyRegistrationStatus": ("RegistrationStatus", "RegistrationStatusResponse")}
        asked, answered = (messages()[name] for name in types.get(method, (f"{method}Request", f"{method}Response")))
        request, fields = json_format.MessageToDict(asked.FromString(data), preserving_proto_field_name=True), {}
        if method == "GetInfo":
            fields = {"type": "CSIPlugin", "name": self.name, "supported_versions": ["1.0.0"]}
        elif method == "NotifyRegistrationStatus":
            self.registered = request.get("plugin_registered", False)
        elif method == "NodeGetInfo":
            fields = {"node_id": "id", "max_volumes_per_node": self.settings.get("limit"),
                      "accessible_topology": {"segments": self.settings.get("topology")}}
        elif method == "NodeGetCapabilities":
            fields = {"capabilities": [{"rpc": {"type": name}} for name in self.settings["driver"]]}
        elif method == "NodeGetVolumeStats":
            fields = {"usage": [{"unit": "BYTES", "total": 1000, "used": 300, "available": 700}]}
        else:
            self.change_volume(method.removeprefix("Node").removesuffix("Volume"), request, context)
        return answered(**fields).SerializeToString()

    def change_volume(self, action, request, context):
        path = request.get("target_path") or request.get("volume_path") or request["staging_target_path"]
        self.record(action, path, request)
        if (status := self.failures.get(action, "OK")) != "OK":
            context.abort(grpc.StatusCode[status], "as the scenario has ordered")
        script = {"Publish": FILL + BIND, "Unpublish": UNBIND}.get(action)
        if script:
            source = f"/var/lib/{self.name}/{request['volume_id']}"
            subprocess.run(self.cluster.on_node("sh", "-c", script, "sh", source, path), check=True)

    def record(self, action, path, request):
        handle, text = request["volume_id"], json.dumps(request)
        if inline := re.search(r"/pods/([^/]*)/volumes/[^/]*/([^/]*)/mount", path):
            if handle == "csi-" + hashlib.sha256((inline[1] + inline[2]).encode()).hexdigest():
                text, handle = text.replace(handle, "csi-<hash>"), f"{inline[2]} in {inline[1]}"
        text = re.sub(r"eyJ[\w.-]+", "<token>", text.replace(hashlib.sha256(handle.encode()).hexdigest(), "<hash>"))
        with self.lock:
            volume, subject = self.volumes.setdefault(handle, {"order": ""}), (path, action == "Expand")
            if self.latest.get(subject) != action:
                volume["order"] = f"{volume['order']} {action}".strip()
            if self.latest.get(subject) != action or path in volume[action].values():  # two pods may be republished in turn
                volume[action] = json.loads(text)
            self.latest[subject] = action

    def act(self):
        waiting = [each for each in self.objects.of_kind("VolumeAttachment")
                   if self.server and not at(each, "status.attached") and not at(each, "status.attachError")]
        for attachment in waiting:
            refusal = {"attachError": {"message": "full", "errorCode": grpc.StatusCode.RESOURCE_EXHAUSTED.value[0]}}
            status = refusal if self.is_full else {"attached": True, "attachmentMetadata": {"a": "b"}}
            self.api.call("PATCH", self.api.path_of(attachment) + "/status", {"status": status})
        return bool(waiting)

    def observe(self):
        if not self.settings:
            return {}
        node, csi_node = (self.api.call("GET", self.api.path(kind, name="node"))[1] for kind in ("Node", "CSINode"))
        ids = json.loads(at(node, "metadata.annotations", {}).get("csi.volume.kubernetes.io/nodeid", "{}"))
        about = {"registered": self.registered, "id": ids.get(self.name),
                 "labels": {key: value for key, value in node["metadata"]["labels"].items() if self.session.id in key},
                 "drivers": [driver for driver in at(csi_node, "spec.drivers", []) if driver["name"] == self.name],
                 "inUse": sorted(name for name in at(node, "status.volumesInUse", []) if self.name in name)}
        with self.lock:
            return {"Csi/node": about, **{f"Csi/{handle}": dict(volume) for handle, volume in self.volumes.items()}}


PLAYER = Driver
