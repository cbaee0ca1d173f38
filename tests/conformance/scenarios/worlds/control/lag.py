"""Time for Kubernetes' fixed delays, which Skiff does not have: its namespace controller, for example, starts after five seconds."""
from session import Player
from user import User


class Lag(Player):
    def step_lag(self, step):
        """{lag: SECONDS, after: STEP}: performs the step, and then waits only on Kubernetes."""
        result = self.session.perform(step["after"])
        if not self.cluster.is_skiff:
            self.session.player(User).step_wait({"wait": step["lag"]})
        return result


PLAYER = Lag
