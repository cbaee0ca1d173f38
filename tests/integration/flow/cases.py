"""Finds the cases, asks `kubectl flow` about one, and judges the answer."""
import importlib
import os
import re
import subprocess
from pathlib import Path

from manifests import CASES, HEALTHY

HERE = Path(__file__).resolve().parent
FLOW = os.environ.get("FLOW", "build/bin/flow")


def select(names):
    """names: subjects or cases. Without any, or with "all", returns all."""
    names = [] if "all" in names else names
    for file in sorted(HERE.glob("applications/*.py")):
        known = len(CASES)
        importlib.import_module(f"applications.{file.stem}")
        for case in CASES[known:]:
            case.subject, case.namespace = file.stem, f"cause-{case.name}"
            case.recording = HERE / "recordings" / file.stem / f"{case.name}.json.gz"
            case.findings = case.recording.with_name(f"{case.name}.txt")
    unknown = set(names) - {name for case in CASES for name in (case.name, case.subject)}
    if unknown:
        raise SystemExit(f"no such case or subject: {', '.join(unknown)}")
    return [case for case in CASES if not names or {case.name, case.subject} & set(names)]


def ask(case, question, *flags, stdin=None):
    """Returns the answer without the history."""
    words = question.replace("NAMESPACE", case.namespace).split()
    done = subprocess.run([FLOW, "-n", case.namespace, *words, *flags], input=stdin, capture_output=True, text=True)
    if done.returncode:
        return f"exit status {done.returncode}: {done.stderr}"
    return re.split(r"\n(?:\S+ ago:|\d+ earlier|There is no history|This history)", done.stdout)[0]


def is_right(case, question, answer):
    parts = answer.split("\n\n")
    alarms = [part for part in parts if re.search("^(STUCK|BROKEN|exit status)", part, re.M)]
    if case.expected is HEALTHY:
        return not alarms
    hints = [part for part in parts if part.startswith("Hint")] + [part for part in parts if part.startswith("In progress")]
    top = "".join(parts[:1] if "://" in question else []) + "".join([part for part in alarms + hints if part.startswith(("STUCK", "Hint", "In progress"))][:1])
    top = re.sub(r"(?m)^    \|.*", "", top.replace(case.namespace, "NAMESPACE"))
    return bool(alarms) != case.hint and bool(re.search(case.expected, top, re.S)) and bool(re.search(case.also, "".join(alarms[1:]), re.S))


class Results:
    """Prints results as the shell tests do."""

    def __init__(self):
        self.passed = self.failed = 0

    def add(self, right, what, output=""):
        self.passed += bool(right)
        self.failed += not right
        print(f"  {'ok  ' if right else 'FAIL'}  {what}", flush=True)
        if output and (not right or os.environ.get("SHOW")):
            print(re.sub(r"(?m)^", "        | ", output.replace("\n\n", "\n").strip()))

    def finish(self):
        print(f"{self.passed} passed, {self.failed} failed")
        raise SystemExit(self.failed > 0)
