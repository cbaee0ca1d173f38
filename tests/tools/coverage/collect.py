#!/usr/bin/env python3
"""collect.py BUILD: keeps the counters of processes that count in a memory file (counters.c), as in pods.

When it is terminated, it adds them to the files in BUILD/counters. A process that lives for less than a second may be missed.
"""
import os
import re
import resource
import signal
import sys
from array import array
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

MAPPING = re.compile(r"^0*(\w+-)0*(\w+) \S+ \S+ \S+ (\d+) +/memfd:counters-(\w+)", re.M)

MemoryFiles = dict[tuple[str, str], BinaryIO]  # by build ID and inode


def open_new_files(programs: set[str], files: MemoryFiles) -> None:
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):  # it has ended, or is a thread of the kernel
            if os.path.basename(os.readlink(process / "exe")) not in programs:
                continue
            for start, end, inode, build_id in MAPPING.findall((process / "maps").read_text()):
                if (build_id, inode) not in files:
                    files[build_id, inode] = (process / "map_files" / f"{start}{end}").open("rb")


def add_counters(source: BinaryIO, target: Path) -> None:
    counters = array("Q", source.read())
    if target.exists():
        counters = array("Q", (a + b for a, b in zip(counters, array("Q", target.read_bytes()), strict=True)))
    target.write_bytes(counters.tobytes())


def main(arguments: list[str]) -> int:
    if len(arguments) != 1 or arguments == ["--help"]:
        print(__doc__.strip())
        return 0 if arguments == ["--help"] else 2
    build = Path(arguments[0])
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    programs = set(os.listdir(build / "bin"))
    files: MemoryFiles = {}
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    while not signal.sigtimedwait([signal.SIGTERM], 1):
        open_new_files(programs, files)
    for (build_id, _), file in files.items():
        add_counters(file, build / "counters" / build_id)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
