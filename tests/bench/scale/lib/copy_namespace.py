#!/usr/bin/env python3
"""copy_namespace.py STORE_URL PKI_DIRECTORY NODES FIRST LAST

Copies the workloads, running pods and Events of the namespace team-001 to team-FIRST ... team-LAST, directly in the store. Each copy
gets its own uids, nodes, pod addresses and dates. Replacements keep their length, so protobuf values stay valid too.
"""
import base64
import datetime
import http.client
import json
import re
import ssl
import sys
from urllib.parse import urlsplit

RESOURCES = ("deployments", "replicasets", "pods", "events")
VARYING = re.compile(rb"(team-001|[0-9a-f]{8}-[0-9a-f]{4}-|node-\d+|(?<![\d.])10\.[12]\d\d\.(?=\d)|\d{4}-\d\d-\d\dT)")
BATCH = 100


def call(connection: http.client.HTTPSConnection, method: str, body: str) -> dict:
    connection.request("POST", f"/v3/kv/{method}", body)
    response = connection.getresponse()
    answer = json.load(response)
    if response.status != 200:
        sys.exit(f"the store refused a {method}: {answer}")
    return answer


def encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


def vary(text: bytes, copy: int, nodes: int) -> bytes:
    if text == b"team-001":
        return b"team-%03d" % copy
    if text.startswith(b"node-"):
        digits = len(text) - 5
        low, high = 10 ** (digits - 1) if digits > 1 else 0, min(10**digits, nodes)
        if int(text[5:]) >= high:  # a protobuf tag can look like a digit
            return text
        return b"node-%d" % (low + (int(text[5:]) - low + copy * 997) % (high - low))
    if text.startswith(b"10."):
        return b"10.%d." % (128 + (int(text[3:6]) + copy * 21) % 127)
    if text.endswith(b"T"):
        day = datetime.date.fromisoformat(text[:-1].decode()) - datetime.timedelta(days=copy)
        return day.isoformat().encode() + b"T"
    return text[:9] + b"%04x-" % copy


def main(url: str, pki: str, nodes: int, first: int, last: int) -> None:
    context = ssl.create_default_context(cafile=f"{pki}/ca.crt")
    context.load_cert_chain(f"{pki}/server.crt", f"{pki}/server.key")
    connection = http.client.HTTPSConnection(urlsplit(url).netloc, context=context)
    templates = []  # keys and values, split so that every second part varies
    for resource in RESOURCES:
        prefix = f"/registry/{resource}/team-001".encode()
        answer = call(connection, "range", json.dumps({"key": encode(prefix + b"/"), "range_end": encode(prefix + b"0")}))
        templates += [[VARYING.split(base64.b64decode(kv[part])) for part in ("key", "value")] for kv in answer["kvs"]]
    varying = {text for template in templates for parts in template for text in parts[1::2]}
    for copy in range(first, last + 1):
        varied = {text: vary(text, copy, nodes) for text in varying}

        def render(parts: list[bytes]) -> str:
            result = parts.copy()
            result[1::2] = map(varied.__getitem__, parts[1::2])
            return encode(b"".join(result))

        for start in range(0, len(templates), BATCH):
            puts = (f'{{"request_put":{{"key":"{render(key)}","value":"{render(value)}"}}}}' for key, value in templates[start : start + BATCH])
            call(connection, "txn", f'{{"success":[{",".join(puts)}]}}')


if __name__ == "__main__":
    if len(sys.argv) != 6:
        print(__doc__.strip())
        sys.exit(sys.argv[1:] != ["--help"])
    main(sys.argv[1], sys.argv[2], *map(int, sys.argv[3:]))
