#!/usr/bin/python3 -B
"""levels.py sample ROUND: prints the memory, threads and descriptors of each of Skiff's processes.
levels.py check FILE: checks that these samples are level.

The first half of a run fills caches and histories. The lowest value of the last eighth is compared with the highest of the fifth
eighth, because a leak raises even the lowest value, while compaction and idle threads only make it swing."""
import collections
import os
import pathlib
import sys

sys.path.insert(0, "tests/tools")
from api_checks import check, finish

MIN_ROUNDS = 16
# What may be added: an amount, and a part of the earlier value.
TOLERANCE = {"KiB": (512, 0.05), "threads": (2, 0), "descriptors": (3, 0), "processes": (0, 0)}


def sample(round_number: str) -> None:
    programs = set(os.listdir("build/bin"))
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            name = (process / "exe").readlink().name
            if name in programs:
                status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
                memory = sum(int(status[field].split()[0]) for field in ("RssAnon", "VmSwap"))
                print(round_number, name, process.name, memory, int(status["Threads"]), len(os.listdir(process / "fd")))
        except (OSError, KeyError):
            pass  # it has exited


def check_level(name: str, series: dict[str, list[int]]) -> None:
    figures, is_level = [], True
    for unit, values in series.items():
        count = len(values)
        before, after = max(values[count // 2 : count * 5 // 8]), min(values[count * 7 // 8 :])
        amount, part = TOLERANCE[unit]
        is_level &= after <= before + amount + part * before
        figures.append(f"{before} -> {after} {unit}")
    check(f"{name}: {', '.join(figures)}", is_level)


def check_samples(path: str) -> None:
    samples: dict[tuple[str, str], list[list[int]]] = collections.defaultdict(list)
    processes: collections.Counter[str] = collections.Counter()
    for line in pathlib.Path(path).read_text().splitlines():
        round_number, name, pid, *values = line.split()
        samples[name, pid].append([int(value) for value in values])
        processes[round_number] += 1
    rounds = len(processes)
    check(f"the run has at least {MIN_ROUNDS} rounds", rounds >= MIN_ROUNDS, rounds)
    if rounds >= MIN_ROUNDS:
        check_level("all programs", {"processes": list(processes.values())})
        for (name, pid), rows in sorted(samples.items()):
            if len(rows) == rounds:
                check_level(f"{name}[{pid}]", dict(zip(TOLERANCE, map(list, zip(*rows)))))
            elif name not in ("cni", "containerd-shim") and len(rows) > 1:
                check(f"{name}[{pid}] runs throughout, since a restart would hide a leak", False, f"{len(rows)} of {rounds} rounds")
    finish()


if len(sys.argv) != 3 or sys.argv[1] not in ("sample", "check"):
    print(__doc__)
    sys.exit(0 if sys.argv[1:] == ["--help"] else 2)
(sample if sys.argv[1] == "sample" else check_samples)(sys.argv[2])
