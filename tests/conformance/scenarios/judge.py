"""Decides whether two sides behave alike in a scenario.

Kubernetes runs first. The other side then waits at each step for the same view, and stops where that does not come. In the next round
Kubernetes waits for the other side's views. A difference is a value that each side repeats and the other never shows.
"""
import hashlib
import json
import os
import re
from pathlib import Path

from cluster import OUTPUT
from ignored import without_ignored
from view import differences, has_improvement
from waves import Job, run_jobs

CACHE = Path(os.environ.get("SCENARIO_CACHE", OUTPUT / "cache"))


class Trial:
    def __init__(self, scenario):
        self.scenario, self.theirs, self.ours, self.reference = scenario, [], [], None
        self.verdict, self.step, self.differences = "undecided", None, {}

    def cache_file(self):
        return CACHE / hashlib.sha256(json.dumps(self.scenario.body).encode()).hexdigest()

    def add_theirs(self, views):
        self.theirs.append(views)
        if self.reference is None or views[:len(self.ours[-1])] == self.ours[-1]:
            self.reference = views

    def add_ours(self, views):
        self.ours.append(views)
        self.step, last = len(views) - 1, views[-1]
        self.differences = differences(self.reference[self.step], last)
        if not self.differences and len(views) <= len(self.scenario.steps):
            self.verdict, self.differences = "noise", {("Step", "settled"): (False, False)}
            return
        if not self.differences or has_improvement(last):
            self.verdict = "documented" if self.differences else "same"
            return
        theirs, ours = ([run[self.step] for run in runs if len(run) > self.step and run[:self.step] == views[:-1]]
                        for runs in (self.theirs, self.ours))
        always = set.intersection(*(set(differences(one, other)) for one in theirs for other in ours))
        self.verdict = "different" if always and min(len(theirs), len(ours)) >= min(2, len(self.ours)) else "noise"
        self.differences = {place: values for place, values in self.differences.items() if place in always} or self.differences

    def signature(self):
        """Equal for differences that probably have one cause."""
        return frozenset((key.partition("/")[0], re.sub(r"\d+", "N", path)) for key, path in self.differences)

    def describe(self, most=8):
        step = json.dumps(self.scenario.steps[self.step - 1])[:200] if self.step else "the set-up"
        lines = [f"{key} {path}\n      Kubernetes: {str(theirs)[:400]}\n      other side: {str(ours)[:400]}"
                 for (key, path), (theirs, ours) in sorted(self.differences.items(), key=lambda item: (bool(item[0][1]), item[0]))]
        more = [f"and {len(lines) - most} more"] if len(lines) > most else []
        return "\n    ".join([f"after step {self.step}, {step}", *lines[:most], *more])


def judge(scenarios, side="skiff", rounds=2, use_cache=True):
    trials = [Trial(scenario) for scenario in scenarios]
    for trial in trials:
        if use_cache and trial.cache_file().exists():
            trial.add_theirs([without_ignored(view) for view in json.loads(trial.cache_file().read_text())])
    CACHE.mkdir(parents=True, exist_ok=True)
    for number in range(rounds):
        undecided = [trial for trial in trials if trial.verdict not in ("same", "documented")]
        asked = [trial for trial in undecided if number or not trial.theirs]
        for trial, views in zip(asked, run_jobs("kubernetes", [Job(t.scenario, t.ours[-1] if t.ours else []) for t in asked])):
            trial.add_theirs(views)
            trial.cache_file().write_text(json.dumps(trial.reference))
        for trial, views in zip(undecided, run_jobs(side, [Job(t.scenario, t.reference) for t in undecided])):
            trial.add_ours(views)
    return trials
