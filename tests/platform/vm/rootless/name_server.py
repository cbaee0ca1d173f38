"""The name server of the test machine's network. It knows only shop.example."""
import socket
import struct

server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("192.0.2.53", 53))
while True:
    query, client = server.recvfrom(4096)
    question = query[12:query.index(b"\0", 12) + 5]
    exists = question.lower().startswith(b"\4shop\7example\0")
    answers = int(exists and question[-3] == 1)
    header = query[:2] + struct.pack("!5H", 0x8180 if exists else 0x8183, 1, answers, 0, 0)
    server.sendto(header + question + answers * struct.pack("!HHHIH4B", 0xc00c, 1, 1, 0, 4, 192, 0, 2, 80), client)
