#!/usr/bin/env python3
"""tests/lint/documents.py: prints the links and the named files of all Markdown files that do not exist.

A link must lead to a file, and its anchor to a heading of that file. A word in backticks counts as a file's name if it has the
ending of a source file, or is a path that begins with a directory of the repository. It may be relative to any directory, and
may contain * as a wildcard."""
import fnmatch
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

SOURCE_ENDINGS = (".c", ".h", ".sh", ".py", ".lua", ".md", ".schema", ".proto", ".mk", ".txt")
# These look like paths in the repository, but are files that programs write.
RUNTIME_PATHS = ("images/examples", "member/", "pki/", "hosts/")


def repository_paths() -> list[str]:
    paths: list[str] = []
    for directory, directories, files in os.walk("."):
        directories[:] = [name for name in directories if name not in (".git", "build", "node_modules")]
        paths += [os.path.normpath(os.path.join(directory, name)) for name in directories + files]
    return sorted(paths)


def prose(document: Path) -> str:
    """The text outside of code blocks."""
    return re.sub(r"^ *```.*?^ *```", "", document.read_text(), flags=re.M | re.S)


def anchors(document: Path) -> set[str]:
    headings = re.findall(r"^#+ (.*)", prose(document), re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def broken_links(document: Path) -> Iterator[str]:
    for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", prose(document))):
        if re.match(r"[a-z]+:", link):
            continue
        path, _, anchor = link.partition("#")
        target = document.parent / path if path else document
        if not target.exists():
            yield f"the link {link} leads to no file"
        elif anchor and anchor not in anchors(target):
            yield f"the link {link} leads to no heading"


def missing_files(document: Path, paths: list[str]) -> Iterator[str]:
    for code in re.findall(r"`([^`]+)`", prose(document)):
        name = code.split()[0] if code.strip() else ""
        if not re.fullmatch(r"(\.\./)*[\w*][\w*./-]*", name) or name.startswith(("build/",) + RUNTIME_PATHS):
            continue
        first = name.split("/")[0]
        is_path = "/" in name and (Path(first).is_dir() or (document.parent / first).is_dir())
        if not is_path and not name.endswith(SOURCE_ENDINGS):
            continue
        # A bare name in a directory's README means a file of that directory, or one of its tests.
        local = "/" not in name and document.name == "README.md" and document.parent != Path()
        prefixes = [f"{document.parent}/", f"{document.parent}/*/", "tests/*/"] if local else ["", f"{document.parent}/", "*/"]
        ending = re.split(r"[*/]", name.rstrip("/."))[-1]
        candidates = [path for path in paths if ending in path]
        if not any(fnmatch.filter(candidates, os.path.normpath(prefix + name)) for prefix in prefixes):
            yield f"there is no file {name}"


def main() -> int:
    if sys.argv[1:]:
        print(__doc__)
        return 0 if sys.argv[1] == "--help" else 2
    os.chdir(Path(__file__).resolve().parents[2])
    paths = repository_paths()
    documents = [Path(path) for path in paths if path.endswith(".md")]
    problems = [f"{document}: {problem}" for document in documents
                for problem in (*broken_links(document), *missing_files(document, paths))]
    index = Path("docs/README.md").read_text()
    problems += [f"docs/README.md: the index lacks {page.name}" for page in documents
                 if page.parent.parent == Path("docs") and f"({page.relative_to('docs')})" not in index]
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
