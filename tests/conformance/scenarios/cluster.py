"""A control plane on loopback, of Skiff's programs or of Kubernetes'. A world adds its nodes in a subclass."""
import functools
import itertools
import os
import re
import shutil
import subprocess
import tempfile
import threading
from pathlib import Path

import waiting
from api import BROKEN, Api, at

ROOT = Path(__file__).resolve().parents[3]
OUTPUT = ROOT / "build/conformance/scenarios"
MEMORY = "/dev/shm"  # `run` mounts a new one, which goes with its mount namespace
SESSION_ID = re.compile(r"s\d{5}x")
UNWATCHED = {"IPAddress", "FlowSchema", "PriorityLevelConfiguration", "APIService", "ValidatingAdmissionPolicy",
             "ValidatingAdmissionPolicyBinding", "ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"}
numbers = itertools.count()
once = threading.Lock()


@functools.cache
def certificates():
    directory = tempfile.mkdtemp(dir=MEMORY)
    subprocess.run(["bash", "-c", '. tests/tools/control-plane.sh && control_plane_pki "$0"', directory], cwd=ROOT, check=True)
    return directory


def wait_for(what, condition):
    return waiting.wait_for(what, condition, pause=0.1, retry_on=BROKEN)


class ControlPlane:
    capacity = 60  # scenarios that share a cluster
    at_once = {"skiff": 8, "kubernetes": 3}  # clusters
    quiet = 1.5  # seconds without a change after which a scenario has settled; controllers batch changes for one second
    patience = 6  # seconds without a change after which an expected result is given up
    limit = 60  # seconds after which a scenario that keeps changing is unsettled
    poll = 0.1  # seconds between two views
    components = ("store", "apiserver", "controller-manager", "scheduler")
    players = ()  # subclasses of session.Player
    host = "127.0.0.1"  # where the apiserver listens

    def __init__(self, side, settings):
        """settings: the member `cluster` of its scenarios."""
        self.side, self.settings, self.number = side, settings, next(numbers)
        self.is_skiff, self.processes, self.sessions, self.changed = side == "skiff", {}, {}, 0
        self.port = 10000 + self.number % 1000 * 20  # the first of 20; this class uses three
        self.directory = Path(tempfile.mkdtemp(prefix="scenarios-"))
        self.store_directory = Path(tempfile.mkdtemp(dir=MEMORY))
        self.logs = OUTPUT / "logs" / self.__module__ / f"{self.number}-{side}"
        self.logs.mkdir(parents=True, exist_ok=True)
        with once:
            self.pki = certificates()
        self.api = Api(f"{self.host}:{self.port}", self.pki)
        self.kubeconfig = self.directory / "kubeconfig"
        text = Path(self.pki, "admin.kubeconfig").read_text()
        self.kubeconfig.write_text(re.sub(r'server: "[^"]*"', f'server: "https://{self.api.address}"', text))
        # Skiff's controllers have only their default roles, so a call that they lack the right for shows as a difference.
        self.manager_kubeconfig = self.directory / "manager.kubeconfig"
        user = "user: {as: 'system:kube-controller-manager', " if self.is_skiff else "user: {"
        self.manager_kubeconfig.write_text(self.kubeconfig.read_text().replace("user: {", user))

    def program(self, component):
        if self.is_skiff:
            return str(ROOT / os.environ.get("BIN", "build/bin") / {"store": "etcd-lite"}.get(component, component))
        name = component if component.startswith("kube") else "kube-" + component
        return "etcd" if component == "store" else str(ROOT / "build/conformance/kubernetes/bin" / name)

    def flags(self, component):
        pki, store, peer = self.pki, f"https://127.0.0.1:{self.port + 1}", f"https://127.0.0.1:{self.port + 2}"
        if component == "store":
            files = {"cert-file": "server.crt", "key-file": "server.key", "trusted-ca-file": "ca.crt"}
            return ["--name=m", f"--data-dir={self.store_directory}/m", f"--listen-client-urls={store}", f"--advertise-client-urls={store}",
                    f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=m={peer}",
                    "--client-cert-auth", *(f"--{to}{flag}={pki}/{file}" for to in ("", "peer-") for flag, file in files.items())]
        if component == "apiserver":
            return [f"--etcd-servers={store}", f"--etcd-cafile={pki}/ca.crt", f"--etcd-certfile={pki}/server.crt",
                    f"--etcd-keyfile={pki}/server.key", f"--bind-address={self.host}", "--advertise-address=192.0.2.1",
                    f"--secure-port={self.port}", f"--tls-cert-file={pki}/server.crt", f"--tls-private-key-file={pki}/server.key",
                    f"--client-ca-file={pki}/ca.crt", "--service-cluster-ip-range=10.96.0.0/16,fd00:96::/112", "--allow-privileged",
                    f"--service-account-key-file={pki}/sa.pub", f"--service-account-signing-key-file={pki}/sa.key",
                    "--service-account-issuer=https://kubernetes.default.svc", "--disable-admission-plugins=ServiceAccount",
                    f"--proxy-client-cert-file={pki}/server.crt", f"--proxy-client-key-file={pki}/server.key",
                    "--enable-priority-and-fairness=false", "--endpoint-reconciler-type=none", "--emulated-version=1.34"]
        kubeconfig = self.kubeconfig if component == "scheduler" else self.manager_kubeconfig
        client = [f"--kubeconfig={kubeconfig}", "--leader-elect=false", "--secure-port=0", "--emulated-version=1.34",
                  "--kube-api-qps=2000", "--kube-api-burst=2000"]
        if component == "scheduler":
            return client
        return client + [f"--root-ca-file={pki}/ca.crt", f"--service-account-private-key-file={pki}/sa.key", "--allocate-node-cidrs=false",
                         f"--flex-volume-plugin-dir={self.directory}/flex", "--node-monitor-grace-period=1h", "--node-monitor-period=500ms",
                         "--node-eviction-rate=1000", "--pvclaimbinder-sync-period=1s", "--horizontal-pod-autoscaler-sync-period=1s"]

    def command(self, component):
        """A flag of the scenario replaces one with the same name."""
        flags = {flag.partition("=")[0]: flag for flag in self.flags(component) + at(self.settings, "flags", {}).get(component, [])}
        return [self.program(component), *flags.values()]

    def launch(self, component):
        with open(self.logs / f"{component}.log", "a", encoding="utf-8") as log:
            self.processes[component] = subprocess.Popen(self.command(component), stdout=log, stderr=log, env={**os.environ, "GOGC": "400"})

    def kill(self, component):
        process = self.processes.pop(component)
        process.kill()
        process.wait()

    def check_processes(self):
        for component, process in list(self.processes.items()):
            if process.poll() is not None and self.processes.get(component) is process:
                raise RuntimeError(f"{component} has exited:\n" + (self.logs / f"{component}.log").read_text(errors="replace")[-1500:])

    def wait_until_working(self, component):
        """Gives a controller or the scheduler something to do, because they have no readiness that says so."""
        probe = {"metadata": {"name": f"probe-{next(numbers)}"}}
        if component == "apiserver":
            wait_for(component, lambda: self.check_processes() or self.api.call("GET", "/readyz")[0] == 200)
        elif component == "controller-manager":
            probe["metadata"]["ownerReferences"] = [{"apiVersion": "v1", "kind": "ConfigMap", "name": "none", "uid": "1"}]
            path = self.api.path_of(self.api.must("POST", self.api.path("ConfigMap", "default"), probe))
            wait_for(component, lambda: self.check_processes() or self.api.call("GET", path)[0] == 404)
        elif component == "scheduler":
            probe["spec"] = {"containers": [{"name": "c", "image": "none"}], "nodeSelector": {"scenario": "none"}}
            path = self.api.path("Pod", "default", probe["metadata"]["name"])
            wait_for("a pod", lambda: self.check_processes() or self.api.call("POST", self.api.path("Pod", "default"), probe)[0] == 201)
            wait_for(component, lambda: self.check_processes() or at(self.api.must("GET", path), "status.conditions"))
            self.api.must("DELETE", path)

    def start(self):
        for component in self.components[:2]:
            self.launch(component)
        self.wait_until_working("apiserver")
        self.api.discover()
        self.populate()
        for kind in self.api.resources.keys() - UNWATCHED:
            threading.Thread(target=self.api.follow, args=(kind, self.dispatch), daemon=True).start()
        for component in self.components[2:]:
            self.launch(component)
        for component in self.components[2:]:
            self.wait_until_working(component)

    def populate(self):
        """Creates what must exist before the other components start."""
        for thing in self.settings.get("objects", []):
            self.api.must("POST", self.api.path(thing["kind"], at(thing, "metadata.namespace")), thing)
            if thing["kind"] == "CustomResourceDefinition":
                wait_for("a custom resource", lambda: self.api.discover() or thing["spec"]["names"]["kind"] in self.api.resources)

    def dispatch(self, thing, is_deleted):
        """An object belongs to the scenario whose ID is in its namespace or name, or else anywhere in it."""
        found = SESSION_ID.search(f"{at(thing, 'metadata.namespace')} {thing['metadata']['name']}") or SESSION_ID.search(str(thing))
        if found and (session := self.sessions.get(found[0])):
            session.inbox.append((thing, is_deleted))

    def stop(self):
        self.api.closed = True
        for component in reversed(list(self.processes)):
            self.kill(component)
        shutil.rmtree(self.store_directory)
        subprocess.run(["rm", "-rf", "--one-file-system", self.directory], check=False)
