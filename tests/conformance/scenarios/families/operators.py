"""An operator writes one object in every way, under webhooks, policies, finalizers and a quota, while an observer records."""
from families.objects import pod_spec, template

WORLD = "control"
HOLD = ["example.com/hold"]
ANYTHING = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
WIDGETS = {"kind": "CustomResourceDefinition", "apiVersion": "apiextensions.k8s.io/v1", "metadata": {"name": "widgets.example.com"},
           "spec": {"group": "example.com", "scope": "Namespaced", "names": {"kind": "Widget", "plural": "widgets"},
                    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": ANYTHING}, "subresources": {
                        "status": {}, "scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}}}]}}
OBSERVED = {"observe": True,
            "cluster": {"objects": [WIDGETS], "flags": {"controller-manager": ["--use-service-account-credentials"]}}}
CONDITION = {"conditions": [{"type": "Seen", "status": "True", "reason": "Seen", "message": "", "lastTransitionTime": "$AGO(5)"}]}
SELECTED = {"selector": {"matchLabels": {"app": "a"}}, "template": template()}
# For each kind: its version, its plural, new objects, changes of an object, and a change of its status.
KINDS = {
    "ConfigMap": ("v1", "configmaps", [{"data": {"a": "1"}}], [{"data": {"a": "2"}}, {"data": {}}], None),
    "Widget": ("example.com/v1", "widgets", [{"spec": {"replicas": 1}}], [{"spec": {"size": 2}}], {"replicas": 3}),
    "Pod": ("v1", "pods", [{"spec": pod_spec(image, nodeName=node)} for image in ("app:1", "stuck") for node in ("$ID-n1", "none")],
            [{"spec": {"activeDeadlineSeconds": 9999}}, {"spec": {"hostname": "other"}}], {"message": "seen"}),
    "Service": ("v1", "services", [{"spec": {"type": kind, "ports": [{"port": 80}]}} for kind in ("ClusterIP", "NodePort")],
                [{"spec": {"type": "NodePort"}}, {"spec": {"type": "LoadBalancer"}}, {"spec": {"clusterIP": None, "clusterIPs": None}},
                 {"spec": {"externalIPs": []}}], CONDITION),
    "Deployment": ("apps/v1", "deployments", [{"spec": {**SELECTED, "replicas": 2, "paused": True}}],
                   [{"spec": {"minReadySeconds": 3}}, {"spec": {"template": {"spec": {"tolerations": []}}}}], {"collisionCount": 1}),
    "Job": ("batch/v1", "jobs", [{"spec": {"suspend": True, "template": template(restartPolicy="Never")}}],
            [{"spec": {"backoffLimit": 2}}], None),
    "PersistentVolumeClaim": ("v1", "persistentvolumeclaims",
                              [{"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}],
                              [{"spec": {"storageClassName": "none"}}], CONDITION),
}
SCALABLE = ("Widget", "Deployment")
METADATA = [{}, {}, {"labels": {"b": "1"}}, {"annotations": {"b": "1"}}, {"finalizers": HOLD}, {"finalizers": []}, {"generation": 7},
            {"resourceVersion": "1"}, {"resourceVersion": None}, {"uid": "other"}, {"uid": None}, {"creationTimestamp": None}]
POLICIES = [
    ("CREATE", "has(object.metadata.uid) && has(object.metadata.creationTimestamp)"),
    ("CREATE", "!has(object.spec) || !has(object.spec.ports) || object.spec.clusterIP != ''"),
    ("UPDATE", "!has(object.spec) || !has(object.spec.ports) || object.spec.ports.all(p, has(p.nodePort))"),
    ("UPDATE", "object.metadata.?generation == oldObject.metadata.?generation"),
    ("UPDATE", "object.metadata.?labels == oldObject.metadata.?labels"),
    ("DELETE", "has(request.options.gracePeriodSeconds) && request.options.gracePeriodSeconds > 0"),
    ("DELETE", "!has(oldObject.metadata.deletionTimestamp)"),
    ("DELETE", "!has(request.options.propagationPolicy)"),
]


class Subject:
    def __init__(self, random):
        self.random, self.kind = random, random.choice([*KINDS, "Pod", "Pod", "Service", "Widget"])
        self.version, self.plural, self.fresh, self.changes, self.status = KINDS[self.kind]
        self.target, self.first = f"{self.kind}/a", random.choice(self.fresh)

    def whole(self, **metadata):
        return {"apiVersion": self.version, "kind": self.kind, **self.first,
                "metadata": {key: value for key, value in {"name": "a", **metadata}.items() if value is not None}}

    def send(self, method, suffix, body, **more):
        query = self.random.choice([{}] * 7 + [{"query": "dryRun=All"}])
        return {"send": method, "to": self.target + suffix, "with": body, **query, **more}

    def create(self):
        metadata = self.random.choice([*METADATA, {"name": "b"}, {"deletionTimestamp": "$AGO(5)", "deletionGracePeriodSeconds": 5}])
        return {**self.send("POST", "", self.whole(**metadata)), "to": self.kind}

    def update(self):
        suffix = self.random.choice(["", "/status"] if self.status else [""])
        body = {"metadata": self.random.choice(METADATA), **self.random.choice([{}, *self.changes]),
                **self.random.choice([{}, {"status": self.status}] if self.status else [{}])}
        if suffix and self.kind == "Widget":  # Kubernetes records an owner for the metadata that it then ignores
            body["metadata"] = {key: value for key, value in body["metadata"].items() if key not in ("labels", "annotations", "finalizers")}
        # In Kubernetes, a PUT of a missing Service's status creates the Service.
        puts = [self.send("PUT", suffix, body, **{"or": self.whole()})] * (not suffix or self.kind != "Service")
        return self.random.choice([self.send("PATCH", suffix, body), *puts])

    def apply(self):
        return self.send("PATCH", "", self.whole(**self.random.choice(METADATA)), type="apply")

    def scale(self):
        # Kubernetes writes a custom resource even for a Scale that changes nothing, because its managedFields lose their times.
        specs = [{"replicas": 0}, {"replicas": 3}, *[{}] * (self.kind == "Deployment")]
        body = {"apiVersion": "autoscaling/v1", "kind": "Scale", "spec": self.random.choice(specs),
                "metadata": {"name": "a", **self.random.choice([{}, {}, {"resourceVersion": "1"}, {"uid": "other"}])}}
        # Kubernetes 1.34 fails with 500 when a custom resource's Scale is applied twice.
        applies = [self.send("PATCH", "/scale", body, type="apply", query="force=true")] * (self.kind == "Deployment")
        return self.random.choice([self.send("PUT", "/scale", body, **{"or": body}), self.send("PATCH", "/scale", body), *applies])

    def delete_options(self):
        return {**self.random.choice([{}, {}, *({"gracePeriodSeconds": seconds} for seconds in (0, 0, 5, -1))]),
                **self.random.choice([{}, {}, {"orphanDependents": False}, {"dryRun": ["All"]}, {"preconditions": {"uid": "other"}},
                                      {"preconditions": {"resourceVersion": "1"}}, {"preconditions": {"uid": f"$UID({self.target})"}},
                                      *({"propagationPolicy": policy} for policy in ("Foreground", "Background", "Orphan"))])}

    def delete(self):
        return {"send": "DELETE", "to": self.random.choice([self.target] * 4 + [self.kind]), "with": self.delete_options()}

    def evict(self):
        return self.send("POST", "/eviction", {"apiVersion": self.random.choice(["policy/v1", "policy/v1beta1"]), "kind": "Eviction",
                                               "metadata": {"name": "a"}, "deleteOptions": self.delete_options()})

    def release(self):
        return self.send("PATCH", "", {"metadata": {"finalizers": None}})

    def obstacle(self):
        operation, expression = self.random.choice(POLICIES)
        path, value = self.random.choice([("labels", {"hook": "1"}), ("finalizers", HOLD), ("generation", 9), ("resourceVersion", "1")])
        return self.random.choice([
            {"policy": f"request.userInfo.username != 'operator' || {expression}", "operations": [operation], "resources": [self.plural]},
            {"webhook": f"{operation} {self.plural}", "deny": self.random.choice(["mutating", "validating"]), "user": "operator"},
            {"webhook": f"{self.random.choice(['CREATE', 'UPDATE'])} {self.plural}", "user": "operator",
             "patch": [{"op": "add", "path": f"/metadata/{path}", "value": value}]},
            {"create": {"kind": "ResourceQuota", "name": "q", "spec": {"hard": {self.random.choice(
                ["configmaps", "pods", "services", "services.nodeports", "persistentvolumeclaims"]): self.random.choice(["0", "1"])}}}}])


def generate(random):
    subject = Subject(random)
    writes = [subject.create, subject.update, subject.update, subject.update, subject.apply, subject.delete, subject.delete,
              subject.release, subject.obstacle, *[subject.scale] * 2 * (subject.kind in SCALABLE),
              *[subject.evict] * (subject.kind == "Pod")]
    first = {"send": "POST", "to": subject.kind, "with": subject.whole(finalizers=random.choice([None, HOLD]))}
    start = random.choice([[first], [first], [first], [subject.obstacle(), first], [subject.apply()]])
    return {**OBSERVED, "nodes": 1, "steps": start + [random.choice(writes)() for _ in range(random.randint(4, 7))]}
