"""Who may write which part of a claim's status."""
import json
from api_checks import MERGE, check_becomes, check_equal
from objects import CLAIMS, api, claim, exactly, grant, status

DRIVER = "system:serviceaccount:default:driver"


def write(user, change, node="n1"):
    """"stored", or what the refusal asks for."""
    headers = {"Content-Type": MERGE, "Impersonate-User": user, "Impersonate-Extra-authentication.kubernetes.io%2Fnode-name": node}
    api.http.request("PATCH", f"{CLAIMS}/guarded/status", json.dumps({"status": change}), headers)
    return json.load(api.http.getresponse()).get("message", "stored").split("requires ")[-1].split(" permission")[0]


def reports(*drivers):
    return {"devices": [{"driver": d, "pool": "p", "device": "d"} for d in drivers]}


BINDING = 'resource="resourceclaims/binding", verb="patch"'
ANY_NODE = 'resource="resourceclaims/driver", verb="[arbitrary-node:patch]"'
OWN_NODE = 'resource="resourceclaims/driver", verb="[associated-node:patch arbitrary-node:patch]"'
allocated = {"allocation": {"devices": {"results": [{"request": "r", **d} for d in reports("a", "b")["devices"]]},
                            "nodeSelector": {"nodeSelectorTerms": [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n1"]}]}]}}}
claim("guarded", exactly("x"))
for user in ("person", DRIVER):
    grant(user, "associated-node:patch", "resourceclaims/driver", ["a"])
    grant(user, "patch", "resourceclaims/status")
check_becomes("a driver cannot allocate", BINDING, lambda: write(DRIVER, allocated))
check_equal("nor report on a claim without devices", True, "must be an allocated device" in write(DRIVER, reports("b")))
check_equal("the scheduler can allocate", "stored", write("system:kube-scheduler", allocated))
check_equal("a driver cannot reserve", BINDING, write(DRIVER, {"reservedFor": [{"resource": "others", "name": "n", "uid": "u"}]}))
check_equal("nor report from another node", ANY_NODE, write(DRIVER, reports("a"), "n2"))
check_equal("only ServiceAccounts are on a node", ANY_NODE, write("person", reports("a")))
check_equal("a driver reports on its devices", "stored", write(DRIVER, reports("a")))
check_equal("but not on those of another one", OWN_NODE, write(DRIVER, reports("a", "b")))
grant("person", "arbitrary-node:patch", "resourceclaims/driver", ["b"])
check_becomes("a driver's controller reports from anywhere", "stored", lambda: write("person", reports("b", "a")))
check_equal("removing a report needs the same permission", OWN_NODE, write(DRIVER, reports("a")))
check_equal("deallocation removes all reports", ("stored", {}), (write("system:kube-scheduler", {"allocation": None}), status("guarded")))
