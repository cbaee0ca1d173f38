"""Traces, as a collector on gRPC receives them."""
import collections
import concurrent.futures

import grpc

from harness import CONFIG, MAPS, MOCK_PORT, OURS, apiserver, ask, calls, check, observe, review_webhook, wait_for, write

spans = []
# Kubernetes 1.34 has the names of older semantic conventions.
RENAMED = {b"http.target": b"url.path", b"http.scheme": b"url.scheme", b"http.method": b"http.request.method", b"http.status_code": b"http.response.status_code"}


def fields(data):
    """A protobuf message: lists of values by field number."""
    found, rest = collections.defaultdict(list), iter(data)

    def varint():
        byte = next(rest, 0)
        return byte if byte < 128 else byte - 128 + (varint() << 7)
    while tag := varint():
        found[tag >> 3].append(bytes(next(rest) for _ in range({1: 8, 5: 4}.get(tag & 7) or varint())) if tag & 7 else varint())
    return found


def attributes(pairs):
    return {RENAMED.get(pair[1][0], pair[1][0]).decode(): dict(fields(pair[2][0])) for pair in map(fields, pairs)}


def export(request, _):
    for resource in map(fields, fields(request)[1]):
        service = attributes(fields(resource[1][0])[1])["service.name"][1][0].decode()
        spans.extend([{**attributes(s[9]), "service": service, "trace": s[1][0].hex(), "id": s[2][0].hex(), "parent": b"".join(s[4]).hex(), "name": s[5][0].decode(), "kind": s[6][0],
                       "times": [int.from_bytes(s[n][0], "little") for n in (7, 8)]} for scope in resource[2] for s in map(fields, fields(scope)[2])])
    return b""


def server_spans(name):
    return [s for s in spans if s.get("url.path") == {1: [f"{MAPS}/{name}".encode()]} and s["kind"] == 2]


def traces():
    collector, endpoint = grpc.server(concurrent.futures.ThreadPoolExecutor(1)), f"127.0.0.1:{MOCK_PORT + 1}"
    collector.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("opentelemetry.proto.collector.trace.v1.TraceService", {
        "Export": grpc.unary_unary_rpc_method_handler(export)})])
    config = write("tracing", {"apiVersion": CONFIG, "kind": "TracingConfiguration", "endpoint": endpoint, "samplingRatePerMillion": 1000000})
    collector.add_insecure_port(endpoint)
    collector.start()
    with apiserver("--tracing-config-file=" + config, "--authorization-mode=Webhook",
                   "--authorization-webhook-config-file=" + review_webhook("traced", lambda _: {"allowed": True})):
        trace, parent = "ab" * 16, "cd" * 8
        for name, who, flags in ("unsampled", "admin", "00"), ("stranger", "nobody", "01"), ("continued", "admin", "01"):
            ask(f"{MAPS}/{name}", who=who, headers={"traceparent": f"00-{trace}-{parent}-{flags}"})
        span, stranger = (wait_for(lambda: server_spans(name))[0] for name in ("continued", "stranger"))
        check("a master's trace is continued", [span[k] for k in ("trace", "parent", "service", "name", "http.response.status_code")],
              [trace, parent, "apiserver", "GET /api/v1/namespaces/{:namespace}/configmaps/{:name}", {3: [404]}])
        observe("attributes of a span", [str(span[k]) for k in ("http.request.method", "url.scheme", "user_agent.original")])
        steps = {s["name"] for s in spans if s["trace"] == trace and span["times"][0] <= s["times"][0] <= s["times"][1] <= span["times"][1]}
        check("... with a span for each step", {"impersonation", "priorityandfairness", "authorization"} - steps, set())
        check("... unless it is not sampled", server_spans("unsampled"), [])
        check("others get a trace of their own", (stranger["trace"] == trace, stranger["parent"]), (False, ""))
        if OURS:
            check("webhooks are told of it", calls["/traced"][-1].headers["traceparent"][3:35], stranger["trace"])
    collector.stop(0).wait()


SCENARIOS = [traces]
