"""Scenarios and their files. A file's second YAML document, if any, is Kubernetes' result: what each step changed in the view."""
import importlib
import json
import random
import re
from dataclasses import dataclass
from pathlib import Path

import yaml

HERE = Path(__file__).resolve().parent
RESULT_HEADING = "--- # Kubernetes' result, written by `run record`\n"


@dataclass
class Scenario:
    name: str
    body: dict
    path: Path = None
    recorded: list = None  # views

    @property
    def world(self):
        return importlib.import_module("worlds." + self.body.get("world", "control")).Cluster

    @property
    def steps(self):
        return self.body["steps"]

    def text(self):
        head = {key: value for key, value in self.body.items() if key != "steps"}
        lines = [f"{key}: {flow(value)}" for key, value in head.items()] + ["steps:"] + ["- " + flow(step) for step in self.steps]
        return "\n".join(lines) + "\n"

    def save_result(self, views):
        source = self.path.read_text().partition(RESULT_HEADING)[0]
        self.path.write_text(source + RESULT_HEADING + result_text(views))


def flow(value):
    text = yaml.dump([json.loads(json.dumps(value))], Dumper=yaml.CSafeDumper, default_flow_style=True, sort_keys=False, width=110)
    return text.strip()[1:-1]


def result_text(views):
    """null is an object or a field that has gone."""
    lines = []
    for number, (old, new) in enumerate(zip([{}] + views, views)):
        lines.append(f"- step: {number}")
        for key in sorted(old.keys() | new.keys()):
            before, after = old.get(key, {}), new.get(key)
            if after is None or before != after or key not in old:
                change = after and {path: after.get(path) for path in sorted({*before, *after}) if before.get(path) != after.get(path)}
                lines.append(f"  {json.dumps(key)}: {json.dumps(change, ensure_ascii=False)}")
    return "\n".join(lines) + "\n"


def result_views(changes):
    views = [{}]
    for step in changes:
        view = dict(views[-1])
        for key in step.keys() - {"step"}:
            fields = {**view.pop(key, {}), **(step[key] or {})}
            if step[key] is not None:
                view[key] = {path: value for path, value in fields.items() if value is not None}
        views.append(view)
    return views[1:]


def load(path):
    body, *result = yaml.load_all(path.read_text(), yaml.CSafeLoader)
    return Scenario(f"{path.parent.name}/{path.stem}", body, path, result_views(result[0]) if result else None)


def generate(family, seed):
    body = importlib.import_module(f"families.{family}").generate(random.Random(f"{family} {seed}"))
    return Scenario(f"{family}:{seed}", json.loads(json.dumps(body)))


def families(world=None):
    names = [path.stem for path in sorted(HERE.glob("families/*.py"))]
    modules = {name: importlib.import_module(f"families.{name}") for name in names}
    return [name for name, module in modules.items() if hasattr(module, "generate") and world in (None, module.WORLD)]


def choose(argument):
    """The scenarios of a file, a directory, FAMILY:SEED or FAMILY:FIRST-LAST. A world's name stands for its families in turn."""
    path = Path(argument)
    if path.exists():
        return [load(file) for file in (sorted(path.rglob("*.yaml")) if path.is_dir() else [path])]
    seeds = re.fullmatch(r"(\w+):(\d+)(?:-(\d+))?", argument)
    names = seeds and ([seeds[1]] if seeds[1] in families() else families(seeds[1]))
    if not names:
        raise SystemExit(f"{argument} is neither a file nor FAMILY:SEEDS; the families are {', '.join(families())}")
    return [generate(names[seed % len(names)], seed) for seed in range(int(seeds[2]), int(seeds[3] or seeds[2]) + 1)]
