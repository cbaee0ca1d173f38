"""Applies the rules of ignored.txt, and turns an object into a dictionary of paths and values."""
import collections
import functools
import json
import re
from pathlib import Path

Rules = collections.namedtuple("Rules", "drop drop_values mask unordered replacements")
TEXT = Path(__file__).with_name("ignored.txt").read_text()
LINES = [re.split(r"\s{2,}", line.strip()) for line in TEXT.splitlines() if line.strip() and not line.startswith("#")]
assert {line[0] for line in LINES} <= {"drop", "mask", "unordered", "replace"}, "ignored.txt has an unknown rule"


@functools.cache
def rules_for(kind, path):
    found = collections.defaultdict(list)
    for action, kinds, paths, *rest in LINES:
        if re.fullmatch(kinds, kind) and re.fullmatch(f"({paths})(\\..*)?" if action == "drop" and not rest else paths, path):
            found[action].append(rest)
    return Rules([] in found["drop"], [re.compile(rest[0]) for rest in found["drop"] if rest], bool(found["mask"]),
                 bool(found["unordered"]), [(re.compile(rest[0]), "".join(rest[1:])) for rest in found["replace"]])


def compared_value(kind, path, value):
    """None if it is not compared."""
    rules = rules_for(kind, path)
    if rules.drop or value is None or any(values.fullmatch(str(value)) for values in rules.drop_values):
        return None
    for pattern, replacement in rules.replacements:
        value = pattern.sub(replacement, value) if isinstance(value, str) else value
    return "<set>" if rules.mask else value


def flatten(kind, value, path=""):
    rules = rules_for(kind, path)
    if rules.drop:
        return {}
    if not isinstance(value, (dict, list, tuple)) or not value or rules.mask:
        value = compared_value(kind, path, json.dumps(value) if isinstance(value, (dict, list, tuple)) else value)
        return {} if value is None else {path: value}
    if isinstance(value, dict):
        members = value.items()
    elif path.endswith("conditions"):
        members = [(each["type"], {key: each[key] for key in each if key != "type"}) for each in value]
    elif rules.unordered:
        members = enumerate(sorted(value, key=lambda each: json.dumps(flatten(kind, each, f"{path}.0"), sort_keys=True)))
    else:
        members = enumerate(value)
    return {key: leaf for name, each in members for key, leaf in flatten(kind, each, f"{path}.{name}".lstrip(".")).items()}


def without_ignored(view):
    """For a view that was stored before a rule was added."""
    kept = {key: {path: new for path, old in fields.items() if (new := compared_value(key.partition("/")[0], path, old)) is not None}
            for key, fields in view.items()}
    return {key: fields for key, fields in kept.items() if fields}
