"""proxy.py PKI PORT SOCKET WHAT SECONDS: a TLS port for the store's socket. It delays each "handshake", or delays and prints the path WHAT."""
import contextlib
import select
import socket
import ssl
import sys
import threading
import time

pki, port, store_socket, what, seconds = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(f"{pki}/server.crt", f"{pki}/server.key")


def relay(accepted: socket.socket) -> None:
    if what == "handshake":
        time.sleep(float(seconds))
    accepted.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    with contextlib.suppress(OSError), context.wrap_socket(accepted, server_side=True) as client, socket.socket(socket.AF_UNIX) as store:
        store.connect(store_socket)
        while data := (source := select.select([client, store], [], [])[0][0]).recv(65536):
            if data.startswith(f"POST {what} ".encode()):
                print(what, flush=True)
                time.sleep(float(seconds))
            (store if source is client else client).sendall(data)


listener = socket.create_server(("127.0.0.1", int(port)))
while True:
    threading.Thread(target=relay, args=(listener.accept()[0],)).start()
