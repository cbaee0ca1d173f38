"""A relay to the store that can hold back the first page of a watch cache's load, and passes everything else."""
import base64
import contextlib
import re
import selectors
import socket
import ssl
import threading

FIRST_PAGE = re.compile(rb'"key":"([^"]*)","range_end":"[^"]*","limit":"500"')


class StoreGate:
    def __init__(self, path, port, pki, prefix):
        self.open = threading.Event()
        self.port, self.key = port, base64.b64encode(prefix.encode())
        self.tls = ssl.create_default_context(cafile=f"{pki}/ca.crt")
        self.tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        self.tls.load_cert_chain(f"{pki}/server.crt", f"{pki}/server.key")
        self.listener = socket.create_server(path, family=socket.AF_UNIX)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            threading.Thread(target=self.relay, args=self.listener.accept()[:1], daemon=True).start()

    def relay(self, client):
        store = self.tls.wrap_socket(socket.create_connection(("127.0.0.1", self.port)), server_hostname="127.0.0.1")
        store.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with client, store, selectors.DefaultSelector() as selector, contextlib.suppress(OSError):
            selector.register(client, selectors.EVENT_READ, store)
            selector.register(store, selectors.EVENT_READ, client)
            while all(self.forward(key.fileobj, key.data) for key, _ in selector.select()):
                pass

    def forward(self, source, target):
        source.setblocking(False)
        try:
            data = source.recv(1 << 20)
        except ssl.SSLWantReadError:
            return True
        if self.key in FIRST_PAGE.findall(data):
            self.open.wait()
        target.setblocking(True)
        target.sendall(data)
        return bool(data)
