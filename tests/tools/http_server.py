"""An HTTP server for tests in Python: the other end of a webhook, an aggregated API, a registry or a proxy."""
import base64
import http.server
import json
import socket
import ssl
import sys
import threading
from pathlib import Path
from typing import Any, Callable, Self


class Handler(http.server.BaseHTTPRequestHandler):
    """A subclass defines do_GET(), do_POST() and so on."""
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
    logs_requests = False  # to standard error

    def log_message(self, *arguments: Any) -> None:
        if self.logs_requests:
            super().log_message(*arguments)

    def read_body(self) -> bytes:
        return self.rfile.read(int(self.headers.get("Content-Length", 0)))

    def read_json(self) -> Any:
        return json.loads(self.read_body() or "null")

    def reply(self, status: int, body: Any = b"", headers: dict[str, Any] | None = None) -> None:
        """A body that is neither bytes nor text is sent as JSON. The headers may replace Content-Type and Content-Length."""
        data = body if isinstance(body, bytes) else (body if isinstance(body, str) else json.dumps(body)).encode()
        self.send_response(status)
        for name, value in {"Content-Type": "application/json", "Content-Length": len(data), **(headers or {})}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else data)


class Server(http.server.ThreadingHTTPServer):
    """Listens at once, by default on a free port of loopback. It answers after start() or in serve_forever()."""
    request_queue_size = 512

    def __init__(self, handler: type[Handler], host: str = "127.0.0.1", port: int = 0, tls: ssl.SSLContext | None = None) -> None:
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        super().__init__((host, port), handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"{'https' if tls else 'http'}://{host}:{self.server_port}"

    def start(self, poll_seconds: float = 0.5) -> Self:
        threading.Thread(target=self.serve_forever, args=[poll_seconds], daemon=True).start()
        return self

    def handle_error(self, *arguments: Any) -> None:
        if not isinstance(sys.exception(), OSError):  # tests kill clients and refuse handshakes all the time
            super().handle_error(*arguments)


def server_tls(certificate: str | Path, key: str | Path | None = None, client_ca: str | Path | None = None,
               clients: ssl.VerifyMode = ssl.CERT_REQUIRED) -> ssl.SSLContext:
    """With client_ca, it asks clients for a certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    if client_ca:
        context.load_verify_locations(client_ca)
        context.verify_mode = clients
    return context


def start_webhook(pki: str | Path, respond: Callable[[Any], dict[str, Any]]) -> dict[str, str]:
    """Answers admission or conversion reviews with respond(request), and returns the clientConfig. pki is from control-plane.sh."""
    class Webhook(Handler):
        def do_POST(self) -> None:
            review = self.read_json()
            request = review.pop("request")
            self.reply(200, {**review, "response": {"uid": request["uid"], **respond(request)}})

    server = Server(Webhook, tls=server_tls(f"{pki}/server.crt", f"{pki}/server.key")).start()
    return {"url": server.url + "/", "caBundle": base64.b64encode(Path(pki, "ca.crt").read_bytes()).decode()}
