"""Connects to every address and port that the scenario's Services have or had, after each step.

    Connections/SERVICE PORT FAMILY   by client and address: which endpoints answer and whom they see, "refused" or "no answer"
    Flows/SERVICE PORT FAMILY         what has changed for the connections that were made after the step before
    Health/SERVICE FAMILY             the answers of the health check node port

A scenario with `clients: [HOST...]` has other clients than CLIENTS.
"""
import collections
import http.client
import itertools
import json
import socket
import time

from api import at
from session import Player

from .network import ADDRESSES, FAMILIES, NODES, SERVER_PORTS

CLIENTS = ("pod-1a", "node-1", "outside")
NODE_ADDRESSES = {"node-1": None, "node-2": None, "node-1-second": ["outside"], "localhost": ["node-1"]}  # and their clients, if not all
UNUSED_PORT = 9
REPEAT_AFTER = 1.2  # seconds for which a view stays; only a session that waits for another view asks that long


def family_of(address):
    return FAMILIES[":" in address]


def most_endpoints(slices, family):
    """The most that a port of a Service has."""
    found = collections.defaultdict(set)
    for each in slices:
        for port, endpoint in itertools.product(each.get("ports") or [], each.get("endpoints") or []):
            if each["addressType"] == family:
                service = each["metadata"].get("labels", {}).get("kubernetes.io/service-name")
                found[service, port.get("name")].add((endpoint["addresses"][0], port.get("port")))
    return max(map(len, found.values()), default=1)


class Clients(Player):
    def __init__(self, session):
        super().__init__(session)
        self.clients, self.occupied = session.body.get("clients", CLIENTS), []
        self.targets, self.health_ports, self.seen, self.seen_step, self.seen_at = {}, {}, {}, None, 0

    def list(self, kind):
        return self.api.must("GET", self.api.path(kind, self.session.id))["items"]

    def add_targets(self, service):
        name, spec = service["metadata"]["name"], service["spec"]
        ingress = at(service, "status.loadBalancer.ingress", [])
        external = spec.get("externalIPs", []) + [entry["ip"] for entry in ingress if "ip" in entry]
        for cluster_ip in set(spec.get("clusterIPs", [])) - {"None"}:
            family = family_of(cluster_ip)
            for client in self.clients:
                self.targets[f"{name} {UNUSED_PORT}/TCP {family}", client, "cluster IP"] = "TCP", cluster_ip, UNUSED_PORT
            for port in spec["ports"]:
                places = [("cluster IP", cluster_ip, port["port"], None)]
                places += [(address, address, port["port"], None) for address in external if family_of(address) == family]
                places += [(host, ADDRESSES[host][FAMILIES.index(family)], port["nodePort"], only)
                           for host, only in NODE_ADDRESSES.items() if "nodePort" in port]
                title = f"{name} {port['port']}/{port['protocol']} {family}"
                for (place, address, number, only), client in itertools.product(places, self.clients):
                    if client in (only or self.clients):
                        self.targets[title, client, place] = port["protocol"], address, number
        if "healthCheckNodePort" in spec:
            self.health_ports[name] = spec["healthCheckNodePort"]

    def routes(self):
        for service in self.list("Service"):
            self.add_targets(service)
        slices = self.list("EndpointSlice")
        counts = {family: most_endpoints(slices, family) for family in FAMILIES}
        routes = {}
        for (port, client, place), (protocol, address, number) in self.targets.items():
            is_unused = number == UNUSED_PORT
            # Between a pod and another node, only some endpoints' answers may find the way back. A moved flow would be a tie.
            is_kept = not is_unused and (place == "cluster IP") == (client != "outside")
            count = 1 if is_unused else counts[family_of(address)]
            routes[f"{port}|{client} to {place}"] = client, protocol, address, number, count, is_kept
        return routes

    def get(self, client, address, port, path):
        connection = http.client.HTTPConnection(address, port, timeout=10)
        try:
            with self.cluster.network.inside(client):
                connection.request("GET", path)
            response = connection.getresponse()
            body = response.read().decode()
            headers = {name: response.getheader(name) for name in ("Content-Type", "X-Load-Balancing-Endpoint-Weight")}
            return {"status": response.status, **headers, "body": json.loads(body) if body.startswith("{") else body}
        except ConnectionRefusedError:
            return "refused"
        finally:
            connection.close()

    def step_get(self, step):
        """{get: PATH, at: HOST, port: NUMBER, from: HOST, family: IPv4|IPv6}; by default, from outside to the health port of node-1."""
        address = ADDRESSES[step.get("at", NODES[0])][FAMILIES.index(step.get("family", "IPv4"))]
        return self.get(step.get("from", "outside"), address, step.get("port", 10256), step["get"])

    def step_connect(self, step):
        """{connect: HOST} connects to it directly from each client, by TCP in both families."""
        routes = {f"{client} {family}": (client, "TCP", address, SERVER_PORTS[0], 1, False)
                  for client in self.clients for family, address in zip(FAMILIES, ADDRESSES[step["connect"]])}
        return self.cluster.ask_prober("probe", routes)

    def step_occupy(self, step):
        """{occupy: PORT}: another program binds this TCP port on node-1."""
        with self.cluster.network.inside(NODES[0]):
            self.occupied.append(socket.socket())
        self.occupied[-1].bind(("", step["occupy"]))

    def check_health(self, port, family):
        answers = {host: self.get((only or ["outside"])[0], ADDRESSES[host][FAMILIES.index(family)], port, "/healthz")
                   for host, only in NODE_ADDRESSES.items()}
        return {host: answer if answer == "refused" else " ".join(map(str, answer.values())) for host, answer in answers.items()}

    def look(self):
        routes, session = self.routes(), self.session
        if not routes:
            return {}
        seen = collections.defaultdict(dict)
        if late := self.cluster.barrier.wait():
            seen["Proxies"]["not following changes"] = late
        for kind, results in (("Flows", self.cluster.ask_prober("check_kept", session.id, session.step - 1)),
                              ("Connections", self.cluster.ask_prober("probe", routes, session.id, session.step))):
            for name, outcomes in results.items():
                port, route = name.split("|")
                seen[f"{kind}/{port}"][route] = ", ".join(outcomes)
        for (name, port), family in itertools.product(self.health_ports.items(), FAMILIES):
            seen[f"Health/{name} {family}"] = self.check_health(port, family)
        return seen

    def observe(self):
        if self.seen_step != self.session.step or time.monotonic() > self.seen_at + REPEAT_AFTER:
            self.seen, self.seen_step, self.seen_at = self.look(), self.session.step, time.monotonic()
        return self.seen

    def tear_down(self):
        for each in self.occupied:
            each.close()
        self.cluster.ask_prober("forget", self.session.id, (self.session.step - 1, self.session.step))
