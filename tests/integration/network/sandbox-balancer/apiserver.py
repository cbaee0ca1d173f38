"""apiserver.py DIRECTORY NAME: answers with NAME. /watch never ends, and /readyz hangs while DIRECTORY/NAME.slow exists.

As a node would, it also answers on the ports of the Ingress, and on kube-proxy's unless DIRECTORY/NAME.no-proxy exists.
"""
import os
import socket
import socketserver
import ssl
import sys
import threading
import time

directory, name = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(f"{directory}/server.crt", f"{directory}/server.key")


class Handler(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        if self.request.recv(1, socket.MSG_PEEK).isalpha():
            self.request.recv(4096)
            self.request.sendall(b"HTTP/1.0 400 Bad Request\r\n\r\n")
            return
        with context.wrap_socket(self.request, server_side=True) as client:
            path = client.recv(4096).split()[1]
            while path == b"/readyz" and os.path.exists(f"{directory}/{name}.slow"):
                time.sleep(0.1)
            length = 1000 if path == b"/watch" else len(name) + 1
            client.sendall(f"HTTP/1.0 200 OK\r\nContent-Length: {length}\r\n\r\n{name}\n".encode())
            client.recv(1)


class PlainHandler(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        if b"/healthz" not in self.request.recv(4096) or not os.path.exists(f"{directory}/{name}.no-proxy"):
            self.request.sendall(f"HTTP/1.0 200 OK\r\n\r\n{name}\n".encode())


socketserver.ThreadingTCPServer.request_queue_size = 1024
for port, handler in (80, PlainHandler), (443, Handler), (10256, PlainHandler):
    threading.Thread(target=socketserver.ThreadingTCPServer(("", port), handler).serve_forever).start()
socketserver.ThreadingTCPServer(("", 6443), Handler).serve_forever()
