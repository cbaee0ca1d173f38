"""Draws the sizes, the paces and the order of the faults from the seed, and runs the matrix."""
import contextlib
import hashlib
import os
import random
import re
import signal
import subprocess
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import sandbox
from api_checks import check, finish
from paths import LOG_BYTES, WATCH_BYTES, all_paths
from waiting import IS_SANITIZED, PATIENCE, eventually, wait_for

SEED = int(os.environ.get("SEED") or random.randrange(1 << 30))
PAUSE = int(os.environ.get("PAUSE", 75))  # longer than the minute after which kubectl wants a pong
UPLOAD_PAUSE = min(PAUSE, 40)  # kubectl and nginx give up on a write after a minute
ONLY = re.compile(os.environ.get("ONLY", ""))
MEMORY_MB_PER_STREAM = 2
# Clients that all start at once can starve a slow machine's load balancer and apiservers.
STARTING = threading.Semaphore(3)
with open(f"{sandbox.WORK}/data", "rb") as file:
    DATA = memoryview(file.read())


@dataclass
class Pace:
    rate: int = 0  # bytes per second; 0: no limit
    offset: int = 0
    pause: int = 0


class Client:
    def __init__(self, path, size, pace=Pace()):
        self.path, self.size = path, size
        self.received, self.sent, self.hash, self.start = 0, 0, hashlib.sha256(), b""
        self.errors = tempfile.TemporaryFile()
        command = path.command(size, f"{pace.rate},{pace.offset},{pace.pause}")
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.errors, bufsize=0,
                                        start_new_session=True)
        threading.Thread(target=self.feed, daemon=True).start()

    def feed(self):
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(self.path.greeting)
            while self.path.kind != "download" and (self.sent < self.size or not self.size):
                self.sent += self.process.stdin.write(DATA[self.sent:min(self.size, self.sent + 65536)] if self.size else DATA[:65536])
                time.sleep(0 if self.size else 0.02)
            if not self.path.greeting:
                self.process.stdin.close()

    def read(self, until=1 << 60, rate=0):
        while self.received < until and (piece := self.process.stdout.read(min(65536, until - self.received))):
            self.received += len(piece)
            self.hash.update(piece)
            self.start = (self.start + piece[:64])[:64]
            time.sleep(rate and len(piece) / rate)

    def wait_for_bytes(self, sent, received):
        """Waits until an upload has sent that much, or another stream has received that much."""
        if self.path.kind == "upload":
            eventually(lambda: self.sent >= sent or self.process.poll() is not None)
        else:
            self.read(received)

    def kill(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)

    @contextlib.contextmanager
    def deadline(self, seconds):
        timer = threading.Timer(seconds, self.kill)
        timer.start()
        yield
        timer.cancel()

    def describe(self):
        status = self.process.wait()
        self.kill()
        self.errors.seek(0)
        ending = "did not end" if status == -signal.SIGKILL else f"exited with {status}"
        return f"{ending} after {self.received} of {self.size} bytes: {self.errors.read()[-300:].decode(errors='replace')}"


def transfer(path, size, pace):
    """Returns what is wrong, or None."""
    wanted = hashlib.sha256(DATA[:size]).hexdigest()
    with contextlib.ExitStack() as until_the_end:
        with STARTING:
            client = Client(path, size, pace)
            until_the_end.enter_context(client.deadline(pace.pause + 60 * PATIENCE))
            client.wait_for_bytes(sent=min(size, 100_000), received=1)
        if path.kind != "upload":
            client.read(pace.offset, pace.rate)
            time.sleep(pace.pause)
        client.read(rate=pace.rate)
        description = client.describe()
    got = client.start.decode(errors="replace") if path.kind == "upload" else client.hash.hexdigest()
    return None if got == wanted and client.process.returncode == 0 else description


def draw_cases(path):
    chance = random.Random(f"{SEED} {path.name}")
    most = min(path.most_bytes, len(DATA))
    for reader in "fast", "slow", "paused":
        # The buffers on the way hold some megabytes. Below that, the writer has finished when the reader pauses.
        size = most if path.has_one_size else chance.randrange(200_000, most // chance.choice((1, 2, 8)))
        pause = PAUSE if path.kind == "download" else UPLOAD_PAUSE
        pace = {"fast": Pace(), "slow": Pace(rate=size // 30), "paused": Pace(0, chance.randrange(size // 4), pause)}[reader]
        if ONLY.search(name := f"{path.name}: the data arrives whole at a {reader} reader"):
            yield name, size, pace


def check_readers(paths):
    cases = [(path, *case) for path in paths for case in draw_cases(path)]
    cases.sort(key=lambda case: (not case[3].pause, not case[3].rate))
    with ThreadPoolExecutor(len(cases) + 1) as pool:
        results = [(name, pace, pool.submit(transfer, path, size, pace)) for path, name, size, pace in cases]
        for name, pace, result in results:
            check(name, not result.result(), f"{pace} {result.result()}")


def open_endless(path):
    with STARTING:
        client = Client(path, 0)
        with client.deadline(30 * PATIENCE):
            client.wait_for_bytes(sent=1_000_000, received=random.Random(f"{SEED} {path.name}").randrange(100_000, 1_000_000))
    return client


def read_to_failure(client):
    with client.deadline(60 + 15 * PATIENCE):
        client.read(rate=5_000_000)
        return client.describe()


def check_fault(fault, paths):
    """The readers pause until the fault, so it also shows what a stream holds while it waits."""
    memory_before = sandbox.memory_of_servers()
    with ThreadPoolExecutor(len(paths)) as pool:
        clients = list(pool.map(open_endless, paths))
        time.sleep(2)
        growth = sandbox.memory_of_servers() - memory_before
        is_little = growth < 10 + MEMORY_MB_PER_STREAM * len(paths)
        check(f"before {fault}, the servers hold little for paused readers", is_little or IS_SANITIZED, growth)
        were_open = [client.process.poll() is None for client in clients]
        sandbox.FAULTS[fault]()
        for client, was_open, description in zip(clients, were_open, pool.map(read_to_failure, clients)):
            check(f"{client.path.name}: the client fails when {fault}", was_open and client.process.returncode > 0, description)
    if fault == "the node vanishes":
        check("the kubelet notices that its clients have vanished", eventually(lambda: not sandbox.kubelet_connections()))
        sandbox.restore_network()


def wait_until_working(paths):
    def works(path):
        return not transfer(path, 1000, Pace())

    sandbox.run(*sandbox.KUBECTL, "delete", "pods", "-l", "app notin (backend,log)", "--wait=false")
    for name in "exec, SPDY", "services/proxy", "aggregated API, HTTP/2", "Ingress", "Ingress with ssl-passthrough":
        path = next(path for path in paths if path.name == name)
        wait_for(name, lambda path=path: all(works(path) for _ in range(6)), 60, 0.5)


def create_sources():
    sandbox.start_pod("backend", "cd /; exec node /data/backend.js", "DEMO_IMAGE", restart="Always")
    sandbox.start_pod("log", f"head -c {LOG_BYTES} /data/data; sleep 9999")
    for offset in range(0, WATCH_BYTES, 500_000):
        sandbox.create("ConfigMap", f"piece-{offset:08}", data={"text": str(DATA[offset:offset + 500_000], "ascii")})


def main():
    print(f"SEED={SEED}")
    create_sources()
    paths = list(all_paths())
    wait_until_working(paths)
    check_readers(paths)
    for fault in random.Random(SEED).sample(list(sandbox.FAULTS), len(sandbox.FAULTS)):
        if chosen := [path for path in paths if fault in path.faults and ONLY.search(f"{path.name}: the client fails when {fault}")]:
            check_fault(fault, chosen)
            wait_for("the cluster", lambda: wait_until_working(paths) is None, retry_on=sandbox.FAILURES, pause=1)
    finish()


main()
