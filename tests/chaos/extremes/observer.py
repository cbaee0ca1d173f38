"""Looks for restarts, busy loops and leftovers in the sandbox."""
import collections
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import threading
import time

from waiting import eventually

WINDOW = 1.5  # seconds
IDLE_SHARE, IDLE_WRITES = 0.12, 75  # of a core; in a window
SPARE = {"threads": 12, "descriptors": 30}  # pools and connections that are kept
MOST_MEGABYTES = 1000
SHORT_LIVED = ("cni", "containerd-shim", "skiff", "crictl")
ON_NODES = {
    "pod directories": "ls /var/lib/kubelet/pods",
    "log directories": "ls /var/log/pods",
    "mounts": "cat /proc/self/mounts",
    "links": "ip -o link",
}


def processes():
    """Skiff's own, as {name and process id: directory in /proc}."""
    programs, found = set(os.listdir("build/bin")), {}
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if (name := (process / "exe").readlink().name) in programs:
                found[name, process.name] = process
        except OSError:
            pass  # it has exited
    return found


def processor_seconds():
    found = {}
    for key, process in processes().items():
        try:
            found[key] = sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")
        except OSError:
            pass
    return found


def on_node(node, script):
    command = ["deploy/host", node, "bash", "-eo", "pipefail", "-c", script]
    return subprocess.run(command, capture_output=True, check=True, text=True).stdout


def nftables_lines(node):
    """Counts each chain, set and map by itself, so that chains which kube-proxy removes later cannot offset a leak elsewhere."""
    found = {}
    for table, content in re.findall(r"^(table .*?) {\n(.*?)^}", on_node(node, "nft list ruleset"), re.M | re.S):
        found[table] = 1
        for name, lines in re.findall(r"^\t(\S.*?) {\n(.*?)^\t}", content, re.M | re.S):
            # Rejected connections, also the bystander's, are remembered for six minutes in a set of a fixed size.
            if name != "set rejected":
                found[f"lines in {name} of {table}"] = 1 + lines.count("\n")
    return found


class Observer:
    def __init__(self, api):
        self.api = api
        self.servers = {key: process for key, process in processes().items() if key[0] not in SHORT_LIVED}
        self.at_first, self.too_large = collections.Counter(self.holdings()), []
        threading.Thread(target=self.guard_memory, daemon=True).start()

    def guard_memory(self):
        """A program that grows without bounds must not take the machine with it."""
        while True:
            for (name, pid), process in processes().items():
                with contextlib.suppress(OSError):
                    if int((process / "statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE") > MOST_MEGABYTES * 10**6:
                        self.too_large.append(f"{name}[{pid}] took more than {MOST_MEGABYTES} MB")
                        os.kill(int(pid), signal.SIGKILL)
            time.sleep(0.5)

    def restarted(self):
        return [f"{name}[{pid}]" for name, pid in self.servers.keys() - processes().keys()]

    def nodes_not_ready(self):
        return [f"{node['metadata']['name']}: {condition['message']}" for node in self.api.must("GET", "/api/v1/nodes")["items"]
                for condition in node["status"]["conditions"] if condition["type"] == "Ready" and condition["status"] != "True"]

    def revision(self):
        return int(self.api.must("GET", "/api/v1/namespaces?limit=1")["metadata"]["resourceVersion"])

    def activity(self):
        before, revision, began = processor_seconds(), self.revision(), time.monotonic()
        time.sleep(WINDOW)
        after, writes, seconds = processor_seconds(), self.revision() - revision, time.monotonic() - began
        shares = {key: (after[key] - before[key]) / seconds for key in after.keys() & before.keys()}
        busy = [f"{name}[{pid}] uses {share:.0%} of a core" for (name, pid), share in shares.items() if share > IDLE_SHARE]
        return busy + ([f"{writes} writes in {seconds:.1f} s"] if writes > IDLE_WRITES else [])

    def lasting_activity(self):
        return [] if eventually(lambda: not self.activity(), 40) else self.activity()

    def holdings(self):
        found = {}
        for (name, pid), process in self.servers.items():
            for unit, directory in (("threads", "task"), ("descriptors", "fd")):
                found[f"{name}[{pid}]", unit] = len(os.listdir(process / directory)) if process.exists() else 0
        for node in ("worker-1", "worker-2"):
            script = "".join(f"{command} | wc -l\n" for command in ON_NODES.values())
            counts = dict(zip(ON_NODES, map(int, on_node(node, script).split()))) | nftables_lines(node)
            found |= {(node, unit): count for unit, count in counts.items()}
        for path in ("/apis/networking.k8s.io/v1/ipaddresses", "/api/v1/persistentvolumes", "/api/v1/pods"):
            found["the API", path.rpartition("/")[2]] = len(self.api.must("GET", path)["items"])
        found["the nodes", "shims"] = sum(name == "containerd-shim" for name, _ in processes())
        return found

    def surplus(self):
        return [f"{holder} has {count} {unit}, and had {self.at_first[holder, unit]}" for (holder, unit), count in self.holdings().items()
                if count > self.at_first[holder, unit] + SPARE.get(unit, 0)]

    def lasting_surplus(self):
        return [] if eventually(lambda: not self.surplus(), 40, pause=1) else self.surplus()
