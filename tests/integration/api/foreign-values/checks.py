"""checks.py API LATER_API STORE DIR: see ../foreign-values.sh."""
import base64, gzip, json, pathlib, sys
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named
from raw_store import RECORDING, SERVER_WRITES_STATUS, Store, differences, encoded

work = pathlib.Path(sys.argv[4])
api, later, store = Api(sys.argv[1], work / "pki"), Api(sys.argv[2], work / "pki"), Store(sys.argv[3], work / "pki")
MAPS, SERVICES = "/api/v1/namespaces/default/configmaps", "/api/v1/namespaces/default/services"
recording = list({entry["key"]: entry for entry in json.loads(gzip.decompress(RECORDING.read_bytes()))}.values())


def field(number, data):
    """A protobuf record of counted bytes, of which there are fewer than 128."""
    return (bytes([number << 3 | 2]) if number < 16 else bytes([(number << 3 | 2) & 127 | 128, number >> 4])) + bytes([len(data)]) + data


def protobuf(version, kind, name, more=b""):
    metadata = field(1, field(1, name.encode()) + field(3, b"default"))
    return b"k8s\0" + field(1, field(1, version.encode()) + field(2, kind.encode())) + field(2, metadata + more)


def compare_recording(server, when):
    for entry in recording:
        wanted, got = entry["object"], server.ask("GET", entry["url"]).body
        own = wanted["kind"] in SERVER_WRITES_STATUS
        views = [{**o, "apiVersion": None, "status": None if own else o.get("status"),
                  "metadata": None if own else {**o["metadata"], "resourceVersion": None}} for o in (wanted, got)]
        found = differences(*views)
        check(f"{when}: {entry['key']} reads as in Kubernetes", not found, got.get("message") or "; ".join(found), quiet=True)


def check_unknown_fields():
    store.put("/registry/configmaps/default/newer", protobuf("v1", "ConfigMap", "newer", field(99, b"kept") + field(98, b"")))
    api.must("PATCH", f"{MAPS}/newer", {"data": {"a": "b"}})
    check_equal("an unknown field outlives a write, in an annotation", {"skiff.dev/unknown-fields": f"ConfigMap.99={encoded(field(99, b'kept'))}"},
                json.loads(store.get("/registry/configmaps/default/newer"))["metadata"]["annotations"])
    check("and is logged", "has unknown fields" in (work / "apiserver0.log").read_text())


def check_unreadable_values():
    key = "/registry/configmaps/default/bad"
    values = {"garbage": b"\xff\x00", "an empty value": b"", "truncated protobuf": protobuf("v1", "ConfigMap", "bad")[:-3],
              "another kind": protobuf("v1", "Secret", "bad"), "an unknown version": protobuf("v9", "ConfigMap", "bad"), "a JSON list": b"[]"}
    for what, value in values.items():
        version = api.must("POST", MAPS, named("bad"))["metadata"]["resourceVersion"]
        store.put(key, value)
        answers = [api.ask("GET", url) for url in (f"{MAPS}/bad", MAPS)] + [api.ask("PATCH", f"{MAPS}/bad", {"data": {"a": "b"}})]
        check(f"{what}: get, list and patch fail and name the key", all(a.status == 500 and key in a.body["message"] for a in answers), answers)
        check("  a watch has to list again", "Expired" in str(api.ask("GET", f"{MAPS}?watch=1&resourceVersion={version}&timeoutSeconds=5").body))
        check_equal("  other objects are served", 200, api.ask("GET", f"{MAPS}/newer").status)
        store.delete(key)
        check_equal("  and the list is back when the key is removed", 200, api.ask("GET", MAPS).status)


def service(name, port):
    return named(name, spec={"type": "NodePort", "ports": [{"port": 80, "nodePort": port}]})


def check_node_ports():
    api.must("POST", SERVICES, service("freed", 31001))
    moved = json.loads(store.get("/registry/services/specs/default/freed"))
    moved["spec"].update(clusterIP="10.96.7.7", clusterIPs=["10.96.7.7"])
    moved["spec"]["ports"][0]["nodePort"] = 31002
    store.put("/registry/services/specs/default/freed", json.dumps(moved))
    check("a port that another server has allocated is refused", "already allocated" in api.ask("POST", SERVICES, service("b", 31002)).body["message"])
    check_equal("a port that another server has freed is given out", 201, api.ask("POST", SERVICES, service("c", 31001)).status)
    store.put("/registry/ranges/servicenodeports/31003", "/registry/services/specs/default/gone")


def check_port_bitmap():
    """kube-apiserver's record of its node ports is one big-endian number, whose lowest bit is the first port."""
    key, theirs = "/registry/ranges/servicenodeports", 1 << 1

    def has_bits(bits):
        return field(3, bits.to_bytes(3, "big")) in store.get(key)

    kind = field(1, field(1, b"v1") + field(2, b"RangeAllocation"))
    store.put(key, b"k8s\0" + kind + field(2, field(2, b"32000-32019") + field(3, bytes([theirs]))))
    api.must("POST", SERVICES, service("marked", 32017))
    check("a new node port is marked in kube-apiserver's bitmap", eventually(lambda: has_bits(theirs | 1 << 17)), store.get(key))
    api.must("DELETE", f"{SERVICES}/marked")
    check("a freed port is cleared, and one without a Service yet stays", eventually(lambda: has_bits(theirs)), store.get(key))


def check_definition_formats():
    def definition(**properties):
        return named("things.formats.example", spec={
            "group": "formats.example", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object", "properties": properties}}}]})

    samples = {"isbn": ("978-0-306-40615-7", "978-0-306-40615-8"), "isbn10": ("0-8044-2957-X", "0-8044-2957-1"), "ssn": ("111-11-1111", "111111111"),
               "creditcard": ("4111 1111 1111 1111", "4111 1111 1111 1112"), "rgbcolor": ("rgb(0, 12,255)", "rgb(0,12,256)")}
    known = {name: {"type": "string", "format": name} for name in samples}
    answer = api.ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition(
        **known, a={"type": "integer", "format": "int32"}, b={"type": "array", "items": {"type": "string", "format": "colour"}}))
    check_equal("a definition's unknown format draws a warning", ['299 - "unrecognized format \\"colour\\""'], answer.warnings)
    things = "/apis/formats.example/v1/things"
    eventually(lambda: api.ask("GET", things).status == 200)
    for name, values in samples.items():
        bodies = [named("t", apiVersion="formats.example/v1", kind="Thing", **{name: value}) for value in values]
        check_equal(f"the format {name} is validated", [201, 422], [api.ask("POST", things + "?dryRun=All", body).status for body in bodies])


def check_revision_bytes():
    url = "/apis/apps/v1/namespaces/default/controllerrevisions"
    api.must("POST", url, named("escaped", revision=1, data={"command": "a && b > c"}))
    for media_type in "application/json", "application/vnd.kubernetes.protobuf":
        api.http.request("GET", f"{url}/escaped", headers={"Accept": media_type})
        check(f"a ControllerRevision's data is escaped as Go does it in {media_type}", rb'"a \u0026\u0026 b \u003e c"' in api.http.getresponse().read())


def check_flags():
    api.must("POST", "/api/v1/namespaces/default/serviceaccounts", named("default"))
    pod = api.must("POST", "/api/v1/namespaces/default/pods?dryRun=All", named("p", spec={"containers": [{"name": "c", "image": "c"}]}))
    check_equal("a default toleration has the configured time", [300, 7], [t["tolerationSeconds"] for t in pod["spec"]["tolerations"]])
    api.must("POST", "/api/v1/namespaces/default/events", named("e", involvedObject={"namespace": "default"}))
    lease = store.api.must("POST", "/v3/kv/range", {"key": encoded("/registry/events/default/e")})["kvs"][0]["lease"]
    check_equal("and so has an Event", "7260", store.api.must("POST", "/v3/lease/timetolive", {"ID": lease})["grantedTTL"])


def is_ready(server):
    try:
        return server.ask("GET", "/readyz").status == 200
    except OSError:
        server.http.close()
        return False


check_unknown_fields()
check_unreadable_values()
check_port_bitmap()
check_node_ports()
check_definition_formats()
check_revision_bytes()
check_flags()
for recorded in recording:
    store.put(recorded["key"], base64.b64decode(recorded["value"]))
compare_recording(api, "while it runs")
store.put("/registry/clusterroles/system:heapster", b"\xff")
store.put("/registry/podsecuritypolicy/old", b"k8s\0")
(work / "start").write_text("\n")
check("an apiserver starts on these values and an unreadable one", eventually(lambda: is_ready(later)))
compare_recording(later, "after a start")
log = (work / "apiserver1.log").read_text()
check("it reports the unreadable one", "/registry/clusterroles/system:heapster cannot be decoded" in log, log)
check("and the resource that it does not serve", "podsecuritypolicy" in log, log)
check_equal("it has released a port that no Service holds", None, store.get("/registry/ranges/servicenodeports/31003"))
check_becomes("and created a Service's missing IPAddress", "freed",
              lambda: later.ask("GET", "/apis/networking.k8s.io/v1/ipaddresses/10.96.7.7").body.get("spec", {}).get("parentRef", {}).get("name"))
finish()
