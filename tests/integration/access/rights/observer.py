"""Sends requests to one apiserver, and notes what each reveals and changes. Every request meets the same objects."""
import base64
import collections
import functools
import json
import re
import time
import urllib.parse

import backends
import world
from api_checks import Api, eventually, named
from clients import Http1, Http2, client_tls
from store import Store

# effects: changes in the store, and requests that reached a backend.
Outcome = collections.namedtuple("Outcome", "status revealed effects")
TOKEN = re.compile(rb"eyJhbGci|ZXlKaGJHY2")  # how a JSON Web Token begins, also in base64
BATCH = 200  # watches stay open for so many requests, and see their changes


def revealed_by(request, body):
    has_token = request.method != "GET" and TOKEN.search(body)  # whoever may read a Secret may read its token
    return sorted({mark.decode() for mark in world.MARK.findall(body)} | ({"a token"} if has_token else set()))


class Observer:
    def __init__(self, api_url, store_url, pki):
        self.api, self.port = Api(api_url, pki), int(api_url.rpartition(":")[2])
        self.tls = functools.cache(functools.partial(client_tls, pki))
        self.connections = {}
        backends.start(pki)
        self.token = world.create(self.api)
        self.revision = self.api.must("GET", f"{world.CORE}/secrets")["metadata"]["resourceVersion"]
        self.api.must("POST", f"{world.CORE}/namespaces/kube-system/secrets", named("newer"))  # so that the revision is a past one
        self.store = Store(store_url, pki)

    def fill_in(self, placeholder):
        if placeholder[1] == "revision":
            return self.revision
        token = {"v": "meta.k8s.io/v1", "rv": int(self.revision), "start": placeholder[1]}
        return base64.urlsafe_b64encode(json.dumps(token).encode()).decode().rstrip("=")

    def send(self, request):
        """Returns the connection, once the response has begun."""
        protocol = Http2 if request.http2 else Http1
        headers = request.headers | ({"authorization": f"Bearer {self.token}"} if request.user == "account" else {})
        arguments = request.method, re.sub("<(.*?)>", self.fill_in, request.target), headers, request.body
        connection = self.connections.pop((request.user, request.http2), None)
        if not connection or not connection.send(*arguments):  # the server may have closed it
            connection = protocol(self.port, self.tls(request.user, protocol.PROTOCOL))
            connection.send(*arguments)
        return connection

    def finish(self, request, connection):
        body = connection.read()
        if connection.is_reusable and "upgrade" not in request.headers:
            self.connections[request.user, request.http2] = connection
        return body

    def collect_effects(self):
        changes = self.store.undo()
        if changes:
            self.wait_for_caches(changes)
        asked, backends.Asked[:] = backends.Asked[:], []
        return sorted({*changes, *asked})

    def wait_for_caches(self, changes):
        self.api.must("GET", f"{world.CORE}/namespaces/team")
        if re.search("/(pods|namespaces|serviceaccounts|minions)/", str(changes)):  # authorizers and admission follow these
            time.sleep(0.02)
            node = world.USERS["node"]
            assert eventually(lambda: world.is_allowed(self.api, node, verb="get", resource="secrets", namespace="team", name="mine"))

    def observe_batch(self, requests):
        outcomes, watches = [], {}
        for index, request in enumerate(requests):
            connection, body = self.send(request), b""
            if connection.status == 200 and not connection.is_complete and "watch" in urllib.parse.unquote(request.target):
                watches[index] = connection
            else:
                body = self.finish(request, connection)
            outcomes.append(Outcome(connection.status, revealed_by(request, body), self.collect_effects()))
        time.sleep(0.05 if watches else 0)
        for index, connection in watches.items():
            outcomes[index].revealed.extend(revealed_by(requests[index], connection.read(is_stream=True)))
            connection.socket.close()
        return outcomes

    def observe(self, requests):
        return [outcome for start in range(0, len(requests), BATCH) for outcome in self.observe_batch(requests[start:start + BATCH])]

    def observe_whole(self, request):
        """Waits for the end of the response, also of a watch."""
        connection = self.send(request)
        return Outcome(connection.status, revealed_by(request, self.finish(request, connection)), self.collect_effects())
