"""etcd-lite-tls.py PORT ALPN: begins large TLS handshakes until the server closes one, and fails if it keeps three times its budget."""
import contextlib
import resource
import select
import socket
import ssl
import struct
import sys

BUDGET, RECORD, RECORDS = 64 << 20, 16384, 6
HANDSHAKE, CERTIFICATE = 22, 11


def client_hello(protocol):
    context, output = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), ssl.MemoryBIO()
    context.maximum_version = ssl.TLSVersion.TLSv1_2  # its Certificate message is not encrypted
    context.set_alpn_protocols([protocol])
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), output, server_hostname="localhost").do_handshake()
    return output.read()


def unfinished_certificate():
    header = struct.pack(">BHH", HANDSHAKE, 0x303, RECORD)
    first = struct.pack(">I", CERTIFICATE << 24 | (RECORDS + 1) * RECORD).ljust(RECORD, b"\0")
    return header + first + (header + bytes(RECORD)) * (RECORDS - 1)


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
greeting = client_hello(sys.argv[2]) + unfinished_certificate()
clients, closed = [], select.poll()
while not closed.poll(0):
    if len(clients) * len(greeting) > 3 * BUDGET:
        sys.exit(f"the server keeps {len(clients)} handshakes")
    clients.append(socket.create_connection(("127.0.0.1", int(sys.argv[1]))))
    closed.register(clients[-1], select.POLLRDHUP)
    with contextlib.suppress(ConnectionError):
        clients[-1].sendall(greeting)
        clients[-1].recv(1)  # so that the client does not get ahead of the server
print(f"the server closed one of {len(clients)} handshakes")
