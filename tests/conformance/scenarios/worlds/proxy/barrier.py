"""Tells when every kube-proxy has applied all earlier changes. It changes a Service and its EndpointSlices, whose watches deliver
changes in order, and waits until connections show that."""
import threading
import time

from waiting import PATIENCE

from .network import ADDRESSES, FAMILIES, NODES, SERVER_PORTS


class Barrier:
    def __init__(self, cluster):
        self.cluster, self.api, self.lock = cluster, cluster.api, threading.Lock()
        self.number, self.started, self.late = 0, 0, []
        spec = {"ipFamilyPolicy": "RequireDualStack", "ports": [{"port": 1}]}
        service = self.api.must("POST", self.api.path("Service", "default"), {"metadata": {"name": "barrier"}, "spec": spec})
        self.addresses = service["spec"]["clusterIPs"]
        for family, address in zip(FAMILIES, ADDRESSES["pod-1b"]):
            metadata = {"name": family.lower(), "labels": {"kubernetes.io/service-name": "barrier"}}
            self.api.must("POST", self.api.path("EndpointSlice", "default"),
                          {"metadata": metadata, "addressType": family, "endpoints": [{"addresses": [address]}]})

    def advance(self, port, target_port):
        """Returns the nodes and addresses that have not followed."""
        self.api.must("PATCH", self.api.path("Service", "default", "barrier"), {"spec": {"ports": [{"port": port}]}})
        for family in FAMILIES:
            self.api.must("PATCH", self.api.path("EndpointSlice", "default", family.lower()), {"ports": [{"port": target_port}]})
        routes = {f"{node} {family}": (node, "TCP", address, port, 1, False)
                  for node in NODES for family, address in zip(FAMILIES, self.addresses)}
        wanted = "pod-1b sees" if target_port == SERVER_PORTS[0] else f"pod-1b:{target_port} sees"
        deadline = time.monotonic() + (1 if self.late else 8 * PATIENCE)
        while routes and time.monotonic() < deadline:
            time.sleep(0.03 if self.cluster.is_skiff else 0.2)
            self.cluster.check_processes()
            outcomes = self.cluster.ask_prober("probe", routes)
            routes = {name: route for name, route in routes.items() if not outcomes[name][0].startswith(wanted)}
        return sorted(routes)

    def wait(self):
        """Returns what does not follow changes. Sessions that wait at the same time share the work."""
        asked = time.monotonic()
        with self.lock:
            if self.started < asked:
                self.started, self.number = time.monotonic(), self.number + 1
                # Twice, because a sync deletes stale flows and opens health check ports after it has written the rules.
                for port in (2 * self.number, 2 * self.number + 1):
                    self.late = self.advance(port, SERVER_PORTS[self.number % 2])
            return self.late
