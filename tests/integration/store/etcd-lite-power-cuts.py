#!/usr/bin/env python3
"""etcd-lite-power-cuts.py [STATES [SEED]]: starts the store from STATES power cuts in each scenario.

A scenario records one member with tests/tools/power_cut.py. From each state the member must start
by itself, without being repaired by others, and have every write that was acknowledged.
"""
import base64
import http.client
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
import power_cut
import waiting
from store_member import PROGRAM, Failure, StoreMember, b64
from waiting import PATIENCE

PORT = int(os.environ.get("TEST_PORT", 24400))
WORK = Path(tempfile.mkdtemp(prefix="power-cuts."))
running = []


def value_of(key, size):
    return random.Random(key).randbytes(size)


def wait_for(what, condition):
    try:
        return waiting.wait_for(what, condition, 15, pause=0.01, retry_on=(OSError, http.client.HTTPException))
    except TimeoutError as error:
        raise Failure(str(error)) from error


class Member(StoreMember):
    def __init__(self, number, cluster=(1,), flags=()):
        super().__init__(WORK, ("127.0.0.1", PORT), number, cluster, flags)
        self.recording = None

    def recorder(self, name):
        self.recording = WORK / name
        return [power_cut.__file__, "record", self.recording, self.directory]

    def start(self, *flags, record=None):
        self.log_file.unlink(missing_ok=True)
        self.launch(self.recorder(record) if record else [], flags)
        running.append(self.process)
        return self

    def post(self, path, timeout=10 * PATIENCE, **body):
        if not self.is_running():
            raise Failure(f"member {self.number} has exited:\n{self.log()}")
        status, answer = self.request("/v3/" + path, body, timeout)
        return answer if status == 200 else None

    def await_leader(self):
        wait_for("a leader", lambda: self.post("kv/range", key=b64(b"x")))
        return self

    def put(self, key, size, recorded=None):
        answer = wait_for("a write", lambda: self.post("kv/put", key=b64(key.encode()), value=b64(value_of(key, size))))
        if recording := (recorded or self).recording:
            power_cut.mark(recording, f"{key} {size} {answer['header']['revision']}")
        return int(answer["header"]["revision"])

    def check_has(self, marks):
        answer = wait_for("a read", lambda: self.post("kv/range", key=b64(b"k"), range_end=b64(b"l")))
        stored = {base64.b64decode(kv["key"]).decode(): kv for kv in answer.get("kvs", [])}
        for key, size, revision in map(str.split, marks):
            if key not in stored or stored[key]["value"] != b64(value_of(key, int(size))) or stored[key]["mod_revision"] != revision:
                raise Failure(f"the acknowledged write of {key} at revision {revision} is lost:\n{self.log()}")
        if "writes are lost" in self.log():
            raise Failure(f"a loss is reported:\n{self.log()}")


def workload(member, rng, prefix, count, recorded=None):
    for i in range(count):
        revision = member.put(f"k{prefix}{i}", rng.choice([10, 300, 700, 5000, 20000]), recorded)
        if i % 17 == 16:
            member.post("kv/compaction", revision=revision)


def finish_recording(member):
    member.stop(signal.SIGTERM)
    member.recording, recording = None, member.recording
    wait_for("strace to finish", lambda: subprocess.run(["pgrep", "-f", f"^strace.*{recording}/trace"], stdout=subprocess.DEVNULL).returncode)
    if not power_cut.verify(recording):
        raise Failure("the recording does not explain the data directory")
    return recording


def restarts_alone(member, earlier=()):
    def check(marks):
        member.start().check_has([*earlier, *marks])
        member.put("new", 10)
        member.stop()
        member.start().check_has([*earlier, *marks])
        member.stop()
    return check


def marks_of(recording):
    return [line.split(" ", 1)[1] for line in (recording / "marks").read_text().splitlines()]


def first_start(rng):
    """a first start, writes, snapshots, compactions and a defragmentation"""
    member = Member(1, flags=["--snapshot-count", "12"]).start(record="first")
    workload(member, rng, "a", 30)
    member.post("maintenance/defragment")
    wait_for("a base", lambda: list(member.directory.glob("member/snap/*.base")))
    workload(member, rng, "b", 40)
    return member, finish_recording(member), restarts_alone(member)


def restart(rng):
    """a start after a crash, and large writes"""
    member = Member(1).start(record="before")
    workload(member, rng, "a", 10)
    member.stop()
    earlier = marks_of(member.recording)
    member.start(record="restart").await_leader()
    for i in range(3):
        member.put(f"kbig{i}", 400000)
    workload(member, rng, "b", 10)
    return member, finish_recording(member), restarts_alone(member, earlier)


def restore(rng):
    """a restore"""
    source = Member(2, cluster=(2,)).start(record="source")
    workload(source, rng, "a", 20)
    source.stop(signal.SIGTERM)
    member = Member(1)
    subprocess.run([*member.recorder("restore"), PROGRAM, "restore", source.directory, *member.identity], check=True, stderr=subprocess.DEVNULL)
    member.recording, recording = None, member.recording
    power_cut.mark(recording, "restored")
    whole = restarts_alone(member, marks_of(source.recording))

    def check(marks):
        files = {path.name for path in member.directory.rglob("*") if path.is_file()}
        if "restoring" in files and not marks:
            if member.start().process.wait() != 1 or "restore again" not in member.log():
                raise Failure(f"an unfinished restore is not refused:\n{member.log()}")
        elif marks or any(not name.startswith(("lock", "restoring.")) for name in files):
            whole([])
    return member, recording, check


def three_members():
    members = [Member(n, (1, 2, 3), ["--snapshot-count", "20"]).start() for n in (1, 2, 3)]
    for member in members:
        wait_for("all members to start", lambda: sum("clientURLs" in m for m in member.post("cluster/member/list").get("members", [])) == 3)
    return members


def with_others(member, others, marks_before, *flags):
    """The other members are stopped, and start from copies of their directories in each check."""
    for other in others:
        other.stop(signal.SIGTERM)
        shutil.copytree(other.directory, f"{other.directory}.saved", ignore=shutil.ignore_patterns("reserve"))

    def check(marks):
        for other in others:
            shutil.rmtree(other.directory)
            shutil.copytree(f"{other.directory}.saved", other.directory)
            other.start()
        member.start(*flags).check_has([*marks_before, *marks])
        member.put("new", 10)
        for each in [member, *others]:
            each.stop()
    return check


def follower(rng):
    """a leader that loses its uncommitted entries, follows, and is sent a snapshot"""
    members = three_members()
    leader = wait_for("a leader", lambda: next((m for m in members if (s := m.post("maintenance/status")).get("leader") == s["header"]["member_id"]), None))
    others = [m for m in members if m is not leader]
    for other in others:
        other.stop()
    for _ in range(3):
        try:
            leader.post("kv/put", timeout=0.02, key=b64(b"uncommitted"))
        except TimeoutError:
            pass
    leader.stop()
    for other in others:
        other.start()
    others[0].put("kfirst", 10)
    leader.start(record="follower").await_leader()
    workload(others[0], rng, "a", 25, leader)
    leader.process.send_signal(signal.SIGSTOP)
    others[0].stop()
    others[0].start()
    others[1].stop()
    others[1].start()
    workload(others[0], rng, "b", 70, leader)
    leader.process.send_signal(signal.SIGCONT)
    workload(leader, rng, "c", 5)
    return leader, finish_recording(leader), with_others(leader, others, [], "--auto-repair=false")


def segments_in(directory):
    return {path.name: path.read_bytes() for path in directory.glob("member/raft/*-[0-9]*")}


def repair(rng):
    """a repair from the other members"""
    member, *others = three_members()
    workload(member, rng, "a", 30)
    member.stop()
    for path in member.directory.glob("member/snap/*"):
        path.write_bytes(b"damaged")
    log = segments_in(member.directory)
    member.start(record="repair").await_leader()
    if segments_in(member.directory / "damaged") != log:
        raise Failure("the start has changed the log of the damaged data")
    workload(member, rng, "b", 5)
    return member, finish_recording(member), with_others(member, others, [])


def run(scenario, states, seed):
    for path in WORK.iterdir():
        shutil.rmtree(path) if path.is_dir() else path.unlink()
    where = "while recording"
    try:
        member, recording, check = scenario(random.Random(seed))
        for where, marks in power_cut.states(recording, member.directory, seed, states):
            shutil.rmtree(WORK / "state", ignore_errors=True)
            subprocess.run(["cp", "-a", member.directory, WORK / "state"], check=True)
            check(marks)
    except Failure as failure:
        kept = tempfile.mkdtemp(prefix="power-cuts-failed.")
        subprocess.run(["cp", "-a", f"{WORK}/.", kept], check=True)
        print(f"  FAIL  {scenario.__doc__}: {where}; the files are in {kept}\n{failure}", flush=True)
        return False
    finally:
        while running:
            running[-1].kill()
            running.pop().wait()
    print(f"  ok    {states} power cuts during {scenario.__doc__}", flush=True)
    return True


def main():
    if "--help" in sys.argv:
        print(__doc__, end="")
        return
    states, seed = map(int, [*sys.argv[1:], *["10", "1"][len(sys.argv) - 1:]])
    only = os.environ.get("SCENARIOS", "").split()
    scenarios = [s for s in (first_start, restart, restore, follower, repair) if not only or s.__name__ in only]
    passed = sum(run(scenario, states, seed) for scenario in scenarios)
    shutil.rmtree(WORK)
    print(f"{passed} passed, {len(scenarios) - passed} failed")
    sys.exit(passed != len(scenarios))


main()
