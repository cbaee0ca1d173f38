"""servers.py ADDRESS=BEHAVIOUR...: name servers with the faults of home routers. Every name has the address 203.0.113.1."""

import socket
import socketserver
import struct
import sys
import threading
import time

QR, TC, RD, RA = 0x8000, 0x200, 0x100, 0x80
FORMERR, SERVFAIL, NXDOMAIN, NOTIMP, REFUSED = range(1, 6)
RCODES = {"formerr": FORMERR, "servfail": SERVFAIL, "nxdomain": NXDOMAIN, "notimp": NOTIMP, "refused": REFUSED}
DELAYS = {"slow": 2, "slower": 4.3, "slowest": 7}


def records(count, first=1):
    return b"".join(struct.pack("!HHHIH4B", 0xC00C, 1, 1, 5, 4, 203, 0, 113 + i // 256, i % 256) for i in range(first, first + count))


def respond(behaviour, query, is_udp):
    """The messages that are sent. A behaviour is a list of words; those after "edns" apply only to a query with OPT."""
    question = query[12:query.index(0, 12) + 5]
    words = set((behaviour if query[11] else behaviour.partition("edns")[0]).split("+"))

    def message(flags=RA, answers=0, body=b"", additional=0, question=question):
        return query[:2] + struct.pack("!5H", QR | RD | flags, bool(question), answers, 0, additional) + question + body

    time.sleep(sum(DELAYS.get(word, 0) for word in words))
    if "silent" in words:
        return []
    for word in words & RCODES.keys():
        return [message(RA | RCODES[word], question=b"" if "bare" in words else question)]
    if "badvers" in words:
        return [message(body=b"\0" + struct.pack("!HHIH", 41, 512, 1 << 24, 0), additional=1)]
    if "lame" in words:
        return [message(0)]
    count = 400 if "huge" in words else 100 if "big" in words else 1
    good = message(RA, count, records(count), question=question[:-4].upper() + question[-4:] if "capitals" in words else question)
    if "cut" in words and is_udp:
        return [message(RA | TC * ("unmarked" not in words), count, records(count))[:len(question) + 12 + 16 * 20 + 7]]
    if "bad-additional" in words:
        return [message(RA, count, records(count) + b"\xc0", additional=2)]
    if "padded" in words:
        return [good + bytes(20)]
    if "forged" in words:
        wrong = records(1, first=66)
        return [bytes([query[0] ^ 1]) + message(RA, 1, wrong)[1:], message(RA, 1, wrong, question=b"\1x" + question),
                message(RA, 1, question[:-4] + wrong[2:], question=b""), message(RA | NXDOMAIN, question=b""), good]
    return [good]


class Datagrams(socketserver.BaseRequestHandler):
    def handle(self):
        for response in respond(self.server.behaviour, self.request[0], True):
            self.request[1].sendto(response, self.client_address)


class Stream(socketserver.StreamRequestHandler):
    def handle(self):
        while prefix := self.rfile.read(2):
            for response in respond(self.server.behaviour, self.rfile.read(int.from_bytes(prefix, "big")), False):
                self.wfile.write(len(response).to_bytes(2, "big") + response)


def start(address, behaviour):
    family, _, _, _, where = socket.getaddrinfo(address, 53, flags=socket.AI_NUMERICHOST)[0]
    transports = (socketserver.ThreadingUDPServer, Datagrams, "no-udp"), (socketserver.ThreadingTCPServer, Stream, "no-tcp")
    for base, handler, absent in transports:
        if absent not in behaviour:
            server = type("Server", (base,), {"address_family": family, "behaviour": behaviour})(where, handler)
            threading.Thread(target=server.serve_forever, args=[None], daemon=True).start()


for argument in sys.argv[1:]:
    start(*argument.split("="))
print("listening", flush=True)
threading.Event().wait()
