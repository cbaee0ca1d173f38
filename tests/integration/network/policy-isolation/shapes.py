#!/usr/bin/env python3
"""shapes.py SHAPE SIZE ADDRESS: prints a large NetworkPolicy for the pods labelled role=server.

Each shape admits the pod that has the label role=friend and this address on TCP port 8080, and no other pod. Port 8081 stays closed.
"""
import ipaddress
import json
import sys

if len(sys.argv) != 4:
    print(__doc__)
    sys.exit(0 if sys.argv[1:] == ["--help"] else 2)
SIZE, ADDRESS = int(sys.argv[2]), sys.argv[3]
FRIEND, OWN_BLOCK, PORT = {"podSelector": {"matchLabels": {"role": "friend"}}}, {"ipBlock": {"cidr": f"{ADDRESS}/32"}}, {"port": 8080}


def peers(count=SIZE):
    return [{"podSelector": {"matchLabels": {"role": f"r{i}"}}} for i in range(count - 1)] + [FRIEND]


def ports(count=SIZE):
    return [{"port": port} for port in range(2, 2 * count + 2, 2) if port != 8080][:count - 1] + [PORT]


def networks(count):
    """They lie on both sides of the pods' range."""
    return [f"{ipaddress.ip_address((9 + i % 2 * 2 << 24) + 4 * i)}/31" for i in range(count - 1)]


def blocks(count=SIZE):
    return [{"ipBlock": {"cidr": network}} for network in networks(count)] + [OWN_BLOCK]


def excepts():
    others = ipaddress.ip_network("10.0.0.0/8").address_exclude(ipaddress.ip_network(ADDRESS))
    return {"ipBlock": {"cidr": "0.0.0.0/0", "except": networks(SIZE) + [str(network) for network in others]}}


def rule(peers, ports):
    return {"from": peers, "ports": ports}


SHAPES = {
    "equal-rules": lambda: [rule([FRIEND], [PORT])] * SIZE,
    "different-rules": lambda: [rule([peer], [port]) for peer, port in zip(peers(), ports())],
    "rules-with-blocks": lambda: [rule([block], [port]) for block, port in zip(blocks(), ports())],
    "peers": lambda: [rule(peers(), [PORT])],
    "ports": lambda: [rule([FRIEND], ports())],
    "port-ranges": lambda: [rule([FRIEND], [{"port": 5 * i + 4, "endPort": 5 * i + 5} for i in range(SIZE)] + [PORT])],
    "named-ports": lambda: [rule([FRIEND], [{"port": f"p{i}"} for i in range(SIZE)] + [{"port": "web"}])],
    "excepts": lambda: [rule([excepts()], [PORT])],
    "blocks-times-ports": lambda: [rule(blocks(), ports())],
}
print(json.dumps({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": sys.argv[1]},
                  "spec": {"podSelector": {"matchLabels": {"role": "server"}}, "ingress": SHAPES[sys.argv[1]]()}}, separators=(",", ":")))
