#!/usr/bin/env python3
"""server.py NAME PORT...: answers HTTP with "NAME CLIENT-ADDRESS" (/large: a megabyte), and echoes UDP, on IPv4 and IPv6."""
import socket
import sys
import threading

if len(sys.argv) < 3:
    print(__doc__)
    sys.exit(0 if sys.argv[1:] == ["--help"] else 2)


def answer(connection, client):
    with connection:
        large = b" /large " in connection.recv(4096)
        body = b"x" * 1_000_000 if large else f"{sys.argv[1]} {client.removeprefix('::ffff:')}\n".encode()
        connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + body)


def serve_tcp(port):
    server = socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True)
    while True:
        connection, client = server.accept()
        threading.Thread(target=answer, args=(connection, client[0])).start()


def serve_udp(port):
    server = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    server.bind(("::", port))
    while True:
        server.sendto(*server.recvfrom(65536))


for number in sys.argv[2:]:
    for serve in serve_tcp, serve_udp:
        threading.Thread(target=serve, args=(int(number),)).start()
