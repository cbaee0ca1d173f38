"""What has happened in a run: its steps, the calls of drivers and sidecars, and the violations."""
import collections
import functools
import threading
import time
import traceback
from typing import Callable, TextIO

RULES = {
    "data": "a claim only ever sees its own data",
    "owner": "a claim is deleted only by the user or after its last owner, and stays while a pod uses it",
    "access": "a disk is attached and mounted only as its access modes and readOnly allow",
    "order": "the calls for a disk come in the order that the CSI specification requires",
    "retain": "retained data and the data of existing claims stay",
    "progress": "when the faults end, claims are bound and pods run",
    "cleanup": "everything else is unstaged, detached and removed in the end",
    "test": "no program crashes, and the test itself works",
}

steps: list[str] = []
counts: collections.Counter[str] = collections.Counter()
violations: dict[str, dict[str, int]] = {rule: {} for rule in RULES}  # each with the number of the step that it followed
log: TextIO
_lock = threading.Lock()


def note(text: str) -> None:
    """Writes a line to the log, with the time in UTC as in the programs' logs."""
    now = time.time()
    with _lock:
        print(f"{time.strftime('%H:%M:%S', time.gmtime(now))}.{int(now % 1 * 1000):03} {text}", file=log, flush=True)


def step(text: str) -> None:
    steps.append(text)
    note(f"STEP {len(steps)}: {text}")


def violation(rule: str, text: str) -> None:
    if text not in violations[rule]:
        violations[rule][text] = len(steps)
        note(f"VIOLATION: {text}")
        print(f"VIOLATION: {text}", flush=True)


def reporting_errors(function: Callable) -> Callable:
    """An exception in another thread of the test must fail the run."""
    @functools.wraps(function)
    def wrapper(*arguments):
        try:
            return function(*arguments)
        except Exception:
            violation("test", traceback.format_exc())
            raise
    return wrapper


def in_background(function: Callable, *arguments) -> None:
    threading.Thread(target=reporting_errors(function), args=arguments, daemon=True).start()
