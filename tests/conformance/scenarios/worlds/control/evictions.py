"""Evictions with options, whose whole answer is compared."""
from api import at
from session import Player


class Evictions(Player):
    def step_eviction(self, step):
        """{eviction: TARGET, with: MEMBERS OF THE EVICTION, query: "dryRun=All"}"""
        answers = []
        for pod in self.session.find(step["eviction"]):
            eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod["metadata"]["name"]},
                        **step.get("with", {})}
            code, body = self.api.call("POST", f"{self.api.path_of(pod)}/eviction?{step.get('query', '')}", eviction)
            answers.append({"code": code, **{path: at(body, path) for path in ("status", "reason", "message", "details")}})
        return answers


PLAYER = Evictions
