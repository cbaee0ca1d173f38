"""First inputs and dictionary words for the fuzzers, taken from the other tests and from the parsers' sources."""
import ast
import contextlib
import functools
import gzip
import json
import pathlib
import re
import ssl
import struct
import subprocess
import warnings
from collections.abc import Iterable, Iterator

import yaml

STRING = r'"(?:[^"\\\n]|\\.)*"'
C_TOKEN = re.compile(rf"/\*.*?\*/|'(?:[^'\\]|\\.)'|((?:{STRING}[\s\\]*)+)", re.S)


def files(*patterns: str) -> list[pathlib.Path]:
    return sorted(path for pattern in patterns for path in pathlib.Path().glob(pattern))


def with_macros_expanded(path: pathlib.Path) -> str:
    """Tests build their inputs with macros of their own."""
    source = re.sub(rb"(?m)^#include.*", b"", path.read_bytes())
    if b"#define" in source:
        source += subprocess.run(["cpp", "-P"], input=source, capture_output=True, check=False).stdout
    return source.decode("ascii", "backslashreplace")


def literals(paths: Iterable[pathlib.Path]) -> Iterator[bytes]:
    """The strings in C files. Tests write JSON with single quotes, so such a string also comes with double quotes."""
    warnings.filterwarnings("ignore", "invalid .*escape")
    for path in paths:
        for adjacent in filter(None, C_TOKEN.findall(with_macros_expanded(path))):
            try:
                text = b"".join(ast.literal_eval("b" + part) for part in re.findall(STRING, adjacent))
            except SyntaxError:
                continue  # an escape that only C has
            yield text
            if b"{'" in text:
                yield text.replace(b"'", b'"')


@functools.cache
def manifests() -> list[dict]:
    paths = files("tests/conformance/validation/manifests/*.yaml", "deploy/examples/**/*.yaml")
    loaded = (document for path in paths for document in yaml.load_all(path.read_text(), yaml.CSafeLoader) if document)
    items = (item for document in loaded for item in (document if isinstance(document, list) else [document]))
    return [item | {"metadata": {"name": "x", "namespace": "d", "uid": "u"} | item.get("metadata", {})} for item in items]


def objects(*kinds: str) -> list[bytes]:
    return [json.dumps(o, default=str).encode() for o in manifests() if not kinds or o.get("kind") in kinds]


def as_json(texts: Iterable[bytes]) -> Iterator[bytes]:
    """Those that are a map in YAML, or the members of one."""
    for text in texts:
        with contextlib.suppress(yaml.YAMLError, TypeError, ValueError):
            document = yaml.load(b"{%s}" % text if text.startswith(b'"') else text, yaml.CSafeLoader)
            if isinstance(document, dict):
                yield json.dumps(document, default=str).encode()


def documents(kinds: str) -> list[bytes]:
    """The objects in the manual and in the suites' files whose kinds match the pattern."""
    paths = files("docs/*/*.md", "tests/**/*.sh", "tests/**/*.yaml")
    texts = (text for path in paths for text in re.findall(rb"(?m)^apiVersion:.*\n(?:(?: |- |\w+:).*\n)+", path.read_bytes()))
    return list(as_json(text for text in texts if re.search(f"(?m)^kind: ({kinds})$".encode(), text)))


def samples(target: str) -> list[bytes]:
    """The items of samples/TARGET.yaml: a string's characters as bytes, and anything else as JSON."""
    items = (item for path in files(f"tests/fuzz/samples/{target}.yaml") for item in yaml.safe_load(path.read_text()))
    return [(item if isinstance(item, str) else json.dumps(item)).encode("latin-1") for item in items]


def pairs(texts: list[bytes]) -> list[bytes]:
    """Each with the next on a second line, as a test has its object and then its patch."""
    texts = [text for text in texts if b"{'" not in text]
    return [a + b"\n" + b for a, b in zip(texts, texts[1:] + texts[:1])]


def with_selector(choices: int, texts: list[bytes]) -> list[bytes]:
    """For targets whose first byte chooses among several parsers of JSON."""
    return [bytes([choice]) + text for text in texts if text.startswith(b"{") for choice in range(choices)]


def gateway_inputs(texts: list[bytes]) -> Iterator[bytes]:
    """The sample Gateway with each rule of the tests, in a route of each kind."""
    around = json.loads(samples("ingress-controller_gateway")[0])
    rules = [rule for rule in map(json.loads, as_json(set(texts))) if rule.keys() & {"matches", "filters", "backendRefs", "timeouts"}]
    rules += [rule for route in documents(r"\w+Route") for rule in json.loads(route).get("spec", {}).get("rules") or []]
    for rule in rules:
        for protocol in ("HTTP", "GRPC", "TLS", "TCP", "UDP"):
            spec = {"parentRefs": [{"name": "g"}], "hostnames": ["a.test"], "rules": [rule]}
            yield json.dumps(around | {"routes": [{"kind": f"{protocol}Route", "metadata": {"name": "r", "namespace": "d"}, "spec": spec}]}).encode()


def annotated_ingresses() -> Iterator[bytes]:
    """With each name that the parser of annotations knows, and values of several types."""
    ingress = json.loads(objects("Ingress")[0])
    for name in set(literals(files("common/ingress/annotations.c"))):
        for value in ("true", "10", "8m", "/a$1", "https://a.test/b", "10.0.0.0/8", "GET, PUT") if re.fullmatch(rb"[a-z-]+", name) else ():
            ingress["metadata"] = {"name": "i", "namespace": "d", "annotations": {f"nginx.ingress.kubernetes.io/{name.decode()}": value}}
            yield json.dumps(ingress).encode()


def network_policies() -> Iterator[bytes]:
    """Each with a pod that it selects."""
    for policy in map(json.loads, objects("NetworkPolicy")):
        policy["metadata"] = {"name": "policy", "namespace": "a"}
        policy.setdefault("spec", {})["podSelector"] = {}
        spec = {"nodeName": "here", "containers": [{"ports": [{"name": "http", "containerPort": 80}]}]}
        pod = {"metadata": {"name": "pod", "namespace": "a"}, "spec": spec, "status": {"podIPs": [{"ip": "10.0.0.1"}, {"ip": "fd00::1"}]}}
        yield json.dumps({"policy": policy, "pod": pod, "namespace": {"a": "b"}}).encode()


def broken_pods() -> Iterator[bytes]:
    answers = json.loads(samples("flow_diagnosis")[0])
    status = answers["web"]["status"]
    for container in status["containerStatuses"]:
        status["containerStatuses"] = [container]
        yield from (json.dumps(answers | {"log": [line] * 3}).encode() for line in answers["log"])


def flow_recordings() -> Iterator[bytes]:
    return (gzip.decompress(file.read_bytes()) for file in sorted(pathlib.Path("tests/integration/flow/recordings").glob("*/*.json.gz")))


def dns_messages(texts: list[bytes]) -> Iterator[bytes]:
    """Queries for the names among the texts, and answers to them."""
    opt = b"\0" + struct.pack(">HHIH", 41, 1232, 0, 0)
    address = b"\xc0\x0c" + struct.pack(">HHIH", 1, 1, 30, 4) + bytes(4)
    soa = b"\xc0\x0c" + struct.pack(">HHIH", 6, 1, 30, 22) + bytes(21) + b"\x09"
    for text in texts:
        if re.fullmatch(rb"([\w*-]{1,63}\.)+\w{0,63}", text):
            name = b"".join(bytes([len(label)]) + label for label in text.rstrip(b".").split(b".")) + b"\0"
            for kind in (1, 2, 5, 6, 12, 16, 28, 33, 255):
                yield struct.pack(">6H", 1, 256, 1, 0, 0, 1) + name + struct.pack(">HH", kind, 1) + opt
            for answers, record in ((1, address), (0, soa)):
                yield struct.pack(">6H", 1, 0x8180, 1, answers, 1 - answers, 1) + name + struct.pack(">HH", 1, 1) + record + opt


def dns_exchanges() -> Iterator[bytes]:
    """For dns_server.c: an upstream's answer or failure, and a query that is sent twice."""
    address = b"\xc0\x0c" + struct.pack(">HHIH", 1, 1, 0, 4) + bytes(4)
    for index, query in enumerate(dns_messages(samples("dns_message") + [b"a.example"])):
        reply = struct.pack(">5H", (0x8180, 0x8182, 0x8380)[index % 3], 1, 1, 0, 0) + address
        yield bytes([index % 4, len(reply)]) + reply + (struct.pack(">H", len(query)) + query) * 2


def client_hellos() -> Iterator[bytes]:
    """As OpenSSL writes them, in one record and in two."""
    for protocols in (["h2"], ["h2", "http/1.1"]):
        context, sent = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), ssl.MemoryBIO()
        context.set_alpn_protocols(protocols)
        with contextlib.suppress(ssl.SSLWantReadError):
            context.wrap_bio(ssl.MemoryBIO(), sent, server_hostname="web.test").do_handshake()
        record = sent.read()
        yield record
        yield b"".join(record[:3] + struct.pack(">H", len(part)) + part for part in (record[5:7], record[7:]))


def http2_exchanges() -> Iterator[bytes]:
    """Each method, path and field of common_httpd_http2.c, with and without a body, finished or reset."""
    wait, finish_held, reset = bytes([12, 0, 0, 0]), bytes([12, 1, 0, 0]), bytes([3, 0, 1, 4, 0, 0, 0, 8])
    data, last_data = (bytes([0, flags, 1, 160]) + bytes(160) for flags in (0, 1))
    open_windows = bytes([4, 0, 0, 6, 0, 4, 1, 0, 0, 0, 8, 0, 0, 4, 1, 0, 0, 0])
    yield b"\0"
    for choice in range(45):
        yield bytes([13, 2 * choice, 1, choice]) + b"A" * choice + wait
        yield (open_windows + bytes([1, 4 + choice % 2, 1, 2, choice, choice]) + bytes([12, choice % 4, 0, 0]) * 12)[: 63 + choice % 5]
        for flags, rest in ((5, b""), (5, reset), (4, last_data), (4, data + last_data)):
            yield bytes([1, flags, 1, 3, choice, choice, choice]) + wait + rest + finish_held + wait


def certificate(*options: str) -> list[bytes]:
    """A new certificate request, or with -x509 a certificate. The tests generate theirs too."""
    command = "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout - -subj /O=a/CN=b -addext".split()
    names = "subjectAltName=DNS:hook.default.svc,IP:10.0.0.1,email:a@example.com,URI:a:b"
    pem = subprocess.run([*command, names, *options], capture_output=True, check=True).stdout
    return [pem, pem[pem.rindex(b"-----BEGIN") :]]
