#!/usr/bin/env python3
"""json_patches.py OURS THEIRS PKI [SEED [COUNT]]: sends two apiservers the same seeded JSON patches, well-formed or not, as dry runs, and
compares the status and the patched object. Prints each difference and, at the end, "N passed, M failed"."""
import json
import random
import sys
import time

from compare import CRDS, Server
from rules import definition

SPEC = {"list": [1, 2, {"a": 3}], "map": {"a": "x", "b/c": [], "n": None}, "text": "x"}
PATHS = ["/spec/list", "/spec/map", "/spec/text", "/spec/absent", "/spec/list/2", "/spec/list/-1", "/spec/map/b~1c", "x/spec/map"]
TOKENS = ["0", "1", "2", "3", "4", "-", "-1", "-3", "-4", "-5", "01", "+1", "-0", "1e0", " 1", "", "a", "n", "z"]
NO_ANSWER = "no answer"  # Kubernetes' library panics on a few patches, and kube-apiserver closes the connection
VALUES = [1, "x", None, [], {"a": 3}]


def operation(r):
    def pointer():
        return r.choice(PATHS) + ("/" + r.choice(TOKENS) if r.random() < 0.8 else "")
    op = {"op": r.choice(["add", "remove", "replace", "move", "copy", "test"]), "path": pointer(), "from": pointer(), "value": r.choice(VALUES)}
    return {key: value for key, value in op.items() if r.random() > (0.25 if key == "value" else 0.02)}


def outcome(server, path, patch):
    try:
        status, body = server.ask("PATCH", path, patch, "application/json-patch+json")
    except OSError:
        server.connect()
        return NO_ANSWER
    return [status, body.get("spec")]


def main():
    if len(sys.argv) < 4:
        print(__doc__)
        return sys.argv[1:] != ["--help"]
    servers = [Server(url, sys.argv[3]) for url in sys.argv[1:3]]
    r = random.Random(int(sys.argv[4]) if sys.argv[4:] else 1)
    crd = definition("patched", {}, {"rule": "true"})
    crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"] = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    path = "/apis/rules.example.com/v1/namespaces/default/patcheds"
    for server in servers:
        server.ask("POST", CRDS, crd)
        deadline = time.monotonic() + 60
        while server.ask("POST", path, {"apiVersion": "rules.example.com/v1", "kind": "Patched", "metadata": {"name": "o"}, "spec": SPEC})[0] != 201:
            assert time.monotonic() < deadline, "the definition is not served"
            time.sleep(0.2)
    patches = [[1], [None], {}, [{"op": "add", "path": "", "value": {}}], [{"op": "copy", "from": "", "path": "/spec/z"}]]
    patches += [[operation(r)] for _ in range(int(sys.argv[5]) if sys.argv[5:] else 1500)]
    failed = 0
    for patch in patches:
        ours, theirs = (outcome(server, path + "/o?dryRun=All", patch) for server in servers)
        if ours == NO_ANSWER or theirs not in (ours, NO_ANSWER):
            failed += 1
            print(f"  FAIL  {json.dumps(patch)}\n        ours:   {json.dumps(ours)}\n        theirs: {json.dumps(theirs)}")
    print(f"{len(patches) - failed} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
