"""The world of kube-proxy: two nodes, their pods and a client outside (network.py). There are no controllers, so a scenario writes
its EndpointSlices itself. `cluster: {config: {...}}` replaces fields of the KubeProxyConfiguration."""
import json
import re
import subprocess
import sys
import threading
from pathlib import Path

from cluster import ControlPlane
from user import User

from .barrier import Barrier
from .clients import Clients
from .network import ADDRESSES, NODE_PORTS, NODES, Network, pod_ranges
from .services import Services

KINDS = ("Service", "EndpointSlice", "ServiceCIDR", "Event")  # which scenarios can create and see
PROXIES = tuple(f"kube-proxy.{node}" for node in NODES)
CONFIG = {"apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration", "mode": "nftables",
          "clusterCIDR": "10.244.0.0/16,fd00:244::/32", "oomScoreAdj": 0,
          "conntrack": {"maxPerCore": 0, "tcpEstablishedTimeout": "0s", "tcpCloseWaitTimeout": "0s"}}


class Cluster(ControlPlane):
    capacity = 30
    at_once = {"skiff": 8, "kubernetes": 3}
    quiet = 0.1  # the barrier has waited already
    patience = 2.5
    poll = 0.3
    components = ("store", "apiserver", "kube-proxy")
    players = (User, Services, Clients)

    def __init__(self, side, settings):
        super().__init__(side, settings)
        self.network, self.prober, self.prober_lock, self.barrier = Network(self.number), None, threading.Lock(), None

    def flags(self, component):
        if component == "apiserver":
            return super().flags(component) + ["--bind-address=0.0.0.0", f"--service-node-port-range={NODE_PORTS[0]}-{NODE_PORTS[-1]}"]
        if component != "kube-proxy":
            return super().flags(component)
        return [f"--config={self.directory}/proxy.json", *(["--only=services", "--emulated-version=1.34"] if self.is_skiff else [])]

    def command(self, component):
        if component not in PROXIES:
            return super().command(component)
        node = component.partition(".")[2]
        return ["nsenter", f"--net={self.network.path(node)}", *super().command("kube-proxy"), f"--hostname-override={node}"]

    def launch(self, component):
        for each in PROXIES if component == "kube-proxy" else [component]:
            super().launch(each)

    def kill(self, component):
        for each in PROXIES if component == "kube-proxy" else [component]:
            super().kill(each)

    def wait_until_working(self, component):
        if component == "kube-proxy":
            self.barrier.wait()
        super().wait_until_working(component)

    def write_config(self):
        kubeconfig = self.directory / "proxy.kubeconfig"
        # The apiserver's certificate is only for loopback.
        cluster = f'{{server: "https://{self.network.api_address}:{self.port}", insecure-skip-tls-verify: true}}'
        kubeconfig.write_text(re.sub(r"{server: [^}]*}", cluster, self.kubeconfig.read_text()))
        config = {**CONFIG, "clientConnection": {"kubeconfig": str(kubeconfig)}, **self.settings.get("config", {})}
        if not self.is_skiff:
            for mode in ("iptables", "nftables"):
                config[mode] = {"minSyncPeriod": "200ms", **config.get(mode, {})}
        (self.directory / "proxy.json").write_text(json.dumps(config))

    def populate(self):
        self.network.create()
        self.prober = subprocess.Popen([sys.executable, "-B", Path(__file__).with_name("prober.py"), str(self.number)],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.write_config()
        for node in NODES:
            addresses = [{"type": "InternalIP", "address": address} for address in ADDRESSES[node] + ADDRESSES[node + "-second"]]
            metadata = {"name": node, "labels": {"topology.kubernetes.io/zone": f"zone-{node[-1]}"}}
            self.api.must("POST", "/api/v1/nodes",
                          {"metadata": metadata, "spec": {"podCIDRs": pod_ranges(node)}, "status": {"addresses": addresses}})
        self.barrier = Barrier(self)
        super().populate()
        self.api.resources = {kind: self.api.resources[kind] for kind in KINDS}

    def ask_prober(self, method, *arguments):
        with self.prober_lock:
            print(json.dumps([method, *arguments]), file=self.prober.stdin, flush=True)
            return json.loads(self.prober.stdout.readline())

    def stop(self):
        super().stop()
        if self.prober:
            self.prober.kill()
            self.prober.wait()
        self.network.remove()
