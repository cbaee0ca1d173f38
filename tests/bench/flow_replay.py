#!/usr/bin/env python3
"""tests/bench/flow_replay.py SOCKET PID STEPS PODS: replays recorded steps to a flow collector, and prints its memory. See flow.sh.

STEPS has one step per line, and covers the replacement of so many PODS."""
import http.client
import json
import os
import random
import re
import socket
import sys
import time
from pathlib import Path

PODS_PER_HOUR = int(os.environ.get("PODS_PER_HOUR", 3600))
LINES_PER_REQUEST = 400
RANDOM_PARTS = re.compile(r'(?<=")[0-9a-f]{16}(?=")|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<=web-)[a-z0-9]{8,10}(?:-[a-z0-9]{5})?')


class Collector(http.client.HTTPConnection):
    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(self.host)

    def call(self, path: str, user: str, body: str | None = None) -> dict:
        self.request("POST" if body else "GET", path, body and body.encode(), {"Host": "flow", "X-Remote-User": user, "X-Remote-Group": "system:masters"})
        response = self.getresponse()
        answer = json.load(response)
        if response.status != 200:
            sys.exit(f"{path}: {answer}")
        return answer


def renamed(lines: list[str], number: int, revisions: int) -> list[str]:
    """The same steps as another rollout would report them: nothing that is random stays the same."""
    names: dict[str, str] = {}

    def replace(match: re.Match[str]) -> str:
        return names.setdefault(match[0], re.sub(r"\w", lambda _: random.choice("0123456789abcdef"), match[0]) if match[0] not in names else "")

    steps = [json.loads(RANDOM_PARTS.sub(replace, line)) for line in lines]
    for step in steps:
        step["object"]["namespace"] = f"team-{number}"
        step["time"] += random.randrange(1000)
        step["durationUs"] += random.randrange(100)
        for field in ("wokenBy", "wrote"):
            if field in step:
                step[field] = [revision + number * revisions for revision in step[field]]
        if "revision" in step:
            step["revision"] += number * revisions
    return [json.dumps(step, separators=(",", ":")) for step in steps]


def megabytes(pid: str, field: str) -> float:
    return int(re.findall(rf"^{field}:\s+(\d+)", Path(f"/proc/{pid}/status").read_text(), re.M)[0]) * 1024 / 1e6


def processor_seconds(pid: str) -> float:
    return sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")


def main(path: str, pid: str, recording: str, pods: int) -> None:
    random.seed(1)
    collector = Collector(path)
    lines = Path(recording).read_text().splitlines()
    revisions = max(json.loads(line).get("revision", 0) for line in lines) + 1
    rounds = -(-PODS_PER_HOUR // pods)

    def tree(number: int) -> dict:
        return collector.call(f"/flow/v1/tree?group=apps&resource=deployments&namespace=team-{number}&name=web", "bench")

    print(f"flow collector: {len(lines) / pods:.0f} steps for each replaced pod, {PODS_PER_HOUR} pods an hour\n")
    print("| after | steps | anonymous memory | first rollout's steps kept | processor time | one tree |\n|---|---|---|---|---|---|")
    for hour in (1, 2):
        before = processor_seconds(pid)
        for number in range((hour - 1) * rounds, hour * rounds):
            steps = renamed(lines, number, revisions)
            for at in range(0, len(steps), LINES_PER_REQUEST):
                sign = json.dumps({"type": "sign", "component": "flow", "host": "bench", "time": time.time_ns() // 1000})
                collector.call("/flow/v1/relay", "system:flow", "\n".join([sign, *steps[at:at + LINES_PER_REQUEST], ""]))
        memory, taken = megabytes(pid, "RssAnon"), processor_seconds(pid)
        newest = len(tree(hour * rounds - 1)["steps"])
        query = processor_seconds(pid) - taken
        print(f"| {hour} h | {hour * rounds * len(lines)} | {memory:.1f} MB | {len(tree(0)['steps'])} of {newest} | {taken - before:.1f} s | {query * 1000:.0f} ms |")
    print(f"\npeak, with queries and the libraries' shared pages: {megabytes(pid, 'VmHWM'):.1f} MB, of which {megabytes(pid, 'RssFile'):.1f} MB are those pages")


if len(sys.argv) != 5:
    print(__doc__)
    sys.exit(0 if sys.argv[1:] == ["--help"] else 2)
main(sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]))
