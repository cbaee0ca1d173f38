#!/usr/bin/env python3
"""Finds tests that would pass whatever the product does.

  assertions.py unit [FILE...]     Check tests that reach no assertion
  assertions.py shell [FILE...]    shell checks that a failing command satisfies

Without files it reads all of tests/. It prints each finding and fails if there is one.
"""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent

QUOTED = r"""(?:"(?:[^"\\]|\\.)*"|'[^']*')"""
CLIENT = r"""(?:kn?|kubectl|['"]?\$KUBECTL['"]?|on|ctr|deploy/host)\s"""
WEAK_SHELL_FORMS = [
    (
        rf"""\bcheck_equal\s+{QUOTED}\s+(?:(?:""|'')\s+"\$\(|"\$\(.*\)"\s+(?:""|'')\s*$)""",
        "an empty result passes when the command fails: use check_empty or check_lacks",
    ),
    (
        rf"""\bcheck_equal\s+{QUOTED}\s+"?0"?\s+"\$\(.*\|\s*(?:wc -[lwc]|grep -\w*c)[^|]*$""",
        "a count of 0 passes when the command fails: use check_empty or check_lacks",
    ),
    (
        rf"""\b(?:check_output|comes_to)\s+{QUOTED}\s+(?:''|""|['"](?:[^'"]*\|)?\^\\?\$['"])\s""",
        "the pattern matches when the command fails silently: use check_empty or prints_nothing",
    ),
    (
        rf"""-z\s+\\?"\\?\$\({CLIENT}""",
        "true when the command fails: use prints_nothing",
    ),
    (
        rf"""(?<!if )(?<!while )(?<![\w$])!\s+{CLIENT}""",
        "true for any failure: use not_found, fails_with or lacks",
    ),
    (
        rf"""\bcheck_fails\s+{QUOTED}\s+(?:[^\s'"\\]|''|""|['"]\.\*?['"])""",
        "check_fails needs the expected message, in quotes, before the command",
    ),
    (
        r"""\bjq\s+-(?![a-zA-Z]*[ns])[a-zA-Z]*e""",
        "jq 1.6 succeeds on empty input: use jq -en 'input | ...'",
    ),
]


def weak_shell_checks(path: Path) -> Iterator[tuple[int, str]]:
    statement, first = "", 1
    for number, line in enumerate(path.read_text().splitlines(), 1):
        if not statement:
            first = number
        statement += line.removesuffix("\\")
        if line.endswith("\\"):
            continue
        if not statement.lstrip().startswith("#"):
            for pattern, advice in WEAK_SHELL_FORMS:
                if re.search(pattern, statement):
                    yield first, advice
        statement = ""


def c_definitions(text: str) -> Iterator[tuple[str, str]]:
    """Yields the name and body of each function and macro."""
    yield from re.findall(r"^\w[^;{}()=]*?(\w+)\([^;{}]*\)\s*(\{[^\n]*\}$|\{.*?^\})", text, re.M | re.S)
    yield from re.findall(r"^#define (\w+)((?:.*\\\n)*.*)", text, re.M)


def test_includes(path: Path, found: set[Path]) -> set[Path]:
    """Adds to `found` the files of tests/ that a file includes, directly or not."""
    for name in re.findall(r'#include "(tests/[^"]+|[^"/]+)"', path.read_text()):
        file = (TESTS.parent if "/" in name else path.parent) / name
        if file.exists() and file not in found:
            found.add(file)
            test_includes(file, found)
    return found


def tests_without_assertion(path: Path) -> Iterator[tuple[int, str]]:
    text = path.read_text()
    helpers = re.sub(r"^START_TEST.*?^END_TEST", "", text, flags=re.M | re.S)
    helpers += "".join(file.read_text() for file in test_includes(path, set()))
    uses = [(name, set(re.findall(r"\w+", body))) for name, body in c_definitions(helpers)]
    asserting = set(re.findall(r"\bck_(?:assert|abort)\w*", text + helpers))
    # A fuzz target, included under another name, checks by abort() and by the sanitizers.
    asserting |= set(re.findall(r"^#define LLVMFuzzerTestOneInput (\w+)", text, re.M))
    while more := {name for name, words in uses if words & asserting} - asserting:
        asserting |= more
    for test in re.finditer(r"^START_TEST\((\w+)\)(.*?)^END_TEST", text, re.M | re.S):
        expects_end = re.search(rf"tcase_add_\w*(?:exit|signal)\w*\(\w+, {test[1]},", text)
        if not expects_end and not asserting & set(re.findall(r"\w+", test[2])):
            yield text.count("\n", 0, test.start()) + 1, f"{test[1]} asserts nothing"


def is_shell(path: Path) -> bool:
    if path.suffix or not path.is_file():
        return path.suffix == ".sh"
    with path.open("rb") as file:
        return re.match(rb"#!.*sh$", file.readline(100)) is not None


def main(arguments: list[str]) -> int:
    if not arguments or arguments[0] not in ("unit", "shell"):
        print(__doc__.strip())
        return 0 if arguments == ["--help"] else 2
    paths = [Path(name) for name in arguments[1:]]
    if arguments[0] == "unit":
        find, paths = tests_without_assertion, paths or sorted(TESTS.glob("unit/*/test_*.c"))
    else:
        find, paths = weak_shell_checks, paths or sorted(filter(is_shell, TESTS.rglob("*")))
    findings = [f"{path}:{line}: {text}" for path in paths for line, text in find(path)]
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
