"""An audit webhook that prints what it receives. Both sides use hook.crt and hook.key of the working directory."""
from http_server import Handler, Server, server_tls


class Sink(Handler):
    def do_POST(self):
        print(self.read_body().decode(), flush=True)
        self.reply(200)


Server(Sink, "192.0.2.1", 8443, server_tls("hook.crt", "hook.key", client_ca="hook.crt")).serve_forever()
