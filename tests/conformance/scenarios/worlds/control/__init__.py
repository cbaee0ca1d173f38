"""The world of the controllers and the scheduler. Each file in this directory has a player for something outside the control plane."""
import importlib
import pkgutil

from cluster import ControlPlane
from user import User

PLAYERS = [importlib.import_module(f"{__name__}.{module.name}").PLAYER for module in pkgutil.iter_modules(__path__)]


class Cluster(ControlPlane):
    players = (User, *PLAYERS)

    def flags(self, component):
        signer = [f"--cluster-signing-cert-file={self.pki}/ca.crt", f"--cluster-signing-key-file={self.pki}/ca.key"]
        return super().flags(component) + (signer if component == "controller-manager" else [])

    def populate(self):
        # The controllers evict nothing while all nodes are down.
        node = {"metadata": {"name": "healthy"}, "spec": {"unschedulable": True},
                "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
        if self.settings.get("healthy-node", True):
            self.api.must("POST", "/api/v1/nodes", node)
        super().populate()
