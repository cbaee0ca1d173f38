"""Claims, volumes and classes that are created, changed and deleted in any order, and pods that use them."""
from families.objects import pod

WORLD = "control"
MODES = [["ReadWriteOnce"]] * 4 + [["ReadWriteMany"], ["ReadWriteOnce", "ReadOnlyMany"], ["ReadWriteOncePod"]]
ON_FIRST_NODE = {"required": {"nodeSelectorTerms": [{"matchExpressions": [
    {"key": "kubernetes.io/hostname", "operator": "In", "values": ["$ID-n1"]}]}]}}
SOURCES = [{"hostPath": {"path": "/data"}}, {"nfs": {"server": "192.0.2.1", "path": "/"}},
           {"local": {"path": "/data"}, "nodeAffinity": ON_FIRST_NODE}]


class Generator:
    def __init__(self, random):
        self.random, self.pods, self.volumes = random, 0, 0

    def some(self, chance, **options):
        return {key: self.random.choice(values) for key, values in options.items() if self.random.random() < chance}

    def storage_class(self):
        provisioner = self.random.choice(["dynamic.$ID"] * 3 + ["absent.$ID", "kubernetes.io/no-provisioner", "kubernetes.io/unknown"])
        return {"kind": "StorageClass", "name": "$ID-class", "provisioner": provisioner,
                **self.some(0.5, volumeBindingMode=["WaitForFirstConsumer"], allowVolumeExpansion=[True], reclaimPolicy=["Retain"])}

    def volume(self):
        """No two have the same size, which would be a tie."""
        self.volumes += 1
        name, driver = f"$ID-v{self.volumes}", self.random.choice(["disk.$ID"] * 5 + ["broken.$ID"])
        source = self.random.choice([{"csi": {"driver": driver, "volumeHandle": name}}] * 4 + SOURCES)
        spec = {"capacity": {"storage": f"{self.random.choice([0, 2, 4, 6]) * 1024 + self.volumes}Mi"}, "storageClassName": "$ID-class",
                "accessModes": self.random.choice(MODES), **source,
                **self.some(0.3, persistentVolumeReclaimPolicy=["Delete"] * 3 + ([] if {"hostPath", "nfs"} & set(source) else ["Recycle"]),
                            claimRef=[{"namespace": "$ID", "name": "a"}, {"namespace": "$ID", "name": "a", "uid": "other"}]),
                **self.some(0.1, volumeMode=["Block"], storageClassName=["$ID-other"])}
        return {"kind": "PersistentVolume", "name": name, "spec": spec, **self.some(0.3, labels=[{"tier": "fast"}]),
                **self.some(0.1, annotations=[{"pv.kubernetes.io/provisioned-by": "absent.$ID"},
                                              {"volume.alpha.kubernetes.io/pre-resize-capacity": "1Gi"}])}

    def claim_spec(self):
        return {"accessModes": self.random.choice(MODES), "resources": {"requests": {"storage": self.random.choice(["1Gi", "1Gi", "3Gi"])}},
                "storageClassName": "$ID-class", **self.some(0.12, volumeName=["$ID-v1"], selector=[{"matchLabels": {"tier": "fast"}}],
                                                             volumeMode=["Block"])}

    def claim(self, name):
        return {"kind": "PersistentVolumeClaim", "name": name, "spec": self.claim_spec(),
                **self.some(0.1, finalizers=[["example.com/hold"]])}

    def user(self):
        self.pods += 1
        source = {"persistentVolumeClaim": {"claimName": "a"}}
        node = f"$ID-n{self.random.choice([1, 1, 2])}"
        place = self.random.choice([{"nodeName": node}, *[{"nodeSelector": {"kubernetes.io/hostname": node}}] * 2])
        if "nodeName" in place and self.random.random() < 0.6:  # the scheduler might see the pod before or after its claim
            source = {"ephemeral": {"volumeClaimTemplate": {"spec": self.claim_spec()}}}
        return pod(f"p{self.pods}", volumes=[{"name": "v", **source}], **place)

    def change(self):
        volume, claim = f"PersistentVolume/*#{self.random.randrange(3)}", "PersistentVolumeClaim/a"
        return self.random.choice([
            lambda: {"create": self.user()}, lambda: {"create": self.user()}, lambda: {"create": self.volume()},
            lambda: {"create": self.claim(self.random.choice("ab"))}, lambda: {"delete": claim}, lambda: {"delete": volume},
            lambda: {"delete": "Pod/*#0", **self.some(0.3, grace=[0])}, lambda: {"pod": "Pod/*#0", "becomes": "succeeded"},
            lambda: {"patch": self.random.choice([volume, claim]), "with": {"metadata": {"finalizers": None}}},
            lambda: {"patch": claim, "with": {"spec": {"resources": {"requests": {"storage": "9Gi"}}}}},
            lambda: {"patch": volume, "with": {"spec": self.random.choice([
                {"claimRef": None}, {"persistentVolumeReclaimPolicy": "Delete"}, {"persistentVolumeReclaimPolicy": "Retain"}])}},
            lambda: {"kubelets": self.random.choice(["pause", "resume"])}])()


def generate(random):
    generator = Generator(random)
    things = [generator.storage_class(), generator.claim("a"), *(generator.volume() for _ in range(random.choice([0, 1, 1, 2])))]
    random.shuffle(things)
    steps = [{"create": thing} for thing in things] + [generator.change() for _ in range(random.randint(4, 6))]
    return {"nodes": 2, "placement": True, "mounts": True, "steps": steps}
