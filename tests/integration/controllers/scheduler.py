"""scheduler.py API DIRECTORY PROGRAM PORT. The extenders are a server of this test, on loopback."""
import atexit, base64, json, subprocess, sys
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named
from storage_capacity import check_storage_capacity, create_storage
from http_server import Handler, Server, server_tls

url, directory, program, port = sys.argv[1:]
pki = f"{directory}/pki"
api = Api(url, pki)
PODS = "/api/v1/namespaces/default/pods"
HEAD = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
HOST = "kubernetes.io/hostname"
received = {}  # the last request for each path


def wish(request, key):
    return request["Pod"]["metadata"].get("annotations", {}).get(key, "")


def filter_objects(request):
    nodes, refused = request["Nodes"]["items"], wish(request, "refuse").split()
    return {"nodes": {"items": [n for n in nodes if n["metadata"]["name"] not in refused]},
            "failedNodes": {name: "no licence" for name in refused}, "error": wish(request, "error")}


def bind(request):
    target = {"metadata": {"name": request["PodName"], "annotations": {"bound-by": "extender"}}, "target": {"name": request["Node"]}}
    Api(url, pki).must("POST", f"{PODS}/{request['PodName']}/binding", target)
    return {}


VERBS = {
    "/objects/filter": filter_objects,
    "/objects/bind": bind,
    "/names/filter": lambda r: {"NodeNames": [n for n in r["NodeNames"] if n != "a"], "FailedAndUnresolvableNodes": {"a": "never"}},
    "/names/prioritize": lambda r: [{"Host": n, "Score": 10 * (n == wish(r, "prefer"))} for n in r["NodeNames"]],
    "/victims/preempt": lambda r: {"NodeNameToMetaVictims": {"c": {"Pods": [{"UID": p["metadata"]["uid"]} for p in r["NodeNameToVictims"]["c"]["Pods"]]}}},
}


class Extender(Handler):
    protocol_version = "HTTP/1.0"

    def do_POST(self):
        received[self.path] = request = self.read_json()
        self.reply(*([200, VERBS[self.path](request)] if self.path in VERBS else [500]))


def serve(secure):
    return Server(Extender, tls=server_tls(f"{pki}/server.crt", f"{pki}/server.key", f"{pki}/ca.crt") if secure else None).start().url


def extender(prefix, resource, **more):
    return {"urlPrefix": prefix, "managedResources": [{"name": f"example.com/{resource}", "ignoredByScheduler": True}], **more}


def start_scheduler():
    plain, secure = serve(False), serve(True)
    with open(f"{pki}/ca.crt", "rb") as ca:
        tls = {"caData": base64.b64encode(ca.read()).decode(), "certFile": f"{pki}/nobody.crt", "keyFile": f"{pki}/nobody.key"}
    packing = {"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "MostAllocated"}}}
    config = {**HEAD, "parallelism": 4, "profiles": [{"schedulerName": "default-scheduler"}, {"schedulerName": "packing", "pluginConfig": [packing]}],
              "extenders": [
                  extender(f"{plain}/objects", "objects", filterVerb="filter", bindVerb="bind"),
                  extender(f"{secure}/names/", "names", filterVerb="filter", prioritizeVerb="prioritize", weight=9, nodeCacheCapable=True,
                           tlsConfig={**tls, "serverName": "localhost"}),
                  extender(f"{secure}/names", "stranger", filterVerb="filter", tlsConfig={**tls, "serverName": "other.test"}),
                  extender(f"{plain}/victims", "victims", preemptVerb="preempt"),
                  extender(f"{plain}/broken", "broken", filterVerb="filter"),
                  extender(f"{plain}/broken", "ignorable", filterVerb="filter", ignorable=True)]}
    with open(f"{directory}/config.json", "w") as file:
        json.dump(config, file)
    kubeconfig = f"{pki}/scheduler.kubeconfig"
    as_kubeadm = [f"--authentication-kubeconfig={kubeconfig}", f"--authorization-kubeconfig={kubeconfig}", "--bind-address=127.0.0.1",
                  f"--kubeconfig={kubeconfig}", "--leader-elect=true"]
    ours = [f"--config={directory}/config.json", f"--secure-port={port}", f"--client-ca-file={pki}/ca.crt"]
    with open(f"{directory}/scheduler.log", "w") as log:
        process = subprocess.Popen([program, *as_kubeadm, *ours], stderr=log)
    atexit.register(process.kill)
    return process


def page(path, *flags):
    return subprocess.run(["curl", "-sk", *flags, f"https://127.0.0.1:{port}{path}"], capture_output=True, text=True).stdout


def pod(name, cpu="0", resource=None, wishes=None, **spec):
    limits = {f"example.com/{resource}": "1"} if resource else {}
    container = {"name": "c", "image": "x", "resources": {"requests": {"cpu": cpu}, "limits": limits}}
    api.must("POST", PODS, {"metadata": {"name": name, "annotations": wishes}, "spec": {"containers": [container], "terminationGracePeriodSeconds": 0, **spec}})
    return name


def outcome(name):
    """The node, or the message up to what it says about preemption."""
    found = api.must("GET", f"{PODS}/{name}")
    return found["spec"].get("nodeName") or found["status"].get("conditions", [{}])[0].get("message", "").split(" preemption:")[0]


def goes(what, name, wanted):
    check_becomes(what, wanted, lambda: outcome(name))


def fails_with(what, name, text):
    check(what, eventually(lambda: text in outcome(name)), outcome(name))
    api.must("DELETE", f"{PODS}/{name}")


def event_sources(name):
    return [(e["reason"], e["source"]["component"]) for e in api.must("GET", f"/api/v1/events?fieldSelector=involvedObject.name={name}")["items"]]


def create_local_volumes():
    api.must("POST", "/apis/storage.k8s.io/v1/storageclasses", named("local", provisioner="kubernetes.io/no-provisioner", volumeBindingMode="WaitForFirstConsumer"))
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": "local"}
    for name, size, key, value in [("tiny", "1Mi", HOST, "a"), ("fitting", "2Gi", HOST, "b"), ("large", "9Gi", "rack", "b")]:
        reach = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]}]}}
        api.must("POST", "/api/v1/persistentvolumes", named(name, spec={**common, "capacity": {"storage": size}, "local": {"path": "/v"}, "nodeAffinity": reach}))
        api.must("PATCH", f"/api/v1/persistentvolumes/{name}/status", {"status": {"phase": "Available"}})
    api.must("POST", CLAIMS, named("data", spec={**common, "resources": {"requests": {"storage": "1Gi"}}}))


CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims"
eventually(lambda: api.ask("GET", "/api/v1/namespaces/default").status == 200)
for node in "abc":
    api.must("POST", "/api/v1/nodes", named(node, {HOST: node, "rack": node}, status={"allocatable": {"cpu": "4", "pods": "50"}}))
create_local_volumes()
create_storage(api)
pod("on-b", "1", nodeName="b", priority=1)
pod("on-c", "2", nodeName="c", priority=2)
scheduler = start_scheduler()

for probe in ["/readyz", "/livez", "/healthz"]:
    check_becomes(f"{probe} answers without credentials", "ok", lambda: page(probe))
pod("foreign", schedulerName="another")
goes("the default profile spreads", pod("spread"), "a")
goes("a second profile packs", pod("packed", schedulerName="packing"), "c")
check_becomes("its Events name it", [("Scheduled", "packing")], lambda: event_sources("packed"))
check_equal("a pod of another scheduler is left alone", "", outcome("foreign"))

goes("an extender filters Node objects", pod("filtered", resource="objects", wishes={"refuse": "a b"}), "c")
check_equal("it gets whole nodes", "4", received["/objects/filter"]["Nodes"]["items"][0]["status"]["allocatable"]["cpu"])
check_equal("it binds the pod", "extender", api.must("GET", f"{PODS}/filtered")["metadata"]["annotations"].get("bound-by"))
fails_with("its reasons are reported", pod("refused", resource="objects", wishes={"refuse": "a b c"}), "0/3 nodes are available: 3 no licence.")
fails_with("so is its error", pod("failing", resource="objects", wishes={"error": "out of order"}), "out of order")
goes("an extender filters and scores names, with mutual TLS", pod("scored", resource="names", wishes={"prefer": "c"}), "c")
check_equal("it scores only what it accepted", ["b", "c"], sorted(received["/names/prioritize"]["NodeNames"]))
fails_with("a certificate for another name is refused", pod("stranger", resource="stranger"), "certificate")
fails_with("a broken extender stops its pods", pod("stopped", resource="broken"), "HTTP status 500")
goes("unless it is ignorable", pod("tolerated", resource="ignorable"), "a")
pod("on-a", "4", nodeName="a", priority=100)
goes("an extender chooses where to preempt", pod("urgent", "4", "victims", priority=9), "c")
check_equal("only its victim is gone", [200, 404], [api.ask("GET", f"{PODS}/{name}").status for name in ["on-b", "on-c"]])

pod("stateful", volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}])
check_becomes("a waiting claim gets the smallest volume that fits", "data",
              lambda: api.must("GET", "/api/v1/persistentvolumes/fitting")["spec"].get("claimRef", {}).get("name"))
check_equal("its pod waits until it is bound", "", outcome("stateful"))
api.must("PATCH", f"{CLAIMS}/data", {"metadata": {"annotations": {"pv.kubernetes.io/bind-completed": "yes"}}, "spec": {"volumeName": "fitting"}})
goes("and then goes to the volume's node", "stateful", "b")
check_storage_capacity(api)

metrics = page("/metrics", "--cert", f"{pki}/admin.crt", "--key", f"{pki}/admin.key")
for series in ['scheduler_schedule_attempts_total{result="scheduled",profile="packing"} 1', "scheduler_scheduling_attempt_duration_seconds_bucket",
               "scheduler_scheduling_algorithm_duration_seconds_bucket", "scheduler_pod_scheduling_sli_duration_seconds_bucket",
               "scheduler_pod_scheduling_attempts_bucket", "scheduler_binding_duration_seconds_bucket", "scheduler_preemption_victims_count 1",
               'scheduler_pending_pods{queue="unschedulable"}', "rest_client_requests_total{", "rest_client_request_duration_seconds_bucket"]:
    check(f"metrics: {series}", series in metrics)

scheduler.terminate()
check_equal("it stops in order", 0, scheduler.wait())
with open(f"{directory}/scheduler.log") as log:
    text = log.read()
check("it names the settings that have no effect", 'settings="parallelism"' in text, text)
check("its role allows all that it does", "forbidden" not in text, text)
with open(f"{directory}/bad.json", "w") as file:
    json.dump({**HEAD, "profile": []}, file)
bad = subprocess.run([program, f"--config={directory}/bad.json"], capture_output=True, text=True)
check_equal("a misspelled field is refused", (1, f'Error: {directory}/bad.json: unknown field "profile"\n'), (bad.returncode, bad.stderr))
finish()
