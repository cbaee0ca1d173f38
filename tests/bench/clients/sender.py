"""sender.py PKI: the cost of sending alone. This server has its bytes ready, and only writes them to TLS connections.

It prints its port, and then answers each line of its input: "accept" takes a client, and a number sends that many bytes to each one."""
import os
import socket
import ssl
import sys


def main() -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{sys.argv[1]}/server.crt", f"{sys.argv[1]}/server.key")
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], flush=True)
    clients: list[ssl.SSLSocket] = []
    payload = memoryview(os.urandom(32 << 20))
    for line in sys.stdin:
        if line == "accept\n":
            clients.append(context.wrap_socket(listener.accept()[0], server_side=True))
            clients[-1].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            clients[-1].recv(1 << 16)
            clients[-1].sendall(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n")
        else:
            for client in clients:
                client.sendall(payload[:int(line)])
        print("done", flush=True)


main()
