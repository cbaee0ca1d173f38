"""The store's keys and values as bytes, and the comparison of two servers' views of an object."""
import base64, pathlib
from api_checks import Api

RECORDING = pathlib.Path(__file__).parent / "values.json.gz"
SERVER_WRITES_STATUS = {"APIService", "CustomResourceDefinition", "FlowSchema", "ServiceCIDR", "ValidatingAdmissionPolicy"}


def encoded(data):
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


class Store:
    def __init__(self, url, pki):
        self.api = Api(url, pki, "server")

    def get(self, key):
        found = self.api.must("POST", "/v3/kv/range", {"key": encoded(key)}).get("kvs")
        return base64.b64decode(found[0].get("value", "")) if found else None

    def put(self, key, value):
        self.api.must("POST", "/v3/kv/put", {"key": encoded(key), "value": encoded(value)})

    def delete(self, key):
        self.api.must("POST", "/v3/kv/deleterange", {"key": encoded(key)})

    def changed_at(self, revision):
        """The key and value that were written at this revision."""
        query = {"key": encoded("/registry/"), "range_end": encoded("/registry0"), "min_mod_revision": revision, "max_mod_revision": revision}
        found = self.api.must("POST", "/v3/kv/range", {**query, "revision": revision})["kvs"][0]
        return base64.b64decode(found["key"]).decode(), base64.b64decode(found["value"])


def differences(wanted, got, path=""):
    """A field that is absent differs from one that is null or empty."""
    if isinstance(wanted, dict) and isinstance(got, dict):
        return [d for key in {**wanted, **got} for d in differences(wanted.get(key, "(absent)"), got.get(key, "(absent)"), f"{path}.{key}")]
    if isinstance(wanted, list) and isinstance(got, list) and len(wanted) == len(got):
        return [d for i, pair in enumerate(zip(wanted, got)) for d in differences(*pair, f"{path}[{i}]")]
    if wanted == got or (path, wanted, got) == (".spec.devices", None, "(absent)"):  # a ResourceSlice's are omitempty in 1.36
        return []
    return [f"{path}: wanted {wanted!r:.200}, got {got!r:.200}"]
