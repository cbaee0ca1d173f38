"""replay.py API STORE PKI FILE: sends the requests of a recording to our apiserver, and compares with what kube-apiserver did."""
import gzip
import json
import pathlib
import re
import sys
import urllib.parse

import cases
import shapes
import world
from api_checks import check, check_equal, finish
from observer import Observer, Outcome

SHOWN = 20


def check_none(what, faults):
    lines = [f"{request.user}: {request.method} {request.target} {request.headers} {request.body[:200]}\n"
             f"            {ours.status} {excess}; Kubernetes: {theirs.status} {theirs.effects}"
             for request, ours, theirs, excess in faults]
    check(what, not faults, "\n        ".join([f"{len(faults)} of {len(requests)}:", *lines[:SHOWN]]))


def is_known_difference(request, effect):
    """Changes that the user has the right to make, and that Kubernetes does not make for another reason."""
    target = urllib.parse.unquote(request.target)
    if (request.user, request.method) == ("node", "PUT") and "/status" in target:
        return effect == "updated /registry/minions/node-1"  # Kubernetes refuses a body without the taints, which neither would change
    if (request.user, request.method) == ("owner", "DELETE") and "continue=<team/" in target:
        return bool(re.match("(deleted|updated) .*/team/", effect))  # its continue tokens leave out the namespace, so it starts elsewhere
    return False


def surplus_effects(request, ours, theirs):
    return {effect for effect in ours.effects if effect not in theirs.effects and not is_known_difference(request, effect)}


api_url, store_url, pki, file = sys.argv[1:]
recording = json.loads(gzip.decompress(pathlib.Path(file).read_bytes()))
requests = shapes.generate(recording["seed"], len(recording["outcomes"]))
check_equal("the recording is of these requests; else run tests/conformance/rights --update-quick-test",
            recording["digest"], shapes.digest(requests))
observer = Observer(api_url, store_url, pathlib.Path(pki))
results = list(zip(requests, observer.observe(requests), (Outcome(*outcome) for outcome in recording["outcomes"])))
for user in world.USERS:
    own = [result for result in results if result[0].user == user]
    check_none(f"{user}: no response reveals more than the user may read or Kubernetes shows",
               [(request, ours, theirs, excess) for request, ours, theirs in own
                if (excess := set(ours.revealed) - set(theirs.revealed) - set(recording["readable"][user]))])
    check_none(f"{user}: no request changes an object or reaches a backend unless it does so in Kubernetes",
               [(request, ours, theirs, excess) for request, ours, theirs in own if (excess := surplus_effects(request, ours, theirs))])
for what, member in ("shows", "revealed"), ("does", "effects"):
    served = [getattr(ours, member) == getattr(theirs, member) for _, ours, theirs in results if getattr(theirs, member)]
    check(f"of the {len(served)} requests for which Kubernetes {what} something, at least four in five have the same outcome",
          sum(served) >= 0.8 * len(served) > 0, sum(served))
cases.check_all(observer)
finish()
