#!/usr/bin/python3
"""otlp_collector.py ADDRESS:PORT FILE: receives OTLP/HTTP and appends each span to FILE as a line of JSON.

The raw requests go to FILE.raw. While FILE.hang exists, requests get no answer.
With OTLP_DECODER=official, OpenTelemetry's own classes (the package opentelemetry-proto) decode each
request too, and one on which the two decoders disagree is refused.
"""
import collections
import json
import os
import sys
import threading
import time

from http_server import Handler, Server


def fields(data):
    """A protobuf message as lists of values by field number."""
    found, at = collections.defaultdict(list), 0

    def varint():
        nonlocal at
        value = shift = 0
        while True:
            value |= (data[at] & 127) << shift
            at, shift = at + 1, shift + 7
            if data[at - 1] < 128:
                return value
    while at < len(data):
        tag = varint()
        if tag & 7 == 0:
            found[tag >> 3].append(varint())
        else:
            size = 8 if tag & 7 == 1 else varint()
            found[tag >> 3].append(data[at:at + size])
            at += size
    return found


def value(data):
    (number, (content,)), = fields(data).items()
    return {1: bytes.decode, 2: bool, 3: int, 5: lambda array: [value(item) for item in fields(array)[1]]}[number](content)


def attributes(pairs):
    return {pair[1][0].decode(): value(pair[2][0]) for pair in map(fields, pairs)}


def decode(request):
    for resource in map(fields, fields(request)[1]):
        process = attributes(fields(resource[1][0])[1])
        for span in (fields(span) for scope in resource[2] for span in fields(scope)[2]):
            status = fields(b"".join(span[15]))
            yield {**process, **attributes(span[9]), "name": span[5][0].decode(), "trace": span[1][0].hex(), "id": span[2][0].hex(),
                   "parent": b"".join(span[4]).hex(), "links": [fields(link)[2][0].hex() for link in span[13]],
                   "error": b"".join(status[2]).decode() if status[3] == [2] else None,
                   "start": int.from_bytes(span[7][0], "little"), "end": int.from_bytes(span[8][0], "little")}


def decode_officially(request):
    from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

    def plain(any_value):
        content = getattr(any_value, any_value.WhichOneof("value"))
        return [plain(item) for item in content.values] if any_value.HasField("array_value") else content
    message = ExportTraceServiceRequest.FromString(request)
    size = message.ByteSize()
    message.DiscardUnknownFields()
    assert message.ByteSize() == size, "the request has fields that OTLP does not define"
    for resource in message.resource_spans:
        for span in (span for scope in resource.scope_spans for span in scope.spans):
            yield {**{pair.key: plain(pair.value) for pair in (*resource.resource.attributes, *span.attributes)}, "name": span.name,
                   "trace": span.trace_id.hex(), "id": span.span_id.hex(), "parent": span.parent_span_id.hex(),
                   "links": [link.span_id.hex() for link in span.links],
                   "error": span.status.message if span.status.code == span.status.STATUS_CODE_ERROR else None,
                   "start": span.start_time_unix_nano, "end": span.end_time_unix_nano}


class Collector(Handler):
    lock = threading.Lock()

    def do_POST(self):
        request = self.read_body()
        while os.path.exists(sys.argv[2] + ".hang"):
            time.sleep(0.1)
        assert (self.path, self.headers["Content-Type"]) == ("/v1/traces", "application/x-protobuf")
        spans = list(decode(request))
        assert os.environ.get("OTLP_DECODER") != "official" or spans == list(decode_officially(request))
        with self.lock, open(sys.argv[2], "a") as lines, open(sys.argv[2] + ".raw", "ab") as raw:
            lines.write("".join(json.dumps({**span, "authorization": self.headers["Authorization"]}) + "\n" for span in spans))
            raw.write(request)
        self.reply(200, headers={"Content-Type": "application/x-protobuf"})


if len(sys.argv) != 3:
    print(__doc__)
    sys.exit(sys.argv[1:] != ["--help"])
address, port = sys.argv[1].rsplit(":", 1)
server = Server(Collector, address, int(port))
open(sys.argv[2], "a").close()
server.serve_forever()
