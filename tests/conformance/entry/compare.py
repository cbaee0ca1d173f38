"""compare.py OURS THEIRS: two files of observations."""
import json
import pathlib
import sys


def differences(a, b, path=""):
    if isinstance(a, list) and isinstance(b, list):
        a, b = dict(enumerate(a)), dict(enumerate(b))
    if isinstance(a, dict) and isinstance(b, dict):
        return [d for key in {**a, **b} for d in differences(a.get(key, ...), b.get(key, ...), f"{path}/{key}")]
    return [] if a == b else [f"        | {path}: ours {a!r}, theirs {b!r}".replace("Ellipsis", "nothing")]


ours, theirs = (json.loads(pathlib.Path(file).read_text()) for file in sys.argv[1:3])
found = {what: differences(ours.get(what, ...), theirs.get(what, ...)) for what in {**ours, **theirs}}
for what, lines in found.items():
    print(f"  {'FAIL' if lines else 'ok  '}  {what}", *lines, sep="\n")
failed = sum(map(bool, found.values()))
print(f"{len(found) - failed} passed, {failed} failed")
