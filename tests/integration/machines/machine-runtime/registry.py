"""registry.py ADDRESS CERTIFICATE KEY ARCHIVE USER:PASSWORD

A registry with TLS and token authentication, which serves one OCI archive under every name.
"""

import base64
import http.server
import json
import secrets
import ssl
import sys
import tarfile

ADDRESS, CERTIFICATE, KEY, ARCHIVE, LOGIN = sys.argv[1:]
TOKEN = secrets.token_hex()


def read_member(name: str) -> bytes:
    with tarfile.open(ARCHIVE) as archive:
        member = archive.extractfile(name)
        assert member
        return member.read()


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, status: int, body: bytes = b"", media_type: str = "application/json") -> None:
        self.send_response(status)
        if status == 401:
            self.send_header("WWW-Authenticate", f'Bearer realm="https://{self.headers["Host"]}/token",service="test"')
        self.send_header("Content-Type", media_type)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_GET(self) -> None:
        path, authorization = self.path.split("?")[0], self.headers.get_all("Authorization")
        if path == "/token" and authorization == ["Basic " + base64.b64encode(LOGIN.encode()).decode()]:
            self.answer(200, json.dumps({"token": TOKEN}).encode())
        elif authorization == ["Bearer " + TOKEN]:
            manifest = json.loads(read_member("index.json"))["manifests"][0]
            digest = manifest["digest"] if "/manifests/" in path else path.split("/")[-1]
            self.answer(200, read_member("blobs/" + digest.replace(":", "/")), manifest["mediaType"])
        else:
            self.answer(401)

    do_HEAD = do_GET

    def do_POST(self) -> None:
        """Declines OAuth, after which clients ask for a token with GET."""
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(404)


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(CERTIFICATE, KEY)
server = http.server.ThreadingHTTPServer((ADDRESS, 443), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
