"""The optional admission plugins, their configuration, and the flags that choose plugins."""
import base64
import itertools
import json

from harness import CONFIG, MAPS, MOCK, OURS, PKI, apiserver, ask, calls, check, check_refused, observe, review_webhook, routes, wait_for, write

NAMESPACES, RBAC = "/api/v1/namespaces", "/apis/rbac.authorization.k8s.io/v1"
PODS = NAMESPACES + "/default/pods"
TOLERATIONS = {"apiVersion": "podtolerationrestriction.admission.k8s.io/v1alpha1", "kind": "Configuration"}
numbers = itertools.count()


def server(*flags):
    return apiserver(f"--etcd-prefix=/admission-{next(numbers)}", "--authorization-mode=RBAC", *flags)


def config(**plugins):
    listed = [{"name": name, "path": write(name, part)} for name, part in plugins.items()]
    return "--admission-control-config-file=" + write("admission", {"apiVersion": CONFIG, "kind": "AdmissionConfiguration", "plugins": listed})


def refused(what, answer, words, status=403):
    observe(what, answer.body)
    check(what, (answer.status, words in answer.body.get("message", "") or answer.body), (status, True))


def namespace(**annotations):
    metadata = {"name": f"space-{next(numbers)}", "annotations": {"scheduler.alpha.kubernetes.io/" + k: v for k, v in annotations.items()}}
    return ask(NAMESPACES, {"metadata": metadata}).body["metadata"]["name"]


def pod(where="default", metadata=None, image="good", limits=None, **spec):
    return ask(f"{NAMESPACES}/{where}/pods", {"metadata": {"name": f"pod-{next(numbers)}", **(metadata or {})},
                                              "spec": {"containers": [{"name": "c", "image": image, "resources": {"limits": limits}}], **spec}})


def exists(key, effect="NoSchedule", **more):
    return {"key": key, "operator": "Exists", "effect": effect, **more}


def check_owner_references():
    def owned(name, owner, kind="Deployment", version="apps/v1", blocks=True):
        return {"metadata": {"name": name, "ownerReferences": [{"apiVersion": version, "kind": kind, "name": owner, "uid": owner, "blockOwnerDeletion": blocks}]}}

    def create(*arguments, **more):
        return ask(MAPS, owned(*arguments, **more), who="nobody")

    def patch(body):
        return ask(f"{MAPS}/{body['metadata']['name']}", body, "PATCH", who="nobody")

    ask(RBAC + "/namespaces/default/roles", {"metadata": {"name": "operator"}, "rules": [
        {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["list", "create", "patch"]},
        {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["delete"], "resourceNames": ["loose", "given"]},
        {"apiGroups": ["", "apps"], "resources": ["deployments/finalizers", "nodes/finalizers"], "verbs": ["update"], "resourceNames": ["mine"]}]})
    ask(RBAC + "/namespaces/default/rolebindings", {"metadata": {"name": "operator"}, "subjects": [{"kind": "User", "name": "nobody"}],
                                                    "roleRef": {"kind": "Role", "name": "operator"}})
    wait_for(lambda: ask(MAPS, who="nobody").status == 200)
    check("a new object may have any owner", create("loose", "other", blocks=False).status, 201)
    check("it may block an owner whose finalizers the user may update", create("kept", "mine").status, 201)
    refused("but no other", create("x", "other"), "you can't set finalizers on: , <nil>")
    refused("a Role does not cover a cluster-scoped owner", create("x", "mine", "Node", "v1"), "you can't set finalizers on")
    refused("a blocked owner's kind must be served", create("x", "mine", "Toy"), 'no matches for kind "Toy" in version "apps/v1"')
    check("except for an administrator", ask(MAPS, owned("given", "other", "Toy")).status, 201)
    check("an owner that is blocked already is not checked", patch(owned("given", "other", "Game")).status, 200)
    refused("one that becomes blocked is", patch(owned("loose", "other")), "you can't set finalizers on")
    refused("changing owners needs delete", patch({"metadata": {"name": "kept", "ownerReferences": None}}), "you can't delete")
    check("other changes do not", patch({"metadata": {"name": "kept"}, "data": {"a": "b"}}).status, 200)


def check_node_selectors():
    annotated = namespace(**{"node-selector": " disk = ssd ,rack="})
    check("a pod gets the cluster's node selector", pod(nodeSelector={"a": "b"}).body["spec"]["nodeSelector"], {"a": "b", "pool": "shared"})
    check("or its namespace's", pod(annotated).body["spec"]["nodeSelector"], {"disk": "ssd", "rack": ""})
    check("even an empty one", pod(namespace(**{"node-selector": ""})).body["spec"].get("nodeSelector"), None)
    refused("it may not contradict it", pod(annotated, nodeSelector={"disk": "hdd"}), "conflicts with its namespace node label selector")
    refused("or leave the whitelist", pod(nodeSelector={"a": "c"}), "conflict with its namespace whitelist")
    refused("a malformed selector admits no pod", pod(namespace(**{"node-selector": "ssd"})), "invalid selector: [ssd]", 500)


def check_tolerations():
    def tolerations(*arguments, **more):
        return pod(*arguments, **more).body["spec"].get("tolerations")

    free = namespace(defaultTolerations="", tolerationsWhitelist="")
    brief, long = (exists("b", "NoExecute", tolerationSeconds=seconds) for seconds in (10, 60))
    strict = namespace(defaultTolerations=json.dumps([brief]), tolerationsWhitelist=json.dumps([long, {"key": "c", "value": "1"}]))
    equal = {"key": "c", "operator": "Equal", "value": "1"}
    check("a pod gets the cluster's tolerations", tolerations(), [exists("a")])
    check("or its namespace's", (tolerations(strict), tolerations(free)), ([brief], None))
    check("redundant ones are dropped", tolerations(strict, tolerations=[brief, equal, long, equal]), [equal, long])
    refused("the cluster's whitelist applies", pod(tolerations=[equal]), "its cluster whitelist", 500)
    for what, toleration in {"time": exists("b", "NoExecute"), "effect": exists("b"), "value": {**equal, "value": "2"}, "key": {"operator": "Exists"}}.items():
        refused(f"a namespace's whitelist limits the {what}", pod(strict, tolerations=[toleration]), "its namespace whitelist", 500)
    check("a malformed whitelist admits no toleration", pod(namespace(tolerationsWhitelist='[{"key": 1}]')).status, 500)
    check("a pod with resources tolerates memory pressure", tolerations(free, limits={"cpu": 1}), [exists("node.kubernetes.io/memory-pressure")])
    check("extended resources are tolerated once each", tolerations(free, limits={"z.io/z": 1, "m.io/m": 1, "a.io/a": 1, "kubernetes.io/x": 1}, tolerations=[exists("m.io/m")]),
          [exists("m.io/m"), exists("a.io/a"), exists("z.io/z")])


def check_topology():
    def avoiding(key):
        return pod(affinity={"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": key}]}})

    check("anti-affinity may keep pods off a node", avoiding("kubernetes.io/hostname").status, 201)
    refused("but not out of a zone", avoiding("zone"), "has TopologyKey zone but only key kubernetes.io/hostname is allowed")
    topology = {"topology.kubernetes.io/zone": "z", "topology.kubernetes.io/region": "r"}
    ask("/api/v1/nodes", {"metadata": {"name": "n", "labels": {**topology, "topology.kubernetes.io/rack": "1"}}})
    ask("/api/v1/nodes")  # A list waits for the cache.
    labels = {"topology.kubernetes.io/zone": "own"}
    pod(metadata={"name": "bound", "labels": labels})
    ask(PODS + "/bound/binding", {"metadata": {"name": "bound"}, "target": {"kind": "Node", "name": "n"}})
    check("a bound pod gets its node's zone and region", ask(PODS + "/bound").body["metadata"]["labels"], topology)
    check("so does one with nodeName", pod(metadata={"labels": labels}, nodeName="n").body["metadata"]["labels"], topology)
    check("the node need not exist", pod(nodeName="none").status, 201)


def image_policy(**more):
    answers = {"good": {"allowed": True}, "bad": {"reason": "unsigned"}, "silent": {}, "broken": 500}
    return {"imagePolicy": {"kubeConfigFile": review_webhook("images", lambda spec: answers[spec["containers"][0]["image"]]), "retryBackoff": 1, **more}}


def check_images():
    def reviews_for(image):
        calls["/images"].clear()
        pod(image=image)
        return len(calls["/images"])

    ticket = {"my.image-policy.k8s.io/ticket": "7"}
    pod(metadata={"name": "reviewed", "annotations": {**ticket, "a": "b"}}, initContainers=[{"name": "i", "image": "init"}])
    check("an ImageReview has the images and their annotations", calls["/images"][-1].body["spec"],
          {"containers": [{"image": "good"}, {"image": "init"}], "annotations": ticket, "namespace": "default"})
    refused("an image is refused with a reason", pod(image="bad"), "denied one or more images: unsigned")
    refused("or without one", pod(image="silent"), "one or more images rejected by webhook backend")
    check("or when the webhook fails", "is forbidden: an error on the server" in pod(image="broken").body["message"])
    refused("ephemeral containers are reviewed", ask(PODS + "/reviewed/ephemeralcontainers", {"spec": {"ephemeralContainers": [{"name": "e", "image": "bad"}]}}, "PATCH"), "unsigned")
    check("decisions are cached as configured, and failures retried", [reviews_for(image) for image in ("good", "bad", "broken")], [0, 1, 5])


def optional_plugins():
    with server("--admission-control=AlwaysAdmit,NamespaceExists,OwnerReferencesPermissionEnforcement,PodNodeSelector,PodTolerationRestriction,"
                "ExtendedResourceToleration,LimitPodHardAntiAffinityTopology,PodTopologyLabels,ImagePolicyWebhook",
                "--feature-gates=PodTopologyLabelsAdmission=true",
                config(PodNodeSelector={"podNodeSelectorPluginConfig": {"clusterDefaultNodeSelector": "pool=shared", "default": "pool=shared,a=b"}},
                       PodTolerationRestriction={**TOLERATIONS, "default": [exists("a")], "whitelist": [exists("a", "")]},
                       ImagePolicyWebhook=image_policy(denyTTL=-1))):
        refused("NamespaceExists needs the namespace", ask(NAMESPACES + "/none/secrets", {"metadata": {"name": "x"}}), 'namespaces "none" not found', 404)
        check_owner_references()
        check_node_selectors()
        check_tolerations()
        check_topology()
        check_images()


def label_namespaces_by_webhook():
    def answer(review):
        request = review.pop("request")
        patch = json.dumps([{"op": "add", "path": "/metadata/labels/by", "value": request["userInfo"]["username"].removeprefix("system:")},
                            {"op": "add", "path": "/metadata/finalizers", "value": ["example.com/hold"]}])
        return {**review, "response": {"uid": request["uid"], "allowed": True, "patchType": "JSONPatch", "patch": base64.b64encode(patch.encode()).decode()}}

    routes["/label"] = answer
    ask("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", {"metadata": {"name": "label"}, "webhooks": [{
        "name": "label.skiff.test", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30,
        "clientConfig": {"url": MOCK + "/label", "caBundle": base64.b64encode((PKI / "ca.crt").read_bytes()).decode()},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["namespaces"]}]}]})
    wait_for(lambda: ask(NAMESPACES + "?dryRun=All", {"metadata": {"name": "x"}}) and calls["/label"])


def provisioning_and_legacy_file():
    with server("--enable-admission-plugins=NamespaceAutoProvision,ImagePolicyWebhook", "--disable-admission-plugins=ServiceAccount",
                "--admission-control-config-file=" + write("legacy", image_policy(defaultAllow=True))):
        check("a dry run creates no namespace", ask(NAMESPACES + "/new/secrets?dryRun=All", {"metadata": {"name": "x"}}).status, 404)
        check("a pod does", (pod("new").status, ask(NAMESPACES + "/new").body["status"]), (201, {"phase": "Active"}))
        label_namespaces_by_webhook()
        check("webhooks see the apiserver create it", (pod("hooked").status, ask(NAMESPACES + "/hooked").body["metadata"]["labels"].get("by")), (201, "apiserver"))
        check("and can add a finalizer", ask(NAMESPACES + "/hooked").body["metadata"].get("finalizers"), ["example.com/hold"])
        refused("its name must be valid", pod("a.b"), 'Namespace "a.b" is invalid')
        answer = pod(image="broken")
        observe("annotations after a failed review", answer.body["metadata"].get("annotations"))
        check("defaultAllow applies to failures only", (answer.status, pod(image="bad").status), (201, 403))


def without_namespace_lifecycle():
    with server("--disable-admission-plugins=NamespaceLifecycle,ServiceAccount"):
        template = {"metadata": {"name": "x"}, "template": {"spec": {"containers": [{"name": "c", "image": "i"}]}}}
        check("an object needs no namespace", ask(NAMESPACES + "/none/podtemplates", template).status, 201)
        refused("but PodSecurity needs a pod's", pod("none"), 'failed to lookup namespace "none"', 500)
        check("a system namespace can be deleted", ask(NAMESPACES + "/kube-public", method="DELETE").status, 200)
        check("a terminating one takes pods", pod("kube-public").status, 201)


def stale_updates():
    def update(kind, version):
        return ask(MAPS + "/x", {"metadata": {"name": "x", "resourceVersion": version, "labels": {"hook": kind}}}, "PUT").status

    with server():
        stale = ask(MAPS, {"metadata": {"name": "x"}}).body["metadata"]["resourceVersion"]
        for kind in "Mutating", "Validating":
            rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["configmaps"]}
            hook = {"name": "down.example.test", "admissionReviewVersions": ["v1"], "sideEffects": "None", "rules": [rule],
                    "objectSelector": {"matchLabels": {"hook": kind}}, "clientConfig": {"url": "https://127.0.0.1:1/"}}
            ask(f"/apis/admissionregistration.k8s.io/v1/{kind.lower()}webhookconfigurations", {"metadata": {"name": "x"}, "webhooks": [hook]})
            wait_for(lambda: ask(MAPS + "/x?dryRun=All", {"metadata": {"labels": {"hook": kind}}}, "PATCH").status == 500)
        update("none", stale)
        check("a stale update reaches mutating webhooks", update("Mutating", stale), 500)
        check("but no validating ones", update("Validating", stale), 409)


def refusals():
    check_refused("mutually exclusive", "--admission-control=AlwaysAdmit", "--disable-admission-plugins=Priority")
    check_refused("no config specified", "--admission-control=ImagePolicyWebhook")
    check_refused("valid value is between", "--admission-control=ImagePolicyWebhook", config(ImagePolicyWebhook=image_policy(allowTTL=1801)))
    check_refused("operator must be Exists", "--admission-control=PodTolerationRestriction", config(PodTolerationRestriction={**TOLERATIONS, "default": [{"value": "x"}]}))
    if OURS:  # kube-apiserver refuses its own bootstrap objects too.
        with server("--enable-admission-plugins=AlwaysDeny"):
            check("AlwaysDeny refuses a write", ask(MAPS, {"metadata": {"name": "x"}}).body["message"],
                  'configmaps "x" is forbidden: admission control is denying all modifications')


def limited_resources():
    def quota(name, hard, **spec):
        ask(f"{NAMESPACES}/default/resourcequotas", {"metadata": {"name": name}, "spec": {"hard": hard, **spec}})
        ask(f"{NAMESPACES}/default/resourcequotas/{name}/status", {"status": {"hard": hard, "used": dict.fromkeys(hard, "0")}}, "PATCH")

    def service(kind):
        return ask(f"{NAMESPACES}/default/services?dryRun=All", {"metadata": {"name": "limited"}, "spec": {"type": kind, "ports": [{"port": 80}]}})

    def critical_pod():
        return ask(PODS + "?dryRun=All", {"metadata": {"name": "critical"}, "spec": {"containers": [{"name": "c", "image": "i"}], "priorityClassName": critical}})

    critical = "system-node-critical"
    scope = {"scopeName": "PriorityClass", "operator": "In", "values": [critical, "other"]}
    limited = [{"resource": "pods", "matchScopes": [scope]}, {"resource": "services", "matchContains": ["nodeports", "loadbalancers"]}]
    with server("--disable-admission-plugins=ServiceAccount",
                config(ResourceQuota={"apiVersion": CONFIG, "kind": "ResourceQuotaConfiguration", "limitedResources": limited})):
        wait_for(lambda: ask("/apis/scheduling.k8s.io/v1/priorityclasses/" + critical).status == 200)
        check("what is not limited needs no quota", [pod().status, service("ClusterIP").status], [201, 201])
        refused("a limited resource needs a quota", service("LoadBalancer"), "insufficient quota to consume: services.loadbalancers,services.nodeports")
        refused("a limited scope needs a quota", critical_pod(), "insufficient quota to match these scopes: [{PriorityClass In [system-node-critical other]}]", 500)
        quota("ports", {"services.nodeports": "9"})
        quota("critical", {"pods": "9"}, scopeSelector={"matchExpressions": [scope]})
        wait_for(lambda: service("NodePort").status == critical_pod().status == 201)
        refused("a quota covers only what it names", service("LoadBalancer"), "insufficient quota to consume: services.loadbalancers")


SCENARIOS = [limited_resources, optional_plugins, provisioning_and_legacy_file, without_namespace_lifecycle, stale_updates, refusals]
