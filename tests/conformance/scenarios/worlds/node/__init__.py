"""The world of the kubelet: one node named `node` with containerd and runc, which the scenarios of a cluster share.

A file in this directory may define a PLAYER. In a scenario, `cluster: {kubelet: {...}}` sets fields of the KubeletConfiguration.
"""
import importlib
import json
import os
import pkgutil
import signal
import subprocess
from pathlib import Path

from api import at
from cluster import ControlPlane, numbers, wait_for
from user import User

from .registry import PRELOADED, Registry
from .runtime import Runtime

MODULES = [importlib.import_module(f"{__name__}.{module.name}") for module in pkgutil.iter_modules(__path__)]
CONTAINERD = """version = 2
root = "/run/containerd-root"
grpc.address = "{directory}/containerd.sock"
[plugins."io.containerd.internal.v1.opt"]
path = "/run/containerd-opt"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_apparmor = true
restrict_oom_score_adj = true
registry.config_path = "{directory}/registries"
cni = {{bin_dir = "/usr/lib/cni", conf_dir = "{directory}/cni"}}
"""


def child_of(process):
    return int(subprocess.run(["pgrep", "-P", str(process.pid)], capture_output=True, check=False).stdout or 0)


class Cluster(ControlPlane):
    capacity = 25
    at_once = {"skiff": 3, "kubernetes": 2}
    quiet = 3  # Kubernetes' kubelet lists the containers every second, and then syncs the pod
    patience = 12  # it retries a failed sync after 10 s
    poll = 0.3
    components = (*ControlPlane.components, "kubelet")
    players = (User, *(module.PLAYER for module in MODULES if hasattr(module, "PLAYER")))

    def __init__(self, side, settings):
        super().__init__(side, settings)
        self.subnet, self.bridge, self.cgroup = f"10.200.{self.number % 250}", f"node{self.number}", f"/node{self.number}"
        self.node_ip, self.kubelet_port = f"{self.subnet}.1", self.port + 3
        self.kubelet_directory = self.directory / "var/lib/kubelet"  # without the mounts below it; see on_node()
        self.registry = self.runtime = self.machine = self.init = None

    def on_node(self, *command):
        """A command line that runs in the node's namespaces."""
        return ["nsenter", f"--target={self.init}", "--mount", "--pid", "--uts", "--ipc", *command]

    def configuration(self):
        return {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
                "containerRuntimeEndpoint": f"unix://{self.directory}/cri.sock", "cgroupDriver": "cgroupfs", "cgroupRoot": self.cgroup,
                "address": self.node_ip, "port": self.kubelet_port, "healthzPort": 0, "failSwapOn": False, "makeIPTablesUtilChains": False,
                "authentication": {"x509": {"clientCAFile": f"{self.pki}/ca.crt"}}, "hairpinMode": "none",
                "clusterDNS": ["10.96.0.10"], "clusterDomain": "cluster.local", "resolvConf": f"{self.directory}/resolv.conf",
                "staticPodPath": f"{self.directory}/manifests", "volumePluginDir": f"{self.directory}/flex", "maxPods": 240,
                "evictionHard": {"nodefs.available": "1Mi"}, "imageGCHighThresholdPercent": 100, "nodeStatusMaxImages": 0,
                "syncFrequency": "1s", "containerLogMonitorInterval": "3s", "serializeImagePulls": False, "registryPullQPS": 0,
                "eventRecordQPS": 1000, "eventBurst": 1000, "kubeAPIQPS": 1000, "kubeAPIBurst": 1000,
                **self.settings.get("kubelet", {}),
                "featureGates": {"KubeletInUserNamespace": True, **at(self.settings, "kubelet.featureGates", {})}}

    def flags(self, component):
        if component == "kubelet":
            own = ["--emulated-version=1.34", "--cni-conf-dir=", "--wait-for-network-policy=false"] if self.is_skiff else []
            return [f"--config={self.directory}/kubelet.json", f"--kubeconfig={self.kubeconfig}", f"--node-ip={self.node_ip}",
                    "--v=2", *own]
        client = [f"--kubelet-client-certificate={self.pki}/admin.crt", f"--kubelet-client-key={self.pki}/admin.key",
                  "--kubelet-preferred-address-types=InternalIP"]
        return super().flags(component) + (client if component == "apiserver" else [])

    def command(self, component):
        return self.on_node(*super().command(component)) if component == "kubelet" else super().command(component)

    def kill(self, component):
        if component == "kubelet" and (child := child_of(self.processes[component])):
            process = self.processes.pop(component)
            os.kill(child, signal.SIGKILL)
            process.wait()
        else:
            super().kill(component)

    def write_files(self):
        network = {"type": "bridge", "bridge": self.bridge, "ipam": {"type": "host-local", "subnet": f"{self.subnet}.0/24"}}
        mirror = f'server = "http://127.0.0.1:{self.registry.server_port}"\n[host]\n'
        files = {"containerd.toml": CONTAINERD.format(directory=self.directory), "kubelet.json": json.dumps(self.configuration()),
                 "cni/pods.conflist": json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [network]}),
                 **{f"registries/{host}/hosts.toml": mirror for host in ("localhost", "docker.io", "_default")},
                 "resolv.conf": "nameserver 192.0.2.53\nsearch node.test\noptions timeout:1\n", "hosts": "127.0.0.1 localhost node\n"}
        for name in ("manifests", "var/lib/kubelet", "var/log"):
            (self.directory / name).mkdir(parents=True)
        for name, text in files.items():
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_text(text)

    def start(self):
        self.registry = Registry(self.port + 4)
        self.write_files()
        with open(self.logs / "containerd.log", "a", encoding="utf-8") as log:
            command = [Path(__file__).with_name("machine"), self.directory, self.bridge, self.node_ip]
            self.machine = subprocess.Popen(command, stdout=log, stderr=log)
        wait_for("containerd", lambda: self.machine.poll() is not None or (self.directory / "containerd.sock").exists())
        if self.machine.poll() is not None:
            raise RuntimeError("the node has not started:\n" + (self.logs / "containerd.log").read_text()[-1500:])
        self.init, self.runtime = child_of(self.machine), Runtime(self.directory)
        for image in PRELOADED:
            self.runtime.call("ImageService/PullImage", image={"image": image})
        super().start()

    def wait_until_working(self, component):
        """A kubelet works when it refuses a pod that is meant for another OS."""
        if component != "kubelet":
            return super().wait_until_working(component)
        spec = {"containers": [{"name": "c", "image": "none"}], "nodeName": "node", "os": {"name": "windows"}}

        def is_ready():
            node = self.api.call("GET", "/api/v1/nodes/node")[1]
            return any(each["reason"] == "KubeletReady" for each in at(node, "status.conditions", [])) and not at(node, "spec.taints")
        wait_for("the node", lambda: self.check_processes() or is_ready())
        pod = self.api.must("POST", self.api.path("Pod", "default"), {"metadata": {"name": f"probe-{next(numbers)}"}, "spec": spec})
        wait_for(component, lambda: self.check_processes() or at(self.api.must("GET", self.api.path_of(pod)), "status.phase") == "Failed")
        self.api.must("DELETE", self.api.path_of(pod))

    def dispatch(self, thing, is_deleted):
        if thing["kind"] not in ("Node", "CSINode"):  # they belong to no single scenario
            super().dispatch(thing, is_deleted)

    def stop(self):
        if "kubelet" in self.processes:
            self.kill("kubelet")
        if self.machine:
            if init := child_of(self.machine):
                os.kill(init, signal.SIGKILL)  # and with it every process of the node
            self.machine.wait()
            subprocess.run(["ip", "link", "delete", self.bridge], check=False)
        for server in filter(None, (self.runtime, self.registry)):
            server.stop()
        super().stop()
