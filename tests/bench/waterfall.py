#!/usr/bin/python3
"""waterfall.py FILE: draws the start of a cluster from the spans that tests/tools/otlp_collector.py has written."""
import json
import re
import sys

WIDTH = 44
SKIFF_ROWS = {"step": ("{}", "#"), "background-step": ("  background: {}", "="),
              "start-service": ("  service {}", "="), "import-image": ("  image {}", "=")}


def describe_write(span, name):
    """Names the few writes that a start waits for."""
    resource = span.get("k8s.object.resource")
    if resource == "nodes" and span.get("skiff.verb") == "create":
        return "node: registered"
    for change in json.loads(span.get("skiff.changes", "[]")):
        path, value = change["path"], change.get("new")
        if resource == "nodes" and path.startswith("spec.podCIDR"):
            return "node: has a pod range"
        if resource in ("nodes", "pods") and re.search(r"\bReady\b.*status$", path) and value == "True":
            return "node: ready" if resource == "nodes" else f"pod {name}: ready"
        if resource == "pods" and (path, value) == ("status.phase", "Succeeded"):
            return f"pod {name}: succeeded"
    return None


def describe(span):
    """Returns the row's label, or None, and the character of its bar."""
    kind, name = span["name"], span.get("k8s.object.name", "").split("-")[0]
    if span["service.name"] == "skiff":
        label, bar = SKIFF_ROWS.get(kind, (None, ""))
        return label and label.format(span["skiff.summary"].removeprefix("skiff.local/")), bar
    if kind in ("sandbox", "start-container"):
        return f"  pod {name}: {kind}", "="
    event = describe_write(span, name) if kind == "write" and "skiff.revision" in span else None
    return event and "  " + event, "*"


def draw(spans):
    rows = {}
    for span in sorted(spans, key=lambda span: span["start"]):
        label, bar = describe(span)
        if label:
            rows.setdefault(label, (span["end" if bar == "*" else "start"], span["end"], bar))
    first, last = min(row[0] for row in rows.values()), max(row[1] for row in rows.values())
    print(f"{'ms':41}{'from':>5}{'to':>6}")
    for label, (start, end, bar) in rows.items():
        left, right = (round((time - first) * WIDTH / (last - first)) for time in (start, end))
        print(f"{label:41}{(start - first) // 10**6:5}{(end - first) // 10**6:6} |{' ' * left}{bar * max(right - left, 1)}")


if len(sys.argv) != 2 or sys.argv[1] == "--help":
    print(__doc__)
    sys.exit(sys.argv[1:] != ["--help"])
with open(sys.argv[1]) as lines:
    draw([json.loads(line) for line in lines if line.endswith("\n")])
