"""A namespace that gets extreme objects, updates and deletions."""
import json
import re

from collisions import collision
from generator import applied, type_key, with_images
from values import INT64
from waiting import wait_for

IMAGE = "skiff.local/busybox:1"
# What an administrator gives a tenant. Without it, a billion replicas and an anti-affinity to all pods are orders to be carried out.
QUOTAS = {
    "counts": {"hard": {"count/pods": "6", "count/jobs.batch": "10", "persistentvolumeclaims": "10"}},
    "affinity": {"hard": {"pods": "0"},
                 "scopeSelector": {"matchExpressions": [{"scopeName": "CrossNamespacePodAffinity", "operator": "Exists"}]}},
}
# The first object of such a kind has the name by which others refer to it.
KNOWN_NAMES = {"Deployment": "d", "PersistentVolumeClaim": "c", "ResourceClaim": "c", "ResourceClaimTemplate": "t", "Endpoints": "s"}


class Record:
    """What a run has sent. Several threads add to it."""

    def __init__(self):
        self.created, self.updated, self.refused = [], [], []  # the kind of each object
        self.fields, self.server_errors, self.requests = set(), [], []


def without_refused(changes, status):
    """Drops the changes at the fields that the refusal names, or else half of them."""
    named = [re.findall(r"[^.\[\]]+", cause.get("field", "")) for cause in status.get("details", {}).get("causes", [])]
    kept = [change for change in changes if not any(all(str(a) == b for a, b in zip(change.path, field)) for field in named if field)]
    return kept if len(kept) < len(changes) else changes[:len(changes) // 2]


class Tenant:
    def __init__(self, api, name, generator, resources, record):
        self.api, self.name, self.generator, self.resources, self.record = api, name, generator, resources, record
        self.objects = []
        self.home = f"/api/v1/namespaces/{name}"
        api.must("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": {"pod-security.kubernetes.io/enforce": "baseline"}}})
        for quota, spec in QUOTAS.items():
            api.must("POST", f"{self.home}/resourcequotas", {"metadata": {"name": quota}, "spec": spec})
        for fixture, manifest in generator.fixtures:
            api.must("POST", self.collection(manifest), {**manifest, "metadata": {"name": fixture}})

    def wait_until_usable(self):
        wait_for(f"the ServiceAccount of {self.name}", lambda: self.api.ask("GET", f"{self.home}/serviceaccounts/default").status == 200)
        wait_for(f"the quotas of {self.name}",
                 lambda: all(quota["status"].get("used") for quota in self.api.must("GET", f"{self.home}/resourcequotas")["items"]))

    def collection(self, manifest):
        version = manifest["apiVersion"]
        return f"/{'apis' if '/' in version else 'api'}/{version}/namespaces/{self.name}/{self.resources[type_key(manifest)]}"

    def path(self, item):
        return f"{self.collection(item)}/{item['metadata']['name']}"

    def send(self, method, path, body):
        text = json.dumps(body)
        answer = self.api.ask(method, path, text.encode())
        if answer.status < 300 or answer.status >= 500:
            self.record.requests.append(f'{{"method": "{method}", "path": "{path}", "status": {answer.status}, "body": {text}}}')
        if answer.status >= 500 and not re.search(r"too large|larger than|range is full", answer.body["message"]):
            self.record.server_errors.append(f"{method} {path}: {answer.status} {answer.body['message'][:300]}")
        return answer

    def write(self, method, path, manifest):
        """Sends the manifest with as many changes as the apiserver accepts, and at least one. Returns the object or None."""
        random = self.generator.random
        changes = collision(random, manifest, self.objects) if random.random() < 0.3 else []
        changes += self.generator.changes(applied(manifest, changes))
        while changes:
            answer = self.send(method, path, with_images(applied(manifest, changes), IMAGE))
            if answer.status < 300:
                self.record.fields |= {change.label for change in changes}
                return answer.body
            self.record.refused.append(manifest["kind"])
            if answer.status == 409 or "exceeded quota" in answer.body["message"]:
                break
            changes = without_refused(changes, answer.body)
        return None

    def create(self, manifest):
        kind = manifest["kind"]
        is_first = all(item["kind"] != kind for item in self.objects)
        manifest["metadata"]["name"] = KNOWN_NAMES[kind] if is_first and kind in KNOWN_NAMES else f"o{len(self.objects)}"
        while not (created := self.write("POST", self.collection(manifest), manifest)) and self.generator.random.random() < 0.5:
            pass
        if created:
            self.objects.append(created)
            self.record.created.append(kind)

    def fill(self, count):
        """Pods come first, because workloads may use up the quota, and the kinds that could refuse all pods come last."""
        self.wait_until_usable()
        bases = [self.generator.base() for _ in range(3 * count)]
        chosen = sorted(bases[:count], key=lambda base: {"Pod": 0, "LimitRange": 2, "ResourceQuota": 2}.get(base["kind"], 1))
        for base in chosen + bases[count:]:
            if len(self.objects) < count:
                self.create(base)

    def disturb(self):
        """Changes and deletes some of the objects, which the components have seen by now."""
        random = self.generator.random
        for item in self.objects:
            action = random.random()
            current = self.api.ask("GET", self.path(item)) if action < 0.35 else None
            if not current or current.status != 200:
                continue
            if action < 0.25:
                del current.body["metadata"]["resourceVersion"]
                current.body["metadata"].pop("managedFields", None)
                path = self.path(item) + ("/resize" if item["kind"] == "Pod" and action < 0.1 else "")
                if self.write("PUT", path, current.body):
                    self.record.updated.append(item["kind"])
            else:
                options = {"gracePeriodSeconds": random.choice([0, 2147484, 9223372037, INT64]),
                           "propagationPolicy": random.choice(["Foreground", "Background", "Orphan"])}
                self.send("DELETE", self.path(item), options)

    def delete(self):
        self.api.must("DELETE", self.home)
        self.is_gone()

    def is_gone(self):
        """Shortens the grace periods, but leaves it to the kubelets to stop the pods."""
        self.api.ask("DELETE", f"{self.home}/pods?gracePeriodSeconds=1")
        return self.api.ask("GET", self.home).status == 404

    def remains(self):
        """Says what keeps the namespace."""
        status = self.api.ask("GET", self.home).body["status"]  # a string if it has just gone
        conditions = [item["message"] for item in status.get("conditions", [])] if isinstance(status, dict) else []
        pods = [(pod["metadata"]["name"], pod["metadata"].get("finalizers"), pod["spec"].get("nodeName"), str(pod["status"])[:2000])
                for pod in self.api.must("GET", f"{self.home}/pods")["items"]]
        return f"{self.name}: {conditions} {pods}"
