"""The run's output: timestamped lines, violations and counters."""
import collections
import threading
import time

counts: collections.Counter[str] = collections.Counter()
violations: dict[str, list[str]] = collections.defaultdict(list)
_lock = threading.Lock()
PRINTED_PER_RULE = 20


def say(text: str) -> None:
    """Prints a line with the time in UTC, which is what the components' logs use."""
    with _lock:
        print(f"{time.strftime('%H:%M:%S', time.gmtime())} {text}", flush=True)


def violation(rule: str, text: str) -> None:
    if text in violations[rule]:
        return
    violations[rule].append(text)
    if len(violations[rule]) <= PRINTED_PER_RULE:
        say(f"VIOLATION {rule}: {text}")
