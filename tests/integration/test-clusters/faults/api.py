"""A client for the control plane of `skiff test`. It repeats nothing by itself, so its user sees every fault."""
import http.client
import json
import os
import re
import ssl
from pathlib import Path

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
SECRETS = "/api/v1/namespaces/default/secrets"
NO_REPLY = 0


class Client:
    def __init__(self, user="admin", program="operator"):
        kubeconfig = Path(os.environ["KUBECONFIG"])
        self.address = re.search(r"https://(\S+)", kubeconfig.read_text())[1]
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.load_verify_locations(kubeconfig.with_name("ca.crt"))
        self.tls.load_cert_chain(kubeconfig.with_name(f"{user}.crt"), kubeconfig.with_name(f"{user}.key"))
        self.headers = {"User-Agent": f"{program}/1.0", "Content-Type": "application/json"}
        self.connection = self.connect()

    def connect(self):
        return http.client.HTTPSConnection(self.address, context=self.tls, timeout=120)

    def ask(self, method, path, body=None):
        """Returns the status, or NO_REPLY, and the object."""
        try:
            self.connection.request(method, path, body and json.dumps(body), self.headers)
            response = self.connection.getresponse()
            return response.status, json.loads(response.read())
        except (OSError, http.client.HTTPException):
            self.connection.close()
            return NO_REPLY, None

    def watch(self, path, version):
        """Opens a watch, and returns an iterator over its events."""
        connection = self.connect()
        connection.request("GET", f"{path}?watch=true&resourceVersion={version}", headers=self.headers)
        response = connection.getresponse()
        return map(json.loads, response if response.status == 200 else [])


def named(name, **metadata):
    return {"metadata": {"name": name, **metadata}}


def version_of(document):
    return document["metadata"]["resourceVersion"]
