"""For envtest.py: installs and lists 250 CRDs of 50 fields, and 10,000 objects."""
import concurrent.futures, http.client, json, os, ssl, time
from typing import Optional

KINDS, OBJECTS_PER_KIND, CLIENTS = int(os.environ.get("KINDS", 250)), 40, 8
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
FIELDS = {f"field{i}": {"type": "string", "maxLength": 100, "description": f"Field {i} of the specification, which the operator reads."} for i in range(50)}


class Client:
    def __init__(self, address: str, pki: str) -> None:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.load_verify_locations(f"{pki}/ca.crt")
        tls.load_cert_chain(f"{pki}/admin.crt", f"{pki}/admin.key")
        self.connection = http.client.HTTPSConnection(address, context=tls, timeout=120)

    def ask(self, path: str, body: Optional[dict] = None) -> bytes:
        """Waits for a kind that is not served yet."""
        for _ in range(1000):
            self.connection.request("POST" if body else "GET", path, body and json.dumps(body), {"Content-Type": "application/json"})
            response = self.connection.getresponse()
            text = response.read()
            if response.status < 300:
                return text
            time.sleep(0.02)
        raise SystemExit(f"{path}: {text!r}")


def group(kind: int) -> str:
    return f"group{kind // 10}.example.com"


def collection(kind: int) -> str:
    return f"/apis/{group(kind)}/v1/namespaces/default/things{kind}"


def install_share(client: Client, kinds: range) -> None:
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": {"type": "object", "properties": FIELDS}}}}
    for kind in kinds:
        client.ask(DEFINITIONS, {"metadata": {"name": f"things{kind}.{group(kind)}"}, "spec": {
            "group": group(kind), "scope": "Namespaced", "names": {"kind": f"Thing{kind}", "plural": f"things{kind}"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}})
    for kind in kinds:
        for number in range(OBJECTS_PER_KIND):
            client.ask(collection(kind), {"apiVersion": f"{group(kind)}/v1", "kind": f"Thing{kind}", "metadata": {"name": f"thing-{number}"},
                                          "spec": {f"field{i}": f"value {i} of thing {number}" for i in range(10)}})


def install(address: str, pki: str) -> None:
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(lambda first: install_share(Client(address, pki), range(first, KINDS, CLIENTS)), range(CLIENTS)))


def list_all(address: str, pki: str) -> None:
    client = Client(address, pki)
    count = sum(client.ask(path).count(b'"uid":') for path in [DEFINITIONS, *map(collection, range(KINDS))])
    if count != KINDS * (OBJECTS_PER_KIND + 1):
        raise SystemExit(f"listed {count} objects")
