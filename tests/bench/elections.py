"""The measurements of elections.sh, which makes the networks."""
import asyncio
import contextlib
import itertools
import json
import os
import random
import signal
import statistics
import subprocess
import sys
import tempfile
import time

STORES = {"etcd-lite": os.environ.get("ETCD_LITE", "build/bin/etcd-lite"), "etcd": "etcd"}
MEMBERS = (1, 2, 3)
RUNS = int(os.environ.get("RUNS", 5))
PUT_INTERVAL, DEADLINE = 0.01, 30


def start_member(program: str, directory: str, member: int) -> subprocess.Popen:
    peer, client = f"http://10.92.0.{member}:2380", f"http://10.92.1.{member}:2379"
    return subprocess.Popen(
        ["nsenter", f"--net=/run/netns/m{member}", program, f"--name=m{member}", f"--data-dir={directory}/{member}",
         f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--listen-client-urls={client}",
         f"--advertise-client-urls={client}", "--initial-cluster=" + ",".join(f"m{i}=http://10.92.0.{i}:2380" for i in MEMBERS),
         "--heartbeat-interval=100", "--election-timeout=500"], stderr=subprocess.DEVNULL, env={"PATH": os.environ["PATH"]})


@contextlib.contextmanager
def cluster(program: str, directory: str):
    processes = {member: start_member(program, directory, member) for member in MEMBERS}
    try:
        yield processes
    finally:
        for process in processes.values():
            process.kill()
        for process in processes.values():
            process.wait()


async def post(member: int, path: str, body: str) -> dict:
    """Returns an empty dictionary on any failure."""
    with contextlib.suppress(OSError):
        reader, writer = await asyncio.open_connection(f"10.92.1.{member}", 2379)
        with contextlib.closing(writer):
            writer.write(f"POST /v3/{path} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
            head, _, answer = (await reader.read()).partition(b"\r\n\r\n")
            if head[9:12] == b"200":
                return json.loads(answer)
    return {}


async def write(members, count: int) -> list[float]:
    """Returns when the puts were acknowledged. None waits for an earlier one, so no client's timeout is measured."""
    times, puts, end = [], [], time.monotonic() + DEADLINE

    async def put(member: int) -> None:
        if await post(member, "kv/put", '{"key":"YQ==","value":"YQ=="}'):
            times.append(time.monotonic())

    for member in itertools.cycle(members):
        if len(times) >= count:
            break
        if time.monotonic() > end:
            times.append(float("inf"))
            break
        puts.append(asyncio.create_task(put(member)))
        await asyncio.sleep(PUT_INTERVAL)
    for task in puts:
        task.cancel()
    return times


async def cold_start(program: str, directory: str, delay: str):
    for state in "new cluster", "restart":
        began = time.monotonic()
        with cluster(program, directory):
            yield f"first write, {delay} ms, {state}", (await write(MEMBERS, 1))[0] - began
            await asyncio.gather(*(write([member], 1) for member in MEMBERS))
        await asyncio.sleep(2 * int(delay) / 1000)  # for the connections to close


async def lost_leader(program: str, directory: str, signal_name: str):
    with cluster(program, directory) as processes:
        await write(MEMBERS, 100)
        statuses = {member: await post(member, "maintenance/status", "{}") for member in MEMBERS}
        leader = next(member for member, status in statuses.items() if status["leader"] == status["header"]["member_id"])
        others = set(MEMBERS) - {leader}
        times = await write(others, random.randrange(20, 40))
        processes[leader].send_signal(signal.Signals["SIG" + signal_name])
        times += await write(others, 150)
        yield f"longest gap, leader gets SIG{signal_name}", max(after - before for before, after in itertools.pairwise(times))


@contextlib.contextmanager
def delayed_peers(delay: str):
    with subprocess.Popen(["tests/tools/delay-link", "peers", delay], stdout=subprocess.PIPE) as link:
        if not link.stdout.readline():
            sys.exit("cannot delay the network")
        try:
            yield
        finally:
            link.terminate()


async def main() -> None:
    print(f"{f'Three members, ms: median (range) of {RUNS}':42}" + "".join(f"{store:>24}" for store in STORES))
    for case in sys.argv[1:] or ("0", "25", "100", "200", "KILL", "STOP"):
        rows: dict[str, dict[str, list[float]]] = {}
        with delayed_peers(case) if case.isdigit() and int(case) else contextlib.nullcontext():
            for program in list(STORES.values()) * RUNS:
                with tempfile.TemporaryDirectory(dir="build") as directory:
                    async for name, seconds in (cold_start if case.isdigit() else lost_leader)(program, directory, case):
                        rows.setdefault(name, {}).setdefault(program, []).append(seconds * 1000)
        for name, row in rows.items():
            cells = (f"{statistics.median(ms):.0f} ({min(ms):.0f}..{max(ms):.0f})" for ms in row.values())
            print(f"{name:42}" + "".join(f"{cell:>24}" for cell in cells), flush=True)


asyncio.run(main())
