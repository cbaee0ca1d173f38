"""An ordinary user in a namespace of their own, who must not notice the others."""
import itertools
import os
import subprocess
import threading
import time

from tenant import IMAGE
from waiting import PATIENCE, wait_for

HOME = "/api/v1/namespaces/bystander"
DEPLOYMENTS = "/apis/apps/v1/namespaces/bystander/deployments"


def kubectl(*arguments):
    done = subprocess.run([os.environ["KUBECTL"], "-n", "bystander", *arguments], capture_output=True, text=True, timeout=30 * PATIENCE)
    if done.returncode:
        raise RuntimeError(f"kubectl {' '.join(arguments)}: {done.stdout}{done.stderr}")
    return done.stdout


def server(name, word, node):
    script = f"echo {word} | tee /dev/shm/index.html; trap exit TERM; httpd -p 80 -h /dev/shm; sleep 99999 & wait"
    spec = {"nodeSelector": {"kubernetes.io/hostname": node}, "enableServiceLinks": False,
            "containers": [{"name": "c", "image": IMAGE, "command": ["sh", "-c", script],
                            "readinessProbe": {"httpGet": {"port": 80}, "periodSeconds": 1, "timeoutSeconds": 10}}]}
    return {"metadata": {"name": name},
            "spec": {"revisionHistoryLimit": 0, "selector": {"matchLabels": {"server": name}},
                     "template": {"metadata": {"labels": {"server": name, "word": word}}, "spec": spec}}}


def fetch(address):
    return kubectl("exec", "deployment/steady", "--", "timeout", str(10 * PATIENCE), "wget", "-qO-", f"http://{address}/").strip()


def require(what, wanted, got):
    if wanted != got:
        raise RuntimeError(f"{what}: wanted {wanted}, got {got}")


class Bystander(threading.Thread):
    def __init__(self, api):
        super().__init__(daemon=True)
        self.api, self.seconds, self.failures = api, [], []
        self.turn, self.begun = threading.Lock(), 0
        api.must("POST", "/api/v1/namespaces", {"metadata": {"name": "bystander"}})
        for name in ("steady", "rolling"):
            api.must("POST", DEPLOYMENTS, server(name, name, "worker-1"))
            self.wait_for_rollout(name)
        port = self.expose("steady", "steady", "NodePort")["spec"]["ports"][0]["nodePort"]
        # Every node must have its rules before the observer counts them.
        node_ports = [f"{node['status']['addresses'][0]['address']}:{port}" for node in api.must("GET", "/api/v1/nodes")["items"]]
        wait_for("the bystander's Service", lambda: all(map(fetch, ["steady", *node_ports])), retry_on=(RuntimeError,))

    def expose(self, name, selected, kind):
        spec = {"type": kind, "selector": {"server": selected}, "ports": [{"port": 80}]}
        return self.api.must("POST", f"{HOME}/services", {"metadata": {"name": name}, "spec": spec})

    def wait_for_rollout(self, name):
        def is_complete():
            item = self.api.must("GET", f"{DEPLOYMENTS}/{name}")
            wanted = {"observedGeneration": item["metadata"]["generation"], "replicas": 1, "updatedReplicas": 1, "availableReplicas": 1}
            return wanted.items() <= item["status"].items()

        wait_for(f"the rollout of {name}", is_complete, pause=0.2)

    def cycle(self, number):
        """What is new may take a moment. What has worked before must work at the first try."""
        word = f"cycle-{number}"
        self.api.must("PUT", f"{DEPLOYMENTS}/rolling", server("rolling", word, f"worker-{number % 2 + 1}"))
        self.wait_for_rollout("rolling")
        require("the log", word, kubectl("logs", "-l", f"word={word}").strip())
        self.expose(word, "rolling", "ClusterIP")
        wait_for(f"the Service {word}", lambda: fetch(word) == word, pause=0.5, retry_on=(RuntimeError,))
        self.api.must("DELETE", f"{HOME}/services/{word}")
        require("the old Service", "steady", fetch("steady"))

    def run(self):
        for number in itertools.count():
            with self.turn:
                began, self.begun = time.monotonic(), number + 1
                try:
                    self.cycle(number)
                except (Exception, SystemExit) as error:
                    self.failures.append(f"{error!r} {error.__cause__ or ''}")
                self.seconds.append(time.monotonic() - began)
            time.sleep(0.5)

    def return_to_first_node(self):
        """Call it while paused, so that the nodes have the same pods as at the start."""
        self.api.must("PUT", f"{DEPLOYMENTS}/rolling", server("rolling", "rolling", "worker-1"))
        self.wait_for_rollout("rolling")

    def paused(self):
        """For a with statement, during which the bystander is between two cycles."""
        return self.turn

    def wait_for_next_cycle(self):
        """Until one that has not begun yet has ended. Each of its steps has a deadline."""
        wanted = self.begun + 1
        while len(self.seconds) < wanted:
            time.sleep(0.1)
