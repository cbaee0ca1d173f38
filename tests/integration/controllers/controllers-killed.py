"""controllers-killed.py API FOLDER PROGRAM SEED... Workloads grow, shrink and roll while their controllers are killed; the test is their
kubelet. Then every state that pods, claims and Jobs have been in is judged, not only the last. A seed fixes at which writes the controllers die."""
import collections, json, random, sys, threading
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named
from killing_proxy import KilledAgainAndAgain

URL, FOLDER, PROGRAM, *SEEDS = sys.argv[1:]
COMMAND = [PROGRAM, "--leader-elect=false", "--secure-port=0", "--controllers=statefulset,daemonset,job,cronjob,deployment,replicaset"]
GROUPS = {"pods": "api/v1", "persistentvolumeclaims": "api/v1", "jobs": "apis/batch/v1", "cronjobs": "apis/batch/v1"}
NODES, COMPLETIONS, PARALLELISM, FAILING_INDEXES = ["n0", "n1", "n2"], 12, 3, {"2", "3", "7"}
INDEX = "batch.kubernetes.io/job-completion-index"
Change = collections.namedtuple("Change", "version type resource name object")


def connect():
    return Api(URL, f"{FOLDER}/pki")


def path(resource, name=""):
    return f"/{GROUPS.get(resource, 'apis/apps/v1')}/namespaces/{namespace}/{resource}/{name}".rstrip("/")


def app_of(pod):
    return pod["metadata"]["labels"]["app"]


def node_of(pod):
    required = pod["spec"].get("affinity", {}).get("nodeAffinity", {}).get("requiredDuringSchedulingIgnoredDuringExecution")
    return required["nodeSelectorTerms"][0]["matchFields"][0]["values"][0] if required else NODES[0]


# --- the cluster around the controllers ---

def play_kubelet(client, pod):
    """Pods of Jobs end at once and are deleted, so that only their finalizer keeps them until they are counted."""
    where = path("pods", pod["metadata"]["name"])
    this_one = {"gracePeriodSeconds": 0, "preconditions": {"uid": pod["metadata"]["uid"]}}
    if pod["metadata"].get("deletionGracePeriodSeconds"):
        client.ask("DELETE", where, this_one)
    elif "deletionTimestamp" in pod["metadata"] or pod["status"]["phase"] != "Pending" or app_of(pod) == "nightly":
        return
    elif pod["spec"]["restartPolicy"] == "Never":
        client.ask("PATCH", f"{where}/status", {"status": {"phase": "Failed" if pod["metadata"]["labels"].get(INDEX) in FAILING_INDEXES else "Succeeded"}})
        client.ask("DELETE", where, this_one)
    elif "nodeName" not in pod["spec"]:
        client.ask("POST", f"{where}/binding", named(pod["metadata"]["name"], target={"name": node_of(pod)}))
    else:
        client.ask("PATCH", f"{where}/status", {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}})


def record_changes(resource, history):
    watch, client = connect().http, connect()
    version = client.must("GET", path(resource))["metadata"]["resourceVersion"]
    watch.request("GET", f"{path(resource)}?watch=1&resourceVersion={version}")
    watch.sock.settimeout(None)

    def follow():
        for event in map(json.loads, watch.getresponse()):
            metadata = event["object"]["metadata"]
            history.append(Change(int(metadata["resourceVersion"]), event["type"], resource, metadata["name"], event["object"]))
            if resource == "pods" and event["type"] != "DELETED":
                play_kubelet(client, event["object"])
    threading.Thread(target=follow, daemon=True).start()


# --- the workloads ---

def template(app, image="one", **spec):
    return {"metadata": {"labels": {"app": app}}, "spec": {"containers": [{"name": "c", "image": image}], **spec}}


def create_set(resource, app, **spec):
    api.must("POST", path(resource), named(app, spec={"selector": {"matchLabels": {"app": app}}, "template": template(app), **spec}))


def create_workloads():
    claims = [named("data", spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}})]
    create_set("statefulsets", "keeps", replicas=3, volumeClaimTemplates=claims)
    create_set("statefulsets", "drops", replicas=4, volumeClaimTemplates=claims, podManagementPolicy="Parallel",
               persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete", "whenDeleted": "Delete"})
    create_set("daemonsets", "daemon")
    create_set("deployments", "web", replicas=3, strategy={"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}})
    for name, spec in (("plain", {}), ("indexed", {"completionMode": "Indexed", "backoffLimitPerIndex": 0})):
        api.must("POST", path("jobs"), named(name, spec={"completions": COMPLETIONS, "parallelism": PARALLELISM,
                                                         "template": template(name, restartPolicy="Never"), **spec}))
    api.must("POST", path("cronjobs"), named("nightly", spec={"schedule": "0 0 29 2 *", "concurrencyPolicy": "Replace",
                                                              "jobTemplate": {"spec": {"template": template("nightly", restartPolicy="Never")}}}))
    api.must("PATCH", path("cronjobs", "nightly/status"), {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})  # so one start is due


def pods_by_app():
    running = [p for p in api.must("GET", path("pods"))["items"] if p["spec"]["restartPolicy"] == "Always"]
    return dict(collections.Counter(f"{app_of(p)} {p['spec']['containers'][0]['image']} {p['status']['phase']}" for p in running))


def reach(what, image, **counts):
    check_becomes(what, {f"{app} {image} Running": count for app, count in counts.items()}, pods_by_app)


def change(resource, name, **spec):
    api.must("PATCH", path(resource, name), {"spec": spec})


def job_outcome(name):
    status = api.must("GET", path("jobs", name))["status"]
    return [c["type"] for c in status.get("conditions", [])][1:], status.get("succeeded"), status.get("failed"), status.get("failedIndexes")


def work():
    create_workloads()
    reach("all start", "one", keeps=3, drops=4, daemon=len(NODES), web=3)
    change("statefulsets", "keeps", replicas=1, template=template("keeps", "two"))
    change("statefulsets", "drops", replicas=2, template=template("drops", "two"))
    change("daemonsets", "daemon", template=template("daemon", "two"))
    change("deployments", "web", template=template("web", "two"))
    reach("they shrink and roll", "two", keeps=1, drops=2, daemon=len(NODES), web=3)
    change("statefulsets", "keeps", replicas=3)
    change("statefulsets", "drops", replicas=3)
    reach("they grow again", "two", keeps=3, drops=3, daemon=len(NODES), web=3)
    check_becomes("a Job counts each success once", (["Complete"], COMPLETIONS, None, None), lambda: job_outcome("plain"))
    check_becomes("an indexed one each failure, too", (["Failed"], COMPLETIONS - 3, 3, "2,3,7"), lambda: job_outcome("indexed"))
    check_becomes("the CronJob knows its Job", 1, lambda: len(api.must("GET", path("cronjobs", "nightly"))["status"].get("active", [])))
    check_becomes("claims are kept or dropped by their policy", [f"data-{app}-{i}" for app in ("drops", "keeps") for i in range(3)],
                  lambda: [c["metadata"]["name"] for c in api.must("GET", path("persistentvolumeclaims"))["items"]])
    check_equal("each template has one revision", [1, 1, 1, 2, 2, 2], sorted(r["revision"] for r in api.must("GET", path("controllerrevisions"))["items"]))


# --- what must have been true all the time ---

def faults_after(change, pods, claims):
    living = collections.defaultdict(list)
    for pod in pods.values():
        if "deletionTimestamp" not in pod["metadata"] and pod["status"]["phase"] in ("Pending", "Running"):
            living[app_of(pod)].append(pod)
    for app, most in (("plain", PARALLELISM), ("indexed", PARALLELISM), ("nightly", 1)):
        if len(living[app]) > most:
            yield f"{len(living[app])} pods of {app}"
    # A Deployment bounds what its ReplicaSets ask for; the new one may act before the old one.
    for image, count in collections.Counter(p["spec"]["containers"][0]["image"] for p in living["web"]).items():
        if count > 3:
            yield f"{count} pods of web with image {image}"
    if len({node_of(p) for p in living["daemon"]}) < len(living["daemon"]):
        yield "two daemons on a node"
    for pod in living["keeps"] + living["drops"]:
        claim = claims.get(f"data-{pod['metadata']['name']}")
        if not claim or "deletionTimestamp" in claim["metadata"]:
            yield f"{pod['metadata']['name']} has lost its claim"
    if change.resource == "pods" and change.type == "ADDED" and app_of(change.object) == "keeps":
        if any(p["status"]["phase"] != "Running" for p in living["keeps"] if p is not change.object):
            yield f"{change.name} did not wait for its turn"


def judge(history):
    state, faults = collections.defaultdict(dict), []
    for change in sorted(history, key=lambda c: c.version):
        state[change.resource][change.name] = change.object
        if change.type == "DELETED":
            del state[change.resource][change.name]
        faults += [f"at {change.version}: {fault}" for fault in faults_after(change, state["pods"], state["persistentvolumeclaims"])]
    check("at no time is there a pod too many, or one without its claim", not faults, faults[:5])
    added = [c for c in history if c.type == "ADDED"]
    pods = collections.Counter(app_of(c.object) for c in added if c.resource == "pods" and app_of(c.object) != "nightly")
    check_equal("no pod was made in vain", {"plain": COMPLETIONS, "indexed": COMPLETIONS, "daemon": 2 * len(NODES), "web": 6, "keeps": 6, "drops": 7}, dict(pods))
    check_equal("the CronJob started once", 1, sum(c.resource == "jobs" and c.name.startswith("nightly") for c in added))
    check_equal("only the claims of pods that were scaled away were deleted", ["data-drops-2", "data-drops-3"],
                sorted(c.name for c in history if c.resource == "persistentvolumeclaims" and c.type == "DELETED"))


def wait_for_history(history):
    def has_caught_up(resource, uids):
        last = {c.object["metadata"]["uid"]: c.type for c in list(history) if c.resource == resource}
        return uids <= last.keys() and all(last[uid] == "DELETED" for uid in last.keys() - uids)

    for resource in ("pods", "persistentvolumeclaims", "jobs"):
        uids = {o["metadata"]["uid"] for o in api.must("GET", path(resource))["items"]}
        eventually(lambda: has_caught_up(resource, uids))


api = connect()
for node in NODES:
    api.must("POST", "/api/v1/nodes", named(node))
for seed in SEEDS:
    print(f"seed {seed}", flush=True)
    namespace, history = f"seed-{seed}", []
    api.must("POST", "/api/v1/namespaces", named(namespace))
    for resource in ("pods", "persistentvolumeclaims", "jobs"):
        record_changes(resource, history)
    with KilledAgainAndAgain(URL, FOLDER, COMMAND, random.Random(seed), most_writes=16) as controllers:
        work()
    check("the controllers were killed many times", controllers.kills >= 8, controllers.kills)
    wait_for_history(history)
    judge(list(history))
finish()
