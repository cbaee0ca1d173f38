"""An aggregated API that can be down, so that discovery is incomplete."""
import api
from http_server import Handler, Server, server_tls

GROUP = "things.test"
RESOURCES = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": f"{GROUP}/v1",
             "resources": [{"name": f"{kind.lower()}s", "singularName": "", "kind": kind, "namespaced": True, "verbs": ["get"]} for kind in ("Thing", "Other")]}
is_down = False


class Things(Handler):
    def do_GET(self) -> None:
        self.reply(503 if is_down else 200 if self.path.split("?")[0] == f"/apis/{GROUP}/v1" else 404, RESOURCES)


def start() -> None:
    server = Server(Things, tls=server_tls(api.CERTIFICATE, api.KEY)).start()
    api.create("Service", "things", spec={"type": "ExternalName", "externalName": "localhost"})
    api.create("APIService", f"v1.{GROUP}", spec={
        "group": GROUP, "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 100, "insecureSkipTLSVerify": True,
        "service": {"namespace": "default", "name": "things", "port": server.server_port}})
    api.wait_for("the aggregated API", lambda: api.request("GET", f"/apis/{GROUP}/v1"))
