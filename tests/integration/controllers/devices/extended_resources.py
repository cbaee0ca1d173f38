"""Extended resources that a DeviceClass provides, and quotas of devices."""
from api_checks import check_becomes, check_equal, eventually, named
from objects import CLAIMS, GROUP, PODS, api, claim, container, device, devices_of, end, exactly, node_of, offer, requesting_pod, waits

TPU, OF_CLASS = "example.com/tpu", "deviceclass.resource.kubernetes.io/"
QUOTAS = "/api/v1/namespaces/default/resourcequotas"


def claim_status(name):
    return api.must("GET", f"{PODS}/{name}")["status"].get("extendedResourceClaimStatus", {})


def placed(what, name, node, devices):
    def found():
        claimed = claim_status(name).get("resourceClaimName")
        return node_of(name), claimed and len(devices_of(claimed))
    check_becomes(what, (node, devices), found)


def claims_of(name):
    return [c for c in api.must("GET", CLAIMS)["items"] if c["metadata"]["name"].startswith(f"{name}-extended-resources-")]


def allocated_claim(name, other_than=None):
    return eventually(lambda: [c["metadata"]["name"] for c in claims_of(name) if c["status"] and c["metadata"]["name"] != other_than])[0]


offer("tpu", "n1", [device(n) for n in "abcde"])
waits("a pod waits for a resource that nothing provides", requesting_pod("plain", {TPU: 1}), f"Insufficient {TPU}")
api.must("PATCH", f"{GROUP}/deviceclasses/tpu", {"spec": {"extendedResourceName": TPU}})
placed("until a class does", "plain", "n1", 1)
inits = [container("side", {TPU: 1}, restartPolicy="Always"), container("large", {TPU: 3}), container("small", {TPU: 2})]
placed("init containers borrow the devices of later containers", requesting_pod("phases", {"cpu": "1m", TPU: 1}, initContainers=inits), "n1", 4)
check_equal("the pod's status says which container has which request",
            {"side": {"0-request-0"}, "large": {"3-request-1", "1-request-0"}, "small": {"3-request-1", "1-request-0"}, "c": {"3-request-1"}},
            {c: {m["requestName"].removeprefix("container-") for m in claim_status("phases")["requestMappings"] if m["containerName"] == c}
             for c in ("side", "large", "small", "c")})
for name in ("twin-1", "twin-2"):
    waits("a pod waits while all devices are used", requesting_pod(name, {OF_CLASS + "tpu": 1}))
end("phases")
for name in ("twin-1", "twin-2"):
    placed("and gets one by the name of its class", name, "n1", 1)
waits("an absurd number is not searched for", requesting_pod("greedy", {TPU: "1P"}))
end("greedy")
api.must("PATCH", "/api/v1/nodes/n2/status", {"status": {"capacity": {TPU: "3"}, "allocatable": {TPU: "3"}}})
placed("a node with a device plugin needs no claim", requesting_pod("plugin", {TPU: 3}), "n2", None)
placed("a pod fills a node", requesting_pod("filler", {"cpu": 8}, nodeSelector={"name": "n1"}), "n1", None)
waits("so that another one lacks CPUs", requesting_pod("late", {"cpu": 1, TPU: 1}), "Insufficient cpu")
end("filler")
placed("it is tried again when they are free", "late", "n1", 1)

offer("slow", "n1", [device("s", bindingConditions=["Attached"], bindingFailureConditions=["Broken"])])
requesting_pod("retried", {OF_CLASS + "slow": 1})
attempt = None
for outcome in ("Broken", "Attached"):
    attempt = allocated_claim("retried", other_than=attempt)
    reported = {"type": outcome, "status": "True", "reason": "Done", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}
    api.must("PATCH", f"{CLAIMS}/{attempt}/status", {"status": {"devices": [{"driver": "slow", "pool": "n1", "device": "s", "conditions": [reported]}]}})
placed("a failed binding is tried again", "retried", "n1", 1)
check_becomes("with a new claim in place of the old one", [attempt], lambda: [c["metadata"]["name"] for c in claims_of("retried")])
api.must("PATCH", f"{PODS}/retried/status", {"status": {"phase": "Succeeded"}})
check_becomes("the claim is deleted when the pod has ended", [], lambda: claims_of("retried"))

# --- scores ---
for node, count in (("n1", 20), ("n2", 8)):
    offer("vpu", node, [device(f"d{i}") for i in range(count)])
api.must("PATCH", f"{GROUP}/deviceclasses/vpu", {"spec": {"extendedResourceName": "example.com/vpu"}})
placed("a pod takes half of a node's devices", requesting_pod("half", {"example.com/vpu": 10}, nodeSelector={"name": "n1"}), "n1", 10)
placed("and one a few of another's", requesting_pod("few", {"example.com/vpu": 2}, nodeSelector={"name": "n2"}), "n2", 2)
for i in range(7):
    placed("MostAllocated chooses the fuller node", requesting_pod(f"packed-{i}", {"example.com/vpu": 1}, schedulerName="packing"), "n1", 1)

# --- quotas ---
NAMES = ("npu.deviceclass.resource.k8s.io/devices", "requests.example.com/npu", f"requests.{OF_CLASS}npu")


def quota_shows(what, count):
    check_becomes(what, dict.fromkeys(NAMES, str(count)), lambda: api.must("GET", f"{QUOTAS}/npu")["status"].get("used"))


offer("npu", "n1", [device(n) for n in "abcd"])
api.must("PATCH", f"{GROUP}/deviceclasses/npu", {"spec": {"extendedResourceName": "example.com/npu"}})
api.must("POST", QUOTAS, named("npu", spec={"hard": dict.fromkeys(NAMES, "3")}))
quota_shows("a quota can limit devices by three names", 0)
claim("counted", exactly("npu"))
placed("a pod asks by the explicit name", requesting_pod("explicit", {"example.com/npu": 1}), "n1", 1)
placed("and one by the implicit name", requesting_pod("implicit", {OF_CLASS + "npu": 1}), "n1", 1)
quota_shows("each device counts once under each name", 3)
first = claims_of("explicit")[0]
copy = {"metadata": {"name": "copy", **{k: first["metadata"][k] for k in ("annotations", "ownerReferences")}}, "spec": first["spec"]}
check_equal("a pod's requests cover only one claim", True, "requests.example.com/npu=1" in api.ask("POST", CLAIMS, copy).body.get("message", ""))
api.must("DELETE", f"{CLAIMS}/counted")
quota_shows("the controller counts in the same way", 2)
api.must("DELETE", f"{QUOTAS}/npu")
