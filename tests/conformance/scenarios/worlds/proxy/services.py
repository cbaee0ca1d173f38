"""Short ways to write Services, EndpointSlices and Nodes.

A Service without ports gets DEFAULT_PORTS. $NET4 and $NET6 begin addresses that no other scenario has: $NET4.1 and $NET6::1.
"""
import json

from session import Player
from user import User

from .network import ADDRESSES, FAMILIES, NODES, PODS

DEFAULT_PORTS = [{"name": "tcp", "protocol": "TCP", "port": 80}, {"name": "udp", "protocol": "UDP", "port": 80}]
STATES = {"ready": {"ready": True, "serving": True, "terminating": False},
          "unready": {"ready": False, "serving": False, "terminating": False},
          "terminating": {"ready": False, "serving": True, "terminating": True},
          "stopped": {"ready": False, "serving": False, "terminating": True}}


def endpoint(description, family):
    if isinstance(description, str):
        host, _, state = description.partition(" ")
        description = {"at": host, "conditions": STATES[state or "ready"]}
    hosts = description["at"].split()
    return {"addresses": [ADDRESSES[host][FAMILIES.index(family)] for host in hosts], "nodeName": PODS.get(hosts[0], hosts[0]),
            **{key: value for key, value in description.items() if key != "at"}}


class Services(Player):
    def __init__(self, session):
        super().__init__(session)
        number = len(self.cluster.sessions) + 100
        text = json.dumps(session.body)
        for alias, prefix, end in (("$NET4", f"198.19.{number}", "."), ("$NET6", f"2001:db8:{number}", ":")):
            text = text.replace(alias, prefix)
            self.objects.names.add(prefix + end, alias + end)
        session.body = json.loads(text)

    def prepare(self, thing):
        if thing["kind"] == "Service":
            thing.setdefault("spec", {}).setdefault("ports", DEFAULT_PORTS)

    def adjust(self, thing):
        """Only whether an object exists; the world `control` compares the fields."""
        thing.clear()

    def request(self, *request):
        return self.session.player(User).request(*request)

    def step_endpoints(self, step):
        """{endpoints: SERVICE, are: [ENDPOINT...], slice: NAME, families: [...], ports: [...], labels: {...}} writes the EndpointSlices
        NAME-ipv4 and NAME-ipv6. An endpoint is "HOST", "HOST STATE", or the API's fields with `at: HOST` for the address."""
        results = []
        for family in step.get("families", FAMILIES):
            name = f"{step.get('slice', step['endpoints'])}-{family.lower()}"
            body = {"metadata": {"name": name, "labels": {"kubernetes.io/service-name": step["endpoints"], **step.get("labels", {})}},
                    "addressType": family, "endpoints": [endpoint(each, family) for each in step["are"]],
                    "ports": step.get("ports", [{**port, "port": 8080} for port in DEFAULT_PORTS])}
            path = self.api.path("EndpointSlice", self.session.id)
            exists = self.api.call("GET", f"{path}/{name}")[0] == 200
            results.append(self.request("PUT", f"{path}/{name}", body) if exists else self.request("POST", path, body))
        return results

    def step_ingress(self, step):
        """{ingress: SERVICE, is: [ENTRY...]} sets status.loadBalancer.ingress."""
        path = self.api.path("Service", self.session.id, step["ingress"])
        return self.request("PATCH", path + "/status", {"status": {"loadBalancer": {"ingress": step["is"]}}})

    def step_node(self, step):
        """{node: NAME, with: PATCH, subresource: NAME}, or {node: NAME, delete: true}. The scenario must be `alone`."""
        assert self.session.body.get("alone") and step["node"] in NODES
        path = f"/api/v1/nodes/{step['node']}" + ("/" + step["subresource"] if "subresource" in step else "")
        return self.request("DELETE", path) if step.get("delete") else self.request("PATCH", path, step["with"])
