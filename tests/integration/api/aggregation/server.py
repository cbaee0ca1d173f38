"""server.py PKI PORT: an extension server that tells what it was asked, and misbehaves on request."""
import json
import ssl
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PREFIX = "/apis/fish.example/v1"
KIND = [{"group": "fish.example", "version": "v1", "kind": "Flounder"}]
SCHEMA = {"type": "object", "description": "A flat fish.", "x-kubernetes-group-version-kind": KIND,
          "properties": {"metadata": {"$ref": "#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"}}}
DOCUMENTS = {
    PREFIX: {"kind": "APIResourceList", "groupVersion": "fish.example/v1", "resources": [
        {"name": "flounders", "kind": "Flounder", "namespaced": True, "verbs": ["get", "list", 7], "shortNames": ["fl"]},
        {"name": "pods/depth", "kind": "Depth", "namespaced": True, "verbs": ["get"]}]},
    PREFIX + "/namespaces/default/flounders": {"kind": "FlounderList", "apiVersion": "fish.example/v1", "metadata": {}, "items": [
        {"kind": "Flounder", "apiVersion": "fish.example/v1", "metadata": {"name": "flo"}}]},
    "/openapi/v3" + PREFIX: {"openapi": "3.0.0", "info": {"title": "fish"}},
    "/openapi/v2": {
        "parameters": {"p": {"name": "pretty", "in": "query", "type": "string"}},
        "paths": {"/api/v1/pods": {"x-taken": True}, PREFIX + "/flounders": {
            "parameters": [{"$ref": "#/parameters/p"}],
            "get": {"responses": {"200": {"schema": {"$ref": "#/definitions/Flounder"}}}}, "put": [1]}},
        "definitions": {"Flounder": SCHEMA, "Unused": {}, "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta": {"type": "string"}}},
}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, status, body=None, **headers):
        text = json.dumps(body).encode() + b"\n" if body else b""
        self.send_response(status)
        for name, value in {"Content_Type": "application/json", "Content_Length": len(text), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        path = self.path.split("?")[0]
        if self.headers["Upgrade"]:
            self.answer(101, Connection="Upgrade", Upgrade="echo")
            self.wfile.write(f"tunnel for {self.headers['X-Remote-User']}\n".encode())
            self.close_connection = True
        elif "watch=1" in self.path:
            self.answer(200, {"type": "ADDED"}, Content_Length=1 << 30)
            threading.Event().wait()
        elif path.endswith("/moved"):
            self.answer(302, Location="https://127.0.0.1:1/")
        else:
            seen = {name.lower(): self.headers.get_all(name) for name in self.headers}
            client = self.connection.getpeercert()["subject"][0][0][1]
            self.answer(200, DOCUMENTS.get(path, {"path": self.path, "body": body, "headers": seen, "client": client}))

    do_POST = do_GET


pki, port = sys.argv[1], int(sys.argv[2])
context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=f"{pki}/front-proxy.crt")
context.verify_mode = ssl.CERT_REQUIRED
context.load_cert_chain(f"{pki}/fish.crt", f"{pki}/fish.key")
server = ThreadingHTTPServer(("0.0.0.0", port), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
server.serve_forever()
