"""compare.py OURS THEIRS STORE DIR [--record]: see ./run."""
import gzip, json, pathlib, sys
import yaml
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named
from raw_store import RECORDING, SERVER_WRITES_STATUS, Store, differences, encoded

CONFORMANCE = pathlib.Path(__file__).parent.parent
# The lists of patches that tests/conformance/validation keeps in its manifests.
NOT_FIELDS = {"only", "creates", "updates", "resize", "ephemeralcontainers", "approval", "finalize"}
SERVICES = "/api/v1/namespaces/default/services"
pki = f"{sys.argv[4]}/pki"
ours, theirs, store = Api(sys.argv[1], pki), Api(sys.argv[2], pki), Store(sys.argv[3], pki)
recorded = []


def manifests():
    for file in sorted(CONFORMANCE.glob("validation/manifests/*.yaml")) + [CONFORMANCE / "apply/manifests.yaml"]:
        for entry in yaml.safe_load(file.read_text()):
            for manifest in entry if isinstance(entry, list) else [entry]:
                yield {"metadata": {"name": "x"}, **{k: v for k, v in manifest.items() if k not in NOT_FIELDS}}


def resources(server, version):
    base = ("/apis/" if "/" in version else "/api/") + version
    return base, [r for r in server.ask("GET", base).body.get("resources", []) if "/" not in r["name"] and "watch" in r["verbs"]]


def collection(server, version, kind):
    base, served = resources(server, version)
    return next((f"{base}{'/namespaces/default' * r['namespaced']}/{r['name']}" for r in served if r["kind"] == kind), None)


def disagreement(url, our_url):
    """The controllers inside both servers write some objects, so the two reads are repeated until they are of one revision."""
    for _ in range(50):
        wanted, got = theirs.must("GET", url), ours.ask("GET", our_url).body
        if wanted["metadata"]["resourceVersion"] == got.get("metadata", {}).get("resourceVersion") or got["kind"] == "Status":
            break
    return wanted, differences({**wanted, "apiVersion": got["apiVersion"]}, got)


def exchange(manifest, number):
    version, kind = manifest["apiVersion"], manifest["kind"]
    base = collection(theirs, version, kind)
    if not base:
        return
    if kind not in ("APIService", "CustomResourceDefinition", "IPAddress"):
        manifest["metadata"] = {**manifest["metadata"], "name": f"x{number}"}
    url = f"{base}/{manifest['metadata']['name']}"
    our_url = url.replace("admissionregistration.k8s.io/v1beta1", "admissionregistration.k8s.io/v1")
    created = theirs.ask("POST", base, manifest)
    if created.status != 201:
        return check(f"{kind} {number} is created", False, created.body["message"])
    if "status" in manifest:
        theirs.ask("PATCH", url + "/status", {"status": manifest["status"]})
    before, found = disagreement(url, our_url)
    check(f"Skiff reads Kubernetes' {version} {kind}", not found, "; ".join(found))
    key, value = store.changed_at(before["metadata"]["resourceVersion"])
    recorded.append({"key": key, "value": encoded(value), "url": our_url, "object": before})
    written = ours.ask("PATCH", our_url, {"metadata": {"labels": {"written-by": "skiff"}}})
    after, found = disagreement(url, our_url)
    ignored = dict.fromkeys(["metadata"] + ["status"] * (kind in SERVER_WRITES_STATUS))
    found += differences({**before, **ignored}, {**after, **ignored})
    if kind != "EndpointSlice":  # its generation counts labels too
        found += differences(before["metadata"].get("generation"), after["metadata"].get("generation"), "generation")
    check(f"  and Kubernetes reads the {kind} unchanged after Skiff's write", written.status == 200 and not found, written.body.get("message") or "; ".join(found))
    theirs.ask("DELETE", url, {"gracePeriodSeconds": 0})
    theirs.ask("PATCH", url, {"metadata": {"finalizers": None}})
    eventually(lambda: kind == "Namespace" or theirs.ask("GET", url).status == 404)


def compare_default_objects():
    groups = [g["preferredVersion"]["groupVersion"] for g in theirs.must("GET", "/apis")["groups"]]
    for version in ["v1"] + groups:
        base, served = resources(theirs, version)
        for resource in served:
            url = f"{base}/{resource['name']}"
            found = []

            def agree(url=url, found=found):
                lists = [[{**o, "kind": None, "apiVersion": None} for o in server.must("GET", url)["items"]] for server in (theirs, ours)]
                found[:] = differences(*lists)
                return not found
            check(f"both list the same {resource['name']}", agree() or agree() or agree(), "; ".join(found[:5]), quiet=True)


def node_port(server, name, port):
    return server.ask("POST", SERVICES, named(name, spec={"type": "NodePort", "ports": [{"port": 80, "nodePort": port}]}))


def compare_node_ports():
    for first, second, who, port in (theirs, ours, "Kubernetes", 31001), (ours, theirs, "Skiff", 31002):
        bitmap = store.get("/registry/ranges/servicenodeports")
        check_equal(f"{who} allocates a node port", 201, node_port(first, "first", port).status)
        eventually(lambda bitmap=bitmap: store.get("/registry/ranges/servicenodeports") != bitmap)
        refusal = node_port(second, "second", port).body.get("message", "")
        check("  the other server does not give it out", "provided port is already allocated" in refusal, refusal)
        second.must("DELETE", f"{SERVICES}/first")
        check_becomes("  and after the other has freed it, it is free", 201, lambda first=first, port=port: node_port(first, "again", port).status)
        first.must("DELETE", f"{SERVICES}/again")


compare_default_objects()
compare_node_ports()
theirs.must("POST", "/api/v1/namespaces/default/serviceaccounts", named("default", automountServiceAccountToken=False))
theirs.must("PATCH", "/api/v1/namespaces/default", {"metadata": {"labels": {"resource.kubernetes.io/admin-access": "true"}}})
# Kubernetes' admission plugins notice a deletion a moment later, so the kinds that configure them come last.
LAST = ("Policy", "Binding", "WebhookConfiguration", "LimitRange", "ResourceQuota", "Class")
for index, document in enumerate(sorted(manifests(), key=lambda m: m["kind"].endswith(LAST))):
    exchange(document, index)
log = pathlib.Path(sys.argv[4], "apiserver0.log").read_text().splitlines()
check_equal("no field is unknown and no value unreadable", [], [line for line in log if "stored object" in line][:5])
if "--record" in sys.argv:
    RECORDING.write_bytes(gzip.compress(json.dumps(recorded).encode(), mtime=0))
finish()
