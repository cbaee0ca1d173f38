"""Waiting for a condition, for tests in Python. Every deadline is multiplied by PATIENCE, as in tests/lib.sh."""
import os
import time
from typing import Callable, TypeVar

T = TypeVar("T")
Errors = tuple[type[Exception], ...]
PATIENCE = int(os.environ.get("PATIENCE", 4))
IS_SANITIZED = os.environ.get("SAN") in ("1", "thread")  # such programs are slower, and their memory says nothing about Skiff's


def eventually(condition: Callable[[], T], seconds: float = 30, pause: float = 0.05, retry_on: Errors = ()) -> T:
    """Returns the first true value of condition(), or its last value. The errors in retry_on are raised only after the deadline."""
    deadline = time.monotonic() + seconds * PATIENCE
    while time.monotonic() < deadline:
        try:
            if value := condition():
                return value
        except retry_on:
            pass
        time.sleep(pause)
    return condition()


def wait_for(what: str, condition: Callable[[], T], seconds: float = 30, pause: float = 0.05, retry_on: Errors = ()) -> T:
    """Like eventually(), but raises TimeoutError if the condition does not become true."""
    cause = None
    try:
        if value := eventually(condition, seconds, pause, retry_on):
            return value
    except retry_on as error:
        cause = error
    raise TimeoutError(f"gave up waiting for {what}") from cause
