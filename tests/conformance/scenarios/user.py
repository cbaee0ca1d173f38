"""The steps that every world has: what a user does through the API, and restarts of components."""
import time

from api import at
from session import Player


class User(Player):
    def set_up(self):
        self.api.must("POST", "/api/v1/namespaces", {"metadata": {"name": self.session.id}})

    def request(self, *request, **options):
        status, body = self.api.call(*request, **options)
        if status < 300:
            return "ok"
        with open(self.cluster.logs / "refused.log", "a", encoding="utf-8") as log:
            print(self.session.id, request[0], request[1], at(body, "message", body), file=log)
        return status

    def for_each(self, target, method, suffix, body, **options):
        return [self.request(method, self.api.path_of(thing) + suffix, body, **options) for thing in self.session.find(target)]

    def create(self, thing):
        metadata = {key: thing.pop(key) for key in ("name", "labels", "annotations", "finalizers") if key in thing}
        metadata.update(thing.get("metadata", {}))
        thing = {"apiVersion": self.api.resources[thing["kind"]].version, **thing, "metadata": metadata}
        for player in self.session.players:
            player.prepare(thing)
        return self.request("POST", self.api.path(thing["kind"], metadata.get("namespace", self.session.id)), thing)

    def step_create(self, step):
        """{create: OBJECT or [OBJECT...]}. apiVersion may be left out, and name, labels, annotations and finalizers may be at the top.
        With `or: OBJECT`, that one is created if the first is refused."""
        results = [self.create(thing) for thing in (step["create"] if isinstance(step["create"], list) else [step["create"]])]
        return results + ([self.create(step["or"])] if "or" in step and results != ["ok"] else [])

    def step_patch(self, step):
        """{patch: TARGET, with: PATCH, type: merge|strategic|json, subresource: NAME}"""
        suffix = "/" + step["subresource"] if "subresource" in step else ""
        return self.for_each(step["patch"], "PATCH", suffix, step["with"], patch=step.get("type", "merge"))

    def step_delete(self, step):
        """{delete: TARGET, policy: Background|Foreground|Orphan, grace: SECONDS}"""
        options = {"propagationPolicy": step.get("policy", "Background"), "gracePeriodSeconds": step.get("grace")}
        return self.for_each(step["delete"], "DELETE", "", options)

    def step_evict(self, step):
        """{evict: TARGET}"""
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction"}
        return [self.request("POST", self.api.path_of(pod) + "/eviction", {**eviction, "metadata": {"name": pod["metadata"]["name"]}})
                for pod in self.session.find(step["evict"])]

    def step_wait(self, step):
        """{wait: SECONDS}"""
        end = time.monotonic() + step["wait"]
        while time.monotonic() < end:
            self.session.receive()
            for player in self.session.players:
                player.act()
            time.sleep(self.cluster.poll)

    def step_together(self, step):
        """{together: [STEP...]}: the cluster gets no time to settle between them."""
        return [self.session.perform(each) for each in step["together"]]

    def step_restart(self, step):
        """{restart: COMPONENT, meanwhile: [STEP...]}: kills it, performs the steps and starts it again."""
        component, cluster = step["restart"], self.cluster
        self.session.restarts.meet(lambda: cluster.kill(component))
        results = [self.session.perform(each) for each in step.get("meanwhile", [])]
        self.session.restarts.meet(lambda: (cluster.launch(component), cluster.wait_until_working(component)))
        return results
