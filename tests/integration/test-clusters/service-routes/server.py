"""server.py PEM: a webhook that refuses everything, and an aggregated API without resources. Prints its port."""
import sys

from http_server import Handler, Server, server_tls


class Routes(Handler):
    def do_GET(self):
        self.reply(200, {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "extra.example.com/v1", "resources": []})

    def do_POST(self):
        review = self.read_json()
        self.reply(200, review | {"response": {"uid": review["request"]["uid"], "allowed": False, "status": {"message": "from localhost"}}})


server = Server(Routes, tls=server_tls(sys.argv[1]))
print(server.server_port, flush=True)
server.serve_forever()
