"""The safety rules, as functions of what the clients observed. Each yields a message for every violation."""
import bisect
from dataclasses import dataclass, field
from typing import Iterable, Iterator

Change = tuple[str, str]  # an event's type and its object's name


@dataclass
class Stream:
    """What a watcher received after one list, over any number of connections."""
    start: int
    end: int
    events: list[tuple[int, Change]] = field(default_factory=list)


def lost_writes(acknowledged: Iterable[object], stored: Iterable[object]) -> Iterator[str]:
    for item in sorted(set(acknowledged) - set(stored), key=str):
        yield f"{item} was acknowledged, but is missing"


def undone_deletions(acknowledged: Iterable[str], stored: Iterable[str]) -> Iterator[str]:
    for name in sorted(set(acknowledged) & set(stored)):
        yield f"the deletion of {name} was acknowledged, but it exists"


def wrong_counter(acknowledged: int, sent: int, read: int) -> Iterator[str]:
    if not acknowledged <= read <= sent:
        yield f"read {read} after {acknowledged} was acknowledged and {sent} was sent"


def watch_errors(acknowledged: dict[int, Change], streams: list[Stream]) -> Iterator[str]:
    """A stream must have, in order, every change in its range that a writer or another watcher knows of."""
    history = dict(acknowledged)
    for stream in streams:
        previous = stream.start
        for revision, change in stream.events:
            if revision <= previous:
                yield f"revision {revision} arrived after {previous}"
            if history.setdefault(revision, change) != change:
                yield f"revision {revision} is both {history[revision]} and {change}"
            previous = revision
    revisions = sorted(history)
    for stream in streams:
        received = {revision for revision, _ in stream.events}
        for revision in revisions[bisect.bisect_right(revisions, stream.start):bisect.bisect_right(revisions, stream.end)]:
            if revision not in received:
                yield f"a watch from {stream.start} missed {history[revision]} at revision {revision}"


def parse_indexes(text: str) -> list[int]:
    """Expands a Job's completedIndexes, such as "0-2,5"."""
    ranges = [part.split("-") for part in text.split(",") if part]
    return [index for bounds in ranges for index in range(int(bounds[0]), int(bounds[-1]) + 1)]


def job_errors(completions: int, before: dict, status: dict, ran: set[int]) -> Iterator[str]:
    """Compares an Indexed Job's status with an earlier one and with the indexes whose containers really ran."""
    indexes, succeeded = parse_indexes(status.get("completedIndexes", "")), status.get("succeeded", 0)
    if succeeded != len(set(indexes)) or succeeded != len(indexes):
        yield f"succeeded is {succeeded}, but the completed indexes are {indexes}"
    if never_ran := set(indexes) - ran:
        yield f"the indexes {sorted(never_ran)} are counted, but never ran"
    if forgotten := set(parse_indexes(before.get("completedIndexes", ""))) - set(indexes):
        yield f"the indexes {sorted(forgotten)} are no longer counted"
    if "completionTime" in status and indexes != list(range(completions)):
        yield f"it is complete with the indexes {indexes} of {completions}"


def shared_identities(containers: Iterable[tuple[str, str]]) -> Iterator[str]:
    """Takes the pod name and a description of each container that is running at one instant."""
    first: dict[str, str] = {}
    for name, description in containers:
        if name in first:
            yield f"{name} runs twice: {first[name]} and {description}"
        first[name] = description
