"""What feature gates and versions change in the apiserver. The first scenario is also for kube-apiserver 1.34."""
import contextlib
import json
import subprocess
import zlib

from fixtures import ACCESS_REVIEWS, ADMISSION, RBAC, WHO_AM_I, creations, grant, labelling_policy, rule, webhook_configuration
from harness import MAPS, OURS, PKI, acting_as, apiserver, ask, check, connect, observe, wait_for
from prefix import etcdctl

PODS, SECRETS = "/api/v1/namespaces/default/pods", "/api/v1/namespaces/default/secrets"
DEFINITIONS, WEBHOOKS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", f"/apis/{ADMISSION}/v1/validatingwebhookconfigurations"
STREAMED = "?watch=1&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan"
ZONE = {"topology.kubernetes.io/zone": "z"}


def server(prefix, version, *flags):
    return apiserver("--etcd-prefix=" + prefix, "--emulated-version=" + version, "--authorization-mode=RBAC", "--disable-admission-plugins=ServiceAccount", *flags)


def permissions(role):
    return {f"{verb} {group}/{what}": True for r in ask(f"{RBAC}/clusterroles/{role}").body["rules"]
            for verb in r["verbs"] for group in r.get("apiGroups", [""]) for what in r.get("resources") or r["nonResourceURLs"]}


def new_pod():
    return ask(PODS, {"metadata": {"generateName": "p-"}, "spec": {"containers": [{"name": "c", "image": "i"}]}}).body["metadata"]["name"]


def labels_after_binding():
    ask("/api/v1/nodes", {"metadata": {"name": "n", "labels": ZONE}})
    ask("/api/v1/nodes")
    name = new_pod()
    ask(f"{PODS}/{name}/binding", {"metadata": {"name": name, "labels": {"own": "x"}}, "target": {"kind": "Node", "name": "n"}})
    return ask(f"{PODS}/{name}").body["metadata"].get("labels")


def streams_with_get():
    """The pod has no node, so a request that is authorized gets 400."""
    name, streams = new_pod(), ("exec", "attach", "portforward")
    grant("nobody", *(rule("get", "pods/" + stream) for stream in streams))
    return {ask(f"{PODS}/{name}/{stream}?command=x&stdout=1", who="nobody", headers={"Connection": "Upgrade", "Upgrade": "websocket"}).status for stream in streams}


def deny_reviews():
    answer = ask(WEBHOOKS, webhook_configuration("Validating", "reviews", creations("selfsubjectreviews", "authentication.k8s.io"), allowed=False))
    ask(WEBHOOKS)
    return answer.headers["Warning"]


def definition_row():
    versions = [{"name": name, "served": name != "v3", "storage": name == "v2", "schema": {"openAPIV3Schema": {"type": "object"}}} for name in ("v2", "v1", "v3")]
    ask(DEFINITIONS, {"metadata": {"name": "toys.a.test"}, "spec": {
        "group": "a.test", "scope": "Cluster", "names": {"plural": "toys", "kind": "Toy", "shortNames": ["ty", "t"]}, "versions": versions}})
    wait_for(lambda: "InitialNamesAccepted" in str(ask(DEFINITIONS).body))
    table = ask(DEFINITIONS, headers={"Accept": "application/json;as=Table;g=meta.k8s.io;v=v1"}).body
    return [cell for column, cell in zip(table["columnDefinitions"], table["rows"][0]["cells"], strict=True) if column["name"] != "Created At"]


def observed_generations():
    path, condition = DEFINITIONS + "/toys.a.test/status", {"type": "Migrating", "status": "True", "observedGeneration": 1}
    conditions = [condition, *ask(path).body["status"]["conditions"]]
    status = ask(path, {"status": {"observedGeneration": 1, "conditions": conditions}}, "PATCH").body["status"]
    return status.get("observedGeneration"), status["conditions"][0].get("observedGeneration")


def policy_labels():
    return ask(MAPS + "?dryRun=All", {"metadata": {"name": "x"}}).body["metadata"].get("labels")


def delete_unsafely(name, who="admin", **options):
    return ask(SECRETS + name, {"ignoreStoreReadErrorWithClusterBreakingPotential": True, **options}, "DELETE", who)


def damage_secret(prefix):
    ask(SECRETS, {"metadata": {"name": "damaged", "finalizers": ["a.test/kept"]}})
    etcdctl("put", prefix + "/secrets/default/damaged", "nonsense")


def check_unsafe_deletion(prefix):
    ask(SECRETS, {"metadata": {"name": "whole"}})
    check("a readable object cannot be deleted unsafely", (delete_unsafely("/whole").status >= 400, ask(SECRETS + "/whole").status), (True, 200))
    grant("nobody", rule("delete", "secrets"))
    damage_secret(prefix)
    check("an unreadable one cannot be deleted normally", ask(SECRETS + "/damaged", method="DELETE").status, 500)
    listed = wait_for(lambda: (answer := ask(SECRETS + "?limit=9")).status == 500 and answer.body)
    check("a list names it", (listed["reason"], [c["field"] for c in listed["details"]["causes"]]), ("StorageReadError", [prefix + "/secrets/default/damaged"]))
    for what, answer, status in (("without the verb", delete_unsafely("/damaged", "nobody"), 403), ("of a collection", delete_unsafely(""), 422),
                                 ("with a grace period", delete_unsafely("/damaged", gracePeriodSeconds=0), 422)):
        check("no unsafe deletion " + what, observe("unsafe deletion " + what, answer.body)["code"], status)
    grant("nobody", rule("unsafe-delete-ignore-read-errors", "secrets"))
    check("with the verb it is deleted", delete_unsafely("/damaged", "nobody").status, 200)
    check("and lists work again", [item["metadata"]["name"] for item in wait_for(lambda: ask(SECRETS).body.get("items"))], ["whole"])


def uid_of_certificate(name, *uids):
    (PKI / "uid.cnf").write_text("oid_section=oids\n[oids]\nkubeUID=1.3.6.1.4.1.57683.2\n")
    subprocess.run(f"openssl req -config uid.cnf -x509 -CA ca.crt -CAkey ca.key -newkey ed25519 -noenc -keyout {name}.key -out {name}.crt -subj".split()
                   + ["/CN=jane" + "".join("/kubeUID=" + uid for uid in uids)], cwd=PKI, check=True, capture_output=True)
    answer = ask(WHO_AM_I, {}, who=name)
    return answer.body["status"]["userInfo"].get("uid") if answer.status == 201 else answer.status


def oldest_version():
    gates = "ComponentFlagz", "ComponentStatusz", "MutatingAdmissionPolicy", "PodTopologyLabelsAdmission", "AllowUnsafeMalformedObjectDeletion"
    with server("/oldest", "1.34", "--feature-gates=" + ",".join(gate + "=true" for gate in gates), f"--runtime-config={ADMISSION}/v1beta1=true"):
        monitor = {"Accept": "text/plain", **acting_as("x", "system:monitoring")}
        flags = ask("/flagz", headers=monitor).body
        check("system:monitoring may read /flagz, with values as Go prints them", [value in flags for value in ("/oldest\n", "4m0s\n", "[ServiceAccount]\n")], [True] * 3)
        check("and /statusz", " 1.34\n" in ask("/statusz", headers=monitor).body)
        check("other users may not", [ask(path, who="nobody").status for path in ("/flagz", "/statusz")], [403, 403])
        check("with the gate, a pod gets its node's zone", wait_for(lambda: labels_after_binding() == {"own": "x", **ZONE}))
        for plural, made in zip(("policies", "policybindings"), labelling_policy("beta", "v1beta1")):
            ask(f"/apis/{ADMISSION}/v1beta1/mutatingadmission{plural}", made)
        check("a mutating policy of v1beta1 applies", wait_for(policy_labels), {"by": "beta"})
        check("a certificate can have one UID", [uid_of_certificate(*c) for c in (("one", "7"), ("long", "7" * 200), ("two", "7", "8"))], ["7", "7" * 200, 401])
        check_unsafe_deletion("/oldest")
        ask(RBAC + "/clusterroles/system:monitoring", method="DELETE")
    with server("/oldest", "1.34"):
        check("1.34 has no /flagz or /statusz", [ask(path).status for path in ("/flagz", "/statusz")], [404, 404])
        check("... runs no stored mutating policy", policy_labels(), None)
        check("... copies no labels to pods", labels_after_binding(), None)
        check("... allows WebSocket streams with get", streams_with_get(), {400})
        check("... shows only the names of CRDs", definition_row(), ["toys.a.test"])
        check("... drops their observedGeneration", observed_generations(), (None, None))
        check("... compresses no streamed list", ask(MAPS + STREAMED + "&timeoutSeconds=1", headers={"Accept-Encoding": "gzip"}).headers["Content-Encoding"], None)
        for role in "aggregate-to-admin", "aggregate-to-edit", "aggregate-to-view", "monitoring", "discovery", "basic-user", "kubelet-api-admin":
            observe("the role " + role, permissions("system:" + role))
        check("... lets viewers read no events.k8s.io", "get events.k8s.io/events" in permissions("system:aggregate-to-view"), False)
        check("... calls webhooks for reviews", (deny_reviews(), wait_for(lambda: ask(WHO_AM_I, {}).status == 400)), (None, True))
        check("... but only those that match", ask(ACCESS_REVIEWS, {"spec": {"user": "x", "resourceAttributes": {}}}).status, 201)
        damage_secret("/oldest")
        check("... deletes no unreadable object", delete_unsafely("/damaged").status, 500)


def check_structured_pages():
    def page(kind, version="v1beta1", media="json", first=""):
        return ask("/" + kind.lower(), headers={"Accept": f"{first}application/{media};v={version};g=config.k8s.io;as={kind}"})

    check("/flagz as JSON, which is preferred to */*", page("Flagz", first="*/*, ").body["flags"]["etcd-prefix"], "/newest")
    status = page("Statusz").body
    check("/statusz as JSON", (status["apiVersion"], status["metadata"], status["emulationVersion"]), ("config.k8s.io/v1beta1", {"name": "apiserver"}, "1.37"))
    check("its paths exist", {ask(path).status for path in status["paths"]}, {200})
    check("as YAML", "\nkind: Statusz\n" in page("Statusz", media="yaml").body)
    check("v1alpha1 is deprecated", "deprecated" in page("Flagz", "v1alpha1").headers["Warning"])
    check("other forms are refused", {page("Flagz", "v2").status, *(ask("/flagz", headers={"Accept": a}).status for a in ("application/json", ";,=;"))}, {406})
    check("kubectl gets text", ask("/flagz", headers={"Accept": "application/json, */*"}).headers.get_content_type(), "text/plain")


def check_streamed_list():
    def create(name):
        ask(MAPS, {"metadata": {"name": name}, "data": {"a": name * 50000}})

    def read_events(count):
        text, size = b"", 0
        while text.count(b"\n") < count and (piece := answer.read1()):
            text, size = text + decoder.decompress(piece), size + len(piece)
        return [json.loads(line)["object"].get("data", {}).get("a") for line in text.splitlines()], size

    for name in "abc":
        create(name)
    with contextlib.closing(connect()) as c:
        c.request("GET", MAPS + STREAMED, headers={"Accept-Encoding": "gzip"})
        answer, decoder = c.getresponse(), zlib.decompressobj(31)
        values, size = read_events(4)
        check("a streamed list is compressed", (answer.headers["Content-Encoding"], values == [n * 50000 for n in "abc"] + [None], size < 9000), ("gzip", True, True))
        create("later")
        check("later events can be decoded at once", read_events(1)[0] == ["later" * 50000])
    with contextlib.closing(connect()) as c:
        c.request("GET", MAPS + STREAMED + "&timeoutSeconds=1", headers={"Accept-Encoding": "gzip", "Accept": "application/vnd.kubernetes.protobuf"})
        check("it ends with a valid checksum, also as protobuf", b"later" * 50000 in zlib.decompress(c.getresponse().read(), 31))


def newest_version():
    with server("/newest", "1.37"):
        check_structured_pages()
        check_streamed_list()
        check("1.37 gives a pod its node's zone", labels_after_binding(), {"own": "x", **ZONE})
        check("... needs create for WebSocket streams", streams_with_get(), {403})
        check("... shows more of CRDs", definition_row(), ["toys.a.test", "Cluster", "v1,v2(storage)", "a.test", "Toy", "ty,t", True])
        check("... keeps their observedGeneration", observed_generations(), (1, 1))
        check("... lets viewers read events.k8s.io", "get events.k8s.io/events" in permissions("system:aggregate-to-view"))
        check("... calls no webhook for reviews, and says so", ("will have no effect" in deny_reviews(), ask(WHO_AM_I, {}).status), (True, 201))
        damage_secret("/newest")
        check("... deletes unsafely, with a dry run", [delete_unsafely("/damaged", **options).status for options in ({"dryRun": ["All"]}, {}, {})], [200, 200, 404])


SCENARIOS = [oldest_version] + [newest_version] * OURS
