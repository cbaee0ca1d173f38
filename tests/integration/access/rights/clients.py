"""HTTP/1.1 and HTTP/2 clients that send a request's target exactly as it is given."""
import contextlib
import socket
import ssl

import h11
import h2.config
import h2.connection
import h2.events

TIMEOUT_SECONDS = 120


class Connection:
    """One request at a time. send() returns the status; read() then returns the body, or what has arrived of a stream."""

    def __init__(self, port, tls):
        plain = socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = tls.wrap_socket(plain, server_hostname="127.0.0.1")
        self.status, self.body, self.is_complete, self.is_reusable = 0, b"", False, True

    def send(self, method, target, headers, body):
        self.status, self.body, self.is_complete = 0, b"", False
        self.socket.sendall(self.encode(method, target, list(headers.items()), body))
        while not self.status and not self.is_complete:
            self.receive()
        return self.status

    def read(self, is_stream=False):
        self.socket.settimeout(0 if is_stream else TIMEOUT_SECONDS)
        with contextlib.suppress(ssl.SSLWantReadError):
            while not self.is_complete:
                self.receive()
        return self.body

    def receive(self):
        data = b""
        with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
            data = self.socket.recv(1 << 16)
        if data:
            self.decode(data)
        else:
            self.is_complete, self.is_reusable = True, False


class Http1(Connection):
    PROTOCOL = "http/1.1"

    def encode(self, method, target, headers, body):
        self.parser = h11.Connection(h11.CLIENT)
        head = h11.Request(method=method, target=target, headers=[("host", "api"), ("content-length", str(len(body))), *headers])
        return self.parser.send(head) + self.parser.send(h11.Data(body))

    def decode(self, data):
        self.parser.receive_data(data)
        while not self.is_complete and (event := self.parser.next_event()) is not h11.NEED_DATA:
            if isinstance(event, (h11.Response, h11.InformationalResponse)):
                self.status = event.status_code
            elif isinstance(event, h11.Data):
                self.body += event.data
            self.is_complete = self.status == 101 or isinstance(event, h11.EndOfMessage)
        self.is_reusable = self.parser.their_state is h11.DONE


class Http2(Connection):
    PROTOCOL = "h2"

    def __init__(self, port, tls):
        super().__init__(port, tls)
        self.parser = h2.connection.H2Connection(h2.config.H2Configuration(validate_outbound_headers=False, validate_inbound_headers=False))
        self.parser.initiate_connection()

    def encode(self, method, target, headers, body):
        self.stream = self.parser.get_next_available_stream_id()
        head = [(":method", method), (":scheme", "https"), (":authority", "api"), (":path", target), *headers]
        self.parser.send_headers(self.stream, head, end_stream=not body)
        if body:
            self.parser.send_data(self.stream, body, end_stream=True)
        return self.parser.data_to_send()

    def decode(self, data):
        for event in self.parser.receive_data(data):
            if isinstance(event, h2.events.ConnectionTerminated):
                self.is_reusable = False
            elif getattr(event, "stream_id", None) != self.stream:
                continue
            elif isinstance(event, h2.events.ResponseReceived):
                self.status = int(dict(event.headers)[b":status"])
            elif isinstance(event, h2.events.DataReceived):
                self.body += event.data
                if self.is_reusable:
                    self.parser.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
            elif isinstance(event, (h2.events.StreamEnded, h2.events.StreamReset)):
                self.is_complete = True
        with contextlib.suppress(OSError):
            self.socket.sendall(self.parser.data_to_send())


def client_tls(pki, user, protocol="http/1.1"):
    """Shows the user's certificate, if there is one."""
    tls = ssl.create_default_context(cafile=pki / "ca.crt")
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    tls.set_alpn_protocols([protocol])
    if (pki / f"{user}.crt").exists():
        tls.load_cert_chain(pki / f"{user}.crt", pki / f"{user}.key")
    return tls
