"""registry.py DIRECTORY ARCHIVE NAME...: Docker's registry as the large ones run it, with tokens and with blobs on another host.

Each NAME gets the tag 1: the image in ARCHIVE with one more layer, whose file /name holds that name. DIRECTORY has tls.crt and tls.key,
and gets NAME.tar, an OCI archive of the same image.

    192.0.2.1:5000     docker-registry with TLS and tokens: "robot" may pull everything, and "mirror" what is below cache/
    192.0.2.1:5001     docker-registry without TLS or passwords
    192.0.2.1:5002     the token service
    198.51.100.1:5003  the blobs; each request is printed

The layer of stalled* stops halfway the first time, that of slow takes SLOW_SECONDS, and that of slow-gzip is compressed.
"""
import base64
import collections
import gzip
import hashlib
import io
import json
import subprocess
import sys
import tarfile
import time
import urllib.parse
from pathlib import Path

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding
from http_server import Handler, Server

DIRECTORY, ARCHIVE, NAMES = Path(sys.argv[1]), sys.argv[2], sys.argv[3:]
STORE = DIRECTORY / "store/docker/registry/v2"
KEY = serialization.load_pem_private_key((DIRECTORY / "tls.key").read_bytes(), None)
PREFIXES = {"robot:" + "x" * 70: "", "refresh-me": "", "mirror:mirror": "cache/"}
OCI = "application/vnd.oci.image."
SLOW_SECONDS = 30
owners, requests = {}, collections.Counter()


def write(path, data):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(data)


def pack(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, data in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))
    return out.getvalue()


def add_image(name, base):
    repository, files = STORE / "repositories" / name, {"oci-layout": base["oci-layout"]}

    def read(descriptor):
        return base["blobs/" + descriptor["digest"].replace(":", "/")]

    def store(data, kind, links="_layers"):
        digest = hashlib.sha256(data).hexdigest()
        path = STORE / "blobs/sha256" / digest[:2] / digest / "data"
        if not path.exists():
            write(path, data)
        write(repository / links / "sha256" / digest / "link", f"sha256:{digest}".encode())
        files[f"blobs/sha256/{digest}"] = data
        return {"mediaType": OCI + kind, "digest": f"sha256:{digest}", "size": len(data)}

    manifest = json.loads(read(json.loads(base["index.json"])["manifests"][0]))
    config = json.loads(read(manifest["config"]))
    size = SLOW_SECONDS << 20 if name.startswith("slow") else 4 << 20 if name.startswith("stalled") else 0
    content = pack({"name": name.encode(), "filler": b"x" * size})
    layer = store(gzip.compress(content), "layer.v1.tar+gzip") if name.endswith("gzip") else store(content, "layer.v1.tar")
    owners[layer["digest"][7:]] = name
    config["rootfs"]["diff_ids"].append("sha256:" + hashlib.sha256(content).hexdigest())
    config.pop("history", None)
    manifest["layers"] = [store(read(old), "layer.v1.tar") for old in manifest["layers"]] + [layer]
    manifest["config"] = store(json.dumps(config).encode(), "config.v1+json")
    entry = store(json.dumps(manifest).encode(), "manifest.v1+json", "_manifests/revisions")
    write(repository / "_manifests/tags/1/current/link", entry["digest"].encode())
    if name == "archived":  # as `docker save` does, it lists platforms that it lacks
        platforms = [{**entry, "platform": {"os": "linux", "architecture": config["architecture"]}},
                     {**entry, "platform": {"os": "linux", "architecture": "s390x"}, "digest": "sha256:" + "0" * 64}]
        entry = store(json.dumps({"schemaVersion": 2, "manifests": platforms}).encode(), "index.v1+json")
    entry["annotations"] = {"io.containerd.image.name": f"plain.test:5001/imported/{name}:1"}
    write(DIRECTORY / f"{name}.tar", pack({**files, "index.json": json.dumps({"schemaVersion": 2, "manifests": [entry]}).encode()}))


def token(names):
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")
    header = {"alg": "RS256", "typ": "JWT", "x5c": ["".join((DIRECTORY / "tls.crt").read_text().splitlines()[1:-1])]}
    claims = {"iss": "test", "aud": "registry", "exp": int(time.time()) + 3600,
              "access": [{"type": "repository", "name": name, "actions": ["pull"]} for name in names]}
    text = b".".join(encode(json.dumps(part).encode()) for part in (header, claims))
    return (text + b"." + encode(KEY.sign(text, padding.PKCS1v15(), hashes.SHA256()))).decode()


class Tokens(Handler):
    def grant(self, login):
        if login and login not in PREFIXES:
            return self.send_error(403 if login.startswith("banned") else 401)
        granted = token([name for name in NAMES if login and name.startswith(PREFIXES[login])])
        self.reply(200, {"token": granted, "access_token": granted})

    def do_GET(self):
        self.grant(base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode())

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.read_body().decode()))
        self.grant(form.get("refresh_token") or f"{form.get('username')}:{form.get('password')}")


class Blobs(Handler):
    def do_GET(self):
        digest = self.path.split("/")[-2]
        name, data = owners.get(digest, "-"), (STORE / "blobs/sha256" / digest[:2] / digest / "data").read_bytes()
        requests[name] += 1
        print(f"blob of {name} with credentials: {self.headers['Authorization']}\n", end="", flush=True)
        self.reply(200, headers={"Content-Type": "application/octet-stream", "Content-Length": len(data), "Connection": "close"})
        for start in range(0, len(data), 1 << 20):
            self.wfile.write(data[start:start + (1 << 20)])
            if name == "slow":
                time.sleep(1)
            if name.startswith("stalled") and requests[name] == 1 and start:
                self.rfile.read()
                return


def start_registry(port, tls, more):
    path = DIRECTORY / f"{port}.yaml"
    path.write_text(json.dumps({
        "version": "0.1", "log": {"level": "error", "accesslog": {"disabled": True}},
        "storage": {"filesystem": {"rootdirectory": str(DIRECTORY / "store")}},
        "middleware": {"storage": [{"name": "redirect", "options": {"baseurl": "http://198.51.100.1:5003"}}]},
        "http": {"addr": f"192.0.2.1:{port}", "secret": "x", "tls": tls}, **more}))
    subprocess.Popen(["docker-registry", "serve", path])


with tarfile.open(ARCHIVE) as source:
    members = {member.name: source.extractfile(member).read() for member in source if member.isfile()}
for each in NAMES:
    add_image(each, members)
certificate = str(DIRECTORY / "tls.crt")
start_registry(5000, {"certificate": certificate, "key": str(DIRECTORY / "tls.key")},
               {"auth": {"token": {"realm": "http://192.0.2.1:5002/", "service": "registry", "issuer": "test",
                                   "rootcertbundle": certificate}}})
start_registry(5001, {}, {})
Server(Tokens, "192.0.2.1", 5002).start()
Server(Blobs, "198.51.100.1", 5003).serve_forever()
