"""The user's steps again, for scenarios about admission: the result is the message with which a request is refused."""
from api import at
from user import User


class Refusals(User):
    def set_up(self):
        pass

    def request(self, *request, **options):
        status, body = self.api.call(*request, **options)
        return "ok" if status < 300 else at(body, "message") if status == 403 else status

    def step_explain(self, step):
        """{explain: STEP}, where STEP is a `create` or a `patch`."""
        return getattr(self, "step_" + next(iter(step["explain"])))(step["explain"])


PLAYER = Refusals
