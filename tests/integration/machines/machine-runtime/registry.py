"""registry.py ADDRESS CERTIFICATE KEY ARCHIVE USER:PASSWORD

A registry with TLS and token authentication, which serves one OCI archive under every name.
"""

import base64
import json
import secrets
import sys
import tarfile

from http_server import Handler, Server, server_tls

ADDRESS, CERTIFICATE, KEY, ARCHIVE, LOGIN = sys.argv[1:]
TOKEN = secrets.token_hex()


def read_member(name: str) -> bytes:
    with tarfile.open(ARCHIVE) as archive:
        member = archive.extractfile(name)
        assert member
        return member.read()


class Registry(Handler):
    def do_GET(self) -> None:
        path, authorization = self.path.split("?")[0], self.headers.get_all("Authorization")
        if path == "/token" and authorization == ["Basic " + base64.b64encode(LOGIN.encode()).decode()]:
            self.reply(200, {"token": TOKEN})
        elif authorization == ["Bearer " + TOKEN]:
            manifest = json.loads(read_member("index.json"))["manifests"][0]
            digest = manifest["digest"] if "/manifests/" in path else path.split("/")[-1]
            self.reply(200, read_member("blobs/" + digest.replace(":", "/")), {"Content-Type": manifest["mediaType"]})
        else:
            self.reply(401, headers={"WWW-Authenticate": f'Bearer realm="https://{self.headers["Host"]}/token",service="test"'})

    do_HEAD = do_GET

    def do_POST(self) -> None:
        """Declines OAuth, after which clients ask for a token with GET."""
        self.read_body()
        self.reply(404)


Server(Registry, ADDRESS, 443, server_tls(CERTIFICATE, KEY)).serve_forever()
