#!/usr/bin/env python3
"""cgroup_memory.py DIRECTORY: prints the memory of a control group and the groups below it, in MB (2^20 bytes):

  TOTAL ANONYMOUS KERNEL MAPPED

ANONYMOUS and KERNEL are the group's own counters, of cgroup v1 or v2. MAPPED is the file and shared memory that its processes
map and that is resident, each page counted once. It is read from their page tables, which needs root. The group's counter is
not used for it, because the kernel charges a file's page to whoever read it first: a program that was just built or unpacked
would cost its group nothing. Page cache that nobody maps is not counted.
"""
import os
import sys
from array import array
from pathlib import Path

PAGE = os.sysconf("SC_PAGE_SIZE")
# https://docs.kernel.org/admin-guide/mm/pagemap.html
PRESENT_FILE_PAGE = 1 << 63 | 1 << 61
FRAME_NUMBER = (1 << 55) - 1
PAGES_PER_READ = 1 << 16


def anonymous_and_kernel(group: Path) -> tuple[int, int]:
    lines = (group / "memory.stat").read_text().splitlines()
    stat = {name: int(value) for name, value in map(str.split, lines)}
    if "total_rss" in stat:  # v1
        return stat["total_rss"], int((group / "memory.kmem.usage_in_bytes").read_text())
    parts = ("kernel_stack", "pagetables", "percpu", "slab")  # before Linux 5.18 there is no sum
    return stat["anon"], stat.get("kernel", sum(stat.get(name, 0) for name in parts))


def mapped_frames(pid: str) -> set[int]:
    frames: set[int] = set()
    with open(f"/proc/{pid}/maps", "rb") as maps, open(f"/proc/{pid}/pagemap", "rb", buffering=0) as pagemap:
        for fields in map(bytes.split, maps):
            if fields[4] == b"0":  # no inode
                continue
            first, end = (int(address, 16) // PAGE for address in fields[0].split(b"-"))
            for page in range(first, end, PAGES_PER_READ):
                entries = array("Q", os.pread(pagemap.fileno(), 8 * min(PAGES_PER_READ, end - page), 8 * page))
                frames.update(e & FRAME_NUMBER for e in entries if e & PRESENT_FILE_PAGE == PRESENT_FILE_PAGE)
    return frames


def mapped(group: Path) -> int:
    frames: set[int] = set()
    for procs in group.rglob("cgroup.procs"):
        try:
            pids = procs.read_text().split()
        except FileNotFoundError:  # the group was removed meanwhile
            continue
        for pid in set(pids) - {str(os.getpid())}:
            try:
                frames |= mapped_frames(pid)
            except (FileNotFoundError, ProcessLookupError):  # it has exited
                continue
    if frames == {0}:
        raise PermissionError("the kernel shows page frame numbers only to root")
    return len(frames) * PAGE


def main(arguments: list[str]) -> int:
    if len(arguments) != 1 or arguments == ["--help"]:
        print(__doc__.strip())
        return 0 if arguments == ["--help"] else 2
    group = Path(arguments[0])
    try:
        parts = [*anonymous_and_kernel(group), mapped(group)]
    except OSError as error:
        print(f"cannot measure the memory of {group}: {error}", file=sys.stderr)
        return 1
    print(*(f"{size / 2**20:.1f}" for size in [sum(parts), *parts]))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
