"""Finds what a request has changed by looking at the store itself, and puts the earlier values back."""
import base64
import re

from api_checks import Api

# What the servers write by themselves, at any time.
SERVERS_OWN = re.compile("/(kube-[a-z-]+|default|masterleases|flowschemas|prioritylevelconfigurations|apiservices|customresourcedefinitions"
                         "|ranges|servicecidrs|ipaddresses)/")
ALL = {"key": base64.b64encode(b"/registry/").decode(), "range_end": base64.b64encode(b"/registry0").decode()}


class Store:
    def __init__(self, url, pki):
        self.api = Api(url, pki)
        self.remember()

    def remember(self):
        """Takes the present state as the one to return to."""
        self.values = {pair["key"]: pair["value"] for pair in self.api.must("POST", "/v3/kv/range", ALL)["kvs"]}
        self.revision, self.revisions = self.read_revisions()

    def read_revisions(self):
        answer = self.api.must("POST", "/v3/kv/range", {**ALL, "keys_only": True})
        return answer["header"]["revision"], {pair["key"]: pair["mod_revision"] for pair in answer["kvs"]}

    def undo(self):
        """Returns the changes since the last call, such as "deleted /registry/pods/team/mine"."""
        if self.api.must("POST", "/v3/kv/range", {"key": ALL["key"]})["header"]["revision"] == self.revision:
            return []
        self.revision, now = self.read_revisions()
        changes = []
        for key in {key for key, _ in now.items() ^ self.revisions.items()}:
            name = base64.b64decode(key).decode()
            if SERVERS_OWN.search(name):
                continue
            changes.append(f"{'created' if key not in self.values else 'updated' if key in now else 'deleted'} {name}")
            if key in self.values:
                self.revisions[key] = self.api.must("POST", "/v3/kv/put", {"key": key, "value": self.values[key]})["header"]["revision"]
            else:
                self.api.must("POST", "/v3/kv/deleterange", {"key": key})
        return changes
