"""An audit webhook that prints what it receives. Both sides use hook.crt and hook.key of the working directory."""
import ssl
from http.server import BaseHTTPRequestHandler
from socketserver import TCPServer


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        print(self.rfile.read(int(self.headers["Content-Length"])).decode(), flush=True)
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()


context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile="hook.crt")
context.load_cert_chain("hook.crt", "hook.key")
context.verify_mode = ssl.CERT_REQUIRED
server = TCPServer(("192.0.2.1", 8443), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
