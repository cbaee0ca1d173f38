"""name_server.py ADDRESS ANSWER: answers every query with one IPv4 address."""

import socket
import sys

HEADER_SIZE = 12
FLAGS_AND_COUNTS = bytes.fromhex("8180 0001 0001 0000 0000")
RECORD = bytes.fromhex("c00c 0001 0001 0000001e 0004") + socket.inet_aton(sys.argv[2])

with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
    server.bind((sys.argv[1], 53))
    while True:
        query, client = server.recvfrom(4096)
        question = query[HEADER_SIZE : query.index(0, HEADER_SIZE) + 5]
        server.sendto(query[:2] + FLAGS_AND_COUNTS + question + RECORD, client)
