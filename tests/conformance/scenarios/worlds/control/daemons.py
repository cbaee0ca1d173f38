"""With `equal-nodes: true` in a scenario, it is not compared which node a DaemonSet's pod is for. Kubernetes updates them in any order."""
from names import controller_of
from session import Player


class Daemons(Player):
    def adjust(self, thing):
        if self.session.body.get("equal-nodes") and thing["kind"] == "Pod" and controller_of(thing).get("kind") == "DaemonSet":
            thing["spec"].update({key: "<any>" for key in ("nodeName", "affinity") if key in thing["spec"]})


PLAYER = Daemons
