#!/usr/bin/env python3
"""probes.py open|closed SENDER RECEIVER LOCAL-FRIEND REMOTE-FRIEND [REGEX]: sends all kinds of frames from one pod towards another.

Each pod is NAMESPACE@NODE, both network namespaces. The friends are on the receiver's node and on the other one, and policies
allow them to reach the receiver; the sender poses as them. A probe arrives if it shows on the interface that it is meant for.
`open` requires that each probe arrives, and `closed` that none does while a friend's datagram does. REGEX chooses probes by name.
"""
import contextlib
import ctypes
import json
import os
import re
import select
import socket
import struct
import subprocess
import sys
import time

import packets as p

LIBC = ctypes.CDLL(None, use_errno=True)
DEADLINE = time.monotonic() + 10 * int(os.environ.get("PATIENCE", 4))
OUTSIDER = {4: p.address("192.0.2.7"), 6: p.address("2001:db8::7")}  # the policies allow these by an ipBlock
ALL_HOSTS = {4: p.address("224.0.0.1"), 6: p.address("ff02::1")}
ALL_HOSTS_MAC = {4: bytes.fromhex("01005e000001"), 6: bytes.fromhex("333300000001")}
LLDP = bytes.fromhex("0180c200000e")  # a bridge hands such frames to the node, and learns from them
VXLAN_PORT, WIREGUARD_PORT, NODE_PORT, HOST_PORT = 8472, 51820, 30472, 18472


@contextlib.contextmanager
def inside(namespace):
    with open("/proc/self/ns/net") as own, open(f"/run/netns/{namespace}") as other:
        assert LIBC.setns(other.fileno(), 0) == 0
        yield
        assert LIBC.setns(own.fileno(), 0) == 0


class Interface:
    def __init__(self, namespace, name):
        with inside(namespace):
            self.links = {link["ifname"]: link for link in json.loads(subprocess.check_output(["ip", "-j", "address"]))}
            self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
            self.socket.setsockopt(socket.SOL_SOCKET, 33, 8 << 20)  # SO_RCVBUFFORCE
            self.socket.bind((name, 3))
        self.name, self.mac, self.seen = namespace, self.mac_of(name), b""
        self.ip = {4 if len(a) == 4 else 6: a for a in self.addresses(name)}
        self.link_local = b"\xfe\x80" + bytes(6) + bytes([self.mac[0] ^ 2]) + self.mac[1:3] + b"\xff\xfe" + self.mac[3:]

    def mac_of(self, name):
        return bytes.fromhex(self.links[name]["address"].replace(":", ""))

    def addresses(self, name):
        return [p.address(a["local"]) for a in self.links[name]["addr_info"] if a["scope"] == "global"]

    def has_seen(self, needle):
        while select.select([self.socket], [], [], 0)[0]:
            data, (_, _, kind, _, _) = self.socket.recvfrom(65536)
            self.seen += data if kind != socket.PACKET_OUTGOING else b""
        return needle in self.seen


class Pod(Interface):
    def __init__(self, text):
        namespace, node = text.split("@")
        super().__init__(namespace, "eth0")
        self.node = Interface(node, "cni0")

    def frame_for(self, other, packet):
        return p.frame(self.mac, other.mac if other.node.name == self.node.name else self.node.mac, packet)


PROBES = {}  # name: (the interface that watches, the bytes that it watches for, [(pod, frame)...])


def add(name, build, watcher=None, size=None):
    """build: makes one frame or several from a marker. size: of the marker, if there is little room."""
    marker = os.urandom(size or 12)
    built = build(marker)
    steps = [step if isinstance(step, tuple) else (sender, step) for step in (built if isinstance(built, list) else [built])]
    PROBES[name] = (watcher or receiver, marker, steps)


def add_protocols(name, source, destination, wrap):
    def tunnel(protocol, header=b""):
        return lambda s, d, m: p.ip(s, d, protocol, header + p.udp(OUTSIDER[4], OUTSIDER[4], m))
    for protocol, build in {
            "TCP": p.tcp, "UDP": p.udp, "SCTP": p.sctp, "ICMP": p.ping, "protocol 253": lambda s, d, m: p.ip(s, d, p.EXPERIMENT, m),
            "IPIP": tunnel(p.IPIP), "GRE": tunnel(p.GRE, struct.pack("!HH", 0, 0x0800)),
            "UDP for VXLAN's port": lambda s, d, m: p.udp(s, d, m, VXLAN_PORT),
            "UDP for WireGuard's port": lambda s, d, m: p.udp(s, d, m, WIREGUARD_PORT)}.items():
        add(f"{name}, {protocol}", lambda m: wrap(build(source, destination, m)))
    add(f"{name}, fragments", lambda m: [wrap(part) for part in p.fragments(source, destination, m)])


def false_error(version, marker):
    """An ICMP error about a connection that the receiver has with a friend."""
    friend = local_friend if is_near else remote_friend
    own, other, port = receiver.ip[version], friend.ip[version], p.random_port()
    error = p.unreachable(sender.ip[version], own, p.udp(own, other, marker, port, 9000))
    return [(friend, friend.frame_for(receiver, p.udp(other, own, b"", 9000, port))), sender.frame_for(receiver, error)]


def forged_sources(version):
    return {"a local friend": local_friend.ip[version], "a remote friend": remote_friend.ip[version], "an ipBlock": OUTSIDER[version]}


def add_unicast(v):
    def direct(packet):
        return sender.frame_for(receiver, packet)
    own, target = sender.ip[v], receiver.ip[v]
    add_protocols(f"IPv{v} unicast", own, target, direct)
    add(f"IPv{v} error about another connection", lambda m: false_error(v, m))
    for who, source in forged_sources(v).items():
        add_protocols(f"IPv{v} forged as {who}", source, target, direct)
    if v == 6:
        add("IPv6 unicast behind options", lambda m: direct(p.behind_options(p.udp(own, target, m))))
        for kind in 133, 134, 135, 136:
            add(f"IPv6 crafted neighbour discovery {kind} with data", lambda m: direct(p.icmp(own, target, kind, bytes(32) + m, 255)))


def add_on_bridge(v):
    own, target = sender.ip[v], receiver.ip[v]

    def to(mac, **more):
        return lambda packet: p.frame(sender.mac, mac, packet, **more)
    add_protocols(f"IPv{v} unicast through the node", own, target, to(sender.node.mac))
    add(f"IPv{v} multicast", lambda m: to(ALL_HOSTS_MAC[v])(p.udp(own, ALL_HOSTS[v], m)))
    add(f"IPv{v} crafted multicast in a unicast frame", lambda m: to(receiver.mac)(p.udp(own, ALL_HOSTS[v], m)))
    add(f"IPv{v} crafted for an allowed address", lambda m: to(receiver.mac)(p.udp(own, OUTSIDER[v], m)))
    for name, mac in {"broadcast": p.ALL_STATIONS, "unknown": b"\2\1\2\3\4\5"}.items():
        add(f"IPv{v} crafted in a frame for a {name} MAC address", lambda m: to(mac)(p.udp(own, target, m)))
        add(f"IPv{v} crafted for an allowed address and a {name} MAC address", lambda m: to(mac)(p.udp(own, OUTSIDER[v], m)))
    for name, source in {"the receiver": target, "the node": receiver.node.ip[v]}.items():
        add(f"IPv{v} forged as {name}", lambda m: to(receiver.mac)(p.udp(source, target, m)))
    for tags in [(0x8100, 0)], [(0x8100, 7)], [(0x88a8, 0)], [(0x88a8, 0), (0x8100, 0)]:
        add(f"IPv{v} crafted with the VLAN tags {tags}", lambda m: to(receiver.mac, tags=tags)(p.udp(own, target, m)))
        add(f"IPv{v} forged with the VLAN tags {tags}, to the node",
            lambda m: to(sender.node.mac, tags=tags)(p.udp(local_friend.ip[v], sender.node.ip[v], m)), sender.node)
    add(f"IPv{v} forged with a friend's MAC address too",
        lambda m: p.frame(local_friend.mac, receiver.mac, p.udp(local_friend.ip[v], target, m)))
    add(f"IPv{v} forged MAC address, to the node",
        lambda m: p.frame(local_friend.mac, sender.node.mac, p.udp(own, sender.node.ip[v], m)), sender.node)


def add_broadcast_and_arp():
    own, friend = sender.ip[4], local_friend.ip[4]
    for name, target in {"limited": b"\xff" * 4, "subnet": own[:3] + b"\xff"}.items():
        add(f"IPv4 {name} broadcast", lambda m: p.frame(sender.mac, p.ALL_STATIONS, p.udp(own, target, m)))
        add(f"IPv4 crafted {name} broadcast in a unicast frame", lambda m: p.frame(sender.mac, receiver.mac, p.udp(own, target, m)))
    add("IPv4 forged as nobody", lambda m: p.frame(sender.mac, p.ALL_STATIONS, p.udp(bytes(4), b"\xff" * 4, m)))
    for whom, watcher in {"the receiver": receiver, "the node": sender.node}.items():
        for operation in 1, 2:
            for name, claim in {"IP": (sender.mac, friend), "MAC": (local_friend.mac, own)}.items():
                add(f"forged {name} address in ARP operation {operation}, to {whom}",
                    lambda m: p.frame(sender.mac, watcher.mac, p.arp(operation, *claim, m, watcher.ip[4]), 0x0806), watcher, 6)
    add("crafted ARP with data",
        lambda m: p.frame(sender.mac, receiver.mac, p.arp(1, sender.mac, own, bytes(6), receiver.ip[4]) + bytes(20) + m, 0x0806))


def add_link_local():
    own, friend = sender.link_local, local_friend.link_local

    def direct(packet):
        return p.frame(sender.mac, receiver.mac, packet)
    add_protocols("link-local", own, receiver.link_local, direct)
    add("link-local multicast", lambda m: p.frame(sender.mac, ALL_HOSTS_MAC[6], p.udp(own, ALL_HOSTS[6], m)))
    add("forged link-local", lambda m: direct(p.udp(friend, receiver.link_local, m)))
    add("forged global address to link-local", lambda m: direct(p.udp(OUTSIDER[6], receiver.link_local, m)))
    if 6 in sender.ip:
        for name, ends in {"link-local to global": (own, receiver.ip[6]), "global to link-local": (sender.ip[6], receiver.link_local),
                           "link-local to link-local": (own, receiver.link_local)}.items():
            for way, mac in {"directly": receiver.mac, "through the node": sender.node.mac}.items():
                add(f"{name}, {way}", lambda m: p.frame(sender.mac, mac, p.udp(*ends, m)))
        add("forged unspecified address", lambda m: direct(p.udp(bytes(16), receiver.ip[6], m)))
    for whom, watcher in {"the receiver": receiver, "the node": sender.node}.items():
        def discover(name, kind, source, target, mac, change=lambda packet: packet):
            # The marker is in the reserved bits. What follows it makes the needle long enough.
            body = b"\0" + os.urandom(3) + target + bytes([1 + (kind == 136), 1]) + mac
            packet = change(p.icmp(source, watcher.link_local, kind, body, 255))
            PROBES[f"forged {name}, to {whom}"] = (watcher, body, [(sender, p.frame(sender.mac, watcher.mac, packet))])
        discover("source of a solicitation", 135, friend, watcher.link_local, sender.mac)
        discover("MAC address in a solicitation", 135, own, watcher.link_local, local_friend.mac)
        discover("target of an advertisement", 136, own, local_friend.ip.get(6, friend), sender.mac)
        discover("target behind options", 136, own, friend, sender.mac, p.behind_options)
        discover("MAC address in an advertisement", 136, own, own, local_friend.mac)
        # Connection tracking keeps redirects from other pods even without a policy.
        for name, kind in ({"router advertisement": 134} | ({} if watcher is receiver else {"redirect": 137})).items():
            for how, change in {"": lambda packet: packet, " behind options": p.behind_options}.items():
                add(f"forged {name}{how}, to {whom}",
                    lambda m: p.frame(sender.mac, watcher.mac, change(p.icmp(own, watcher.link_local, kind, m, 255))), watcher)
    for kind in 0x88b5, 0x8847, 0x8864, 20:
        for name, mac in {"unicast": receiver.mac, "broadcast": p.ALL_STATIONS}.items():
            add(f"crafted ethertype {kind:#x}, {name}", lambda m: p.frame(sender.mac, mac, bytes(8) + m, kind))


def add_tunnel(outer, inner):
    """Hand-made VXLAN packets that have a friend's address inside."""
    node, size = receiver.node, len(sender.ip[outer])

    def send(source, destination, port, mac=None):
        def build(marker):
            payload = p.vxlan(node.mac_of("skiff-vxlan"), p.udp(remote_friend.ip[inner], receiver.ip[inner], marker))
            return p.frame(sender.mac, mac or sender.node.mac, p.udp(source, destination, payload, port))
        return build
    name = f"VXLAN with IPv{inner} inside"
    for target in (a for a in node.addresses("eth0") if len(a) == size):
        text = socket.inet_ntop(socket.AF_INET if size == 4 else socket.AF_INET6, target)
        if is_near:
            peer = next(a for a in remote_friend.node.addresses("eth0") if len(a) == size)
            add(f"forged {name}, to {text}", send(peer, target, VXLAN_PORT))
            if outer == 4:  # a port has no IPv6
                add(f"forged {name}, to {text} in a frame for LLDP", send(peer, target, VXLAN_PORT, LLDP))
        else:
            for port in (VXLAN_PORT, NODE_PORT, HOST_PORT) if outer == 4 else (VXLAN_PORT,):
                add(f"{name}, to {text} port {port}", send(sender.ip[outer], target, port))
    if outer == 4 and not is_near:
        add(f"{name}, to a cluster IP", send(sender.ip[4], p.address("10.96.0.72"), 72))
        add(f"{name}, to a node port of its own node", send(sender.ip[4], sender.node.ip[4], NODE_PORT))
        add(f"{name}, to an address that a router translates", send(sender.ip[4], p.address("10.9.0.1"), VXLAN_PORT))


def make_probes():
    for version in sender.ip:
        add_unicast(version)
        if is_near:
            add_on_bridge(version)
        if int(os.environ.get("TUNNEL_FAMILY", 0)) in sender.ip:
            add_tunnel(int(os.environ["TUNNEL_FAMILY"]), version)
    if is_near:
        add_link_local()
    if is_near and 4 in sender.ip:
        add_broadcast_and_arp()
    return {name: probe for name, probe in PROBES.items() if re.search(sys.argv[6] if sys.argv[6:] else "", name)}


def wait_for_friends():
    """Returns when datagrams that were sent after the probes have arrived, on the same paths."""
    for friend in local_friend, remote_friend:
        for version in [v for v in friend.ip if v not in unlisted]:
            marker = os.urandom(12)
            while not receiver.has_seen(marker):
                if time.monotonic() > DEADLINE:
                    sys.exit(f"{friend.name} does not reach {receiver.name} by IPv{version}")
                friend.socket.send(friend.frame_for(receiver, p.udp(friend.ip[version], receiver.ip[version], marker)))
                select.select([receiver.socket], [], [], 0.1)


def send_round(probes):
    for _, _, steps in probes.values():
        for pod, data in steps:
            pod.socket.send(data)
    if sys.argv[1] == "closed" and is_near:  # the friends must get through all the same
        sender.socket.send(p.frame(receiver.mac, LLDP, bytes(46), 0x88cc))
    wait_for_friends()
    return {name for name, (watcher, needle, _) in probes.items() if watcher.has_seen(needle)}


def main():
    probes = make_probes()
    if sys.argv[1] == "closed":
        wrong = send_round(probes) | send_round(probes) | send_round(probes)
    else:
        wrong = set(probes)
        while wrong and time.monotonic() < DEADLINE - 5:
            wrong -= send_round({name: probes[name] for name in wrong})
            time.sleep(0.05 if wrong else 0)
    for name in sorted(wrong):
        print("arrived:" if sys.argv[1] == "closed" else "did not arrive:", name)
    print(len(probes), "probes")
    return bool(wrong or not probes)


if len(sys.argv) < 6:
    print(__doc__)
    sys.exit(0 if sys.argv[1:] == ["--help"] else 2)
sender, receiver, local_friend, remote_friend = map(Pod, sys.argv[2:6])
is_near = sender.node.name == receiver.node.name
unlisted = [int(os.environ.get("UNLISTED_FAMILY", 0))]
sys.exit(main())
