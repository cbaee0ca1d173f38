#!/usr/bin/env python3
"""fields.py: fails if a field that users can set is accepted without any effect and without a word.

Each field of each stored kind, apart from metadata and status, must be in exactly one of two places:
- the table in apiserver/write/inactive_fields.c, whose fields the API drops or warns about. It must then be named in docs/compatibility.md.
- tests/lint/fields.txt, with its type. Unless it is marked there, some program must name it outside validation, and so must some test.
The search is by name, so a field with a common name passes on the word of whoever added it to that list."""
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

LIST = Path("tests/lint/fields.txt")
NOT_ACTING = re.compile(r"tests/|flow/|skiff/|etcd-lite/|cel/|apiserver/(validation|schema|openapi|write/inactive)")
NOT_PROVING = re.compile(r"tests/(lint|conformance/(validation|apply)|integration/api/apply|unit/apiserver/(refused|test_(schema|valid|rules|protobuf|apply)))")
NOT_STORED = re.compile(r".*(List|Options|Review|Discovery|Metrics|\.Event|\.RangeAllocation|\.ComponentStatus|\.SerializedReference)$|meta\.")
Field = tuple[str, str, bool]  # name, type, inline


def read_schema() -> tuple[dict[str, list[Field]], list[str]]:
    types: dict[str, list[Field]] = {}
    kinds = []
    for file in sorted(Path("apiserver/schema").glob("*.schema")):
        head = {"group": "", "version": ""}
        fields: list[Field] = []
        for line in file.read_text().splitlines():
            words = line.split(" -- ")[0].split()
            prefix = f"{head['group']}/{head['version']}."
            if not words or words[0].startswith("#"):
                continue
            if line[0] == " ":
                inner = re.sub(r"\[\]|map<|>", "", words[2])
                fields.append((words[0], inner if "/" in inner else prefix + inner, "inline" in words))
            elif words[0] in head:
                head[words[0]] = "".join(words[1:]).strip('"')
            elif words[0] in ("kind", "type"):
                fields = types.setdefault(prefix + words[1], [])
                kinds += [prefix + words[1]] * (words[0] == "kind")
    return types, [kind for kind in kinds if not NOT_STORED.match(kind)]


def inactive_names() -> set[str]:
    source = Path("apiserver/write/inactive_fields.c").read_text()
    volumes = re.findall(r"#define IN_TREE_VOLUMES((?:.*\\\n)*.*)", source)[0]
    return set(re.findall(r"\w+", " ".join([volumes, *re.findall(r'\{[\w"]+, "[^"]*", "([^"]*)",', source)])))


def settable_fields(inactive: set[str]) -> Iterator[tuple[str, str]]:
    """Types of several groups that share a name count as one."""
    types, waiting = read_schema()
    seen = set(waiting)
    while waiting:
        current = waiting.pop()
        for name, inner, is_inline in types[current]:
            if name in inactive or name in ("metadata", "status"):
                continue
            if not is_inline:
                yield current.rsplit(".", 1)[1], name
            if inner in types and inner not in seen and not inner.startswith("meta."):
                seen.add(inner)
                waiting.append(inner)


def names_in_sources() -> tuple[set[str], set[str]]:
    in_programs: set[str] = set()
    in_tests: set[str] = set()
    for file in subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard"], text=True).splitlines():
        if not Path(file).is_file():
            continue
        if file.endswith((".c", ".h")) and not NOT_ACTING.match(file):
            for text in re.findall(r'"([^"\n ]*)"', Path(file).read_text()):
                in_programs.update(re.findall(r"[\w$-]+", text))
        elif file.startswith("tests/") and not NOT_PROVING.match(file) and not file.endswith((".gz", ".png")):
            text = Path(file).read_text(errors="ignore")
            in_tests.update(re.findall(r"\w+", text), re.findall(r"[\w$-]+", text))
    return in_programs, in_tests


def problems() -> Iterator[str]:
    inactive = inactive_names()
    # These two names are inactive in one type only.
    fields = set(settable_fields(inactive - {"strategy", "versions"}))
    listed = {(line.split(":")[0], word.rstrip("=")): word[-1]
              for line in LIST.read_text().splitlines() if line and line[0] != "#" for word in line.split()[1:]}
    in_programs, in_tests = names_in_sources()
    manual = Path("docs/compatibility.md").read_text()
    yield from (f"{name} is inactive, but docs/compatibility.md does not name it" for name in inactive if not re.search(rf"[`.]{name}`", manual))
    yield from (f"{'.'.join(field)} is in {LIST}, but is not in the schema or is inactive" for field in listed.keys() - fields)
    for field in fields:
        mark = listed.get(field)
        if not mark:
            yield f"{'.'.join(field)} is new: implement it and add it to {LIST}, or add it to apiserver/write/inactive_fields.c"
        elif mark != "=" and field[1] not in in_programs:
            yield f"no program reads {'.'.join(field)}"
        elif mark != "=" and field[1] not in in_tests:
            yield f"no test sets {'.'.join(field)}"


if __name__ == "__main__":
    if sys.argv[1:]:
        print(__doc__)
        sys.exit(0 if sys.argv[1:] == ["--help"] else 2)
    found = sorted(problems())
    print(*found, sep="\n")
    sys.exit(bool(found))
