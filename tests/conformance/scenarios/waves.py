"""Runs many scenarios on one side. Those that can share a cluster form a wave, and each wave gets a new cluster."""
import collections
import contextlib
import json
import threading
from concurrent.futures import ThreadPoolExecutor

from session import Session

Job = collections.namedtuple("Job", "scenario expected")


class Meeting:
    """The sessions of a wave restart a component together, when all have come to that step or have ended."""

    def __init__(self, count):
        self.count, self.waiting, self.round, self.action, self.condition = count, 0, 0, None, threading.Condition()

    def release_if_complete(self):
        if self.waiting and self.waiting == self.count:
            self.waiting, self.round = 0, self.round + 1
            self.condition.notify_all()
            self.action()

    def meet(self, action):
        with self.condition:
            self.waiting, self.action, current = self.waiting + 1, action, self.round
            self.release_if_complete()
            self.condition.wait_for(lambda: self.round != current)

    def leave(self):
        with self.condition:
            self.count -= 1
            self.release_if_complete()


class Load:
    """Limits the scenarios that run at once, because an overloaded cluster looks settled before it is."""

    def __init__(self, limit):
        self.free, self.condition = limit, threading.Condition()

    @contextlib.contextmanager
    def of(self, count):
        with self.condition:
            self.condition.wait_for(lambda: self.free >= count)
            self.free -= count
        try:
            yield
        finally:
            with self.condition:
                self.free += count
                self.condition.notify_all()


def wave_key(scenario):
    restarts = [step["restart"] for step in scenario.steps if "restart" in step]
    return json.dumps([scenario.body.get("world"), scenario.body.get("cluster"), restarts, scenario.body.get("alone") and id(scenario)])


def run_wave(side, jobs, hold, patience):
    cluster = jobs[0].scenario.world(side, jobs[0].scenario.body.get("cluster", {}))

    def run(job, session):
        with open(cluster.logs / "scenarios", "a", encoding="utf-8") as log:
            print(session.id, job.scenario.name, file=log)
        try:
            return session.run(job.expected, cluster.quiet if hold is None else hold, cluster.patience * patience)
        except Exception as error:
            error.add_note(f"in scenario {job.scenario.name} on {side}")
            raise

    try:
        cluster.start()
        meeting = Meeting(len(jobs))
        with ThreadPoolExecutor(len(jobs)) as pool:
            results = list(pool.map(run, jobs, [Session(cluster, job.scenario, meeting) for job in jobs]))
        cluster.check_processes()
        return results
    finally:
        cluster.stop()


def run_jobs(side, jobs, hold=None, patience=1):
    """The views of each job. patience: a factor for that of the world."""
    groups, results = collections.defaultdict(list), {}
    for number, job in enumerate(jobs):
        groups[wave_key(job.scenario)].append(number)
    waves = collections.defaultdict(list)
    for numbers in groups.values():
        world = jobs[numbers[0]].scenario.world
        count = -(-len(numbers) // world.capacity)
        waves[world] += [numbers[first::count] for first in range(count)]
    for world, lists in waves.items():
        load = Load(2 * world.capacity)

        def run(numbers):
            with load.of(len(numbers)):
                results.update(zip(numbers, run_wave(side, [jobs[number] for number in numbers], hold, patience)))

        with ThreadPoolExecutor(world.at_once[side]) as pool:
            list(pool.map(run, sorted(lists, key=len)))
    return [results[number] for number in range(len(jobs))]
