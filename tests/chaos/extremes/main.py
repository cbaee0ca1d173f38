"""main.py OBJECTS SEED FIRST_ROUND: see README.md."""
import pathlib
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from api_checks import Api, check, finish
from bystander import Bystander
from generator import Generator
from observer import Observer
from tenant import Record, Tenant
from waiting import eventually

TENANTS, OBJECTS_EACH = 10, 20
RESULTS = pathlib.Path("build/extremes")


def connect():
    return Api("https://127.0.0.1:6443", "build/cluster/pki")


def namespaced_resources(api):
    groups = api.must("GET", "/apis")["groups"]
    found = {}
    for version in ["/v1"] + [version["groupVersion"] for group in groups for version in group["versions"]]:
        for resource in api.ask("GET", "/api/v1" if version == "/v1" else f"/apis/{version}").body.get("resources", []):
            if resource["namespaced"] and "/" not in resource["name"] and {"create", "watch"} <= set(resource["verbs"]):
                found[f"{version}.{resource['kind']}"] = resource["name"]
    return found


def taken_by_others(api):
    services = api.must("GET", "/api/v1/services")["items"]
    nodes = api.must("GET", "/api/v1/nodes")["items"]
    addresses = [service["spec"]["clusterIP"] for service in services] + [node["status"]["addresses"][0]["address"] for node in nodes]
    node_ports = [port["nodePort"] for service in services for port in service["spec"]["ports"] if "nodePort" in port]
    return {"addresses": [address for address in addresses if address != "None"], "ports": [53, 443, 6443, 10250, 10256, *node_ports]}


class Run:
    def __init__(self, seed):
        self.seed, self.api, self.record = seed, connect(), Record()
        self.deleted = []
        self.resources = namespaced_resources(self.api)
        self.generator = Generator(self.resources)
        self.bystander = Bystander(connect())
        self.taken = taken_by_others(self.api)
        self.observer = Observer(self.api)
        self.bystander.start()

    def tenant(self, name):
        return Tenant(connect(), name, self.generator.seeded(f"{self.seed} {name}", self.taken), self.resources, self.record)

    def remaining_namespaces(self):
        return [tenant.remains() for tenant in self.deleted if not eventually(tenant.is_gone, pause=0.5)]

    def round(self, number):
        """Returns what went wrong. The namespaces of the round before go meanwhile."""
        tenants = [self.tenant(f"tenant-{number}-{i}") for i in range(TENANTS)]
        for step in (lambda tenant: tenant.fill(OBJECTS_EACH), Tenant.disturb):
            with ThreadPoolExecutor(3) as threads:
                list(threads.map(step, tenants))
            self.bystander.wait_for_next_cycle()
        problems = {"not deleted": self.remaining_namespaces()}
        with self.bystander.paused(), (RESULTS / "samples.txt").open("a") as samples:
            problems["busy"] = self.observer.lasting_activity()
            subprocess.run(["tests/chaos/churn/levels.py", "sample", str(number)], stdout=samples, check=True)
        problems |= {"not ready": self.observer.nodes_not_ready(), "restarted": self.observer.restarted(),
                     "killed": self.observer.too_large, "bystander": self.bystander.failures, "server error": self.record.server_errors}
        if not any(problems.values()):
            for tenant in tenants:
                tenant.delete()
            self.deleted = tenants
        return [f"{kind}: {problem}" for kind, found in problems.items() for problem in found]

    def rounds(self, objects, number):
        while len(self.record.created) < objects:
            began, self.record.requests = time.monotonic(), []
            try:
                problems = self.round(number)
            finally:
                (RESULTS / "last-round.jsonl").write_text("\n".join(self.record.requests))
            check_none(f"round {number} of seed {self.seed} harms nobody ({time.monotonic() - began:.0f} s)", problems)
            if problems:
                return False
            number += 1
        return True


def check_none(what, problems):
    check(what, not problems, "\n        ".join(problems))


def main(objects, seed, first_round):
    RESULTS.mkdir(exist_ok=True)
    (RESULTS / "samples.txt").write_text("")
    run = Run(seed)
    if run.rounds(int(objects), int(first_round)):
        check_none("the last namespaces are deleted", run.remaining_namespaces())
        with run.bystander.paused():
            check_none("the bystander still works", run.bystander.failures)
            run.bystander.return_to_first_node()
            check_none("nothing of the tenants is left in the components or on the nodes", run.observer.lasting_surplus())
            check_none("no program has restarted", run.observer.restarted())
    record, seconds = run.record, sorted(run.bystander.seconds)
    print(f"{len(record.created)} objects of {len(set(record.created))} kinds and {len(record.updated)} updates were accepted, "
          f"with extreme values in {len(record.fields)} fields; {len(record.refused)} requests were refused.")
    print(f"The bystander's {len(seconds)} cycles took {seconds[len(seconds) // 2]:.1f} s in the median, and at most {seconds[-1]:.1f} s.")
    finish()


main(*sys.argv[1:])
