"""late_hello.py PID PORT waits|leaves: sends a TLS ClientHello to a paused server, and prints whether that answers when it goes on."""

import contextlib
import os
import signal
import socket
import ssl
import sys

pid, port, leaves = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3] == "leaves"
hello = ssl.MemoryBIO()
with contextlib.suppress(ssl.SSLWantReadError):
    ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()


def is_running(thread):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{pid}/task/{thread}/stat") as stat:
        return ") T " not in stat.read()


os.kill(pid, signal.SIGSTOP)
try:
    # The signal takes effect later, in each thread by itself.
    while any(map(is_running, os.listdir(f"/proc/{pid}/task"))):
        os.sched_yield()
    connection = socket.create_connection(("127.0.0.1", port), timeout=60)
    connection.sendall(hello.read())
    if leaves:
        connection.shutdown(socket.SHUT_WR)
finally:
    os.kill(pid, signal.SIGCONT)

answer = b""
with contextlib.suppress(ConnectionResetError):
    answer = connection.recv(1)
print("answered" if answer else "closed")
