"""One run of one scenario on one cluster."""
import collections
import fnmatch
import itertools
import json
import re
import time

from api import at, timestamp
from view import Objects, has_improvement

ids = itertools.count()


class Player:
    """Plays a part in a session: the user, the kubelets, a storage driver. A method step_NAME(step) performs the steps whose first
    key is NAME, and what it returns is compared."""

    def __init__(self, session):
        self.session, self.cluster, self.api, self.objects = session, session.cluster, session.cluster.api, session.objects

    def set_up(self):
        """Step 0."""

    def prepare(self, thing):
        """May change an object that the scenario is about to create."""

    def act(self):
        """Reacts to the objects while the session settles. Returns true if it did something."""

    def notice(self, thing, is_deleted):
        """Sees every version of every object."""

    def adjust(self, thing):
        """May change the copy of an object that goes into the view, for what ignored.txt cannot express. Say so there."""

    def observe(self):
        """More entries for the view: {"KIND/NAME": JSON value}."""
        return {}

    def tear_down(self):
        pass


class Session:
    def __init__(self, cluster, scenario, restarts):
        self.cluster, self.restarts, self.id = cluster, restarts, f"s{next(ids):05}x"
        self.body = json.loads(json.dumps(scenario.body).replace("$ID", self.id))
        self.inbox, self.objects, self.step = collections.deque(), Objects(self.id), 0
        self.players = [player(self) for player in cluster.players]
        cluster.sessions[self.id] = self

    def player(self, kind):
        return next(player for player in self.players if isinstance(player, kind))

    def adjust(self, thing):
        for player in self.players:
            player.adjust(thing)

    def receive(self):
        changes = [self.inbox.popleft() for _ in range(len(self.inbox))]
        has_new = self.objects.update(changes, self.step)
        for change, player in itertools.product(changes, self.players):
            player.notice(*change)
        return bool(changes), has_new

    def find(self, target):
        """The objects that KIND/NAME means. NAME is as in the view and may contain *; #N takes one of the matches, wrapping around."""
        pattern, _, index = target.replace(self.id, "$ID").partition("#")
        self.receive()
        found = [thing for key, _, thing in self.objects.in_order(self.adjust) if fnmatch.fnmatchcase(key, pattern)]
        return [found[int(index) % len(found)]] if index and found else found

    def expand(self, value):
        """Replaces $UID(TARGET), $NAME(TARGET), $IP(TARGET) and $AGO(SECONDS)."""
        def replacement(found):
            if found[1] == "AGO":
                return timestamp(int(found[2]))
            thing = next(iter(self.find(found[2])), {})
            address = "spec.clusterIP" if thing.get("kind") == "Service" else "status.podIP"
            return at(thing, {"UID": "metadata.uid", "NAME": "metadata.name", "IP": address}[found[1]], "none")
        return json.loads(re.sub(r"\$(UID|NAME|IP|AGO)\(([^)]*)\)", replacement, json.dumps(value)))

    def perform(self, step):
        name = "step_" + next(iter(step)).replace("-", "_")
        method = next((getattr(player, name) for player in self.players if hasattr(player, name)), None)
        if not method:
            raise ValueError(f"unknown step {step}")
        return method(step if name in ("step_together", "step_restart") else self.expand(step))

    def view(self, result):
        observations = {key: value for player in self.players for key, value in player.observe().items()}
        return self.objects.view(self.adjust, {**observations, "Step": {"result": result}})

    def settle(self, result, expected, hold, patience):
        """The view once nothing changes any more. An expected view is waited for longer, and is accepted after `hold` seconds."""
        cluster, view = self.cluster, None
        start = changed = time.monotonic()
        while True:
            has_changes, has_new = self.receive()
            has_acted = any([player.act() for player in self.players])
            new = self.view(result) if has_changes or has_acted or view is None or cluster.poll >= 0.3 else view
            now = time.monotonic()
            if has_new or has_acted or new != view:
                view, changed, cluster.changed = new, now, now
            still = now - changed
            # While other scenarios keep the components busy, this one's turn may not have come yet.
            is_quiet = still >= cluster.quiet and (now - cluster.changed > cluster.quiet / 4 or still > 3 * cluster.quiet)
            if expected is None or has_improvement(view):
                is_done = is_quiet
            else:
                is_done = still >= hold if view == expected else is_quiet and still >= patience
            if is_quiet:
                cluster.check_processes()
            if is_done:
                return view
            if now - start > cluster.limit + patience:
                return {**view, "Step": {"settled": False}}
            time.sleep(cluster.poll)

    def run(self, expected, hold, patience):
        """The view after each step, up to the first that is not as expected. `expected` may be shorter than the scenario."""
        views, steps = [], self.body["steps"]
        try:
            for player in self.players:
                player.set_up()
            for self.step, step in enumerate([None, *steps]):
                wanted = expected[self.step] if self.step < len(expected) else None
                result = step and self.perform(step)
                views.append(self.settle(result, wanted, hold if self.step < len(steps) else self.cluster.quiet, patience))
                if wanted not in (None, views[-1]) or "settled" in views[-1].get("Step", {}):
                    break
            return views
        finally:
            self.restarts.leave()
            for player in self.players:
                player.tear_down()
