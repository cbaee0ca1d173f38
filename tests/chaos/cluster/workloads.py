"""Rollouts and Jobs, and the observers that check them against what really runs on the workers."""
import collections
import random
from pathlib import Path

import checks
import hosts
import report
from api import Client, Object, has_condition, name_of
from ledger import report_all

PODS = "/api/v1/namespaces/default/pods"
JOBS = "/apis/batch/v1/namespaces/default/jobs"
WEB = "/apis/apps/v1/namespaces/default/deployments/web"
MEMBERS = "/apis/apps/v1/namespaces/default/statefulsets/member"
COMPLETIONS = 4


class Rollouts:
    def __init__(self, seed: int) -> None:
        self.client, self.rng = Client(), random.Random(seed)
        self.version = 0

    def step(self) -> None:
        self.rng.choice([self.roll_web, self.roll_web, self.scale_web, self.roll_members, self.delete_member, self.delete_member])()
        report.counts["rollouts and deletions"] += 1

    def roll(self, path: str) -> None:
        self.version += 1
        self.client.call("PATCH", path, {"spec": {"template": {"metadata": {"annotations": {"version": str(self.version)}}}}})

    def roll_web(self) -> None:
        self.roll(WEB)

    def roll_members(self) -> None:
        self.roll(MEMBERS)

    def scale_web(self) -> None:
        self.client.call("PATCH", WEB, {"spec": {"replicas": self.rng.randint(2, 4)}})

    def delete_member(self) -> None:
        self.client.call("DELETE", f"{PODS}/member-{self.rng.randrange(3)}")


class Jobs:
    """Runs one Indexed Job after another. Each pod notes its index in a directory that no fault reaches."""

    def __init__(self, output: Path) -> None:
        self.client = Client(1)
        self.journal = output / "jobs"
        self.journal.mkdir()
        self.serial = 0
        self.statuses: dict[str, Object] = collections.defaultdict(dict)

    def manifest(self) -> Object:
        name = f"batch-{self.serial}"
        # The first attempt at index 1 fails.
        script = f"sleep 1; [ $JOB_COMPLETION_INDEX != 1 ] || ! mkdir /journal/{name}.failed || exit 1; echo $JOB_COMPLETION_INDEX >>/journal/{name}"
        container = {"name": "work", "image": "skiff.local/busybox:1", "command": ["sh", "-c", script],
                     "volumeMounts": [{"name": "journal", "mountPath": "/journal"}]}
        pod = {"restartPolicy": "Never", "terminationGracePeriodSeconds": 1, "containers": [container],
               "volumes": [{"name": "journal", "hostPath": {"path": str(self.journal)}}]}
        # With a backoff limit per index, the delay after failures does not grow with those of other indexes.
        return {"metadata": {"name": name}, "spec": {"completionMode": "Indexed", "completions": COMPLETIONS, "parallelism": 2,
                                                     "backoffLimitPerIndex": 100, "template": {"spec": pod}}}

    def step(self) -> None:
        jobs = self.client.items(JOBS)
        for job in jobs:
            if has_condition(job, "Complete"):
                self.client.call("DELETE", f"{JOBS}/{name_of(job)}?propagationPolicy=Background")
                report.counts["completed Jobs"] += 1
        if sum(not has_condition(job, "Complete") for job in jobs) < 2:
            self.serial += 1
            self.client.call("POST", JOBS, self.manifest())

    def observe(self, job: Object) -> None:
        name, status = name_of(job), job.get("status", {})
        journal = self.journal / name
        ran = set(map(int, journal.read_text().split())) if journal.exists() else set()
        report_all("job-index", checks.job_errors(COMPLETIONS, self.statuses[name], status, ran), name)
        self.statuses[name] = status


class Identities:
    """Finds the containers of the StatefulSet `member` in the process table, whatever the API says about them."""

    def __init__(self) -> None:
        self.members: dict[int, tuple[str, str]] = {}  # by process: the pod's name and UID

    def step(self) -> None:
        pids = hosts.process_ids()
        members = {pid: pod for pid, pod in self.members.items() if pid in pids}
        for pid in pids:
            # On a busy machine, a process can remain the runtime for any time before it executes the container's command.
            if pid not in members and hosts.process_file(pid, "comm") == "sleep\n" and (pod := self.pod_of(pid)):
                members[pid] = pod
                report.counts["StatefulSet containers"] += 1
        self.members = members
        # All of these had started before this second look, so those that pass it were running at one instant.
        running = [(name, f"process {pid} of pod {uid}") for pid, (name, uid) in members.items() if self.pod_of(pid)]
        report_all("identity", checks.shared_identities(running))

    @staticmethod
    def pod_of(pid: int) -> tuple[str, str] | None:
        text = hosts.process_file(pid, "environ")
        if "CHAOS_POD=" not in text:
            return None
        environment = dict(entry.partition("=")[::2] for entry in text.split("\0"))
        return environment["CHAOS_POD"], environment["CHAOS_UID"]
