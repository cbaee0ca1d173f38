"""etcd-lite-full-disks.py [ROUNDS [SEED]]: three members on small file systems, which fill up while leaders are killed."""
import contextlib
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from checked_cluster import CheckedCluster
from store_member import Failure


class SmallDisks(CheckedCluster):
    def fill(self, member):
        with open(member.directory / "filler", "ab", buffering=0) as filler, contextlib.suppress(OSError):
            while True:
                filler.write(bytes(1 << 20))

    def make_room(self):
        for member in self.members:
            (member.directory / "filler").unlink(missing_ok=True)

    def leader(self):
        statuses = {member: self.post(member, "maintenance/status") for member in self.wanted}
        return next((m for m, s in statuses.items() if s and s.get("leader") == s["header"]["member_id"]), None)


def play_round(cluster, rng):
    """The leader is left with an entry that the others may lack, and everybody restarts as the disks fill."""
    leader = cluster.until("a leader", None, cluster.leader)
    others = [m for m in cluster.members if m is not leader]
    full = rng.sample(cluster.members, rng.randint(1, 3))
    cluster.stop(rng.choice([signal.SIGKILL, signal.SIGTERM]), *rng.sample(others, rng.randint(0, 2)))
    cluster.try_write(leader, 0.03)
    cluster.stop(rng.choice([signal.SIGKILL, signal.SIGTERM, signal.SIGTERM]), leader)
    for member in rng.sample(others, 2) + [leader]:
        if member not in cluster.wanted:
            if member in full:
                cluster.fill(member)
            cluster.start(member)
        for _ in range(rng.randint(1, 12)):
            if rng.random() < 0.4:
                cluster.fill(rng.choice(full))
            cluster.try_write(rng.choice(cluster.members), 0.1)
    cluster.make_room()
    cluster.check()


def main():
    rounds, seed = map(int, [*sys.argv[1:], *["20", "1"][len(sys.argv) - 1:]])
    work, rng = Path(tempfile.mkdtemp(prefix="full-disks.")), random.Random(seed)
    cluster = SmallDisks(work, ("127.0.0.1", int(os.environ.get("TEST_PORT", 24550))), 3)
    for member in cluster.members:
        member.directory.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=48m", "disk", member.directory], check=True)
    try:
        cluster.check_across_restart()
        for _ in range(rounds):
            play_round(cluster, rng)
        cluster.check_across_restart()
        waits = sum(member.log().count("waiting for room") for member in cluster.members)
        if not waits or any("repair" in member.log() for member in cluster.members):
            raise Failure("the log has never lacked room, or a member has needed a repair")
    except Failure as failure:
        sys.exit(f"  FAIL  seed {seed}: {failure}; the logs are in {work}\n0 passed, 1 failed")
    finally:
        for member in cluster.members:
            member.stop()
            subprocess.run(["umount", member.directory], check=True)
    shutil.rmtree(work)
    print(f"  ok    {len(cluster.acknowledged)} writes are intact after the log has lacked room {waits} times\n1 passed, 0 failed")


main()
