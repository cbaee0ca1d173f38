"""Makes the Nth call of a workload on member 1's data directory fail, once or from then on.

After the failure has ended, every member must have exactly the history that the client saw: as it
runs, and again after a restart.
"""
import argparse
import concurrent.futures
import contextlib
import os
import queue
import random
import shutil
import signal
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

import waiting
from checked_cluster import CheckedCluster
from store_member import Failure

ERRORS = ["EIO", "ENOSPC", "EROFS", "EMFILE", "SHORT", "TORN"]
PORT = int(os.environ.get("TEST_PORT", 24500))
FOREVER = 10**9


class Run(CheckedCluster):
    """A cluster with one rule for member 1's disk."""

    def __init__(self, injector, host, size, error, first, last):
        self.work = Path(tempfile.mkdtemp(prefix="failing-calls."))
        super().__init__(self.work, (host, PORT), size)
        self.victim = self.members[0]
        self.injector, self.rule, self.is_lasting = injector, self.work / "rule", last > first and error != "SHORT"
        self.rule.write_text(f"{error} {first} {last}\n")

    def wrapper(self, member):
        return [self.injector, self.rule, member.directory] if member is self.victim and self.rule.exists() else []

    def may_exit(self, member):
        return member is self.victim and bool(self.failed_calls())

    def failed_calls(self):
        with contextlib.suppress(FileNotFoundError):
            return Path(f"{self.rule}.failed").read_text().splitlines()
        return []

    def is_broken(self, member):
        return member is self.victim and self.is_lasting and self.rule.exists() and bool(self.failed_calls())

    def compact(self, member):
        revision = self.compacted = min(self.acknowledged, default=0)
        if revision and not self.is_broken(member):
            self.post(member, "kv/compaction", revision=revision)

    def defragment(self):
        if not self.is_broken(self.victim) and self.post(self.victim, "maintenance/defragment", 5):
            if not list(self.victim.directory.glob("member/snap/*.base")):
                raise Failure("a defragmentation that has failed is reported as done")

    def change_members(self, member):
        def learner():
            self.post(member, "cluster/member/add", 0.5, peerURLs=["http://127.0.0.1:1"], isLearner=True)
            return next((m["ID"] for m in (self.post(member, "cluster/member/list") or {}).get("members", []) if m.get("isLearner")), None)

        def remove(added):
            self.post(member, "cluster/member/remove", 0.5, ID=added)
            listed = self.post(member, "cluster/member/list", 0.5, linearizable=True)
            return listed and added not in [m["ID"] for m in listed["members"]]

        if added := self.until("a new member", self.victim, learner):  # all members must be up for it
            self.until("its removal", member, lambda: remove(added))

    def lead(self, member):
        def leads():
            status = self.post(member, "maintenance/status")
            if not status or status.get("leader") == status["header"]["member_id"]:
                return bool(status)
            for other in self.members[1:]:
                self.post(other, "maintenance/transfer-leadership", targetID=status["header"]["member_id"])
            return False

        self.until("leadership", member, leads)

    def check_health_is_true(self):
        """A member that is called healthy can write."""
        def is_true():
            return not self.is_healthy(self.victim) or self.try_write(self.victim, 0.2)

        if self.is_broken(self.victim) and not waiting.eventually(is_true, 2):
            raise Failure("member 1 cannot write, but reports that it is healthy")


def one_member(run):
    member = run.victim
    run.start(member)
    run.write(member, 10)
    run.compact(member)
    run.change_members(member)
    run.stop(signal.SIGKILL, member)
    run.start(member)
    run.write(member, 9)
    run.defragment()
    run.stop(signal.SIGTERM, member)
    run.start(member)
    run.write(member, 2)


def three_members(run):
    victim, other, third = run.members
    run.start(*run.members)
    run.write(other, 3)
    run.lead(victim)
    run.write(victim, 7)
    run.write(other, 1)  # a leader whose disk has failed must hand over
    run.compact(other)
    run.stop(signal.SIGKILL, other, third)
    run.try_write(victim, 0.03)  # the next leader makes it truncate this
    run.stop(signal.SIGKILL, victim)
    run.start(other, third)
    run.write(other, 2)
    run.start(victim)
    run.catch_up(victim)
    run.change_members(other)
    run.stop(signal.SIGTERM, victim)
    run.write(other, 30)  # more than the leader's log keeps
    run.start(victim)
    run.catch_up(victim)
    run.write(other, 2)


def run_point(injector, hosts, size, error, first, last):
    """Returns the number of calls, and what went wrong if anything did."""
    host = hosts.get()
    run = Run(injector, host, size, error, first, last)
    try:
        (one_member if size == 1 else three_members)(run)
        run.check_health_is_true()
        if run.is_lasting and first % 2:  # else it has to recover as it runs
            run.stop(signal.SIGKILL if first % 4 == 1 else signal.SIGTERM, run.victim)
        run.rule.unlink()
        run.check_across_restart()
        problem = None
    except Exception as failure:
        problem = f"{failure!r}, after {run.failed_calls()[:1]}; the files are in {run.work}"
    for member in run.members:
        member.stop()
    hosts.put(host)
    count = Path(f"{run.rule}.count").stat().st_size
    if not problem:
        shutil.rmtree(run.work)
    return count, problem


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("injector", help="tests/tools/fail-calls.c, compiled")
    parser.add_argument("--sample", type=int, default=0, help="points for each size of cluster; 0 is all")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--members", type=int, nargs="+", default=[1, 3])
    parser.add_argument("--errors", nargs="+", default=ERRORS, choices=ERRORS)
    parser.add_argument("--calls", type=int, nargs="+", help="only these values of N")
    parser.add_argument("--jobs", type=int, default=4)
    o = parser.parse_args()
    hosts, results = queue.Queue(), Counter()
    for job in range(o.jobs):
        hosts.put(f"127.97.0.{job + 1}")
    with concurrent.futures.ThreadPoolExecutor(o.jobs) as pool:
        def run_all(size, points):
            began, failed_before = time.monotonic(), results["failed"]
            for point, (count, problem) in zip(points, pool.map(lambda point: run_point(o.injector, hosts, size, *point), points)):
                if problem:
                    results["failed"] += 1
                    print(f"  FAIL  {size} members, {point[0]} from call {point[1]} to {point[2]}: {problem}", flush=True)
                yield count
            if results["failed"] == failed_before:
                results["passed"] += 1
                print(f"  ok    {len(points)} runs with {size} members ({time.monotonic() - began:.0f} s)", flush=True)

        for size in o.members:
            counts = list(run_all(size, [(error, 0, 0) for error in o.errors]))
            points = [(error, n, last) for error, count in zip(o.errors, counts) for n in o.calls or range(1, count + 1)
                      for last in (n, FOREVER)]
            print(f"        {len(points)} points of failure; calls: {dict(zip(o.errors, counts))}", flush=True)
            list(run_all(size, random.Random(o.seed).sample(points, o.sample or len(points))))
    print(f"{results['passed']} passed, {results['failed']} failed")
    sys.exit(results["failed"] > 0)


main()
