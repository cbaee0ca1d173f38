"""Warnings, limits and generations of built-in objects, continue tokens, and printer columns."""
import base64
import itertools
import json

from fixtures import ADMISSION, creations, webhook_configuration
from harness import COMPARED, MAPS, PKI, apiserver, ask, check, observe, wait_for

CORE, DRY = "/api/v1/namespaces/default", "?dryRun=All"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
numbers = itertools.count()


def warnings(what, answer):
    assert answer.status < 300, answer.body
    return observe(what, sorted(json.loads(header.removeprefix("299 - ")) for header in answer.headers.get_all("Warning", [])))


def check_invalid(what, answer, words):
    check(what, (answer.status, words in observe(what, answer.body.get("message", "")) or answer.body), (422, True))


def check_tls_secrets():
    crt, key, other, public = ((PKI / name).read_text() for name in ("admin.crt", "admin.key", "nobody.key", "sa.pub"))
    for what, certificate, private, words in [
            ("a pair", crt, key, None), ("both in one text", key + crt, crt + key, None),
            ("no certificate", "", key, "any PEM data in certificate"),
            ("no key", crt, "x", "any PEM data in key"), ("switched", key, crt, "may have been switched"),
            ("two certificates", crt, crt, "rather than a key"),
            ("other blocks", public + key, key, "[PUBLIC KEY EC PRIVATE KEY]"), ("a public key", crt, public, "[PUBLIC KEY]"),
            ("another key", crt, other, "key does not match"),
            ("a damaged key", crt, public.replace("PUBLIC", "PRIVATE"), "failed to parse private key")]:
        secret = {"metadata": {"name": "tls"}, "type": "kubernetes.io/tls", "stringData": {"tls.crt": certificate, "tls.key": private}}
        got = warnings(f"TLS Secret: {what}", ask(f"{CORE}/secrets{DRY}", secret))
        check(f"a TLS Secret with {what}: {words or 'no warning'}", [bool(words) and words in text for text in got], [True] * bool(words))


def check_repeated_owners():
    owners = [{"apiVersion": "v1", "kind": "Node", "name": "n", "uid": uid} for uid in "aab"]
    hooks = f"/apis/{ADMISSION}/v1/mutatingwebhookconfigurations"
    patch = base64.b64encode(json.dumps([{"op": "add", "path": "/metadata/ownerReferences", "value": owners}]).encode()).decode()
    ask(hooks, webhook_configuration("Mutating", "owners", creations("podtemplates"), allowed=True, patchType="JSONPatch", patch=patch))
    template = {"metadata": {"name": "t"}, "template": {"spec": pod_spec()}}
    for what, answer, mutated in [
            ("a create", ask(MAPS, {"metadata": {"name": "owned", "ownerReferences": owners}}), False),
            ("a patch", ask(MAPS + "/owned", {"metadata": {"ownerReferences": owners}}, "PATCH"), True),
            ("a webhook", wait_for(lambda: "ownerReferences" in (a := ask(f"{CORE}/podtemplates{DRY}", template)).body["metadata"] and a),
             True)]:
        got = [(text.endswith("UID(s) observed: a"), "after mutating admission" in text) for text in warnings(f"owners of {what}", answer)]
        check(f"{what} that repeats an owner draws a warning", (got, len(answer.body["metadata"]["ownerReferences"])),
              ([(True, mutated)], 2))
    ask(hooks + "/owners", method="DELETE")


def pod_spec(container=None, **more):
    return {"containers": [{"name": "c", "image": "i", "securityContext": container}], **more}


def check_profile_annotations():
    apparmor, seccomp = "container.apparmor.security.beta.kubernetes.io/c", "container.seccomp.security.alpha.kubernetes.io/c"
    both = {name: {"type": "RuntimeDefault"} for name in ("appArmorProfile", "seccompProfile")}
    for what, key, spec, count in [
            ("AppArmor alone", apparmor, pod_spec(), 1), ("AppArmor with the container's field", apparmor, pod_spec(both), 0),
            ("AppArmor with the pod's field", apparmor, pod_spec(securityContext=both), 0), ("seccomp alone", seccomp, pod_spec(), 1),
            ("seccomp with the container's field", seccomp, pod_spec(both), 0),
            ("the pod's seccomp with its field", "seccomp.security.alpha.kubernetes.io/pod", pod_spec(securityContext=both), 0)]:
        pod = {"metadata": {"name": "p", "annotations": {key: "runtime/default"}}, "spec": spec}
        answers = ask(f"{CORE}/pods{DRY}", pod), ask(f"{CORE}/podtemplates{DRY}", {"metadata": {"name": "t"}, "template": pod})
        check(f"the annotation for {what} draws {count} warnings", [len(warnings(f"{what} {i}", a)) for i, a in enumerate(answers)],
              [count] * 2)


def check_status_warnings():
    address, network = {"ip": "2001:db8:0:0::1"}, "/apis/networking.k8s.io/v1/namespaces/default"
    balancer = {"loadBalancer": {"ingress": [address]}}
    for path, spec, status in [(CORE + "/pods", pod_spec(), {"podIP": address["ip"], "podIPs": [address]}),
                               (CORE + "/services", {"type": "LoadBalancer", "ports": [{"port": 80}]}, balancer),
                               (network + "/ingresses", {"defaultBackend": {"service": {"name": "s", "port": {"number": 80}}}}, balancer)]:
        ask(path, {"metadata": {"name": "addressed"}, "spec": spec})
        got = warnings(f"status of {path}", ask(path + "/addressed/status", {"status": status}, "PATCH"))
        check(f"a status with an unusual address draws a warning: {path}", ["canonical format" in text for text in got], [True])


def check_limits():
    def create_slice(*devices):
        spec = {"driver": "d.test", "allNodes": True, "pool": {"name": "p", "generation": 1, "resourceSliceCount": 1},
                "devices": [{"name": f"d{i}", **device} for i, device in enumerate(devices)]}
        return ask("/apis/resource.k8s.io/v1/resourceslices" + DRY, {"metadata": {"name": "s"}, "spec": spec})

    def create_level(queues, hand):
        response = {"type": "Queue", "queuing": {"queues": queues, "handSize": hand}}
        return ask("/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations" + DRY,
                   {"metadata": {"name": "l"}, "spec": {"type": "Limited", "limited": {"limitResponse": response}}})

    attributes, tainted = {f"a{i}": {"int": i} for i in range(32)}, {"taints": [{"key": "k", "effect": "NoSchedule"}]}
    check("a device may have 32 attributes", create_slice({"attributes": attributes}).status, 201)
    check_invalid("... including its capacities", create_slice({"attributes": attributes, "capacity": {"c": {"value": "1"}}}),
                  "must not exceed 32")
    if not COMPARED:
        check("a slice with a taint has at most 64 devices", [create_slice(tainted, *[{}] * n).status for n in (63, 64)], [201, 422])
        check("a device has at most 48 values", [create_slice({"attributes": {"a": {"ints": list(range(n))}}}).status for n in (48, 49)],
              [201, 422])
    check("a hand of queues may need 60 bits", create_level(64, 10).status, 201)
    check_invalid("... but no more", create_level(64, 11), "required entropy bits")
    volumes = [{"name": "v", "projected": {"sources": [{"serviceAccountToken": {"path": "t"}}]}}]
    check_invalid("a pod without a ServiceAccount cannot project a token",
                  ask(f"{CORE}/pods{DRY}", {"metadata": {"name": "p"}, "spec": pod_spec(volumes=volumes)}),
                  "sources[0].serviceAccountToken: Forbidden")


def check_generations():
    parent = {"resource": "services", "name": "s", "group": ""}
    for path, name, members, change, wanted in [
            ("apiregistration.k8s.io/v1/apiservices", "v1.a.test",
             {"spec": {"group": "a.test", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}},
             {"spec": {"versionPriority": 2}}, [None, None]),
            ("storage.k8s.io/v1/csidrivers", "a.test", {"spec": {}}, {"spec": {"requiresRepublish": True}}, [None, 1]),
            ("networking.k8s.io/v1/ipaddresses", "10.9.9.9", {"spec": {"parentRef": parent}}, {}, [None, None]),
            ("networking.k8s.io/v1/servicecidrs", "more", {"spec": {"cidrs": ["10.9.0.0/24"]}},
             {"spec": {"cidrs": ["10.9.0.0/24", "fd00::/112"]}}, [None, None]),
            ("scheduling.k8s.io/v1/priorityclasses", "class", {"value": 1}, {"description": "changed"}, [1, 1])]:
        answers = ask("/apis/" + path, {"metadata": {"name": name}, **members}), ask(f"/apis/{path}/{name}", change, "PATCH")
        check(f"generations of {path}", [a.body["metadata"].get("generation") if a.status < 300 else a.body for a in answers], wanted)
        ask(f"/apis/{path}/{name}", method="DELETE")


def check_continue_tokens():
    def start_of(token):
        return json.loads(base64.urlsafe_b64decode(token + "=="))["start"]

    def names_after(path, start):
        token = base64.urlsafe_b64encode(json.dumps({"v": "meta.k8s.io/v1", "rv": -1, "start": start}).encode()).decode().rstrip("=")
        return [item["metadata"]["name"] for item in ask(f"{path}?limit=1&continue={token}").body["items"]]

    for name in "abc":
        ask(MAPS, {"metadata": {"name": name}})
    for path, start in (MAPS, "a\0"), ("/api/v1/configmaps", "default/a\0"):
        check(f"a continue token of {path} has Kubernetes' form", start_of(ask(path + "?limit=1").body["metadata"]["continue"]), start)
        check("... and such a token continues the list", names_after(path, start), ["b"])
    if not COMPARED:
        check("the token of an earlier release does too", names_after(MAPS, "default/a"), ["b"])


def define(schema=None, **version):
    """Returns the paths of a new definition and of its objects, and an object."""
    group = f"g{next(numbers)}.objects.test"
    root = {"type": "object", "x-kubernetes-preserve-unknown-fields": True, **(schema or {})}
    answer = ask(DEFINITIONS, {"metadata": {"name": "nets." + group}, "spec": {
        "group": group, "scope": "Cluster", "names": {"plural": "nets", "kind": "Net"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": root}, **version}]}})
    assert answer.status == 201, answer.body
    wait_for(lambda: ask(f"/apis/{group}/v1/nets").status == 200)
    return f"{DEFINITIONS}/nets.{group}", f"/apis/{group}/v1/nets", {"apiVersion": group + "/v1", "kind": "Net", "metadata": {"name": "n"}}


def table_of(paths):
    _, nets, net = define(additionalPrinterColumns=[{"name": f"c{i}", "type": "string", "jsonPath": path} for i, path in enumerate(paths)])
    ask(nets, {**net, "a": {"b": "nested"}, "a.b": "dotted", "l": [{"k": "x", "n": 1, "t": True}, {"k": "y", "n": 2, "l": [1, 2]}],
               "mixed": [{"k": "x"}, {"k": 1}], "fractions": [{"n": 1.5}], "text": "t", "none": None})
    table = ask(nets, headers={"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}).body
    return len(table["columnDefinitions"]) - 1, table["rows"][0]["cells"][1:]


def check_columns():
    cells = {
        ".['a.b']": None, ".a['b']": "nested", ".l[0]['k','n']": "x", r".a\.b": "dotted", ".l[-1].k": "y", ".l[1:].k": "y",
        ".l[0:3].k": None, ".l[0,5].k": None,
        ".l[*].k": "x", ".a[*]": None, ".a.*": "nested", "..b": "nested", ".l[?(@.k=='y')].n": "2", '.l[?(@.k != "x")].n': "2",
        ".l[?(@.n>=2)].k": "y",
        ".l[?(@.t==true)].k": "x", ".l[?(@.t<true)].k": None, ".l[?(@.l)].k": "y", ".l[?(@.l[*]==1)].k": None, ".l[?(@.n==1.0)].k": None,
        ".l[?(@.k='x')].k": None,
        ".l[?(@.k==x)].k": None, ".mixed[?(@.k=='x')].k": None, ".fractions[?(@.n>1)].n": None, ".fractions[?(@.n>1.0)].n": "1.5",
        ".a[?(@.b)]": None,
        ".text}/{.a.b": "t", ".text 'constant'": "constant", ".a .b": "nested", ".l[::0]": None}
    count, got = table_of(cells)
    check("every well-formed JSONPath has a column", count, len(cells))
    check("... with the cell that Kubernetes shows", {path: cell for path, cell in zip(cells, got) if cell != cells[path]}, {})
    for path in ".text | length", '.a["b"]', ".l[", ".l[?(@.k=='x'].n", ".a,.text", ".l[x]", "....b":
        check(f"a table ends before the column {path}", table_of([".text", path, ".text"]), (1, ["t"]))


def check_changed_definitions():
    definition, nets, net = define()
    ask(nets, {**net, "metadata": {"name": "n", "finalizers": ["a.test/a"]}, "spec": {"replicas": "many"},
               "inner": {"apiVersion": "v1", "kind": "-"}})
    ask(nets + "/n", method="DELETE")
    version = ask(definition).body["spec"]["versions"][0]
    embedded = {"type": "object", "x-kubernetes-preserve-unknown-fields": True, "x-kubernetes-embedded-resource": True}
    version["schema"]["openAPIV3Schema"]["properties"] = {"inner": embedded}
    version["subresources"] = {"scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}}
    ask(definition, {"spec": {"versions": [version]}}, "PATCH")
    wait_for(lambda: "nets/scale" in str(ask(nets.removesuffix("/nets")).body))
    for what, repair in [("replicas of the wrong type", {"inner": {"kind": "Pod"}}),
                         ("an invalid embedded resource", {"spec": {"replicas": 1}})]:
        if not COMPARED:  # Kubernetes refuses it
            check(f"an object that is being deleted may keep {what}", ask(f"{nets}/n{DRY}", repair, "PATCH").status, 200)
    check("a write to /status may name any stored version",
          ask(definition + "/status", {"status": {"storedVersions": ["v0"]}}, "PATCH").status, 200)


def objects():
    gates = ["--feature-gates=DRAListTypeAttributes=true"] * (not COMPARED)
    with apiserver("--etcd-prefix=/objects", "--disable-admission-plugins=ServiceAccount", *gates):
        for step in (check_tls_secrets, check_repeated_owners, check_profile_annotations, check_status_warnings, check_limits,
                     check_generations, check_continue_tokens, check_columns, check_changed_definitions):
            step()


SCENARIOS = [objects]
