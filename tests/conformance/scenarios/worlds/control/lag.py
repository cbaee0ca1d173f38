"""Time for Kubernetes' fixed delays, which Skiff does not have: its EndpointSlice controller, for example, syncs after a second."""
from session import Player
from user import User


class Lag(Player):
    def step_lag(self, step):
        """{lag: SECONDS, after: STEP}: performs the step, and then waits on Kubernetes. Both wait before they empty a namespace."""
        result = self.session.perform(step["after"])
        if not self.cluster.is_skiff or str(step["after"].get("delete")).startswith("Namespace/"):
            self.session.player(User).step_wait({"wait": step["lag"]})
        return result


PLAYER = Lag
