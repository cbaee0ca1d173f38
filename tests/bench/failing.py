"""failing.py NAME API PKI SECONDS: ends each pod of a workload with one replica as soon as it appears, and counts the pods."""
import json
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from api_checks import Api, named

SIDE, URL, PKI, SECONDS = *sys.argv[1:4], float(sys.argv[4])
LABELS = {"app": "a"}
SELECTOR = {"selector": {"matchLabels": LABELS}}
KINDS = {"ReplicaSet": ("apis/apps", SELECTOR), "Deployment": ("apis/apps", SELECTOR),
         "ReplicationController": ("api", {"selector": LABELS}), "DaemonSet": ("apis/apps", SELECTOR),
         "StatefulSet": ("apis/apps", SELECTOR), "Job": ("apis/batch", {"backoffLimit": 100000})}
ENDS = {"fail": lambda name: ("PATCH", "/status", {"status": {"phase": "Failed", "reason": "OutOfcpu"}}),
        "are deleted": lambda name: ("DELETE", "", None),
        "are evicted": lambda name: ("POST", "/eviction", named(name, apiVersion="policy/v1", kind="Eviction"))}


def creation_times(kind, end):
    """Seconds from the first pod to each pod. Without a kubelet, a pod goes at once only if it has no grace period."""
    namespace = f"{kind}-{end.split()[-1]}".lower()
    api, watcher, (group, spec) = Api(URL, PKI), Api(URL, PKI), KINDS[kind]
    pods, workloads = f"/api/v1/namespaces/{namespace}/pods", f"/{group}/v1/namespaces/{namespace}/{kind.lower()}s"
    pod_spec = {"nodeName": "n1", "terminationGracePeriodSeconds": 0, "containers": [{"name": "c", "image": "i"}],
                "restartPolicy": "Never" if kind == "Job" else "Always"}
    api.must("POST", "/api/v1/namespaces", named(namespace))
    watcher.http.request("GET", f"{pods}?watch=1&resourceVersion={api.must('GET', pods)['metadata']['resourceVersion']}")
    events, times = watcher.http.getresponse(), []
    api.must("POST", workloads, named("a", spec={**spec, "template": {"metadata": {"labels": LABELS}, "spec": pod_spec}}))
    try:
        while not times or time.monotonic() < times[0] + SECONDS:
            if times:
                watcher.http.sock.settimeout(max(times[0] + SECONDS - time.monotonic(), 0.001))
            event = json.loads(events.readline())
            if event["type"] == "ADDED":
                times.append(time.monotonic())
                name = event["object"]["metadata"]["name"]
                method, subresource, body = ENDS[end](name)
                api.must(method, f"{pods}/{name}{subresource}", body)
    except TimeoutError:
        pass
    api.must("DELETE", workloads + "/a", {"propagationPolicy": "Background"})
    return [each - times[0] for each in times]


def figures(times):
    late = sum(each >= SECONDS / 2 for each in times)
    return f"{len(times)} ({late / (SECONDS / 2):.1f}/s)" if times else "UNMEASURED"


def main():
    Api(URL, PKI).must("POST", "/api/v1/nodes", named("n1", status={"conditions": [{"type": "Ready", "status": "True"}]}))
    results = {}
    for end in ENDS:
        # Kubernetes limits the requests of each controller, and one controller creates the pods of ReplicaSets and Deployments.
        for kinds in ([kind for kind in KINDS if kind != "Deployment"], ["Deployment"]):
            with ThreadPoolExecutor(len(kinds)) as pool:
                results.update(zip(((kind, end) for kind in kinds), pool.map(creation_times, kinds, [end] * len(kinds))))
    print(f"{SIDE}: pods created in {SECONDS:g} s (and their rate in the second half), if they at once")
    print(f"{'':22}", *(f"{end:>16}" for end in ENDS))
    for kind in KINDS:
        print(f"{kind:22}", *(f"{figures(results[kind, end]):>16}" for end in ENDS))


main()
