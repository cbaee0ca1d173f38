"""A process that holds the clients and servers of all hosts. It reads calls of Prober's methods as lines of JSON.

The kernel carries a packet through all namespaces before the call that sends it returns, so silence needs only a short wait.
"""
import collections
import errno
import itertools
import json
import math
import resource
import select
import socket
import struct
import sys
import time

from network import ADDRESSES, CLIENT_PORTS, NODES, PODS, SERVER_PORTS, Network, enter

SILENCE = 0.03  # seconds
MISS = 1e-6  # the chance that the attempts miss an endpoint
NO_ANSWER = "no answer"
NAMES = {address: name for name, addresses in ADDRESSES.items() for address in addresses}
RESET_ON_CLOSE = struct.pack("ii", 1, 0)
Route = collections.namedtuple("Route", "client protocol address port endpoints is_kept")


def new_socket(address, protocol):
    kind = socket.SOCK_STREAM if protocol == "TCP" else socket.SOCK_DGRAM
    made = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind | socket.SOCK_NONBLOCK)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET_ON_CLOSE)
    return made


def is_answer(outcome):
    return " sees " in outcome


class Servers:
    """Each answers with its name and the client's address: to a datagram, to a new connection, and to data on it."""

    def __init__(self, network):
        self.poller, self.handlers = select.epoll(), {}
        for host, port, protocol in itertools.product((*NODES, *PODS), SERVER_PORTS, ("TCP", "UDP")):
            for address in ADDRESSES[host]:
                with network.inside(host):
                    server = new_socket(address, protocol)
                server.bind((address, port))
                if protocol == "TCP":
                    server.listen(1024)
                self.add(server, self.accept if protocol == "TCP" else self.reply, host if port == SERVER_PORTS[0] else f"{host}:{port}")

    def add(self, server, handler, text):
        self.handlers[server.fileno()] = server, handler, text
        self.poller.register(server, select.EPOLLIN)

    def reply(self, server, name):
        _, peer = server.recvfrom(16)
        server.sendto(f"{name} sees {NAMES.get(peer[0], peer[0])}".encode(), peer)

    def accept(self, server, name):
        connection, peer = server.accept()
        text = f"{name} sees {NAMES.get(peer[0], peer[0])}".encode()
        self.add(connection, self.repeat, text)
        connection.send(text)

    def repeat(self, connection, text):
        try:
            if connection.recv(16, socket.MSG_DONTWAIT) and connection.send(text):
                return
        except OSError:
            pass
        del self.handlers[connection.fileno()]
        connection.close()

    def serve(self):
        while ready := self.poller.poll(0):
            for number, _ in ready:
                server, handler, text = self.handlers[number]
                try:
                    handler(server, text)
                except OSError:
                    pass  # the client sees no answer


class Prober:
    def __init__(self, network):
        self.network, self.servers, self.kept = network, Servers(network), {}
        self.namespaces = {host: open(network.path(host), "rb") for host in ("outside", *NODES, *PODS)}
        self.ports = collections.defaultdict(lambda: itertools.cycle(CLIENT_PORTS))

    def track_udp_for(self, seconds):
        """Applies to the flows that send next. Short for most, because kube-proxy lists all of them again and again."""
        for node in NODES:
            self.network.configure(node, {f"netfilter/nf_conntrack_udp_timeout{kind}": seconds for kind in ("", "_stream")})

    def connect(self, route):
        """From a port that was not used recently, which connection tracking would remember."""
        enter(self.namespaces[route.client])
        client = new_socket(route.address, route.protocol)
        for port in self.ports[route.client]:
            try:
                client.bind(("", port))
                break
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
        client.connect_ex((route.address, route.port))
        if route.protocol == "UDP":
            self.ask(client)
        return client

    def ask(self, client):
        try:
            client.send(b"?")
        except OSError:
            pass  # a rule on the client's own host has dropped or rejected it

    def outcome(self, client):
        try:
            return client.recv(100).decode() or "closed"
        except BlockingIOError:
            # An ICMP error that arrives during connect() is kept only here.
            code = client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
        except OSError as error:
            code = error.errno
        return {0: None, errno.ECONNREFUSED: "refused"}.get(code, errno.errorcode.get(code))

    def collect(self, clients, silence):
        """{client: outcome} for those that have one before nothing has happened for `silence` seconds."""
        outcomes, end = {}, time.monotonic() + silence
        while True:
            is_last = time.monotonic() >= end
            self.servers.serve()
            new = {client: outcome for client in clients if client not in outcomes and (outcome := self.outcome(client))}
            outcomes.update(new)
            if len(outcomes) == len(clients) or is_last and not (new and silence):
                return outcomes
            end = time.monotonic() + silence if new else end
            time.sleep(silence / 3)

    def attempt(self, routes):
        """{name: {outcome: a client that had it}}. Tries until all endpoints have answered, or the others are unlikely to."""
        found, silent = {name: {} for name in routes}, {}

        def note(name, client, outcome):
            if found[name].setdefault(outcome, client) is not client:
                client.close()

        def needs_more(name, made):
            count = max(routes[name].endpoints, 1)
            if len(found[name]) >= count and made >= 2 * count:
                return False
            return made < (2 if count == 1 else math.log(MISS) / math.log(1 - 1 / count))

        for made in itertools.count():
            clients = {self.connect(route): name for name, route in routes.items() if needs_more(name, made)}
            if not clients:
                break
            outcomes = self.collect(clients, 0)
            for client, name in clients.items():
                if client in outcomes:
                    note(name, client, outcomes[client])
                else:
                    silent[client] = name
        outcomes = self.collect(silent, SILENCE)
        for client, name in silent.items():
            note(name, client, outcomes.get(client, NO_ANSWER))
        return found

    def exchange(self, clients, silence):
        self.track_udp_for(600)
        for client in clients:
            while self.outcome(client) not in (None, "closed", "ENOTCONN"):  # left from earlier
                pass
            self.ask(client)
        return self.collect(clients, silence)

    def probe(self, routes, session=None, step=0):
        """The outcomes of new connections on each route. One connection for each outcome is kept for check_kept()."""
        routes = {name: Route(*route) for name, route in routes.items()}
        self.track_udp_for(2)
        kept = {}
        found = self.attempt(routes)
        for name, outcomes in found.items():
            for outcome, client in outcomes.items():
                if routes[name].is_kept and (is_answer(outcome) or routes[name].protocol == "UDP" and len(outcomes) == 1):
                    kept[client] = name, outcome
                else:
                    client.close()
        if session:
            self.exchange([client for client in kept if client.type == socket.SOCK_DGRAM], 0)
            self.forget(session, (step - 2, step))
            self.kept[session, step] = kept
        return {name: sorted(outcomes) for name, outcomes in found.items()}

    def check_kept(self, session, step):
        """What has become of the connections of a step, if they have changed. Where a moved one arrives is left to chance."""
        kept, changes = self.kept.get((session, step), {}), collections.defaultdict(list)
        outcomes = self.exchange(kept, SILENCE)
        for client, (name, before) in kept.items():
            now = outcomes.get(client, NO_ANSWER)
            if now != before:
                changes[name].append(f"{before.partition(' sees ')[0]} -> {'another endpoint' if is_answer(now) else now}")
        return {name: sorted(each) for name, each in changes.items()}

    def forget(self, session, steps):
        for step in steps:
            for client in self.kept.pop((session, step), {}):
                client.close()


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    prober = Prober(Network(int(sys.argv[1])))
    for line in sys.stdin:
        method, *arguments = json.loads(line)
        print(json.dumps(getattr(prober, method)(*arguments)), flush=True)
