"""An aggregated API that can be down, so that discovery is incomplete."""
import http.server
import json

import api
from proxy import Server

GROUP = "things.test"
RESOURCES = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": f"{GROUP}/v1",
             "resources": [{"name": f"{kind.lower()}s", "singularName": "", "kind": kind, "namespaced": True, "verbs": ["get"]} for kind in ("Thing", "Other")]}
is_down = False


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_) -> None:
        pass

    def do_GET(self) -> None:
        body = json.dumps(RESOURCES).encode()
        self.send_response(503 if is_down else 200 if self.path.split("?")[0] == f"/apis/{GROUP}/v1" else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def start() -> None:
    api.create("Service", "things", spec={"type": "ExternalName", "externalName": "localhost"})
    api.create("APIService", f"v1.{GROUP}", spec={
        "group": GROUP, "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 100, "insecureSkipTLSVerify": True,
        "service": {"namespace": "default", "name": "things", "port": Server(Handler).server_port}})
    api.wait_for("the aggregated API", lambda: api.request("GET", f"/apis/{GROUP}/v1"))
