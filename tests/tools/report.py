#!/usr/bin/env python3
"""Reads the checks from the logs of suites.

  report.py failures LOG      prints the checks that failed, with what they printed
  report.py junit DIRECTORY   prints JUnit XML for the suites in the directory's file `results`
"""
import re
import sys
from dataclasses import dataclass, field
from pathlib import Path
from xml.etree import ElementTree

CHECK = re.compile(r"(?:  (?P<ok>ok) +|  FAIL +|FAILED: )(?P<name>.*)")
SUM = re.compile(r"\d+ passed, \d+ failed")
LOCATION = re.compile(r"\s*\| (?:at )?(?P<file>[^\s:]+):(?P<line>\d+)")
NOT_IN_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]")


@dataclass
class Check:
    name: str
    passed: bool
    details: list[str] = field(default_factory=list)


def read_log(log: Path) -> str:
    return NOT_IN_XML.sub("?", log.read_text(errors="replace"))


def parse_checks(text: str) -> list[Check]:
    checks: list[Check] = []
    failure = None
    for line in text.split("\n"):
        if found := CHECK.fullmatch(line):
            checks.append(Check(found["name"], bool(found["ok"])))
            failure = None if found["ok"] else checks[-1]
        elif SUM.fullmatch(line):
            failure = None
        elif failure and line:
            failure.details.append(line)
    return checks


def failures_of(text: str) -> list[Check]:
    """For a suite that has failed. If it names no check, the end of its log has to explain."""
    failures = [check for check in parse_checks(text) if not check.passed]
    end = text.splitlines()[-40:]
    return failures or [Check("the end of its log:", False, [f"        | {line}" for line in end])]


def add_suite(root: ElementTree.Element, log: Path, has_failed: bool, seconds: str) -> None:
    text = read_log(log)
    failures = failures_of(text) if has_failed else []
    checks = [check for check in parse_checks(text) if check.passed] + failures or [Check("all checks", True)]
    suite = ElementTree.SubElement(root, "testsuite", name=log.stem, tests=str(len(checks)), failures=str(len(failures)), time=seconds)
    for check in checks:
        case = ElementTree.SubElement(suite, "testcase", classname=log.stem, name=check.name)
        if not check.passed:
            ElementTree.SubElement(case, "failure", message=check.name).text = "\n".join(check.details)
        if check.details and (location := LOCATION.match(check.details[0])):
            case.attrib.update(location.groupdict())


def print_junit(directory: Path) -> None:
    root = ElementTree.Element("testsuites")
    for line in sorted((directory / "results").read_text().splitlines()):
        name, _, failed, seconds = line.split()
        add_suite(root, directory / f"{name}.log", failed != "0", seconds)
    ElementTree.indent(root)
    sys.stdout.buffer.write(ElementTree.tostring(root, "utf-8", xml_declaration=True) + b"\n")


def main(arguments: list[str]) -> int:
    if len(arguments) != 2 or arguments[0] not in ("failures", "junit"):
        print(__doc__.strip())
        return 0 if arguments == ["--help"] else 2
    if arguments[0] == "junit":
        print_junit(Path(arguments[1]))
    else:
        for check in failures_of(read_log(Path(arguments[1]))):
            print(f"  FAIL  {check.name}", *check.details, sep="\n")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
