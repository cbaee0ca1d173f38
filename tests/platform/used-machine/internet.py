#!/usr/bin/env python3
"""internet.py DIRECTORY IMAGE.tar: the servers beyond a test machine's router.

These are a name server, a web server, an HTTP proxy, and Docker's registry with TLS and token authentication, which holds the image as
team/web. DIRECTORY has their certificate and key, and gets the file `ready`. Every name in .example resolves, except hidden.example,
which only the proxy can reach."""
import base64
import json
import select
import socket
import socketserver
import ssl
import struct
import subprocess
import sys
import tarfile
import threading
import time
import urllib.request
from pathlib import Path

from http_server import Handler, Server, server_tls

if len(sys.argv) != 3:
    print(__doc__)
    sys.exit(0 if sys.argv[1:] == ["--help"] else 2)
ADDRESS = "198.51.100.1"
directory = Path(sys.argv[1])
CERTIFICATE, KEY = str(directory / "tls.crt"), str(directory / "tls.key")


def dns_answer(query, is_udp):
    end = query.index(b"\0", 12) + 5
    name, kind = query[12:end - 5].lower(), query[end - 3]
    print("query", name, flush=True)
    exists = name.endswith(b"\7example") and not name.startswith(b"\6hidden")
    addresses = [ADDRESS] if exists and kind == 1 else []
    if addresses and name.startswith(b"\4many"):
        addresses = [f"198.51.100.{i}" for i in range(1, 201)]
    is_truncated = is_udp and len(addresses) > 20
    addresses = [] if is_truncated else addresses
    flags = 0x8180 | (0x200 if is_truncated else 0) | (0 if exists else 3)
    records = b"".join(struct.pack("!HHHIH", 0xc00c, 1, 1, 0, 4) + socket.inet_aton(address) for address in addresses)
    return query[:2] + struct.pack("!5H", flags, 1, len(addresses), 0, 0) + query[12:end] + records


class NamesOverUdp(socketserver.DatagramRequestHandler):
    def handle(self):
        self.wfile.write(dns_answer(self.rfile.read(), True))


class NamesOverTcp(socketserver.StreamRequestHandler):
    def handle(self):
        while size := self.rfile.read(2):
            answer = dns_answer(self.rfile.read(int.from_bytes(size, "big")), False)
            self.wfile.write(len(answer).to_bytes(2, "big") + answer)


def token(actions):
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")
    header = {"alg": "RS256", "typ": "JWT", "x5c": ["".join(Path(CERTIFICATE).read_text().splitlines()[1:-1])]}
    claims = {"iss": "test", "aud": "registry", "exp": int(time.time()) + 3600,
              "access": [{"type": "repository", "name": "team/web", "actions": actions}]}
    text = b".".join(encode(json.dumps(part).encode()) for part in (header, claims))
    return (text + b"." + encode(subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", KEY], input=text))).decode()


class Web(Handler):
    protocol_version, logs_requests = "HTTP/1.0", True

    def do_GET(self):
        body = json.dumps({"token": token(["pull"])}) if self.path.startswith("/token") else f"the web sees {self.client_address[0]}\n"
        self.reply(200, body)

    def do_CONNECT(self):
        with socket.create_connection((ADDRESS, int(self.path.rpartition(":")[2]))) as target:
            self.send_response(200)
            self.end_headers()
            other = {self.connection: target, target: self.connection}
            while True:
                source = select.select(list(other), [], [])[0][0]
                if not (data := source.recv(65536)):
                    return
                other[source].sendall(data)


def start_registry():
    config = {"version": "0.1", "log": {"level": "error"}, "storage": {"filesystem": {"rootdirectory": str(directory / "registry")}},
              "http": {"addr": f"{ADDRESS}:443", "tls": {"certificate": CERTIFICATE, "key": KEY}},
              "auth": {"token": {"realm": "https://auth.example:8443/token", "service": "registry", "issuer": "test",
                                 "rootcertbundle": CERTIFICATE}}}
    (directory / "registry.yaml").write_text(json.dumps(config))
    registry = subprocess.Popen(["docker-registry", "serve", directory / "registry.yaml"])
    while registry.poll() is None:
        with socket.socket() as probe:
            if probe.connect_ex((ADDRESS, 443)) == 0:
                break
        time.sleep(0.2)
    return registry


def push(path):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                         urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=CERTIFICATE)))

    def send(method, url, data, kind="application/octet-stream"):
        headers = {"Authorization": "Bearer " + token(["pull", "push"]), "Content-Type": kind}
        return opener.open(urllib.request.Request(url, data, headers, method=method))

    repository = f"https://{ADDRESS}/v2/team/web"
    with tarfile.open(path) as archive:
        def blob(descriptor):
            return archive.extractfile("blobs/" + descriptor["digest"].replace(":", "/")).read()
        top = json.load(archive.extractfile("index.json"))["manifests"][0]
        manifest = json.loads(blob(top))
        for part in (manifest["config"], *manifest["layers"]):
            upload = send("POST", f"{repository}/blobs/uploads/", b"").headers["Location"]
            send("PUT", f"{upload}&digest={part['digest']}", blob(part))
        send("PUT", f"{repository}/manifests/latest", blob(top), top["mediaType"])


def main():
    tokens = Server(Web, "::", 8443, server_tls(CERTIFICATE, KEY))
    for server in (tokens, Server(Web, "::", 80), socketserver.UDPServer((ADDRESS, 53), NamesOverUdp),
                   socketserver.ThreadingTCPServer((ADDRESS, 53), NamesOverTcp)):
        threading.Thread(target=server.serve_forever, daemon=True).start()
    registry = start_registry()
    push(sys.argv[2])
    (directory / "ready").touch()
    registry.wait()


main()
