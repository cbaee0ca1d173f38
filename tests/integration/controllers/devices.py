"""devices.py API PKI. Each case has a driver and a DeviceClass of its own name."""
import importlib
from api_checks import check_becomes, check_equal, finish, named
from objects import (CLAIMS, GROUP, PODS, api, claim, claiming_pod, device, devices_of, end, exactly, gets, node_of, offer, pod, refusal, selecting,
                     status, waits)

# --- what is refused ---
for what, expression, words in (("a broken selector", "device.color == 1", "undefined field 'color'"), ("one that is no test", "1", "must evaluate to bool"),
                                ("one that costs too much", "device.attributes.all(a, " * 5 + "a != ''" + ")" * 5, "too complex")):
    check_equal(f"{what} is refused", True, words in refusal(claim("bad", exactly("x", selectors=selecting(expression)))))
check_equal("admin access needs the namespace's label", True, "admin-access: true" in refusal(claim("bad", exactly("x", adminAccess=True))))
api.must("PATCH", "/api/v1/namespaces/default", {"metadata": {"labels": {"resource.kubernetes.io/admin-access": "true"}}})

# --- selectors, sharing, freeing ---
big = exactly("gpu", selectors=selecting("device.capacity['gpu'].memory.isGreaterThan(quantity('8Gi')) && device.attributes['gpu'].model.matches('^a')"
                                         " && cel.bind(a, device.attributes['x.io'], a.api.major() == 2) && !has(device.attributes['none'].x)"))
waits("a pod waits for its class", claiming_pod("big", big), "device class gpu does not exist")
for n, memory in (("n1", "4Gi"), ("n2", "16Gi")):
    offer("gpu", n, [{"name": "g", "attributes": {"model": {"string": "a1"}, "x.io/api": {"version": "2.1.0"}}, "capacity": {"memory": {"value": memory}}}])
gets("and goes where the selected device is", "big", "n2", "g")
check_equal("with the configuration of its class", [("FromClass", ["r"])], [(c["source"], c["requests"]) for c in status("big")["allocation"]["devices"]["config"]])
check_equal("an allocation cannot be changed", 422, api.ask("PATCH", f"{CLAIMS}/big/status", {"status": {"allocation": {"nodeSelector": None}}}).status)
pod("sharer", {"resourceClaimName": "big"})
check_becomes("a pod that shares the claim follows", ("n2", 2), lambda: (node_of("sharer"), len(status("big")["reservedFor"])))
gets("admin access gets a device that is in use", claiming_pod("admin", {"name": "r", "exactly": {**big["exactly"], "adminAccess": True}}), "n2", "g")
waits("another claim does not", claiming_pod("next", big))
end("big")
end("sharer")
gets("until its users have ended", "next", "n2", "g")
waits("an error of a selector is told", claiming_pod("wrong", exactly("gpu", selectors=selecting("device.attributes['gpu'].nothing"))), "no such key: nothing")

# --- many at once ---
api.must("POST", f"{GROUP}/namespaces/default/resourceclaimtemplates", named("one", spec={"spec": {"devices": {"requests": [exactly("many")]}}}))
for i in range(12):
    pod(f"many-{i}", {"resourceClaimTemplateName": "one"})
offer("many", "n1", [device(f"d{i}") for i in range(10)])
check_becomes("ten devices serve ten of twelve pods", 10,
              lambda: sum("nodeName" in p["spec"] for p in api.must("GET", PODS)["items"] if p["metadata"]["name"].startswith("many-")))
names = [c["metadata"]["name"] for c in api.must("GET", CLAIMS)["items"]]
check_equal("and none is given twice", [f"d{i}" for i in range(10)], sorted(d for n in names if n.startswith("many-") for d in devices_of(n)))

# --- which devices go together ---
offer("nic", "n1", [device(name, numa) for name, numa in zip("abcdefg", (0, 1, 1, 0, 2, 1, 2))])
gets("matchAttribute, after a choice is taken back",
     claiming_pod("same", exactly("nic"), exactly("nic", "s", count=2), constraints=[{"matchAttribute": "nic/numa"}]), "n1", "b", "c", "f")
gets("distinctAttribute", claiming_pod("apart", exactly("nic", count=2), constraints=[{"distinctAttribute": "nic/numa"}]), "n1", "a", "e")
ways = [{"name": "all", "deviceClassName": "nic", "allocationMode": "All"}, {"name": "one", "deviceClassName": "nic"}]
gets("the first subrequest that can be had", claiming_pod("either", {"name": "r", "firstAvailable": ways}), "n1", "d")
offer("pool", "n2", [device("new")], slices=2, generation=2)
offer("pool", "n2", [device("old")])
waits("old and incomplete pools are not used", claiming_pod("whole", exactly("pool", allocationMode="All")))
offer("pool", "n2", [device("more")], slices=2, generation=2)
check_becomes("All, when the pool is complete", ["more", "new"], lambda: sorted(devices_of("whole")))
offer("hot", "n1", [device("h", taints=[{"key": "hot", "effect": "NoSchedule"}])])
waits("a taint keeps claims away", claiming_pod("shy", exactly("hot")))
gets("unless they tolerate it", claiming_pod("bold", exactly("hot", tolerations=[{"key": "hot", "operator": "Exists"}])), "n1", "h")

offer("worn", "n1", [device(n) for n in "abc"])
bears = {"key": "worn", "operator": "Exists", "effect": "NoExecute"}
for name, which, tolerations in (("hardy", "a", [bears]), ("patient", "b", [{**bears, "tolerationSeconds": 2}]), ("tender", "c", [])):
    gets(f"{name} has its device", claiming_pod(name, exactly("worn", tolerations=tolerations)), "n1", which)
worn = api.must("GET", f"{GROUP}/resourceslices?fieldSelector=spec.driver=worn")["items"][0]["metadata"]["name"]
api.must("PATCH", f"{GROUP}/resourceslices/{worn}", {"spec": {"devices": [device(n, taints=[{"key": "worn", "effect": "NoExecute"}]) for n in "abc"]}})
check_becomes("a NoExecute taint evicts all who do not tolerate it for ever", ["patient", "tender"],
              lambda: [n for n in ("hardy", "patient", "tender") if "deletionTimestamp" in api.must("GET", f"{PODS}/{n}")["metadata"]])

# --- parts of devices ---
memory = lambda amount: {"memory": {"value": amount}}
offer("mig", "n1", None, slices=2, sharedCounters=[{"name": "card", "counters": memory("8Gi")}])
offer("mig", "n1", [device(n, consumesCounters=[{"counterSet": "card", "counters": memory(m)}]) for n, m in (("all", "8Gi"), ("a", "4Gi"), ("b", "4Gi"))], slices=2)
gets("partitions share counters", claiming_pod("halves", exactly("mig", count=2)), "n1", "a", "b")
waits("and exclude what overlaps them", claiming_pod("card", exactly("mig")))
policy = {"default": "2", "validRange": {"min": "2", "step": "2"}}
offer("link", "n2", [device("l", allowMultipleAllocations=True, capacity={"rate": {"value": "9", "requestPolicy": policy}})])
for n in ("share-1", "share-2"):
    gets("a shareable device is shared", claiming_pod(n, exactly("link", capacity={"requests": {"rate": "3"}})), "n2", "l")
waits("until its capacity, in whole steps, is consumed", claiming_pod("share-3", exactly("link")))
policy = {"default": "250m", "validRange": {"min": "250m", "step": "250m"}}
offer("core", "n2", [device("c", allowMultipleAllocations=True, capacity={"time": {"value": "1", "requestPolicy": policy}})])
gets("a range may have fractions", claiming_pod("fraction", exactly("core", capacity={"requests": {"time": "300m"}})), "n2", "c")
check_equal("to which a request is rounded", {"time": "500m"}, status("fraction")["allocation"]["devices"]["results"][0]["consumedCapacity"])

# --- devices that are not on the node ---
on_n2 = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "name", "operator": "In", "values": ["n2"]}]}]}
offer("fabric", None, [device("f", bindingConditions=["Attached"], bindingFailureConditions=["Broken"])], nodeSelector=on_n2)
gets("a pod is not bound before its device is ready", claiming_pod("far", exactly("fabric")), None, "f")
check_equal("the allocation says which nodes reach it", on_n2, status("far")["allocation"]["nodeSelector"])
check_equal("slices are selected by their pool", ["fabric"],
            [s["spec"]["driver"] for s in api.must("GET", f"{GROUP}/resourceslices?fieldSelector=spec.pool.name=network")["items"]])
attached = {"type": "Attached", "status": "True", "reason": "Done", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}
api.must("PATCH", f"{CLAIMS}/far/status", {"status": {"devices": [{"driver": "fabric", "pool": "network", "device": "f", "conditions": [attached]}]}})
gets("and is bound then", "far", "n2", "f")
claim("moved", exactly("nic"))
api.must("PATCH", f"{CLAIMS}/moved/status", {"status": {"allocation": {"nodeSelector": on_n2}}})
pod("moved", node="n1")
gets("an unused allocation on the wrong node is made anew", "moved", "n1", "g")

for part in ("taint_rules", "extended_resources", "status_authorization", "beta_versions"):
    importlib.import_module(part)
finish()
