"""The faults. Each is a context manager: entering it injects the fault, and leaving it ends the fault.

A fault takes all its random choices before it looks at the cluster, so a seed always gives the same faults."""
import contextlib
import random
import time
from typing import Callable, ContextManager, Iterator

import hosts
import report
from held import held
from hosts import CONTROL_PLANES, HOSTS, WORKERS, Host

CONTROL_PLANE_PROGRAMS = ["etcd-lite", "apiserver", "controller-manager", "scheduler"]
WORKER_PROGRAMS = ["kubelet", "containerd", "kube-proxy", "containerd-shim"]


def names(chosen: list[Host]) -> str:
    return " ".join(host.name for host in chosen)


def some_hosts(rng: random.Random) -> list[Host]:
    groups = [[host] for host in HOSTS + WORKERS] + [rng.sample(HOSTS, 2), rng.sample(CONTROL_PLANES, 2), CONTROL_PLANES, HOSTS]
    return rng.choice(groups)


def as_target(chosen: list[Host]) -> str:
    return ",".join(host.name for host in chosen)


def signal_program(rng: random.Random, fault: str) -> ContextManager[None]:
    group, programs = rng.choice([(CONTROL_PLANES, CONTROL_PLANE_PROGRAMS), (WORKERS, WORKER_PROGRAMS)])
    program, chosen, nth = rng.choice(programs), rng.sample(group, rng.randint(1, len(group))), rng.randrange(1000)
    return held(fault, f"{program}@{as_target(chosen)}", {"replica": nth})


def kill(rng: random.Random) -> ContextManager[None]:
    return signal_program(rng, "kill")


def pause(rng: random.Random) -> ContextManager[None]:
    return signal_program(rng, "pause")


@contextlib.contextmanager
def power(rng: random.Random) -> Iterator[None]:
    chosen = some_hosts(rng)
    report.say(f"cut the power of {names(chosen)}")
    with without_power(chosen):
        yield


@contextlib.contextmanager
def without_power(chosen: list[Host]) -> Iterator[None]:
    hosts.cut_power(chosen)
    yield
    for host in chosen:
        host.power_on()


def partition(rng: random.Random) -> ContextManager[None]:
    """The test's own clients still reach all hosts, also those in a minority."""
    one, other, *rest = rng.sample(HOSTS, len(HOSTS))
    chosen, fields = rng.choice([
        ([one], {}),
        ([one], {"from": as_target([other, *rest]), "one-way": True}),
        ([one], {"from": other.name}),
        ([one, other], {"from": as_target(rest)}),
        ([one], {"one-way": True, "loss": 30}),
    ])
    return held("partition", as_target(chosen), fields)


@contextlib.contextmanager
def stall(rng: random.Random) -> Iterator[None]:
    chosen = some_hosts(rng)
    report.say(f"stall the disks of {names(chosen)}")
    with stalled(chosen):
        yield


@contextlib.contextmanager
def stalled(chosen: list[Host]) -> Iterator[None]:
    try:
        for host in chosen:
            host.disk.freeze()
        yield
    finally:
        for host in chosen:
            host.disk.thaw()


@contextlib.contextmanager
def clock(rng: random.Random) -> Iterator[None]:
    chosen, seconds = some_hosts(rng), rng.choice([-1, 1]) * rng.choice([20, 90, 600, 7200, 3 * 86400])
    report.say(f"move the clocks of {names(chosen)} by {seconds:+} s")
    for host in chosen:
        host.set_clock(seconds)
    yield
    for host in chosen:
        host.set_clock(0)


# What firewall reloads and network managers do.
NETWORK_DAMAGE = [
    "nft flush ruleset",
    "ip route flush root 10.244.0.0/16; ip -6 route flush root fd00:10:244::/56",
    "ip address save dev eth0 >/run/addresses; ip link set eth0 down; sleep 0.5; ip link set eth0 up; ip address restore </run/addresses",
    "[ -e /run/ruleset ] || { echo flush ruleset; nft list ruleset | sed '/^table inet skiff-chaos/,/^}/d'; } >/run/ruleset; "
    "nft -f /run/ruleset",
    "ip link set cni0 down",
    "ip address flush dev cni0",
    "ip link delete cni0",
    "for port in $(list_ports); do ip link set $port down; done",
    "for port in $(list_ports); do ip link set $port nomaster; done",
    "ip link delete $(list_ports | head -n 1)",
    "sysctl -qw net.ipv4.ip_forward=0 net.bridge.bridge-nf-call-iptables=0",
]


@contextlib.contextmanager
def network(rng: random.Random) -> Iterator[None]:
    host, script = rng.choice(WORKERS), rng.choice(NETWORK_DAMAGE)
    report.say(f"run on {host.name}: {script}")
    with contextlib.suppress(RuntimeError):  # The host may be off, or its bridge not yet created.
        host.run("bash", "-c", "list_ports() { ip -brief link show master cni0 | cut -d@ -f1; }; " + script)
    yield


FAULTS: dict[str, Callable[[random.Random], ContextManager[None]]] = {
    fault.__name__: fault for fault in (kill, pause, power, partition, stall, clock, network)
}


class Schedule:
    """Rounds of one to three overlapping faults. Every kind is used once before any is used again."""

    def __init__(self, seed: int, kinds: list[str], is_dense: bool) -> None:
        self.rng = random.Random(seed)
        self.kinds, self.is_dense = kinds, is_dense
        self.deck: list[str] = []

    def next_kind(self) -> str:
        self.deck = self.deck or self.rng.sample(self.kinds, len(self.kinds))
        return self.deck.pop()

    def run_round(self) -> None:
        rng = self.rng
        # 20 s outlast a store election, 35 s a leader's Lease, and 70 s make a node NotReady and evict its pods.
        seconds = rng.choice([1, 2, 4] if self.is_dense else [1, 2, 4, 4, 8, 8, 12, 20, 35, 70])
        with contextlib.ExitStack() as active:
            for _ in range(rng.randint(1, 3)):
                kind = self.next_kind()
                active.enter_context(FAULTS[kind](rng))
                report.counts["faults"] += 1
                time.sleep(rng.uniform(0, 1))
            time.sleep(seconds)
        report.say(f"faults ended after {seconds} s")
        time.sleep(rng.uniform(0, 3 if self.is_dense else 15))
