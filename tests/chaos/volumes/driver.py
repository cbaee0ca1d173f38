"""The node service of a CSI driver. Any call may be slow, or fail before or after its effect. It checks the kubelet's calls."""
import contextlib
import os
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Callable

import grpc
from grpc import StatusCode
from kubelet.csi import csi_pb2 as csi
from kubelet.csi import registration_pb2 as registration

import history
import model
import mounts
import rpc
from model import Disk, Mount

# By their numbers in the specification: STAGE_UNSTAGE_VOLUME and SINGLE_NODE_MULTI_WRITER.
CAPABILITIES = [1, 5]
CSI_MODES = {"ReadWriteOnce": "SINGLE_NODE_MULTI_WRITER", "ReadWriteOncePod": "SINGLE_NODE_SINGLE_WRITER",
             "ReadOnlyMany": "MULTI_NODE_READER_ONLY", "ReadWriteMany": "MULTI_NODE_MULTI_WRITER"}
# After these, the caller cannot know what has happened. Kubernetes takes any other code to mean that nothing is mounted.
UNCERTAIN_CODES = [StatusCode.DEADLINE_EXCEEDED, StatusCode.UNAVAILABLE, StatusCode.ABORTED, StatusCode.RESOURCE_EXHAUSTED]


@dataclass(eq=False)
class Call:
    method: str
    disk: Disk
    path: str
    context: grpc.ServicerContext
    is_abandoned: bool = False  # Its kubelet has been killed.


class Driver:
    """One run of a driver on a node. The mounts outlive it."""

    def __init__(self, name: str, node: str, root: Path) -> None:
        self.name, self.node = name, node
        self.calls: list[Call] = []
        self.is_killed = False
        self.endpoint = root / "plugins" / name / "csi.sock"
        self.servers = [rpc.serve(self.endpoint, self, csi), rpc.serve(root / "plugins_registry" / f"{name}-reg.sock", self, registration)]

    def kill(self) -> None:
        with model.lock:
            self.is_killed = True
        for server in self.servers:
            server.stop(0).wait()

    def abandon_calls(self) -> None:
        with model.lock:
            for call in self.calls:
                call.is_abandoned = True

    def GetInfo(self, *_):
        return registration.PluginInfo(type="CSIPlugin", name=self.name, endpoint=str(self.endpoint), supported_versions=["1.0.0"])

    def NotifyRegistrationStatus(self, *_) -> None:
        pass

    def NodeGetInfo(self, *_):
        return csi.NodeGetInfoResponse(node_id=self.node)

    def NodeGetCapabilities(self, *_):
        return csi.NodeGetCapabilitiesResponse(capabilities=[{"rpc": {"type": number}} for number in CAPABILITIES])

    def refuse(self, rule: str, call: Call, reason: str) -> None:
        history.violation(rule, f"{self.node} called {call.method} for {call.disk} {reason}")
        raise rpc.Refusal(StatusCode.FAILED_PRECONDITION, reason)

    def admit(self, call: Call) -> None:
        if not call.context.is_active():
            raise rpc.Refusal(StatusCode.CANCELLED, "the caller is gone")
        for other in self.calls:
            # Kubernetes unpublishes a volume from several pods at once, which the specification permits.
            if other.disk is not call.disk or (other.method == call.method == "NodeUnpublishVolume" and other.path != call.path):
                continue
            if not other.is_abandoned and other.context.is_active():
                history.violation("order", f"{self.node} called {call.method} for {call.disk} during its {other.method}")
            raise rpc.Refusal(StatusCode.ABORTED, "another operation is pending")
        self.calls.append(call)

    def carry_out(self, call: Call, effect: Callable[[Call], Mount | None]) -> None:
        time.sleep(model.call_delay())
        with model.lock:
            if self.is_killed:
                raise rpc.Refusal(StatusCode.UNAVAILABLE, "the driver was killed")
            if model.happens(model.weather.failure_before):
                codes = UNCERTAIN_CODES if call.disk.is_mounted_on(self.node) else [*UNCERTAIN_CODES, StatusCode.INTERNAL]
                raise rpc.Refusal(model.chance.choice(codes), "injected before the effect")
            mount = effect(call)
        time.sleep(model.call_delay())
        with model.lock:
            if self.is_killed or model.happens(model.weather.failure_after):
                raise rpc.Refusal(model.chance.choice(UNCERTAIN_CODES), "injected after the effect")
            if mount:
                mount.is_confirmed = True

    def run(self, method: str, handle: str, path: str, context: grpc.ServicerContext, effect: Callable[[Call], Mount | None]) -> None:
        if (self.name, handle) not in model.disks:
            history.violation("data", f"{self.node} called {method} of {self.name} for the unknown handle {handle!r}")
            raise rpc.Refusal(StatusCode.NOT_FOUND, "no such disk")
        call = Call(method, model.disks[self.name, handle], path, context)
        title = f"{self.node}: {method} {call.disk}" + (f" for the pod {path.split('/pods/')[1].split('/')[0]}" if "/pods/" in path else "")
        history.note(f"{title} begins")
        history.counts["CSI calls"] += 1
        try:
            with model.lock:
                self.admit(call)
            self.carry_out(call, effect)
            history.note(f"{title} succeeds")
        except rpc.Refusal as refusal:
            history.counts["failed CSI calls"] += 1
            history.note(f"{title} fails: {refusal.args[0].name}, {refusal.args[1]}")
            raise
        finally:
            with model.lock, contextlib.suppress(ValueError):
                self.calls.remove(call)

    def check_mode(self, call: Call, request) -> None:
        told = csi.VolumeCapability.AccessMode.Mode.Name(request.volume_capability.access_mode.mode)
        if told != CSI_MODES[call.disk.modes[0]]:
            history.violation("access", f"a driver was told the access mode {told} for a volume with {' and '.join(call.disk.modes)}")

    def NodeStageVolume(self, request, context) -> None:
        def stage(call: Call) -> Mount:
            self.check_mode(call, request)
            if not call.disk.exists:
                raise rpc.Refusal(StatusCode.NOT_FOUND, "the disk was deleted")
            if self.name == model.ATTACHING and self.node not in call.disk.attached:
                self.refuse("order", call, "although it is not attached")
            if self.node not in call.disk.staged:
                mounts.bind(call.disk.directory, call.path)
                call.disk.staged[self.node] = Mount(call.path)
            if call.disk.staged[self.node].path != call.path:
                self.refuse("order", call, "with a second staging path")
            return call.disk.staged[self.node]
        self.run("NodeStageVolume", request.volume_id, request.staging_target_path, context, stage)

    def NodePublishVolume(self, request, context) -> None:
        def publish(call: Call) -> Mount:
            self.check_mode(call, request)
            staged, published = call.disk.staged.get(self.node), call.disk.published[self.node]
            if not staged or not staged.is_confirmed or staged.path != request.staging_target_path:
                self.refuse("order", call, "without a successful NodeStageVolume")
            if call.path not in published:
                mounts.bind(staged.path, call.path, request.readonly)
                published[call.path] = Mount(call.path, is_readonly=request.readonly)
            return published[call.path]
        self.run("NodePublishVolume", request.volume_id, request.target_path, context, publish)

    def unmount(self, call: Call) -> None:
        if call.path not in mounts.below(model.WORK):
            history.violation("order", f"{self.node} has itself removed a mount of {call.disk}, before {call.method}")
            return
        mounts.unmount(call.path)

    def NodeUnpublishVolume(self, request, context) -> None:
        def unpublish(call: Call) -> None:
            if call.disk.published[self.node].pop(call.path, None):
                self.unmount(call)
            with contextlib.suppress(OSError):
                os.rmdir(call.path)
        self.run("NodeUnpublishVolume", request.volume_id, request.target_path, context, unpublish)

    def NodeUnstageVolume(self, request, context) -> None:
        def unstage(call: Call) -> None:
            if call.disk.published[self.node]:
                self.refuse("order", call, "while it is published")
            if self.node in call.disk.staged and call.disk.staged[self.node].path == call.path:
                del call.disk.staged[self.node]
                self.unmount(call)
        self.run("NodeUnstageVolume", request.volume_id, request.staging_target_path, context, unstage)
