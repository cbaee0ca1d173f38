"""Shrinks scenarios with a difference: first their steps, then the fields of the steps that are left."""
import copy

from judge import judge
from scenario import Scenario

ROUNDS = 6
MOST_CANDIDATES = 24


def parts(value, path, depth):
    """The paths of the members and items at this depth."""
    members = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for key, member in members:
        yield from [(*path, key)] if depth == 0 else parts(member, (*path, key), depth - 1)


def removable_fields(steps):
    """Outer ones first. What says which object a step is about stays."""
    return [path for depth in range(2, 8) for path in parts(steps, (), depth)
            if path[1] in ("create", "with") and path[-1] not in ("kind", "name", "selector", "containers", "image", "template", "spec")]


def without(scenario, paths):
    body = copy.deepcopy(scenario.body)
    for path in sorted(paths, reverse=True):
        parent = body["steps"]
        for key in path[:-1]:
            parent = parent[key]
        del parent[path[-1]]
    return Scenario(scenario.name, body)


class Shrinking:
    def __init__(self, trial):
        self.best, self.signature = trial, trial.signature()
        self.cut_after_difference()

    def cut_after_difference(self):
        del self.best.scenario.steps[self.best.step:]

    def proposals(self, harmless):
        """Sets of paths to remove. What could be removed singly is tried together; otherwise each step and field is tried."""
        if len(harmless) > 1:
            return [harmless[:count] for count in sorted({len(harmless), len(harmless) // 2 + 1, 2, 1}, reverse=True)]
        steps = self.best.scenario.steps
        return [[path] for path in ([(number,) for number in range(len(steps) - 1)] + removable_fields(steps))[:MOST_CANDIDATES]]

    def has_same_difference(self, trial):
        return trial.verdict == "different" and bool(trial.signature() & self.signature)


def shrink(trials):
    """A smaller trial for each. All are tried in the same clusters."""
    states = [Shrinking(trial) for trial in trials]
    harmless = {state: [] for state in states}
    for _ in range(ROUNDS):
        proposals = [(state, paths) for state in harmless for paths in state.proposals(harmless[state])]
        results = judge([without(state.best.scenario, paths) for state, paths in proposals], rounds=1)
        for state, earlier in list(harmless.items()):
            good = [(paths, trial) for (owner, paths), trial in zip(proposals, results)
                    if owner is state and state.has_same_difference(trial)]
            if len(earlier) <= 1 and len(good) > 1:
                harmless[state] = [paths[0] for paths, _ in good]
            elif good:
                state.best, harmless[state] = good[0][1], []
                state.cut_after_difference()
            else:
                del harmless[state]
    return [state.best for state in states]
