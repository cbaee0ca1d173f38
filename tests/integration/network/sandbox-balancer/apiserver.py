"""apiserver.py DIRECTORY NAME: answers with NAME. /watch never ends, and /readyz hangs while DIRECTORY/NAME.slow exists."""
import os
import socketserver
import ssl
import sys
import time

directory, name = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(f"{directory}/server.crt", f"{directory}/server.key")


class Handler(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        with context.wrap_socket(self.request, server_side=True) as client:
            path = client.recv(4096).split()[1]
            while path == b"/readyz" and os.path.exists(f"{directory}/{name}.slow"):
                time.sleep(0.1)
            length = 1000 if path == b"/watch" else len(name) + 1
            client.sendall(f"HTTP/1.0 200 OK\r\nContent-Length: {length}\r\n\r\n{name}\n".encode())
            client.recv(1)


socketserver.ThreadingTCPServer(("", 6443), Handler).serve_forever()
