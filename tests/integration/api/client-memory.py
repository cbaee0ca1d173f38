"""client-memory.py URL PKI PID: clients that never finish hold no more than the budget, and others are served meanwhile.

The checks count what the server gives up, which does not depend on the machine's speed. Its peak memory is printed."""
import contextlib, pathlib, re, select, socket, ssl, struct, sys
from api_checks import Api, check, check_equal, eventually, finish, named

url, pki, pid = sys.argv[1:]
ADDRESS = ("127.0.0.1", int(url.rsplit(":", 1)[1]))
MAPS = "/api/v1/namespaces/default/configmaps"
ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts"
REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"  # needs no role
BUDGET, SLACK, FRAME = 64 << 20, 16 << 20, 16384
UPLOAD = 176 * FRAME
DATA, HEADERS, RESET, SETTINGS, PING, END_STREAM, END_HEADERS = 0, 1, 3, 4, 6, 1, 4


def connect(protocol, user=None):
    tls = ssl.create_default_context(cafile=f"{pki}/ca.crt")
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    tls.set_alpn_protocols([protocol])
    if user:
        tls.load_cert_chain(f"{pki}/{user}.crt", f"{pki}/{user}.key")
    plain = socket.create_connection(ADDRESS, timeout=120)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return tls.wrap_socket(plain, server_hostname=ADDRESS[0])


def hpack_string(text):
    length, rest = [min(len(text), 127)], len(text) - 127
    while rest >= 128:
        length.append(rest % 128 + 128)
        rest //= 128
    return bytes(length + [rest] * (rest >= 0)) + text.encode()


class Http2:
    """A client that reads no response bodies: its streams' windows are empty."""

    def __init__(self, user=None):
        self.socket = connect("h2", user)
        self.input = self.socket.makefile("rb")
        self.answered, self.reset, self.stream = set(), set(), -1
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0, struct.pack(">HI", 4, 0))
        self.catch_up()

    def send(self, kind, flags, stream, payload=b""):
        self.socket.sendall(struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload)

    def request(self, method, path, **headers):
        self.stream += 2
        fields = {":method": method, ":scheme": "https", ":path": path, ":authority": "localhost", **headers}
        block = b"".join(b"\0" + hpack_string(name) + hpack_string(value) for name, value in fields.items())
        self.send(HEADERS, END_HEADERS | END_STREAM * (method == "GET"), self.stream, block)

    def catch_up(self):
        self.send(PING, 0, 0, bytes(8))
        kind = None
        while kind != PING:
            word, flags, stream = struct.unpack(">IBI", self.input.read(9))
            kind = word & 255
            self.input.read(word >> 8)
            if kind == SETTINGS and not flags:
                self.send(SETTINGS, 1, 0)
            elif kind in (HEADERS, RESET):
                (self.answered if kind == HEADERS else self.reset).add(stream)
        return self

    def close(self):
        self.input.close()
        self.socket.close()


def check_others_are_served(name):
    api = Api(url, pki)
    check_equal("  a new client reads meanwhile", 200, api.ask("GET", ACCOUNTS).status)
    large = named(name, data={"a": "x" * 1000000})
    check("  and writes a megabyte", eventually(lambda: api.ask("POST", MAPS, large).status == 201))
    peak = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]
    print(f"        (the apiserver's peak so far: {int(peak) // 1024} MiB)")


def http2_uploads(token):
    with contextlib.closing(Http2()) as client:
        for _ in range(300):
            client.request("POST", REVIEWS, authorization=f"Bearer {token}")
            for frame in range(UPLOAD // FRAME):
                client.send(DATA, 0, client.stream, bytes(FRAME))
                if frame % 16 == 15:  # stays within the server's windows
                    client.catch_up()
        held = 300 - len(client.catch_up().answered)
        check("of 300 unfinished uploads on one HTTP/2 connection, the server keeps what fits", 0 < held * UPLOAD <= BUDGET + SLACK, held)
        check_others_are_served("large")


def http1_uploads(token):
    clients = [connect("http/1.1") for _ in range(60)]
    for client in clients:
        client.sendall(f"POST {REVIEWS} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {token}\r\nContent-Length: {UPLOAD + 1}\r\n\r\n".encode() + bytes(UPLOAD))
    check_others_are_served("beside-http1")
    held = 0
    for client in clients:
        with client:
            client.sendall(b" ")
            answer = client.recv(FRAME)
            held += not (answer.startswith(b"HTTP/1.1 429") and b"Retry-After: 1" in answer and b"memory budget" in answer)
    check("HTTP/1.1 uploads above the budget get 429 with Retry-After", 0 < held * UPLOAD <= BUDGET + 2 * SLACK, held)


def slow_readers(name, path):
    with contextlib.closing(Http2("admin")) as client:
        for _ in range(120):
            client.request("GET", path, accept="application/vnd.kubernetes.protobuf")
            while client.stream not in client.catch_up().answered | client.reset:
                select.select([client.socket], [], [], 0.05)
        fits = eventually(lambda: (120 - len(client.catch_up().reset)) * 1000000 <= BUDGET)
        check(f"unread {name} above the budget are reset", fits and len(client.reset) < 120, len(client.reset))
        check_others_are_served(name)


def unauthenticated_connections(token):
    known = Http2()
    known.request("GET", "/version", authorization=f"Bearer {token}")
    eventually(lambda: known.catch_up().answered)
    clients = [Http2() for _ in range(1100)]  # each counts as 64 KiB
    closed = select.poll()
    for client in clients:
        closed.register(client.socket, select.POLLRDHUP)
    check("unauthenticated connections above the budget are closed", eventually(lambda: len(closed.poll(0)) >= 1100 - 1024), len(closed.poll(0)))
    check("  but not an older one that has shown a token", not known.catch_up().reset)
    check_others_are_served("beside-connections")


admin = Api(url, pki)
eventually(lambda: admin.ask("POST", ACCOUNTS, named("no-role")).status == 201)
account_token = eventually(lambda: (a := admin.ask("POST", f"{ACCOUNTS}/no-role/token", {"spec": {}})).status == 201 and a.body["status"]["token"])
http2_uploads(account_token)
http1_uploads(account_token)
slow_readers("responses", f"{MAPS}/large")
slow_readers("watches", f"{MAPS}?watch=1&fieldSelector=metadata.name%3Dlarge")
unauthenticated_connections(account_token)
finish()
