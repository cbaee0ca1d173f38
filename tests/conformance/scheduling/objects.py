"""Random nodes, pods and volumes for compare.py, and the profiles that both schedulers run."""

NAMESPACES = ["red", "green", "blue"]
APPS = ["web", "db", "cache", "queue"]
HOST, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
IMAGES = {"example.com/big:1": 900 << 20, "example.com/medium:latest": 300 << 20, "example.com/small:1": 40 << 20}
REQUIRED, PREFERRED = "requiredDuringSchedulingIgnoredDuringExecution", "preferredDuringSchedulingIgnoredDuringExecution"
GPU = "example.com/gpu"
NODES, CLAIMS = 30, 24


def arguments(**by_plugin):
    return [{"name": name, "args": args} for name, args in by_plugin.items()]


def weighted(**weights):
    return [{"name": name, "weight": weight} for name, weight in weights.items()]


PROFILES = {
    "default": {},
    "packing": {
        "pluginConfig": arguments(
            NodeResourcesFit={"scoringStrategy": {"type": "MostAllocated", "resources": weighted(cpu=3, memory=1, **{GPU: 5})}},
            NodeResourcesBalancedAllocation={"resources": weighted(cpu=1, memory=1, **{GPU: 1, "ephemeral-storage": 1})},
            InterPodAffinity={"hardPodAffinityWeight": 30},
            PodTopologySpread={"defaultingType": "List", "defaultConstraints": [
                {"maxSkew": 2, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule"},
                {"maxSkew": 1, "topologyKey": "rack", "whenUnsatisfiable": "ScheduleAnyway", "nodeTaintsPolicy": "Honor"}]}),
        "plugins": {"score": {"enabled": weighted(NodeResourcesFit=7), "disabled": [{"name": "ImageLocality"}]}},
    },
    "shaped": {
        "pluginConfig": arguments(
            NodeResourcesFit={"ignoredResourceGroups": ["example.com"], "scoringStrategy": {
                "type": "RequestedToCapacityRatio", "resources": weighted(cpu=2, memory=1, **{"ephemeral-storage": 1}),
                "requestedToCapacityRatio": {"shape": [{"utilization": u, "score": s} for u, s in [(10, 0), (47, 10), (90, 3)]]}}},
            InterPodAffinity={"ignorePreferredTermsOfExistingPods": True},
            NodeAffinity={"addedAffinity": {
                REQUIRED: {"nodeSelectorTerms": [{"matchExpressions": [{"key": "generation", "operator": "Gt", "values": ["1"]}]}]},
                PREFERRED: [{"weight": 20, "preference": {"matchExpressions": [{"key": "disk", "operator": "In", "values": ["ssd"]}]}}]}}),
        "plugins": {"multiPoint": {"enabled": [{"name": "TaintToleration"}, *weighted(PodTopologySpread=5)], "disabled": [{"name": "VolumeZone"}]},
                    "filter": {"enabled": [{"name": "NodeResourcesFit"}]}},
    },
}


class Generator:
    def __init__(self, random):
        self.random = random

    def sometimes(self, chance):
        return self.random.random() < chance

    def some(self, make, most):
        return [make() for _ in range(self.random.randint(1, most))]

    def node_labels(self, name):
        pick = self.random.choice
        labels = {ZONE: pick("aabbc"), "rack": pick("123456"), "disk": pick(["ssd", "hdd"]), "generation": pick("123456")}
        return {HOST: name, **{key: value if self.sometimes(0.9) else None for key, value in labels.items()}}

    def node_spec(self):
        effects = self.random.sample(["NoSchedule", "PreferNoSchedule", "PreferNoSchedule", "NoExecute"], self.random.choice([0, 0, 0, 1, 2]))
        return {"unschedulable": self.sometimes(0.05), "taints": [{"key": f"taint{i}", "value": "v", "effect": e} for i, e in enumerate(effects)]}

    def node(self, name):
        pick = self.random.choice
        amounts = {"cpu": pick(["4", "7900m", "16"]), "memory": pick(["8Gi", "15000Mi", "32Gi"]), "pods": pick(["8", "20", "110"]),
                   "ephemeral-storage": "50Gi", **({GPU: pick("124")} if self.sometimes(0.4) else {})}
        images = [{"names": [image], "sizeBytes": size} for image, size in IMAGES.items() if self.sometimes(0.5)]
        return {"metadata": {"name": name, "labels": {k: v for k, v in self.node_labels(name).items() if v}}, "spec": self.node_spec(),
                "status": {"allocatable": amounts, "capacity": amounts, "images": images}}

    def container(self, name, size):
        pick = self.random.choice
        amounts = {"cpu": f"{size * pick([50, 130, 500])}m", "memory": f"{size * pick([64, 300, 1024])}Mi"}
        requests = {key: value for key, value in amounts.items() if self.sometimes(0.8)}
        if self.sometimes(0.1):
            requests["ephemeral-storage"] = pick(["1Gi", "20Gi"])
        limits = {GPU: "1"} if self.sometimes(0.05) else {}
        return {"name": name, "image": pick([*IMAGES, "example.com/medium", "absent"]), "resources": {"requests": {**requests, **limits}, "limits": limits}}

    def node_term(self):
        if self.sometimes(0.1):
            return {"matchFields": [{"key": "metadata.name", "operator": self.random.choice(["In", "NotIn"]), "values": [self.node_name()]}]}
        choices = [(ZONE, "In", ["a", "c"]), (ZONE, "NotIn", ["a"]), ("disk", "Exists", []), ("rack", "DoesNotExist", []),
                   ("generation", "Gt", ["2"]), ("generation", "Lt", ["5"]), ("disk", "In", ["ssd"]), ("unknown", "NotIn", ["x"])]
        return {"matchExpressions": [dict(zip(["key", "operator", "values"], c)) for c in self.some(lambda: self.random.choice(choices), 2)]}

    def node_name(self):
        return f"node-{self.random.randrange(NODES)}"

    def selector(self):
        app = self.random.choice(APPS)
        others = [{"matchLabels": {"app": app, "track": "stable"}}, {}, None,
                  {"matchExpressions": [{"key": "app", "operator": self.random.choice(["In", "NotIn"]), "values": self.random.sample(APPS, 2)}]},
                  {"matchExpressions": [{"key": "track", "operator": self.random.choice(["Exists", "DoesNotExist"])}]}]
        return {"matchLabels": {"app": app}} if self.sometimes(0.6) else self.random.choice(others)

    def pod_term(self, keys):
        scope = self.random.choice([{}, {}, {}, {"namespaces": ["red", "blue"]}, {"namespaceSelector": {}},
                                    {"namespaceSelector": {"matchLabels": {"team": "one"}}}])
        return {"labelSelector": self.selector(), "topologyKey": self.random.choice(keys), **scope}

    def pod_affinity(self, chance, keys):
        terms = {}
        if self.sometimes(chance):
            terms[REQUIRED] = self.some(lambda: self.pod_term(keys), 2)
        if self.sometimes(0.2):
            terms[PREFERRED] = self.some(lambda: {"weight": self.random.randint(1, 100), "podAffinityTerm": self.pod_term([HOST, ZONE, "rack"])}, 2)
        return terms

    def constraint(self, key):
        pick = self.random.choice
        constraint = {"maxSkew": pick([1, 1, 2, 4]), "topologyKey": key, "whenUnsatisfiable": pick(["DoNotSchedule", "ScheduleAnyway"]),
                      "labelSelector": self.selector(), "nodeAffinityPolicy": pick([None, "Ignore"]), "nodeTaintsPolicy": pick([None, "Honor"])}
        if constraint["whenUnsatisfiable"] == "DoNotSchedule" and self.sometimes(0.2):
            constraint["minDomains"] = pick([2, 5])
        if list((constraint["labelSelector"] or {}).get("matchLabels", {})) == ["app"] and self.sometimes(0.3):
            constraint["matchLabelKeys"] = ["track"]
        return constraint

    def pod(self, size=1, repels=0.03):
        """What a pod has that is on a node already."""
        labels = {"app": self.random.choice(APPS), **({"track": self.random.choice(["stable", "canary"])} if self.sometimes(0.6) else {})}
        spec = {"containers": [self.container(f"c{i}", size) for i in range(self.random.choice([1, 1, 2]))], "terminationGracePeriodSeconds": 0,
                "priority": self.random.choice([0, 0, 10, 20]),
                "affinity": {"podAffinity": self.pod_affinity(0.12, [HOST, ZONE, "rack"]), "podAntiAffinity": self.pod_affinity(repels, [HOST, HOST, "rack"])}}
        if self.sometimes(0.15):
            spec["initContainers"] = [{**self.container(f"i{i}", size), "restartPolicy": self.random.choice([None, "Always"])} for i in range(2)]
        if self.sometimes(0.15):
            spec["containers"][0]["ports"] = [{"containerPort": 80, "hostPort": self.random.choice([80, 81]), "protocol": self.random.choice(["TCP", "UDP"]),
                                               "hostIP": self.random.choice(["", "127.0.0.1", "127.0.0.2"])}]
        return {"metadata": {"namespace": self.random.choice(NAMESPACES), "labels": labels}, "spec": spec}

    def pending_pod(self):
        pod = self.pod(self.random.choice([1, 1, 1, 6, 14]), 0.2)
        spec, app = pod["spec"], pod["metadata"]["labels"]["app"]
        spec["priority"] = self.random.choice([0, 0, 15, 100])
        spec["tolerations"] = self.random.choice([[], [], [{"operator": "Exists"}], [{"key": "taint0", "value": "v"}],
                                                  [{"operator": "Exists", "effect": "PreferNoSchedule"}]])
        spec["affinity"]["nodeAffinity"] = nodes = {}
        if self.sometimes(0.3):
            nodes[REQUIRED] = {"nodeSelectorTerms": self.some(self.node_term, 2)}
        if self.sometimes(0.3):
            nodes[PREFERRED] = self.some(lambda: {"weight": self.random.randint(1, 100), "preference": self.node_term()}, 3)
        if self.sometimes(0.15):
            spec["nodeSelector"] = self.random.choice([{"disk": "ssd"}, {ZONE: "b"}, {ZONE: "c", "disk": "hdd"}])
        if self.sometimes(0.4):
            spec["topologySpreadConstraints"] = [self.constraint(key) for key in self.random.sample([HOST, ZONE, "rack"], self.random.randint(1, 2))]
        if self.sometimes(0.5):
            version, kind = self.random.choice([("apps/v1", "ReplicaSet"), ("apps/v1", "StatefulSet"), ("v1", "ReplicationController")])
            pod["metadata"]["ownerReferences"] = [{"apiVersion": version, "kind": kind, "name": app, "uid": "1", "controller": True}]
        if self.sometimes(0.12):
            pod["metadata"]["namespace"] = "red"
            spec["volumes"] = [{"name": "v", "persistentVolumeClaim": {"claimName": f"claim-{self.random.randrange(CLAIMS + 1)}"}}]
        return pod

    def volume_and_claim(self, number):
        """They are bound to each other."""
        name, modes = f"claim-{number}", [self.random.choice(["ReadWriteOnce", "ReadWriteOnce", "ReadWriteOncePod"])]
        volume = {"metadata": {"name": name}, "spec": {"accessModes": modes, "capacity": {"storage": "1Gi"}, "csi": {"driver": "d", "volumeHandle": name}}}
        if self.sometimes(0.5):
            volume["spec"]["nodeAffinity"] = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "rack", "operator": "In", "values": ["1", "2", "3"]}]}]}}
        elif self.sometimes(0.6):
            volume["metadata"]["labels"] = {ZONE: self.random.choice(["a", "b__c"])}
        claim = {"metadata": {"name": name, "annotations": {"pv.kubernetes.io/bind-completed": "yes"}},
                 "spec": {"accessModes": modes, "volumeName": name, "resources": {"requests": {"storage": "1Gi"}}}}
        return volume, claim
