"""Runs all clients, each in a thread, and checks what they have recorded."""
import contextlib
import threading
import time
import traceback
from pathlib import Path
from typing import Callable, Iterator

import api
import checks
import convergence
import report
from api import Client, Unavailable, name_of
from ledger import LEDGER, Database, Watcher, Writer, report_all
from workloads import JOBS, Identities, Jobs, Rollouts


class Loop:
    """Calls a step again and again, with a pause in between, except while `lock` is held."""

    def __init__(self, step: Callable[[], None], pause_seconds: float) -> None:
        self.lock = threading.Lock()
        threading.Thread(target=self.run, args=(step, pause_seconds), daemon=True).start()

    def run(self, step: Callable[[], None], pause_seconds: float) -> None:
        while True:
            try:
                with self.lock:
                    step()
            except Unavailable:
                time.sleep(0.3)
            except Exception:
                report.violation("test", traceback.format_exc())
            time.sleep(pause_seconds)


class Load:
    def __init__(self, seed: int, output: Path) -> None:
        self.writers = [Writer(number, seed) for number in range(len(api.SERVERS))]
        self.watchers = [Watcher(LEDGER, number) for number in range(len(api.SERVERS))]
        self.database, self.identities, self.rollouts, self.jobs = Database(), Identities(), Rollouts(seed), Jobs(output)
        self.job_watchers = [Watcher(JOBS, 0, self.jobs.observe), Watcher(JOBS, 1)]
        self.writing = [Loop(writer.step, 0.15) for writer in self.writers] + [Loop(self.database.step, 0.1)]
        self.changing: list[Loop] = []
        for watcher in self.watchers + self.job_watchers:
            Loop(watcher.step, 0.2)
        Loop(self.identities.step, 0.3)

    def start_changes(self) -> None:
        self.changing = [Loop(self.rollouts.step, 5), Loop(self.jobs.step, 3)]

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        with contextlib.ExitStack() as locks:
            for loop in self.writing + self.changing:
                locks.enter_context(loop.lock)
            yield

    def differences(self, client: Client) -> list[str]:
        found = convergence.differences(client, self.database, self.identities)
        newest = max((revision for writer in self.writers for revision in writer.changes), default=0)
        return found + [f"watcher {n} has not reached revision {newest}" for n, w in enumerate(self.watchers) if not w.streams or w.streams[-1].end < newest]

    def verify_watches(self) -> None:
        changes = {revision: change for writer in self.writers for revision, change in writer.changes.copy().items()}
        for acknowledged, watchers in ((changes, self.watchers), ({}, self.job_watchers)):
            report_all("watch", checks.watch_errors(acknowledged, [stream for watcher in watchers for stream in watcher.snapshot()]))

    def verify_writes(self) -> None:
        """Asks every apiserver. The load must be paused."""
        for server in range(len(api.SERVERS)):
            stored = [name_of(item) for item in Client(server, timeout=10).items(LEDGER)]
            for writer in self.writers:
                writer.verify(stored)
        self.database.verify()

    def converge(self, seconds: float) -> bool:
        """Waits until the cluster has recovered, and then checks the histories."""
        client, began = Client(timeout=10), time.monotonic()
        next_report = 60
        with self.paused():
            while True:
                if not (found := self.differences(client)):
                    try:
                        self.verify_writes()
                        break
                    except Unavailable as error:
                        found = [str(error)]
                waited = time.monotonic() - began
                if waited > seconds:
                    report_all("convergence", found, f"after {seconds} s")
                    break
                if waited > next_report:
                    report.say(f"still waiting: {'; '.join(found)[:600]}")
                    next_report += 60
                time.sleep(1)
            self.verify_watches()
        if not found:
            report.say(f"converged in {time.monotonic() - began:.0f} s")
        return not found
