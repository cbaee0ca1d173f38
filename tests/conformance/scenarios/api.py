"""A client of one apiserver that many threads can use, and a watch of everything that it serves."""
import collections
import http.client
import json
import ssl
import threading
import time

Resource = collections.namedtuple("Resource", "kind version plural namespaced")
DISCOVERY = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
PATCH_TYPES = {"merge": "merge-patch+json", "strategic": "strategic-merge-patch+json", "json": "json-patch+json",
               "apply": "apply-patch+yaml"}
BROKEN = (OSError, http.client.HTTPException, ValueError)


def at(value, path, default=None):
    """The member of nested dictionaries with a path such as "status.phase"."""
    for key in path.split("."):
        if not isinstance(value, dict) or value.get(key) is None:
            return default
        value = value[key]
    return value


def timestamp(seconds_ago=0):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - seconds_ago))


class Api:
    def __init__(self, address, pki):
        self.address, self.local, self.resources, self.closed = address, threading.local(), {}, False
        self.tls = ssl.create_default_context(cafile=f"{pki}/ca.crt")
        self.tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        self.tls.load_cert_chain(f"{pki}/admin.crt", f"{pki}/admin.key")

    def connect(self, timeout=90):
        return http.client.HTTPSConnection(self.address, context=self.tls, timeout=timeout)

    def call(self, method, path, body=None, patch="merge", accept="application/json", user=None):
        """Returns the status and the body, which is parsed if it is a JSON object. A `user` has all rights."""
        headers = {"Content-Type": "application/" + (PATCH_TYPES[patch] if method == "PATCH" else "json"), "Accept": accept}
        headers.update({"Impersonate-User": user, "Impersonate-Group": "system:masters", "User-Agent": user} if user else {})
        for is_retry in (False, True):  # the server may have closed an idle connection
            connection = self.local.connection = getattr(self.local, "connection", None) or self.connect()
            try:
                connection.request(method, path, None if body is None else json.dumps(body).encode(), headers)
                response = connection.getresponse()
                text = response.read().decode(errors="replace")
                return response.status, json.loads(text) if "json" in response.getheader("Content-Type", "") else text
            except BROKEN:
                self.local.connection = None
                if is_retry:
                    raise

    def must(self, *request, **options):
        status, body = self.call(*request, **options)
        if status >= 300:
            raise RuntimeError(f"{request[0]} {request[1]}: {status} {body}")
        return body

    def discover(self):
        """Finds the preferred version of each kind that can be watched."""
        for root in ("/api", "/apis"):
            for group in self.must("GET", root, accept=DISCOVERY)["items"]:
                for version in group["versions"]:
                    name = f"{at(group, 'metadata.name', '')}/{version['version']}".lstrip("/")
                    for found in version.get("resources", []):
                        if "watch" in found["verbs"]:
                            kind = found["responseKind"]["kind"]
                            self.resources.setdefault(kind, Resource(kind, name, found["resource"], found["scope"] == "Namespaced"))

    def path(self, kind, namespace=None, name=None):
        resource = self.resources[kind]
        path = ("/apis/" if "/" in resource.version else "/api/") + resource.version
        path += f"/namespaces/{namespace}" if namespace and resource.namespaced else ""
        return f"{path}/{resource.plural}" + (f"/{name}" if name else "")

    def path_of(self, thing):
        return self.path(thing["kind"], thing["metadata"].get("namespace"), thing["metadata"]["name"])

    def follow(self, kind, notify):
        """Calls notify(object, is_deleted) for each object and each change, until `closed` is set."""
        known = {}

        def report(thing, is_deleted):
            thing["kind"] = kind
            thing["metadata"].pop("managedFields", None)
            known[thing["metadata"]["uid"]] = thing
            if is_deleted:
                del known[thing["metadata"]["uid"]]
            notify(thing, is_deleted)

        while not self.closed:
            try:
                listed = self.must("GET", self.path(kind))
                for uid in known.keys() - {thing["metadata"]["uid"] for thing in listed["items"]}:
                    report(known[uid], True)
                for thing in listed["items"]:
                    report(thing, False)
                connection = self.local.connection
                connection.request("GET", f"{self.path(kind)}?watch=true&resourceVersion={listed['metadata']['resourceVersion']}")
                connection.sock.settimeout(None)
                for line in connection.getresponse():
                    event = json.loads(line)
                    if event.get("type") in ("ADDED", "MODIFIED", "DELETED"):
                        report(event["object"], event["type"] == "DELETED")
            except (*BROKEN, RuntimeError):
                time.sleep(0.2)
            self.local.connection = None
