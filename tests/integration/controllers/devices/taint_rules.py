"""DeviceTaintRules: the API, the scheduler and eviction."""
from api_checks import check_becomes, check_equal
from objects import RULES, api, claiming_pod, device, exactly, gets, is_evicted, offer, rule, waits


def condition(name):
    stored = api.must("GET", f"{RULES}/{name}")
    for c in stored["status"].get("conditions", []):
        if c["type"] == "EvictionInProgress" and c["observedGeneration"] == stored["metadata"]["generation"]:
            return c["status"], c["reason"], c["message"].split(" if the effect")[0]


def set_taint(name, **taint):
    return api.must("PATCH", f"{RULES}/{name}", {"spec": {"taint": taint}})


check_equal("a malformed rule is refused", {"spec.deviceSelector.driver", "spec.deviceSelector.pool", "spec.deviceSelector.device", "spec.taint.effect"},
            {c["field"] for c in rule("bad", "PreferNoSchedule", {"driver": "", "pool": "a//b", "device": "A"}).body["details"]["causes"]})
rule("nothing", "NoExecute", None)
rule("elsewhere", "NoExecute", {"driver": "disk", "pool": "n2"})
rule("drain", "NoSchedule", {"driver": "disk"})
check_becomes("a rule without a selector evicts nothing", ("False", "NotStarted", ""), lambda: condition("nothing"))
check_becomes("nor does NoSchedule", ("False", "OtherEffect", "Eviction only happens for the NoExecute effect."), lambda: condition("drain"))
offer("disk", "n1", [device(n) for n in "abcd"])
tolerant = {"key": "broken", "operator": "Exists"}
gets("a claim that tolerates a rule gets its device", claiming_pod("stays", exactly("disk", tolerations=[tolerant])), "n1", "a")
gets("also for a limited time", claiming_pod("lingers", exactly("disk", tolerations=[{**tolerant, "tolerationSeconds": 3600}])), "n1", "b")
waits("another one waits", claiming_pod("leaves", exactly("disk")))
set_taint("drain", effect="None", timeAdded="2020-01-01T00:00:00Z")
gets("until the effect is None", "leaves", "n1", "c")
rule("dry-run", "None", {"driver": "disk", "device": "b"})
check_becomes("which says what would be evicted", ("False", "NoEffect", "1 published device selected. 1 allocated device selected. 1 pod would be evicted in 1 namespace"),
              lambda: condition("dry-run"))

own = {"type": "Noted", "status": "True", "reason": "Seen", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}
api.ask("PATCH", f"{RULES}/drain/status", {"status": {"conditions": [own]}}, media_type="application/strategic-merge-patch+json")
changed = set_taint("drain", effect="NoExecute")
check_equal("a new effect has a new time and generation", (True, 3), (changed["spec"]["taint"]["timeAdded"] > "2021", changed["metadata"]["generation"]))
EVICTED = "1 pod evicted since starting the controller."
check_becomes("NoExecute reports its progress", ("True", "PodsPendingEviction", f"1 pod needs to be evicted in 1 namespace. {EVICTED}"), lambda: condition("drain"))
check_equal("and evicts the pod without a toleration", ["leaves"], list(filter(is_evicted, ("stays", "lingers", "leaves"))))
api.must("PATCH", f"{RULES}/drain", {"spec": {"deviceSelector": {"device": "c"}}})
check_becomes("it is complete when no pod is left", ("False", "Completed", EVICTED), lambda: condition("drain"))
check_equal("other conditions are kept", True, own in api.must("GET", f"{RULES}/drain/status")["status"]["conditions"])
