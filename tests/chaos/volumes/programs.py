"""The programs under test: a control plane and the nodes' kubelets, all on loopback."""
import json
import os
import subprocess
import uuid
from pathlib import Path

import api
import history
import model
import mounts
from driver import Driver
from model import WORK
from proxy import Proxy
from runtime import Runtime

BIN = Path(os.environ.get("BIN") or f"{os.environ.get('BUILD', 'build')}/bin").absolute()
USES_PEER = bool(os.environ.get("PEER"))
PEER_MANAGER = [Path("build/conformance/kubernetes/bin/kube-controller-manager"), f"--flex-volume-plugin-dir={WORK}/flex"]
USERS = {"admin": "admin,,system:masters", "controller-manager": "system:kube-controller-manager,"} | {
    node: f"system:node:{node},,system:nodes" for node in model.NODES}
# Each kubelet has its own /var/lib, where local-path volumes are, and its own boot ID.
AS_NODE = 'mount --bind "$0/lib" /var/lib && mount --bind "$0/log" /var/log && mount --bind "$0/boot-id" /proc/sys/kernel/random/boot_id && exec "$@"'


class Program:
    def __init__(self, name: str, logs: Path, command: list[str | Path], is_client: bool = False) -> None:
        """A client of the API gets a proxy and a kubeconfig."""
        self.name, self.log, self.command = name, logs / f"{name}.log", command
        self.process: subprocess.Popen | None = None
        self.proxy = Proxy(name) if is_client else None
        if self.proxy:
            kubeconfig = WORK / f"{name}.kubeconfig"
            kubeconfig.write_text(json.dumps({
                "apiVersion": "v1", "kind": "Config", "current-context": "test", "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
                "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{self.proxy.server_port}", "certificate-authority": str(api.CERTIFICATE)}}],
                "users": [{"name": "test", "user": {"token": name}}]}))
            self.command.append(f"--kubeconfig={kubeconfig}")

    def start(self) -> None:
        if self.process:
            return
        if self.proxy:  # No program can defend itself against a write of its predecessor that arrives arbitrarily late.
            api.wait_for(f"the last writes of {self.name}", lambda: not self.proxy.writes)
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self) -> None:
        self.supervise()
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def supervise(self) -> None:
        """A program may exit if it cannot reach the API when it starts."""
        if self.process and (status := self.process.poll()) is not None:
            history.note(f"{self.name} has exited with status {status}")
            if status < 0:
                history.violation("test", f"{self.name} has crashed with signal {-status}; see {self.log}")
            self.process = None
            self.start()


class Node:
    def __init__(self, name: str, logs: Path) -> None:
        self.name, self.directory = name, WORK / name
        self.root = self.directory / "kubelet"
        for part in ("lib", "log"):
            (self.directory / part).mkdir(parents=True)
        (self.directory / "boot-id").write_text(f"{uuid.uuid4()}\n")
        self.runtime = Runtime(name, self.directory / "cri.sock")
        self.drivers: dict[str, Driver] = {}
        self.kubelet = Program(name, logs, [
            "unshare", "--mount", "--propagation=unchanged", "sh", "-c", AS_NODE, self.directory, BIN / "kubelet", f"--hostname-override={name}",
            f"--root-dir={self.root}", f"--container-runtime-endpoint=unix://{self.directory}/cri.sock", "--address=127.0.0.1", "--node-ip=127.0.0.1",
            f"--port={10250 + model.NODES.index(name)}", "--healthz-port=0", "--resolv-conf=/dev/null", "--eviction-hard=memory.available<1Mi",
            "--cni-conf-dir=", "--wait-for-network-policy=false", "--max-container-restart-period=1s", f"--cgroup-root=/{name}"], is_client=True)

    def start(self) -> None:
        """Starts whatever is not running."""
        self.kubelet.start()
        for name in model.CSI_DRIVERS:
            if name not in self.drivers:
                self.drivers[name] = Driver(name, self.name, self.root)

    def kill_kubelet(self) -> None:
        self.kubelet.kill()
        for driver in self.drivers.values():
            driver.abandon_calls()

    def kill_driver(self, name: str) -> None:
        if name in self.drivers:
            self.drivers.pop(name).kill()

    def power_off(self) -> None:
        """Containers and mounts are lost. Files and attachments stay."""
        self.kill_kubelet()
        for name in model.CSI_DRIVERS:
            self.kill_driver(name)
        with model.lock:
            for sandbox in self.runtime.sandboxes:
                self.runtime.stop_sandbox(sandbox)
            while points := mounts.below(self.root):
                mounts.unmount(points[-1])
            for disk in model.disks.values():
                disk.staged.pop(self.name, None)
                disk.published[self.name].clear()
        (self.directory / "boot-id").write_text(f"{uuid.uuid4()}\n")


class Cluster:
    def __init__(self, logs: Path) -> None:
        mounts.mount("test", WORK.parent, 0, "tmpfs")
        mounts.mount("", WORK.parent, mounts.MS_SHARED)  # The kubelets and the drivers see each other's mounts.
        WORK.mkdir()
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", "/CN=test",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", api.KEY, "-out", api.CERTIFICATE], check=True, capture_output=True)
        (WORK / "tokens").write_text("".join(f"{token},{user}\n" for token, user in USERS.items()))
        self.store = Program("etcd-lite", logs, [BIN / "etcd-lite", f"--data-dir={WORK}/store", "--listen-client-urls=http://127.0.0.1:2379",
                                                 "--advertise-client-urls=http://127.0.0.1:2379"])
        self.apiserver = Program("apiserver", logs, [
            BIN / "apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            f"--secure-port={api.PORT}", f"--tls-cert-file={api.CERTIFICATE}", f"--tls-private-key-file={api.KEY}", f"--token-auth-file={WORK}/tokens",
            f"--proxy-client-cert-file={api.CERTIFICATE}", f"--proxy-client-key-file={api.KEY}", "--service-cluster-ip-range=10.96.0.0/16",
            f"--service-account-key-file={api.KEY}", f"--service-account-signing-key-file={api.KEY}", "--service-account-issuer=https://kubernetes.default.svc",
            "--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction", "--disable-admission-plugins=ServiceAccount",
            *(["--emulated-version=1.34"] if USES_PEER else [])])
        # No node ever counts as lost, so nothing may be detached by force.
        self.manager = Program("controller-manager", logs, [
            *(PEER_MANAGER if USES_PEER else [BIN / "controller-manager"]), "--leader-elect=false", "--secure-port=0", "--use-service-account-credentials",
            "--node-monitor-grace-period=1h"], is_client=True)
        self.nodes = [Node(name, logs) for name in model.NODES]
        self.clients = [self.manager, *(node.kubelet for node in self.nodes)]

    def start_apiserver(self) -> None:
        self.apiserver.start()
        api.wait_for("the apiserver", lambda: self.apiserver.supervise() or api.request("GET", "/readyz"))

    def supervise(self) -> None:
        for program in (self.store, self.apiserver, *self.clients):
            program.supervise()
