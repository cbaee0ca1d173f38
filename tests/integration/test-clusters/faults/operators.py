"""operators.py NAME faulty|correct: runs a small operator and its test, under `skiff test`. Exits with 3 if the test finds the bug.

Each operator gives every ConfigMap one Secret, and has one classic bug unless it is the correct twin."""
import os
import sys
import threading

from api import CONFIG_MAPS, SECRETS, Client, named, version_of
from waiting import PATIENCE, eventually

BUG_FOUND = 3
MOMENT = 0.3  # seconds
api = Client()
test_api = Client("spared")


class Informer(threading.Thread):
    """A cache that is kept by list and watch. `deletions` has the names of the DELETED events."""

    def __init__(self, path):
        super().__init__(daemon=True)
        self.path, self.objects, self.deletions, self.client = path, {}, [], Client()
        self.synced = threading.Event()
        self.start()
        self.synced.wait()

    def run(self):
        while True:
            status, found = self.client.ask("GET", self.path)
            if status == 200:
                self.objects = {item["metadata"]["name"]: item for item in found["items"]}
                self.synced.set()
                self.follow(version_of(found))

    def follow(self, version):
        while True:
            for event in self.client.watch(self.path, version):
                if event["type"] == "ERROR":
                    return
                version, name = version_of(event["object"]), event["object"]["metadata"]["name"]
                if event["type"] == "DELETED":
                    self.deletions.append(name)
                    del self.objects[name]
                else:
                    self.objects[name] = event["object"]


# Each function reconciles the ConfigMap "app", and returns whether it has nothing left to do.

def created_twice(correct, parents, children, memory):
    """Takes a failed request for one without effect, and lets the server choose the name."""
    if "app" in parents.objects and "created" not in memory:
        child = named("app") if correct else {"metadata": {"generateName": "app-"}}
        if api.ask("POST", SECRETS, child)[0] not in (201, 409):
            return False
        memory.add("created")
    return True


def early_finalizer(correct, parents, children, memory):
    """Removes its finalizer before the child is known to be gone."""
    parent = parents.objects.get("app")
    if not parent:
        return True
    if "deletionTimestamp" not in parent["metadata"]:
        return api.ask("POST", SECRETS, named("app"))[0] in (201, 409)
    if api.ask("DELETE", f"{SECRETS}/app")[0] not in (200, 404) and correct:
        return False
    return api.ask("PUT", f"{CONFIG_MAPS}/app", named("app", resourceVersion=version_of(parent)))[0] in (200, 404)


def stale_cache(correct, parents, children, memory):
    """Expects its cache to show its own write a moment later, and otherwise makes a replacement."""
    if "app" not in parents.objects or children.objects:
        return True
    if correct:
        status, live = api.ask("GET", SECRETS)
        if status != 200 or live["items"]:
            return False
    name = f"app-{len(memory)}"
    if api.ask("POST", SECRETS, named(name))[0] in (201, 409):
        memory.add(name)
        wait_until(lambda: children.objects, seconds=MOMENT)
    return False


def missed_deletion(correct, parents, children, memory):
    """Cleans up when it gets a DELETED event, not when the parent is gone."""
    if "app" in parents.objects:
        return api.ask("POST", SECRETS, named("app"))[0] in (201, 409)
    if correct or "app" in parents.deletions:
        return api.ask("DELETE", f"{SECRETS}/app")[0] in (200, 404)
    return True


def wait_until(condition, seconds=120):
    return eventually(condition, seconds / PATIENCE, pause=0.005)


def test(reconcile, correct):
    """The test runs the operator's loop itself, so it knows when the operator has come to rest."""
    parents, children, memory = Informer(CONFIG_MAPS), Informer(SECRETS), set()

    def settle(has_seen_change, expected):
        if not wait_until(has_seen_change) or not wait_until(lambda: reconcile(correct, parents, children, memory)):
            sys.exit("the operator does not come to rest")
        count = len(test_api.ask("GET", SECRETS)[1]["items"])
        if count != expected:
            print(f"expected {expected} Secret, found {count}", flush=True)
            os._exit(BUG_FOUND)

    finalizers = ["example.com/child"] if reconcile is early_finalizer else []
    test_api.ask("POST", CONFIG_MAPS, named("app", finalizers=finalizers))
    settle(lambda: "app" in parents.objects, 1)
    if reconcile in (early_finalizer, missed_deletion):
        test_api.ask("DELETE", f"{CONFIG_MAPS}/app")
        settle(lambda: "app" not in parents.objects or "deletionTimestamp" in parents.objects["app"]["metadata"], 0)


OPERATORS = {f.__name__.replace("_", "-"): f for f in (created_twice, early_finalizer, stale_cache, missed_deletion)}
test(OPERATORS[sys.argv[1]], sys.argv[2] == "correct")
os._exit(0)  # a normal exit would free OpenSSL under the informers
