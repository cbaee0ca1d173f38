"""clients.py KIND ARGUMENT...: the clients that kubectl and curl cannot be. Each prints what it receives, and fails if that is cut."""
import json
import os
import select
import socket
import ssl
import subprocess
import sys

import websocket

PKI = "build/cluster/pki"
output = sys.stdout.buffer


def read_websocket(path, protocol=None):
    options = {"ca_certs": f"{PKI}/ca.crt", "certfile": f"{PKI}/admin.crt", "keyfile": f"{PKI}/admin.key"}
    server = websocket.create_connection(f"wss://127.0.0.1:6443{path}", subprotocols=protocol and [protocol], sslopt=options,
                                         skip_utf8_validation=True)
    while True:
        opcode, message = server.recv_data()
        if opcode == websocket.ABNF.OPCODE_CLOSE:
            assert int.from_bytes(message[:2], "big") == 1000, message
            return
        yield message


def websocket_log(path):
    for message in read_websocket(path, "binary.k8s.io"):
        output.write(message)


def websocket_exec(path):
    for message in read_websocket(path, "v4.channel.k8s.io"):
        if message[:1] == b"\1":
            output.write(message[1:])
        elif message[:1] == b"\3" and message[1:]:
            sys.exit(json.loads(message[1:])["status"] != "Success" and message.decode())
    sys.exit("no exit status has come")


def watch(size, path, *curl):
    """Prints the text of ConfigMaps, up to that size. A watch has no end of its own, so a clean one counts as success."""
    command = subprocess.Popen(curl, stdout=subprocess.PIPE) if curl else None
    left = int(size) or 1 << 40
    for event in command.stdout if command else read_websocket(path):
        left -= output.write(json.loads(event)["object"]["data"]["text"].encode()[:left])
        if not left:
            return command and command.kill()
    sys.exit(command and command.wait())


def forward(*commands):
    """KUBECTL... -- CURL...: LOCAL in curl's arguments becomes the forwarded address."""
    middle = commands.index("--")
    with subprocess.Popen(commands[:middle], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as kubectl:
        address = kubectl.stdout.readline().split()[2]
        status = subprocess.call([word.replace("LOCAL", address) for word in commands[middle + 1:]])
        kubectl.kill()
    sys.exit(status)


class Plain:
    def __init__(self):
        self.outgoing = b""

    def send(self, data):
        self.outgoing += data

    def end(self):
        pass

    def receive(self, data):
        return data, not data


class Tls(Plain):
    """Unlike Python's own sockets, it can end one direction, and it fails if the server closes without close_notify."""

    def __init__(self):
        super().__init__()
        context = ssl.create_default_context(cafile=f"{PKI}/ca.crt")
        context.options &= ~getattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", 0)
        context.load_cert_chain(f"{PKI}/admin.crt", f"{PKI}/admin.key")
        self.input, self.output = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.session = context.wrap_bio(self.input, self.output, server_hostname="127.0.0.1")

    def attempt(self, function, *arguments):
        try:
            return function(*arguments)
        except ssl.SSLWantReadError:
            return None
        except ssl.SSLZeroReturnError:
            return b""
        finally:
            self.outgoing += self.output.read()

    def send(self, data):
        return self.attempt(self.session.write, data)

    def end(self):
        self.attempt(self.session.unwrap)

    def receive(self, data):
        self.input.write(data)
        pieces = []
        while piece := self.attempt(self.session.read, 65536):
            pieces.append(piece)
        assert data or piece is not None, "the connection ended without close_notify"
        return b"".join(pieces), piece is not None


def copy_both_ways(server, layer):
    """Sends standard input, closes that direction, and prints what comes."""
    inputs, is_shut = [0], False
    while True:
        if not inputs and not layer.outgoing and not is_shut:
            server.shutdown(socket.SHUT_WR)
            is_shut = True
        readable, writable, _ = select.select([server] + ([] if layer.outgoing else inputs), [server] if layer.outgoing else [], [])
        if writable:
            layer.outgoing = layer.outgoing[server.send(layer.outgoing, socket.MSG_DONTWAIT):]
        if 0 in readable and (data := os.read(0, 65536)):
            layer.send(data)
        elif 0 in readable:
            layer.end()
            inputs = []
        if server in readable:
            data, has_ended = layer.receive(server.recv(65536))
            output.write(data)
            if has_ended:
                return


def tcp(port, size):
    server = socket.create_connection(("127.0.0.1", int(port)))
    server.sendall(size.encode())
    assert server.recv(1) == b"!"
    copy_both_ways(server, Plain())


def upgrade(path):
    server, layer, head = socket.create_connection(("127.0.0.1", 6443)), Tls(), b""
    request = f"GET {path} HTTP/1.1\r\nHost: api\r\nConnection: Upgrade\r\nUpgrade: raw\r\n\r\n".encode()
    while not head.endswith(b"\r\n\r\n"):
        if request and layer.send(request):
            request = None
        server.sendall(layer.outgoing)
        layer.outgoing = b""
        head += layer.receive(server.recv(65536))[0]
        assert b"HTTP/1.1 101".startswith(head[:12]), head
    copy_both_ways(server, layer)


if __name__ == "__main__":
    sys.stdout = sys.stderr
    output = os.fdopen(1, "wb", buffering=0)
    globals()[sys.argv[1]](*sys.argv[2:])
