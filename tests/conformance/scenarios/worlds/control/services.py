"""Makes a Service look as it does when it is read. Kubernetes' watches skip what it changes in a read."""
from session import Player


class Services(Player):
    def adjust(self, thing):
        if thing["kind"] == "Service" and thing["spec"]["type"] == "ExternalName":
            thing["spec"].pop("internalTrafficPolicy", None)


PLAYER = Services
