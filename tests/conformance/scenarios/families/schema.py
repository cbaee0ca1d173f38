"""One object of a workload, pod, Service or storage kind, whose fields are drawn from the schema and changed at awkward moments."""
from families.objects import pod, template, workload
from fields import Fields

WORLD = "control"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "storageClassName": "$ID-class"}
# Counts whose limit would fill the machine, deadlines that would pass between two steps, and names of cluster-wide objects.
SAMPLES = {"replicas": [0, 1, 3], "parallelism": [0, 1, 3], "completions": [0, 1, 3], "minReadySeconds": [0, 1, 2**31 - 2],
           "activeDeadlineSeconds": [3600, 2**31 - 1], "progressDeadlineSeconds": [3600, 2**31 - 1], "tolerationSeconds": [0, 3600],
           "ttlSecondsAfterFinished": [0, 3600], "schedule": ["0 0 29 2 *"], "storageClassName": ["$ID-class", "$ID-other"],
           "volumeName": ["$ID-v", "$ID-other"], "nodeName": ["$ID-n1"], "claimName": ["a"], "secretName": ["a"]}


def subjects():
    job = {"template": template(restartPolicy="Never")}
    volume = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "$ID-class",
              "csi": {"driver": "$ID.example.com", "volumeHandle": "v"}}
    claim = {"kind": "PersistentVolumeClaim", "metadata": {"name": "a"}, "spec": CLAIM}
    pv = {"kind": "PersistentVolume", "metadata": {"name": "$ID-v"}, "spec": volume}
    storage_class = {"kind": "StorageClass", "metadata": {"name": "$ID-class"}, "provisioner": "other.example.com"}
    user = pod("p", volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "a"}}])
    service = {"kind": "Service", "metadata": {"name": "a"}, "spec": {"selector": {"app": "a"}, "ports": [{"port": 80}]}}
    budget = {"kind": "PodDisruptionBudget", "metadata": {"name": "a"}, "spec": {"selector": {"matchLabels": {"app": "a"}}}}
    return [*((workload(kind, replicas=2), []) for kind in ("Deployment", "ReplicaSet", "StatefulSet", "ReplicationController")),
            (workload("DaemonSet"), []), ({"kind": "Job", "metadata": {"name": "a"}, "spec": job}, []),
            ({"kind": "CronJob", "metadata": {"name": "a"}, "spec": {"schedule": "0 0 29 2 *", "jobTemplate": {"spec": job}}}, []),
            (pod("a"), [service]), (service, [pod("p"), pod("q", image="unready")]), (budget, [workload("ReplicaSet", replicas=2)]),
            (claim, [pv, user]), (pv, [claim, user]), (storage_class, [claim, user])]


def generate(random):
    subject, others = random.choice(subjects())
    fields, target = Fields(random, SAMPLES, never=["claimRef"]), f"{subject['kind']}/{subject['metadata']['name']}"
    steps = [fields.create_step(subject, random.randint(1, 3)), *({"create": other} for other in others)]
    for _ in range(random.randint(3, 5)):
        steps.append(random.choice([
            *(fields.patch_step(target, subject) for _ in range(6)), {"kubelets": random.choice(["pause", "once", "resume"])},
            {"pod": "Pod/*#0", "becomes": random.choice(["unready", "failed", "succeeded", "evicted"])},
            # A Job's back-off would depend on whether the controller sees the deleted pod before the kubelet has ended it.
            {"delete": "Pod/*#0"} if subject["kind"] != "Job" else {"kubelets": "resume"}]))
    if random.random() < 0.5:
        steps.append({"delete": target, "policy": random.choice(["Background", "Foreground", "Orphan"])})
    return {"steps": steps}
