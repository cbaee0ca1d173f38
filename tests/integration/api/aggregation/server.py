"""server.py PKI PORT: an extension server that tells what it was asked, and misbehaves on request."""
import json
import sys
import threading

from http_server import Handler, Server, server_tls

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


class Fish(Handler):
    def do_GET(self):
        body = self.read_body().decode()
        path = self.path.split("?")[0]
        if self.headers["Upgrade"]:
            self.reply(101, headers={"Connection": "Upgrade", "Upgrade": "echo"})
            self.wfile.write(f"tunnel for {self.headers['X-Remote-User']}\n".encode())
            self.close_connection = True
        elif "watch=1" in self.path:
            self.reply(200, '{"type": "ADDED"}\n', {"Content-Length": 1 << 30})
            threading.Event().wait()
        elif path.endswith("/moved"):
            self.reply(302, headers={"Location": "https://127.0.0.1:1/"})
        else:
            seen = {name.lower(): self.headers.get_all(name) for name in self.headers}
            client = self.connection.getpeercert()["subject"][0][0][1]
            self.reply(200, json.dumps(DOCUMENTS.get(path, {"path": self.path, "body": body, "headers": seen, "client": client})) + "\n")

    do_POST = do_GET


pki, port = sys.argv[1], int(sys.argv[2])
Server(Fish, "0.0.0.0", port, server_tls(f"{pki}/fish.crt", f"{pki}/fish.key", f"{pki}/front-proxy.crt")).serve_forever()
