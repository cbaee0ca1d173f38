"""The hosts of the world, each a network namespace.

    outside (.1) ---+--- router (.254), which discards everything
                    |    192.168.7.0/24, fd00:7::/64
         +----------+----------+
    node-1 (.11)          node-2 (.12)       second addresses: 192.168.8.N, fd00:8::N
    pod-1a, pod-1b        pod-2a, pod-2b     10.244.N.0/24, fd00:244:N::/64

The default route of `outside` is node-1, and that of the nodes is the router. Each node has one more link, to the apiserver.
"""
import contextlib
import ctypes
import os
import subprocess
from pathlib import Path

FAMILIES = ("IPv4", "IPv6")
NODES = ("node-1", "node-2")
PODS = {"pod-1a": "node-1", "pod-1b": "node-1", "pod-2a": "node-2", "pod-2b": "node-2"}
ADDRESSES = {"outside": ("192.168.7.1", "fd00:7::1"), "router": ("192.168.7.254", "fd00:7::254"), "localhost": ("127.0.0.1", "::1")}
for n in (1, 2):
    ADDRESSES.update({f"node-{n}": (f"192.168.7.1{n}", f"fd00:7::1{n}"), f"node-{n}-second": (f"192.168.8.{n}", f"fd00:8::{n}"),
                      f"node-{n}-gateway": (f"10.244.{n}.1", f"fd00:244:{n}::1"),
                      f"pod-{n}a": (f"10.244.{n}.11", f"fd00:244:{n}::11"), f"pod-{n}b": (f"10.244.{n}.12", f"fd00:244:{n}::12")})
HOSTS = ("router", "outside", *NODES, *PODS)
SERVER_PORTS = (8080, 8081)  # on each pod and each node, by TCP and UDP
NODE_PORTS, CLIENT_PORTS = range(11000, 45000), range(45000, 65000)
# No limit for ICMP errors, so that a refusal never looks like a time-out. No redirects, so that a path stays as it is.
SETTINGS = {"ipv4/icmp_ratemask": 0, "ipv6/icmp/ratemask": "", "ipv4/ip_local_port_range": "65000 65535",
            **{f"{family}/conf/{links}/{name}": 0 for links in ("all", "default") for family, name in (
                ("ipv4", "accept_redirects"), ("ipv4", "send_redirects"), ("ipv4", "rp_filter"),
                ("ipv6", "accept_redirects"), ("ipv6", "accept_dad"))}}
libc = ctypes.CDLL(None, use_errno=True)


def pod_ranges(node):
    return [f"10.244.{node[-1]}.0/24", f"fd00:244:{node[-1]}::/64"]


def enter(file):
    if libc.setns(file.fileno(), 0):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


class Network:
    def __init__(self, number):
        self.number = number
        self.api_address = f"198.18.{number % 256}.1"

    def namespace(self, host):
        return f"{self.number}-{host}"

    def path(self, host):
        return f"/run/netns/{self.namespace(host)}"

    @contextlib.contextmanager
    def inside(self, host):
        """Moves the calling thread. A socket stays in the namespace in which it was made."""
        with open("/proc/thread-self/ns/net", "rb") as home, open(self.path(host), "rb") as there:
            enter(there)
            try:
                yield
            finally:
                enter(home)

    def configure(self, host, settings):
        with self.inside(host):
            for name, value in settings.items():
                Path("/proc/sys/net", name).write_text(f"{value}\n")

    def ip(self, host, commands):
        namespace = ["-n", self.namespace(host)] if host else []
        subprocess.run(["ip", *namespace, "-batch", "-"], input="\n".join(commands), text=True, check=True)

    def node_commands(self, node):
        other = NODES[1 - NODES.index(node)]
        commands = ["link set api up", f"addr add 198.18.{self.number % 256}.1{node[-1]} peer {self.api_address} dev api"]
        commands += [f"addr add {address} dev lo" for address in ADDRESSES[node + "-second"]]
        commands += [f"route add {pods} via {address}" for pods, address in zip(pod_ranges(other), ADDRESSES[other])]
        for pod in (pod for pod in PODS if PODS[pod] == node):
            commands += [f"link add {pod} up type veth peer name eth0 netns {self.namespace(pod)}"]
            commands += [f"addr add {address} dev {pod}" for address in ADDRESSES[node + "-gateway"]]
            commands += [f"route add {address} dev {pod}" for address in ADDRESSES[pod]]
        return commands

    def create(self):
        self.ip(None, [f"netns add {self.namespace(host)}" for host in HOSTS])
        for host in HOSTS:
            self.configure(host, {**SETTINGS, "ipv4/ip_forward": int(host in NODES), "ipv6/conf/all/forwarding": int(host in NODES)})
        for node in NODES:
            link = f"api{self.namespace(node)}"
            self.ip(None, [f"link add {link} up type veth peer name api netns {self.namespace(node)}",
                           f"addr add {self.api_address} peer 198.18.{self.number % 256}.1{node[-1]} dev {link}"])
        for host in HOSTS:
            prefixes = ("", "") if host in PODS else ("/24", "/64")
            commands = ["link set lo up", "link set eth0 up"]
            commands += [f"addr add {address}{prefix} dev eth0" for address, prefix in zip(ADDRESSES[host], prefixes)]
            if host == "router":
                commands = ["link add eth0 type bridge mcast_snooping 0", *commands, "route add blackhole ::/0"]
                commands += [f"link add {each} master eth0 up type veth peer name eth0 netns {self.namespace(each)}"
                             for each in ("outside", *NODES)]
            else:
                gateway = PODS[host] + "-gateway" if host in PODS else "router" if host in NODES else "node-1"
                commands += [f"route add default via {address} dev eth0 onlink" for address in ADDRESSES[gateway]]
            self.ip(host, commands + (self.node_commands(host) if host in NODES else []))

    def remove(self):
        self.ip(None, [f"netns delete {self.namespace(host)}" for host in HOSTS if os.path.exists(self.path(host))])
