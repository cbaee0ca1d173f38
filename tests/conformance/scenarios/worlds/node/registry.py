"""A registry on loopback that stands for every registry, and has an image of BusyBox under every name.

Its command, `app`, runs until a signal comes: TERM and USR1 make it exit with 0, and USR2 with 1. $IMAGE is the image's name.
`app:1` and `app:2` are on the node from the start. Other names must contain $ID, and words in them have a meaning:

    missing   does not exist               private   needs the user `user` with the password `secret`
    user-X    has the USER X               entry     has an ENTRYPOINT, a WORKDIR and the STOPSIGNAL SIGUSR2
"""
import base64
import collections
import functools
import hashlib
import io
import json
import platform
import re
import subprocess
import tarfile
import time

from http_server import Handler, Server
from session import Player

PRELOADED = ("localhost/pause:1", "app:1", "app:2")  # the first stays on loopback even if containerd refuses hosts.toml
MANIFEST = "application/vnd.oci.image.manifest.v1+json"
FILES = {"bin/app": "#!/bin/sh\ntrap 'exit 0' TERM USR1\ntrap 'exit 1' USR2\necho \"$IMAGE\"\nsleep 100000 &\nwait\n",
         "etc/passwd": "root:x:0:0::/:/bin/sh\nuser:x:1000:1000::/tmp:/bin/sh\n", "etc/group": "root:x:0:\nuser:x:1000:\nmore:x:50:user\n"}


@functools.cache
def layer():
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w") as archive:
        def add(name, content=b"", **fields):
            entry = tarfile.TarInfo(name)
            for key, value in {"mode": 0o755, "size": len(content), **fields}.items():
                setattr(entry, key, value)
            archive.addfile(entry, io.BytesIO(content))
        for name, mode in (("bin", 0o755), ("etc", 0o755), ("tmp", 0o1777)):
            add(name, type=tarfile.DIRTYPE, mode=mode)
        with open("/bin/busybox", "rb") as program:
            add("bin/busybox", program.read())
        for name in sorted(set(subprocess.check_output(["/bin/busybox", "--list"], text=True).split()) - {"busybox"}):
            add(f"bin/{name}", type=tarfile.SYMTYPE, linkname="busybox")
        for name, text in FILES.items():
            add(name, text.encode())
    return output.getvalue()


class Pulls(Handler):
    def do_GET(self):
        name, kind, reference = re.match(r"/v2/(?:library/)?(.*)/(manifests|blobs)/([^?]*)", self.path).groups()
        image, registry = f"{name}:{reference}", self.server
        while registry.modes.get(image) == "stall":
            time.sleep(0.1)
        mode = registry.modes.get(image, "fail" if "missing" in name else "serve")
        if "private" in name and self.headers["Authorization"] != "Basic " + base64.b64encode(b"user:secret").decode():
            status, body = 401, b""
        elif reference in registry.blobs:
            status, body = 200, registry.blobs[reference]
        else:
            status, body = (404, b"") if mode == "fail" or ":" in reference else (200, registry.manifest(image))
        self.reply(status, body, {"Content-Type": MANIFEST if kind == "manifests" else "application/octet-stream",
                                  "Docker-Content-Digest": registry.store(body)["digest"], "WWW-Authenticate": 'Basic realm="test"',
                                  "Connection": "close"})  # so that stop() ends all pulls

    do_HEAD = do_GET


class Registry(Server):
    def __init__(self, port):
        super().__init__(Pulls, port=port)
        self.blobs, self.modes, self.builds = {}, {}, collections.Counter()
        self.layer = self.store(layer(), "layer.v1.tar")
        self.start()

    def store(self, content, kind=""):
        digest = "sha256:" + hashlib.sha256(content).hexdigest()
        self.blobs[digest] = content
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": digest, "size": len(content)}

    def manifest(self, image):
        config = {"Env": ["PATH=/bin", f"IMAGE={image}{'+' * self.builds[image]}"], "Cmd": ["app"]}
        if user := re.search(r"user-(\w+)", image):
            config["User"] = user[1]
        if "entry" in image:
            config.update(Entrypoint=["env"], WorkingDir="/tmp", StopSignal="SIGUSR2")
        described = {"architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()], "os": "linux", "config": config,
                     "rootfs": {"type": "layers", "diff_ids": [self.layer["digest"]]}}
        return json.dumps({"schemaVersion": 2, "mediaType": MANIFEST, "layers": [self.layer],
                           "config": self.store(json.dumps(described).encode(), "config.v1+json")}).encode()

    def stop(self):
        self.modes.clear()
        self.shutdown()
        self.server_close()


class Images(Player):
    def step_registry(self, step):
        """{registry: stall|fail|serve|rebuild, image: NAME:TAG}. `rebuild` gives the tag another image, with a + after $IMAGE."""
        if step["registry"] == "rebuild":
            self.cluster.registry.builds[step["image"]] += 1
        else:
            self.cluster.registry.modes[step["image"]] = step["registry"]


PLAYER = Images
