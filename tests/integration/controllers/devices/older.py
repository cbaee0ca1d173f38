"""older.py API PKI PHASE: see ../devices-older.sh."""
import sys
from api_checks import check_becomes, check_equal, finish
from objects import (CLAIMS, GROUP, api, claim, claiming_pod, device, end, exactly, gets, grant, is_evicted, offer, requesting_pod, rule, status, waits)

if sys.argv[3] == "before":
    check_equal("1.35 has no DeviceTaintRules", 404, rule("all", "NoExecute", {}).status)
    check_equal("nor a selector for pools", 400, api.ask("GET", f"{GROUP}/resourceslices?fieldSelector=spec.pool.name=p").status)
    policy = {"default": "1", "validRange": {"min": "250m", "step": "250m"}}
    offer("core", "n1", [device("c", allowMultipleAllocations=True, capacity={"time": {"value": "9", "requestPolicy": policy}})])
    for name in ("ends", "runs"):
        gets("the scheduler works without the rules", claiming_pod(name, exactly("core", capacity={"requests": {"time": "1300m"}})), "n1", "c")
    check_equal("without fractions, a request is rounded up", {"time": "2"}, status("runs")["allocation"]["devices"]["results"][0]["consumedCapacity"])
    end("ends")
    check_becomes("the controllers work, too", {}, lambda: status("ends"))
    waits("a pod is not bound if its status cannot name its claim", requesting_pod("extended", {"deviceclass.resource.kubernetes.io/core": 1}),
          "DRAExtendedResource is off")
    end("extended")
    claim("open", exactly("core"))
    grant("driver", "patch", "resourceclaims/status")
    check_becomes("a claim's status needs only one permission", 200,
                  lambda: api.ask("PATCH", f"{CLAIMS}/open/status", {"status": {"allocation": {}}}, user="driver").status)
else:
    rule("all", "NoExecute", {})
    check_becomes("a rule evicts", True, lambda: is_evicted("runs"))
finish()
