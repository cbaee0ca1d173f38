"""field-effects.py API PKI. Where it can, a case shows the behaviour with the field and without it."""
import re, sys
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named

api = Api(*sys.argv[1:3])
CORE = "/api/v1/namespaces/default"
PODS, CLAIMS = f"{CORE}/pods", f"{CORE}/persistentvolumeclaims"
CONTAINERS = [{"name": "c", "image": "x"}]


def refused(what, answer, message):
    check(what, answer.status >= 400 and message in answer.body["message"], f"{answer.status} {answer.body}")


def pod(name, labels=None, **spec):
    return named(name, labels, spec={"containers": CONTAINERS, **spec})


def spec_of(path):
    return api.ask("GET", path).body.get("spec", {})


def test_definitions():
    path, things = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "/apis/example.com/v1/things?dryRun=All"

    def definition(member, **spec):
        schema = {"type": "object", "properties": {"member": member, "map": {"type": "object", "additionalProperties": {"type": "string"}, "minProperties": 2},
                                                   "below": {"type": "integer", "maximum": 5, "exclusiveMaximum": True}, "upTo": {"type": "integer", "maximum": 5}}}
        version = {"name": "v1", "served": True, "storage": True, "deprecated": True, "deprecationWarning": "use gadgets", "schema": {"openAPIV3Schema": schema}}
        return named("things.example.com", spec={"group": "example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"}, "versions": [version], **spec})

    def thing(**members):
        return api.ask("POST", things, named("a", apiVersion="example.com/v1", kind="Thing", **members))

    for name, value in ("$schema", "x"), ("additionalItems", True), ("patternProperties", {"a": {"type": "string"}}):
        refused(f"{name} is refused", api.ask("POST", path, definition({"type": "object", name: value})), f"{name} is not supported")
    refused("preserveUnknownFields is refused", api.ask("POST", path, definition({"type": "string"}, preserveUnknownFields=True)), "cannot set to true")
    docs = {"url": "https://example.com/member"}
    api.must("POST", path, definition({"type": "string", "externalDocs": docs}))
    check_becomes("a maximum includes its value", 201, lambda: thing(upTo=5, below=4, map={"a": "", "b": ""}).status)
    refused("unless it is exclusiveMaximum", thing(below=5), "should be less than 5")
    refused("minProperties", thing(map={"a": ""}), "should have at least 2 properties")
    check_equal("deprecationWarning is sent", ['299 - "use gadgets"'], thing().warnings)
    check_becomes("externalDocs is published", True, lambda: docs["url"] in str(api.ask("GET", "/openapi/v3/apis/example.com/v1").body))


def test_flow_control():
    group = "/apis/flowcontrol.apiserver.k8s.io/v1"

    def seats(which, level):
        found = re.search(rf'_{which}_limit_seats{{priority_level="{level}"}} (\d+)', api.must("GET", "/metrics")["message"])
        return found and int(found[1])

    def lends(level, percent):
        nominal = seats("nominal", level)
        return bool(nominal) and seats("lower", level) == nominal - (nominal * percent + 50) // 100

    def schema_for(path):
        api.http.request("GET", path, headers={"Impersonate-User": "flowing"})
        answer = api.http.getresponse()
        answer.read()
        return answer.headers["X-Kubernetes-PF-FlowSchema-UID"]

    limited = {"nominalConcurrencyShares": 50, "lendablePercent": 40, "limitResponse": {"type": "Reject"}}
    api.must("POST", f"{group}/prioritylevelconfigurations", named("lender", spec={"type": "Limited", "limited": limited}))
    check_becomes("a limited level lends its lendablePercent", True, lambda: lends("lender", 40))
    api.must("PATCH", f"{group}/prioritylevelconfigurations/exempt", {"spec": {"exempt": {"nominalConcurrencyShares": 30, "lendablePercent": 70}}})
    check_becomes("and so does the exempt level", True, lambda: lends("exempt", 70))
    uids = []
    for precedence, scope in (100, {"namespaces": ["*"]}), (101, {"clusterScope": True}):
        rule = {"subjects": [{"kind": "User", "user": {"name": "flowing"}}], "resourceRules": [{"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"], **scope}]}
        spec = {"matchingPrecedence": precedence, "priorityLevelConfiguration": {"name": "lender"}, "rules": [rule]}
        uids.append(api.must("POST", f"{group}/flowschemas", named(f"s{precedence}", spec=spec))["metadata"]["uid"])
    check_becomes("only clusterScope matches requests without a namespace", uids, lambda: [schema_for(PODS), schema_for("/api/v1/nodes")])


def test_eviction():
    budget = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"

    def evict(name, **options):
        return api.ask("POST", f"{PODS}/{name}/eviction", named(name, apiVersion="policy/v1", kind="Eviction", deleteOptions=options))

    def is_observed():
        found = api.must("GET", f"{budget}/b")
        return found["status"].get("observedGeneration") == found["metadata"]["generation"]

    for name in "free", "sick":
        api.must("POST", PODS, pod(name, {"app": name}, nodeName="a"))
        api.must("PATCH", f"{PODS}/{name}/status", {"status": {"phase": "Running"}})
    refused("an eviction's deleteOptions have preconditions", evict("free", preconditions={"uid": "other"}), "UID")
    evict("free", dryRun=["All"], gracePeriodSeconds=3)
    evict("free", gracePeriodSeconds=7)
    check_equal("a dry run and a grace period", 7, api.must("GET", f"{PODS}/free")["metadata"].get("deletionGracePeriodSeconds"))
    api.must("POST", budget, named("b", spec={"minAvailable": 1, "selector": {"matchLabels": {"app": "sick"}}}))
    eventually(is_observed)
    refused("a broken budget keeps a pod that is not ready", evict("sick"), "would violate the pod's disruption budget")
    api.must("PATCH", f"{budget}/b", {"spec": {"unhealthyPodEvictionPolicy": "AlwaysAllow"}})
    check_becomes("unless unhealthyPodEvictionPolicy is AlwaysAllow", 201, lambda: evict("sick").status)


def test_job_selector():
    jobs, labels = "/apis/batch/v1/namespaces/default/jobs", {"job": "own"}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {"containers": CONTAINERS, "restartPolicy": "Never"}}}
    refused("a Job's own selector is refused", api.ask("POST", jobs, named("j", spec=spec)), "`selector` not auto-generated")
    api.must("POST", jobs, named("j", spec={**spec, "manualSelector": True}))
    check_becomes("with manualSelector, its pods have only its labels", [labels],
                  lambda: [p["metadata"]["labels"] for p in api.must("GET", f"{PODS}?labelSelector=job")["items"]])


def test_priority_and_quota():
    classes = "/apis/scheduling.k8s.io/v1/priorityclasses"
    api.must("POST", classes, named("high", value=9))
    api.must("POST", classes, named("usual", value=5, globalDefault=True))
    check_becomes("globalDefault gives pods their priority", 5, lambda: api.must("POST", PODS + "?dryRun=All", pod("p"))["spec"]["priority"])
    refused("there is only one", api.ask("POST", classes, named("second", value=1, globalDefault=True)), "Only one default can exist")
    scopes = {"matchExpressions": [{"scopeName": "PriorityClass", "operator": "In", "values": ["high"]}]}
    api.must("POST", f"{CORE}/resourcequotas", named("q", spec={"hard": {"pods": "1"}, "scopeSelector": scopes}))
    check_becomes("a scopeSelector leaves other pods uncounted", {"pods": "0"}, lambda: api.must("GET", f"{CORE}/resourcequotas/q")["status"].get("used"))
    check_becomes("it admits a selected pod", 201, lambda: api.ask("POST", PODS, pod("high-1", priorityClassName="high")).status)
    refused("but no second one", api.ask("POST", PODS, pod("high-2", priorityClassName="high")), "exceeded quota: q")
    check_equal("and any other", 201, api.ask("POST", PODS, pod("usual")).status)


def test_storage_classes():
    def provision(name, **members):
        api.must("POST", "/apis/storage.k8s.io/v1/storageclasses", named(name, provisioner="skiff.dev/local-path", **members))
        api.must("POST", CLAIMS, named(name, spec={"storageClassName": name, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}))
        if "volumeBindingMode" in members:
            api.must("POST", PODS, pod(name, volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": name}}]))
        volume = spec_of("/api/v1/persistentvolumes/" + eventually(lambda: spec_of(f"{CLAIMS}/{name}").get("volumeName", "")))
        return volume["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0]["values"][0], volume

    for node in "abb":
        only = [{"matchLabelExpressions": [{"key": "rack", "values": [node, "other"]}]}]
        name = f"rack-{len(api.must('GET', CLAIMS)['items'])}"
        check_equal(f"allowedTopologies puts a volume on {node}", node, provision(name, allowedTopologies=only)[0])
        check_equal("also if it waits for its pod", node, provision(f"{name}-late", allowedTopologies=only, volumeBindingMode="WaitForFirstConsumer")[0])
    for name, members, wanted in ("plain", {}, ["Delete", None]), ("kept", {"reclaimPolicy": "Retain", "mountOptions": ["noexec"]}, ["Retain", ["noexec"]]):
        volume = provision(name, **members)[1]
        check_equal(f"a volume has its class's reclaimPolicy and mountOptions: {name}", wanted, [volume["persistentVolumeReclaimPolicy"], volume.get("mountOptions")])


def test_devices():
    group = "/apis/resource.k8s.io/v1"

    def offer(driver, devices, **place):
        api.must("POST", f"{group}/deviceclasses", named(driver, spec={"selectors": [{"cel": {"expression": f"device.driver == '{driver}'"}}]}))
        pool = {"name": "p", "generation": 1, "resourceSliceCount": 1}
        api.must("POST", f"{group}/resourceslices", named(driver, spec={"driver": driver, "pool": pool, "devices": devices, **place}))

    def allocate(driver, node, **more):
        """The result for a pod that must run on this node, and whether the allocation is tied to nodes."""
        name = f"{driver}-{node}"
        claim = f"{group}/namespaces/default/resourceclaims"
        api.must("POST", claim, named(name, spec={"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": driver, **more}}]}}))
        api.must("POST", PODS, pod(name, nodeSelector={"rack": node}, resourceClaims=[{"name": "c", "resourceClaimName": name}]))
        allocation = eventually(lambda: api.must("GET", f"{claim}/{name}").get("status", {}).get("allocation"))
        return allocation["devices"]["results"][0], "nodeSelector" in allocation

    def placed(driver, node):
        result, is_tied = allocate(driver, node)
        return result["device"], is_tied

    offer("everywhere", [{"name": "loose"}, {"name": "tied", "bindsToNode": True}], allNodes=True)
    check_equal("a slice for allNodes ties its claim to no node", ("loose", False), placed("everywhere", "a"))
    check_equal("unless the device bindsToNode", ("tied", True), placed("everywhere", "b"))
    offer("mixed", [{"name": "on-b", "nodeName": "b"}, {"name": "any", "allNodes": True}], perDeviceNodeSelection=True)
    check_equal("with perDeviceNodeSelection, a device for allNodes serves any node", ("any", False), placed("mixed", "a"))
    check_equal("and another one only its own", ("on-b", True), placed("mixed", "b"))
    rate = {"value": "20", "requestPolicy": {"default": "1", "validValues": ["1", "4", "8"]}}
    offer("link", [{"name": "l", "allowMultipleAllocations": True, "capacity": {"rate": rate}}], allNodes=True)
    check_equal("a request is rounded up to one of validValues", {"rate": "4"}, allocate("link", "a", capacity={"requests": {"rate": "2"}})[0]["consumedCapacity"])


eventually(lambda: api.ask("GET", CORE).status == 200)
for node_name in "ab":
    status = {"allocatable": {"cpu": "8", "pods": "110"}, "conditions": [{"type": "Ready", "status": "True"}]}
    api.must("POST", "/api/v1/nodes", named(node_name, {"rack": node_name, "kubernetes.io/hostname": node_name}, status=status))
for test in test_definitions, test_flow_control, test_eviction, test_job_selector, test_priority_and_quota, test_storage_classes, test_devices:
    test()
finish()
