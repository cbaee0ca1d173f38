"""compare.py API DIRECTORY OUR_PROGRAM PEER_PROGRAM SEED PODS; see `run`.

Each pod is created for one scheduler, observed and deleted, and then for the other. Victims of preemption are created again in between.
Some pods stay, and nodes and namespaces change, so that the counts which our scheduler keeps are compared too."""
import atexit, collections, json, random, re, subprocess, sys, time
from api_checks import Api, check, finish, named
from objects import APPS, CLAIMS, NAMESPACES, NODES, PROFILES, Generator

url, directory, our_program, peer_program, seed, pod_count = sys.argv[1:]
api = Api(url, f"{directory}/pki")
generator = Generator(random.Random(int(seed)))
running = {}  # the pods on nodes, by name: (object, start time)
SCORE_LINE = re.compile(r'"Plugin scored node for pod".* pod="[^/]*/([^"]*)" plugin="([^"]*)" node="([^"]*)" score="?(\d+)')


def pods_path(pod):
    return f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods"


def run_pod(pod, started):
    name = pod["metadata"]["name"]
    api.must("POST", pods_path(pod), pod)
    api.must("PATCH", f"{pods_path(pod)}/{name}/status", {"status": {"startTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(started))}})
    running[name] = pod, started


def add_pod(pod, number, node):
    pod["metadata"]["name"], pod["spec"]["nodeName"] = f"running-{number}", node
    container = pod["spec"]["containers"][0]
    if any(p["spec"]["nodeName"] == node and "ports" in p["spec"]["containers"][0] for p, _ in running.values()):
        container.pop("ports", None)  # no kubelet would run two pods with the same host port
    run_pod(pod, 1_700_000_000 + number * 7919 % 100_003)  # all differ, so preemption has no ties


def create_workloads(namespace):
    for app in generator.random.sample(APPS, 3):
        labels = {"app": app, **({"track": "stable"} if generator.sometimes(0.3) else {})}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c", "image": "x"}]}}
        for resource in ["replicasets", "statefulsets"]:
            api.must("POST", f"/apis/apps/v1/namespaces/{namespace}/{resource}", named(app, spec={"selector": {"matchLabels": labels}, "template": template}))
        api.must("POST", f"/api/v1/namespaces/{namespace}/replicationcontrollers", named(app, spec={"selector": labels, "template": template}))
    for name, selector in [("web", {"app": "web"}), ("canary", {"track": "canary"})]:
        api.must("POST", f"/api/v1/namespaces/{namespace}/services", named(name, spec={"selector": selector, "ports": [{"port": 80}]}))
    budgets = f"/apis/policy/v1/namespaces/{namespace}/poddisruptionbudgets"
    for name in ["one", "two"]:
        api.must("POST", budgets, named(name, spec={"selector": generator.selector(), "minAvailable": 1}))
        api.must("PATCH", f"{budgets}/{name}/status", {"status": {"disruptionsAllowed": generator.random.choice([0, 1])}})


def create_cluster():
    for number in range(NODES):
        name = f"node-{number}"
        api.must("POST", "/api/v1/nodes", generator.node(name))
        driver = {"name": "d", "nodeID": name, "allocatable": {"count": generator.random.choice([1, 1, 2, 20])}}
        api.must("POST", "/apis/storage.k8s.io/v1/csinodes", named(name, spec={"drivers": [driver]}))
    for namespace in NAMESPACES:
        api.must("POST", "/api/v1/namespaces", named(namespace, {"team": generator.random.choice(["one", "two"])}))
        create_workloads(namespace)
    for number in range(CLAIMS):
        volume, claim = generator.volume_and_claim(number)
        api.must("POST", "/api/v1/persistentvolumes", volume)
        api.must("POST", "/api/v1/namespaces/red/persistentvolumeclaims", claim)
    for number in range(5 * NODES):
        pod = generator.pod(3)
        if number < CLAIMS // 2:
            pod["metadata"]["namespace"] = "red"
            pod["spec"]["volumes"] = [{"name": "v", "persistentVolumeClaim": {"claimName": f"claim-{number}"}}]
        add_pod(pod, number, generator.node_name())


def change_cluster():
    for _ in range(3):
        name = generator.node_name()
        api.must("PATCH", f"/api/v1/nodes/{name}", {"metadata": {"labels": generator.node_labels(name)}, "spec": generator.node_spec()})
    api.must("PATCH", f"/api/v1/namespaces/{generator.random.choice(NAMESPACES)}", {"metadata": {"labels": {"team": generator.random.choice(["one", "two"])}}})
    for name in generator.random.sample(sorted(running), max(0, len(running) - 5 * NODES)):
        api.must("DELETE", f"{pods_path(running.pop(name)[0])}/{name}")
    time.sleep(0.5)  # nothing shows when a scheduler has seen a node change


def missing_pods():
    return sorted(set(running) - {p["metadata"]["name"] for p in api.must("GET", "/api/v1/pods")["items"]})


class Scheduler:
    def __init__(self, name, program, *flags):
        self.name = name
        config = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration", "leaderElection": {"leaderElect": False},
                  "clientConnection": {"kubeconfig": f"{directory}/pki/scheduler.kubeconfig", "qps": 10000, "burst": 10000},
                  "profiles": [{"schedulerName": f"{name}-{key}", **profile} for key, profile in PROFILES.items()]}
        with open(f"{directory}/{name}.json", "w") as file:
            json.dump(config, file)
        with open(f"{directory}/{name}.log", "w") as log:
            self.process = subprocess.Popen([program, f"--config={directory}/{name}.json", "--secure-port=0", *flags], stderr=log)
        atexit.register(self.process.kill)
        self.log = open(f"{directory}/{name}.log")

    def wait_for_decision(self, path):
        """The pod, when it is bound or has failed for good."""
        end = time.monotonic() + 60
        while time.monotonic() < end and self.process.poll() is None:
            pod = api.must("GET", path)
            if pod["spec"].get("nodeName") or (pod["status"].get("conditions") and not pod["status"].get("nominatedNodeName")):
                return pod
            time.sleep(0.002)
        raise SystemExit(f"{self.name} does not decide about {json.dumps(pod)}\n{self.log.read()[-3000:]}")

    def scores_of(self, name):
        scores = collections.defaultdict(dict)
        for pod, plugin, node, score in SCORE_LINE.findall(self.log.read()):
            if pod == name:
                scores[node].update({plugin: int(score)} if int(score) else {})
        return dict(scores)

    def decide(self, pod, profile, number):
        """Returns what is compared, and the node."""
        name = f"{self.name}-{number}"
        api.must("POST", pods_path(pod), {"metadata": {**pod["metadata"], "name": name}, "spec": {**pod["spec"], "schedulerName": f"{self.name}-{profile}"}})
        decided = self.wait_for_decision(f"{pods_path(pod)}/{name}")
        node, scores = decided["spec"].get("nodeName"), self.scores_of(name)
        api.must("DELETE", f"{pods_path(pod)}/{name}")
        if not node:
            return {"message": decided["status"]["conditions"][0]["message"]}, None
        victims = missing_pods()
        if any(running[victim][0]["spec"]["nodeName"] != node for victim in victims):
            time.sleep(1)  # the first evictions made room elsewhere, and the last may still be under way
            victims = missing_pods()
        for victim in victims:
            run_pod(*running[victim])
        if victims:
            return {"victims": victims}, None
        best = max((sum(s.values()) for s in scores.values()), default=0)
        check(f"{name} is on a node with the best score", sum(scores.get(node, {}).values()) == best, f"{node}: {scores}", quiet=True)
        return {"scores": scores} if scores else {"only node": node}, node


def describe_difference(ours, theirs):
    if "scores" in ours and "scores" in theirs:
        ours, theirs = ours["scores"], theirs["scores"]
    keys = [key for key in sorted({*ours, *theirs}) if ours.get(key) != theirs.get(key)]
    return "\n        ".join(f"{key}: ours {ours.get(key)}\n        {key}: peer {theirs.get(key)}" for key in keys[:2])


create_cluster()
# When it preempts asynchronously, kube-scheduler 1.34 can choose a victim twice, and then leaves the pod waiting.
schedulers = [Scheduler("ours", our_program, "--v=10", "--emulated-version=1.34"),
              Scheduler("peer", peer_program, "--vmodule=schedule_one=10", "--feature-gates=SchedulerAsyncPreemption=false")]
outcomes = collections.Counter()
for number in range(int(pod_count)):
    pod, profile = generator.pending_pod(), generator.random.choice(["default", *PROFILES])
    (ours, _), (theirs, node) = (s.decide(pod, profile, number) for s in schedulers)
    outcomes[next(iter(theirs))] += 1
    check(f"seed {seed}, pod {number}, profile {profile}", ours == theirs, f"{describe_difference(ours, theirs)}\n        {json.dumps(pod)}", quiet=True)
    # Where it stays is not the scheduler's random choice, so that a seed always gives the same run.
    if generator.sometimes(0.2) and node:
        add_pod(pod, 1000 + number, min(theirs.get("scores") or [node]))
    if number % 50 == 49:
        change_cluster()
check(f"all kinds of decisions occur: {dict(outcomes)}", len(outcomes) == 4)
finish()
