#!/usr/bin/env python3
"""Records what a program writes to a directory, and builds the states that a power cut may leave.

  power_cut.py record RECORDING DIRECTORY COMMAND...
      Runs the command under strace, with this process's ID. What the directory holds at the start
      counts as synced.
  power_cut.py mark RECORDING TEXT
      Notes that something has been acknowledged by now.
  power_cut.py verify RECORDING
      After the program has exited, checks that the recording explains the directory's content.
  power_cut.py check [--seed N] [--states N] [--only N] [--ordered] RECORDING TARGET COMMAND...
      Replaces TARGET with one state after another and runs the command on each, until it fails.
      The file $MARKS has the marks from before the cut, one per line. --only repeats one state.

In a state, each sector that was not synced is written, missing, or garbage from its first changed
byte on. Creating, renaming or removing a name is certain only once its directory is synced; with
--ordered, these changes reach the disk in order, as on a journaling file system.

Writes through mmap, io_uring, sendfile and copy_file_range, and paths through symbolic links, are
not followed; `verify` shows when that matters. File owners are not restored.
"""
import argparse
import os
import random
import re
import shutil
import stat
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

SECTOR = 512
CALLS = ("open openat creat write pwrite64 writev pwritev pwritev2 lseek ftruncate truncate fallocate "
         "fsync fdatasync sync syncfs rename renameat renameat2 link linkat symlink symlinkat unlink "
         "unlinkat rmdir mkdir mkdirat fchmod io_submit io_getevents").split()
HEX = r"((?:\\x[0-9a-f]{2})*)"
LINE = re.compile(r"(\d+) +(?:<\.\.\. \w+ resumed>)?(.*)")
DESCRIPTOR = re.compile(rf"(\d+)<{HEX}>(\(deleted\))?")
PATH = re.compile(rf'(?:(?:\d+|AT_FDCWD)<{HEX}>, )?"{HEX}"')


def unhex(text: str) -> bytes:
    return bytes.fromhex(text.replace("\\x", ""))


def buffers(text: str) -> bytes:
    return b"".join(unhex(piece) for piece in text.split('"')[1::2])


@dataclass(eq=False)
class Change:
    """A write to a file, or a new size if there is no data."""
    offset: int
    data: bytes | None
    position: int
    synced: bool = False


@dataclass(eq=False)
class Node:
    """A file, directory or symbolic link. A file's content is followed by zeros up to its size."""
    mode: int
    content: bytearray = field(default_factory=bytearray)
    size: int = 0
    changes: list[Change] = field(default_factory=list)  # not yet in content
    current_size: int = 0
    entries: dict[str, "Node"] = field(default_factory=dict)  # as the program sees them

    def apply(self, offset: int, data: bytes | None) -> None:
        if data is None:
            del self.content[offset:]
            self.size = offset
            return
        self.content.extend(bytes(max(0, offset - len(self.content))))
        self.content[offset:offset + len(data)] = data
        self.size = max(self.size, offset + len(data))

    def settle(self) -> None:
        while self.changes and self.changes[0].synced:
            change = self.changes.pop(0)
            self.apply(change.offset, change.data)

    def tear(self, offset: int, data: bytes, rng: random.Random) -> None:
        end = offset + len(data)
        if rng.random() < 0.7:
            self.size = max(self.size, end)
        written, garbage = rng.choice([0.2, 0.5, 0.9]), rng.choice([0, 0.5])
        for sector in range(offset - offset % SECTOR, end, SECTOR):
            start = max(sector, offset)
            new = data[start - offset:sector + SECTOR - offset]
            if rng.random() < written:
                self.apply(start, new)
            elif rng.random() < garbage:
                old = bytes(self.content[start:start + len(new)]).ljust(len(new), b"\0")
                same = len(os.path.commonprefix([old, new]))
                self.apply(start + same, rng.randbytes(len(new) - same))

    def after_cut(self, rng: random.Random | None) -> "Node":
        """Without rng, every change has reached the disk."""
        result = Node(self.mode, bytearray(self.content), self.size)
        fate = rng.choice(["all", "none", "some", "some"]) if rng else "all"
        for change in self.changes:
            if change.synced or fate == "all":
                result.apply(change.offset, change.data)
            elif rng and fate == "some" and change.data is not None:
                result.tear(change.offset, change.data, rng)
            elif rng and fate == "some" and rng.random() < 0.5:
                result.apply(change.offset, None)
        return result


@dataclass
class NameChange:
    """Names that change atomically: (directory, name, node or None to remove the name)."""
    names: list[tuple[Node, str, Node | None]]
    position: int
    synced: bool = False


@dataclass
class OpenFile:
    offset: int = 0
    append: bool = False
    synchronous: bool = False


class Disk:
    """Replays a recording. Positions are offsets in strace's output."""

    def __init__(self, recording: Path) -> None:
        self.recording = recording
        self.directory, self.cwd = (recording / "paths").read_text().splitlines()
        self.name_changes: list[NameChange] = []
        self.files: set[Node] = set()
        self.open_files: dict[tuple[Node, str], OpenFile] = {}
        self.unnamed: dict[str, Node] = {}  # opened with O_TMPFILE, by strace's path and by /proc/self/fd/N
        self.submitted: dict[tuple[str, str], tuple[Node, Change]] = {}
        self.position = self.call_began = 0
        self.root = self.load(recording / "before")

    def load(self, path: Path) -> Node:
        node = Node(path.lstat().st_mode)
        if stat.S_ISDIR(node.mode):
            node.entries = {child.name: self.load(child) for child in sorted(path.iterdir())}
            self.name_changes.append(NameChange([(node, *entry) for entry in node.entries.items()], 0, True))
        else:
            node.apply(0, os.fsencode(os.readlink(path)) if path.is_symlink() else path.read_bytes())
            node.current_size = node.size
        return node

    def find(self, path: str) -> Node | None:
        if not (path + "/").startswith(self.directory + "/"):
            return None
        node: Node | None = self.root
        for name in path[len(self.directory):].split("/")[1:]:
            node = node.entries.get(name) if node else None
        return node

    def set_names(self, *names: tuple[str, Node | None]) -> bool:
        change = NameChange([], self.position)
        for path, node in names:
            if parent := self.find(os.path.dirname(path)):
                name = os.path.basename(path)
                change.names.append((parent, name, node))
                parent.entries.pop(name, None)
                if node:
                    parent.entries[name] = node
        if change.names:
            self.name_changes.append(change)
        return bool(change.names)

    def change(self, node: Node, offset: int, data: bytes | None) -> Change:
        node.current_size = offset if data is None else max(node.current_size, offset + len(data))
        node.changes.append(Change(offset, data, self.position))
        self.files.add(node)
        return node.changes[-1]

    def sync(self, only: Node | None) -> None:
        for node in [only] if only else self.files:
            for change in node.changes:
                change.synced |= change.position < self.call_began
            node.settle()
        for names in self.name_changes:
            if not names.synced and (not only or any(parent is only for parent, _, _ in names.names)):
                names.synced = names.position < self.call_began

    def open_file(self, node: Node, descriptor: str) -> OpenFile:
        """A descriptor that was never opened is a duplicate of the file's latest one."""
        return self.open_files.get((node, descriptor)) or self.open_files.setdefault((node, ""), OpenFile())

    def on_open(self, call: str, arguments: str, result: str) -> Iterator[str]:
        opened = DESCRIPTOR.match(result)
        if not opened or (opened[3] and "O_TMPFILE" not in arguments):
            return
        path = os.fsdecode(unhex(opened[2]))
        node = self.find(path)
        if "O_TMPFILE" in arguments and self.find(os.path.dirname(path)):
            node = Node(stat.S_IFREG | int(arguments.rsplit(" ", 1)[1], 8) & ~0o022)
            self.unnamed[path] = self.unnamed[f"/proc/self/fd/{opened[1]}"] = node
        if node and node.current_size and ("O_TRUNC" in arguments or call == "creat"):
            self.change(node, 0, None)
            yield f"truncate {path}"
        if not node and ("O_CREAT" in arguments or call == "creat"):
            node = Node(stat.S_IFREG | int(arguments.rsplit(" ", 1)[1], 8) & ~0o022)
            if self.set_names((path, node)):
                yield f"create {path}"
        if node:
            self.open_files[node, opened[1]] = self.open_files[node, ""] = OpenFile(
                0, "O_APPEND" in arguments, "O_SYNC" in arguments or "O_DSYNC" in arguments)

    def on_descriptor(self, call: str, arguments: str, result: int) -> Iterator[str]:
        used = DESCRIPTOR.search(arguments)
        path = os.fsdecode(unhex(used[2])) if used else ""
        node = self.unnamed.get(path) if used and used[3] else self.find(path)
        if not used or not node:
            return
        file = self.open_file(node, used[1])
        last = arguments[-200:].split(", ")
        if call == "lseek":
            file.offset = result
            return
        if call == "fchmod":
            node.mode = stat.S_IFMT(node.mode) | int(last[-1], 8)
            return
        if call in ("fsync", "fdatasync"):
            self.sync(node)
        elif call == "ftruncate":
            self.change(node, int(last[-1]), None)
        elif call == "fallocate":
            if last[-3] == "0":
                self.change(node, max(node.current_size, int(last[-2]) + int(last[-1])), None)
        elif call == "io_submit":
            fields = dict(re.findall(r"aio_(data|offset)=(\w+)", arguments))
            change = self.change(node, int(fields["offset"]), buffers(arguments))
            if file.synchronous or "SYNC" in arguments:
                self.submitted[arguments[:arguments.index(",")], fields["data"]] = node, change
        else:
            offset = int(last[-2 if call == "pwritev2" else -1]) if call.startswith("pwrite") else -1
            if offset < 0:
                offset = node.current_size if file.append else file.offset
                file.offset = offset + result
            change = self.change(node, offset, buffers(arguments)[:result])
            if file.synchronous or "SYNC" in last[-1]:
                yield f"{call} {path}"
                change.synced = True
                node.settle()
                call = "complete"
        yield f"{call} {path}"

    def on_paths(self, call: str, arguments: str) -> Iterator[str]:
        found = [[os.fsdecode(unhex(part)) for part in match] for match in PATH.findall(arguments)]
        paths = [os.path.normpath(os.path.join(base or self.cwd, name)) for base, name in found]
        node = self.find(paths[0])
        if call == "truncate":
            changed = bool(node and self.change(node, int(arguments.rsplit(" ", 1)[1]), None))
        elif call.startswith("rename"):
            other = self.find(paths[1]) if "RENAME_EXCHANGE" in arguments else None
            changed = self.set_names((paths[0], other), (paths[1], node))
        elif call.startswith("link"):
            changed = self.set_names((paths[1], node or self.unnamed.get(paths[0])))
        elif call.startswith("symlink"):
            changed = self.set_names((paths[1], Node(stat.S_IFLNK, bytearray(os.fsencode(found[0][1])))))
        elif call.startswith("mkdir"):
            changed = self.set_names((paths[0], Node(stat.S_IFDIR | int(arguments.rsplit(" ", 1)[1], 8) & ~0o022)))
        else:
            changed = self.set_names((paths[0], None))
        if changed:
            yield f"{call} {paths[-1]}"

    def on_call(self, call: str, arguments: str, result: str) -> Iterator[str]:
        if call in ("open", "openat", "creat"):
            yield from self.on_open(call, arguments, result)
        elif call in ("sync", "syncfs"):
            self.sync(None)
            yield call
        elif call == "io_getevents":
            for data in re.findall(r"{data=(\w+), obj=\w+, res=\d", arguments):
                if done := self.submitted.pop((arguments[:arguments.index(",")], data), None):
                    done[1].synced = True
                    done[0].settle()
                    yield "complete an asynchronous write"
        elif re.match("rename|link|symlink|unlink|rmdir|mkdir|truncate", call):
            yield from self.on_paths(call, arguments)
        else:
            yield from self.on_descriptor(call, arguments, int(result.split()[0]))

    def replay(self) -> Iterator[str]:
        """Pauses after each step that changes what the disk may hold, and describes it."""
        unfinished: dict[str, tuple[str, int]] = {}
        with open(self.recording / "trace", encoding="ascii") as trace:
            for line in trace:
                self.position += len(line)
                if not (parsed := LINE.match(line)):
                    continue
                start, self.call_began = unfinished.pop(parsed[1], ("", self.position))
                text = start + parsed[2]
                if text.endswith(" <unfinished ...>"):
                    unfinished[parsed[1]] = text.removesuffix(" <unfinished ...>"), self.position
                    continue
                head, _, result = text.rpartition(" = ")
                call, _, arguments = head.rstrip()[:-1].partition("(")
                if call in CALLS and result[:1].isdigit():
                    for step in self.on_call(call, arguments, result):
                        yield step.replace(self.directory + "/", "")

    def write_state(self, target: Path, rng: random.Random | None, ordered: bool = False) -> None:
        """Replaces the target's content with a state that a cut at this moment may leave."""
        unsynced = [change.position for change in self.name_changes if not change.synced]
        kept = set(unsynced)
        if rng and (ordered or rng.random() < 0.5):
            certain = max((change.position for change in self.name_changes if change.synced and ordered), default=0)
            kept = set(unsynced[:rng.randint(sum(position < certain for position in unsynced), len(unsynced))])
        elif rng:
            kept = {position for position in unsynced if rng.random() < 0.5}
        entries: dict[Node, dict[str, Node | None]] = {}
        for change in self.name_changes:
            for parent, name, node in change.names if change.synced or change.position in kept else []:
                entries.setdefault(parent, {})[name] = node

        def write(node: Node, path: Path) -> None:
            if stat.S_ISLNK(node.mode):
                path.symlink_to(os.fsdecode(bytes(node.content)))
                return
            if stat.S_ISDIR(node.mode):
                path.mkdir(parents=True, exist_ok=True)
                for name, child in entries.get(node, {}).items():
                    if child:
                        write(child, path / name)
            else:
                state = node.after_cut(rng)
                path.write_bytes(state.content)
                os.truncate(path, state.size)
            path.chmod(stat.S_IMODE(node.mode))

        shutil.rmtree(target, ignore_errors=True)
        write(self.root, target)


def special_files(directory: str, names: list[str]) -> list[str]:
    kinds = (stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK)
    return [name for name in names if stat.S_IFMT(os.lstat(f"{directory}/{name}").st_mode) not in kinds]


def record(recording: Path, directory: Path, command: list[str]) -> None:
    shutil.rmtree(recording, ignore_errors=True)
    directory.mkdir(parents=True, exist_ok=True)
    shutil.copytree(directory, recording / "before", symlinks=True, ignore=special_files)
    (recording / "paths").write_text(f"{directory.resolve()}\n{os.getcwd()}\n")
    (recording / "marks").touch()
    os.execvp("strace", ["strace", "-D", "-f", "--seccomp-bpf", "-qq", "-y", "-xx", "-s", str(1 << 26), "-e", "signal=none",
                         "-e", "trace=" + ",".join("?" + call for call in CALLS), "-o", str(recording / "trace"), *command])


def mark(recording: Path, text: str) -> None:
    """strace has written a call's line before the program continues, so its length tells the time."""
    with open(recording / "marks", "a", encoding="utf-8") as marks:
        print((recording / "trace").stat().st_size, text, file=marks)


def verify(recording: Path) -> bool:
    disk = Disk(recording)
    steps = sum(1 for _ in disk.replay())
    disk.write_state(recording / "after", None)
    print(f"{steps} steps recorded", flush=True)
    return subprocess.run(["diff", "-rq", "--no-dereference", disk.directory, recording / "after"], check=False).returncode == 0


def states(recording: Path, target: Path, seed: int, count: int, ordered: bool = False,
           only: int | None = None) -> Iterator[tuple[str, list[str]]]:
    """Writes each state to the target, and yields its description and the marks from before the cut.

    Every kind of step gets the same share of the cuts, so that rare steps are covered too.
    """
    rng = random.Random(seed)
    kinds: dict[str, list[int]] = {}
    positions = []
    disk = Disk(recording)
    for number, step in enumerate(disk.replay()):
        kinds.setdefault(re.sub(r"[0-9a-f]*\d[0-9a-f]*", "", step), []).append(number)
        positions.append(disk.position)
    if not kinds:
        sys.exit(f"{recording}: the program wrote nothing to {disk.directory}")
    positions.append(sys.maxsize)
    groups = rng.sample(list(kinds.values()), len(kinds)) + [list(range(len(positions) - 1))] * (len(kinds) // 4)
    rng.shuffle(groups)
    cuts = sorted(rng.choice(groups[i % len(groups)]) for i in range(count))
    marks = [line.split(" ", 1) for line in (recording / "marks").read_text().splitlines()]
    disk = Disk(recording)
    index = 0
    for number, step in enumerate(disk.replay()):
        while index < count and cuts[index] == number:
            if only in (None, index):
                disk.write_state(target, random.Random(f"{seed} {index}"), ordered)
                yield (f"state {index} of seed {seed}, cut after step {number} ({step})",
                       [text for position, text in marks if int(position) < positions[number + 1]])
            index += 1


def check(arguments: list[str]) -> bool:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--states", type=int, default=50)
    parser.add_argument("--only", type=int)
    parser.add_argument("--ordered", action="store_true")
    parser.add_argument("recording", type=Path)
    parser.add_argument("target", type=Path)
    parser.add_argument("command", nargs=argparse.REMAINDER)
    o = parser.parse_args(arguments)
    marks_file = o.recording.resolve() / "marks-before-cut"
    passed = 0
    for description, marks in states(o.recording, o.target, o.seed, o.states, o.ordered, o.only):
        marks_file.write_text("".join(text + "\n" for text in marks))
        if subprocess.run(o.command, env={**os.environ, "MARKS": str(marks_file)}, check=False).returncode != 0:
            print(f"failed in {description}")
            return False
        passed += 1
    print(f"{passed} states passed")
    return True


def main() -> None:
    match sys.argv[1:]:
        case ["record", recording, directory, *command] if command:
            record(Path(recording), Path(directory), command)
        case ["mark", recording, text]:
            mark(Path(recording), text)
        case ["verify", recording]:
            sys.exit(not verify(Path(recording)))
        case ["check", *arguments]:
            sys.exit(not check(arguments))
        case other:
            print(__doc__, end="")
            sys.exit(0 if other == ["--help"] else 2)


if __name__ == "__main__":
    main()
