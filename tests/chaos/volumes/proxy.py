"""A proxy between one program and the apiserver. It delays watches and requests, refuses requests and loses replies."""
import http.client
import json
import time
import urllib.parse

import api
import history
import model
from http_server import Handler, Server, server_tls

HOP_HEADERS = {"connection", "content-length", "transfer-encoding", "date", "server"}
REFUSAL = json.dumps({"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "InternalError", "code": 500, "message": "injected"}).encode()


class Proxy(Server):
    def __init__(self, client: str) -> None:
        self.client = client
        self.held_until: dict[str, float] = {}  # the watches of each resource
        self.writes_held_until = self.cut_until = 0.0
        self.writes: set[Relay] = set()  # those under way
        super().__init__(Relay, tls=server_tls(api.CERTIFICATE, api.KEY))
        self.start()

    def handle_error(self, *_) -> None:
        """Clients and the apiserver are killed all the time."""

    def recover(self) -> None:
        self.held_until, self.writes_held_until, self.cut_until = {}, 0, 0


class Relay(Handler):
    server: Proxy

    def handle(self) -> None:
        self.upstream = api.connect(None)
        try:
            super().handle()
        finally:
            self.upstream.close()
            self.server.writes.discard(self)

    def pass_on(self, status: int, headers: list[tuple[str, str]], body: bytes | None) -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in HOP_HEADERS:
                self.send_header(name, value)
        self.send_header(*(("Transfer-Encoding", "chunked") if body is None else ("Content-Length", str(len(body)))))
        self.end_headers()
        self.wfile.write(body or b"")

    def relay_watch(self, resource: str, response: http.client.HTTPResponse) -> None:
        self.pass_on(response.status, response.getheaders(), None)
        while events := response.read1():
            while time.monotonic() < max(self.server.held_until.get(resource, 0), self.server.cut_until):
                time.sleep(0.02)
            self.wfile.write(b"%x\r\n%s\r\n" % (len(events), events))
        self.wfile.write(b"0\r\n\r\n")

    def note(self, outcome: object) -> None:
        if "/events" not in self.path and "/leases" not in self.path:
            history.note(f"{self.server.client}: {self.command} {self.path}: {outcome}")

    def relay(self) -> None:
        body = self.read_body()
        url = urllib.parse.urlsplit(self.path)
        if time.monotonic() < self.server.cut_until:
            raise ConnectionAbortedError
        if model.happens(model.weather.refusal):
            history.counts["refused requests"] += 1
            self.note("refused")
            self.reply(500, REFUSAL)
            return
        if self.command != "GET":
            self.server.writes.add(self)
            time.sleep(max(0, self.server.writes_held_until - time.monotonic()))
        if model.happens(model.weather.slow_request):
            time.sleep(model.chance.uniform(0.05, 1))
        self.upstream.request(self.command, self.path, body or None, dict(self.headers))
        response = self.upstream.getresponse()
        if "watch" in urllib.parse.parse_qs(url.query):
            self.relay_watch(url.path.rsplit("/", 1)[1], response)
            return
        answer = response.read()
        if self.command != "GET":
            self.server.writes.discard(self)
            if model.happens(model.weather.lost_reply):
                history.counts["lost replies"] += 1
                self.note(f"{response.status}, but the reply is lost")
                raise ConnectionAbortedError
        if self.command != "GET" or response.status == 403:
            self.note(response.status)
        self.pass_on(response.status, response.getheaders(), answer)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = relay
