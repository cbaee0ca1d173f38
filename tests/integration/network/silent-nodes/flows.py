"""flows.py KIND ADDRESS FILE: traffic to port 80 that lasts across a failure.

established  connects, and sends its request once FILE exists
udp          keeps one flow alive, and reports the first answer after FILE exists
attempts     opens twenty connections at once, and waits for all
"""
import os
import select
import socket
import sys
import time

kind, address, signal_file = sys.argv[1:]
target = (address, 80)


def connect_when_served():
    while True:
        try:
            return socket.create_connection(target, timeout=1)
        except OSError:
            time.sleep(0.1)


def established():
    connection = connect_when_served()
    connection.settimeout(None)
    print("open", flush=True)
    while not os.path.exists(signal_file):
        time.sleep(0.1)
    connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
    print(connection.makefile().read().split("\n")[-2])


def udp():
    flow = socket.socket(type=socket.SOCK_DGRAM)
    flow.settimeout(0.2)
    is_open = False
    while True:
        message = b"after" if os.path.exists(signal_file) else b"before"
        try:
            flow.sendto(message, target)
            answer = flow.recv(16)
        except OSError:
            continue
        if answer == b"after":
            print("answered")
            return
        if not is_open:
            print("open", flush=True)
        is_open = True
        time.sleep(0.1)


def attempts():
    waiting = [socket.socket() for _ in range(20)]
    for connection in waiting:
        connection.setblocking(False)
        connection.connect_ex(target)
    while waiting:
        for connection in select.select([], waiting, [])[1]:
            failure = connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
            if failure:
                sys.exit(os.strerror(failure))
            waiting.remove(connection)
    print("all connected")


{"established": established, "udp": udp, "attempts": attempts}[kind]()
