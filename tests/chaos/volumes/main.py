"""Runs one seed on a cluster of its own, and prints the verdict. See README.md."""
import argparse
import json
import os
import sys
import time
import traceback
from pathlib import Path
from random import Random
from typing import Callable, Iterator

import aggregated
import api
import checks
import history
import model
import programs
import sidecars
import user
from faults import Faults

Step = Callable[[Random], str | None]
LEFT_OUT = set(os.environ.get("WITHOUT", "").split())
CONVERGE_SECONDS = int(os.environ.get("CONVERGE_SECONDS", 70 * api.PATIENCE))  # Back-offs have grown during the faults.


class Run:
    def __init__(self, seed: int, logs: Path) -> None:
        self.seed, self.draws = seed, 0
        model.chance.seed(seed)
        self.cluster = programs.Cluster(logs)
        self.faults = Faults(self.cluster)
        if unknown := LEFT_OUT - {step.__name__ for step in user.OTHER_STEPS | self.faults.steps}:
            raise ValueError(f"WITHOUT names no fault or optional step: {' '.join(sorted(unknown))}")

    def start(self) -> None:
        self.cluster.store.start()
        self.cluster.start_apiserver()
        aggregated.start()
        user.install()
        self.cluster.manager.start()
        for node in self.cluster.nodes:
            node.start()
        for name in model.NODES:
            api.wait_for(f"the drivers of {name}", lambda: len(api.at(api.get("CSINode", name), "spec.drivers", [])) == len(model.CSI_DRIVERS))
        for task in (sidecars.run, checks.watch_claims, checks.watch_volumes):
            history.in_background(task)

    def pause(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while True:
            self.faults.restart_what_is_due()
            self.cluster.supervise()
            checks.check_data(self.cluster)
            if time.monotonic() >= end:
                return
            time.sleep(min(0.05, seconds))

    def take_step(self, steps: dict[Step, float]) -> None:
        """Each draw has a generator of its own, so a step that timing has changed does not shift the later ones."""
        self.draws += 1
        random = Random(f"{self.seed}/{self.draws}")
        step, seconds = random.choices(list(steps), list(steps.values()))[0], random.choice([0, 0, 0.02, 0.1, 0.3, 0.6])
        if step.__name__ not in LEFT_OUT and (text := step(random)):
            history.step(text)
            self.pause(seconds)

    def converge(self, rule: str, problems: Callable[[programs.Cluster], Iterator[str]]) -> None:
        self.faults.end_all()
        deadline = time.monotonic() + CONVERGE_SECONDS
        while (found := list(problems(self.cluster))) and time.monotonic() < deadline:
            self.pause(0.2)
        for text in found:
            history.violation(rule, text)
        self.pause(0)

    def play(self, count: int) -> None:
        # Each seed favours some steps and perhaps a driver, so that sequences which need one step often and another rarely do occur.
        random = Random(self.seed)
        steps = {step: weight * random.choice([0.2, 1, 1, 3]) for step, weight in (user.OTHER_STEPS | self.faults.steps).items()} | user.BASIC_STEPS
        user.drivers += [random.choice(user.drivers)] * random.choice([0, 20])
        self.take_step({self.faults.change_weather: 1})
        while len(history.steps) < count:
            self.take_step(steps)
        while any(claim.is_volume_missing for claim in model.claims.values()):
            self.take_step({user.restore_volume_object: 1})
        self.converge("progress", checks.missing_progress)
        self.take_step({self.faults.change_weather: 1})
        rarer_faults = {step: weight / 10 for step, weight in self.faults.steps.items()}
        while user.wanted_claims() or any(not pod.is_deleted or pod.has_finalizer for pod in model.pods.values()) or any(
                not owner.is_deleted for owner in model.owners):
            self.take_step(user.DELETIONS | rarer_faults)
        self.converge("cleanup", checks.leftovers)
        if not history.counts["started containers"]:
            history.violation("test", "no container has started")


def print_verdict(seed: int, logs: Path) -> bool:
    print(f"seed {seed}: {len(history.steps)} steps, " + ", ".join(f"{count} {name}" for name, count in sorted(history.counts.items())))
    failed = {rule: found for rule, found in history.violations.items() if found}
    if failed:
        print("".join(f"{number:6}. {text}\n" for number, text in enumerate(history.steps, 1)), end="")
    for rule, promise in history.RULES.items():
        print(f"  {'FAIL' if rule in failed else 'ok  '}  seed {seed}: {promise}")
        for text, step in list(history.violations[rule].items())[:10]:
            print(f"        | after step {step}: {text}")
    if failed:
        print(f"Every call and write is in {logs}/history.log, beside the programs' logs.")
    print(f"{len(history.RULES) - len(failed)} passed, {len(failed)} failed")
    return not failed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", type=int)
    parser.add_argument("steps", type=int)
    parser.add_argument("logs", type=Path)
    options = parser.parse_args()
    if os.getppid() != 1:
        parser.error("run tests/chaos/volumes.sh, which isolates the cluster from this machine")
    if programs.USES_PEER:
        user.drivers = [driver for driver in user.drivers if driver != model.LOCAL]
    options.logs.mkdir(parents=True, exist_ok=True)
    history.log = open(options.logs / "history.log", "w")
    try:
        run = Run(options.seed, options.logs)
        run.start()
        run.play(options.steps)
        (options.logs / "objects.json").write_text(json.dumps({kind: api.items(kind) for kind in ("Node", "Pod", api.CLAIM, api.VOLUME, api.ATTACHMENT, "Event")}))
    except Exception:
        history.violation("test", traceback.format_exc())
    return 0 if print_verdict(options.seed, options.logs) else 1


if __name__ == "__main__":
    status = main()
    sys.stdout.flush()
    os._exit(status)  # A normal exit would wait for the servers' threads.
