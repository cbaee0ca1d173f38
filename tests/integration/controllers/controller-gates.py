"""controller-gates.py API DIRECTORY PROGRAM_PREFIX 1.34|1.37 [GATES]. Starts a scheduler and a controller-manager."""
import atexit, json, subprocess, sys
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named

url, directory, prefix, version, gates = (sys.argv + [""])[1:6]
api = Api(url, f"{directory}/pki")
NEWEST = version == "1.37"
CORE, APPS, STORAGE = "/api/v1/namespaces/default", "/apis/apps/v1/namespaces/default", "/apis/storage.k8s.io/v1"
PODS, CLAIMS = f"{CORE}/pods", f"{CORE}/persistentvolumeclaims"
CONTAINERS = [{"name": "c", "image": "x"}]


def enabled(gate):
    return NEWEST or gate in gates


def start(program, user, *flags):
    with open(f"{directory}/{program}.log", "w") as log:
        atexit.register(subprocess.Popen([prefix + program, f"--kubeconfig={directory}/pki/{user}.kubeconfig", "--leader-elect=false", "--secure-port=0",
                                          f"--emulated-version={version}", f"--feature-gates={gates}", *flags], stderr=log).kill)


def field(path, *names):
    value = api.ask("GET", path).body
    for name in names:
        value = value.get(name) if isinstance(value, dict) else None
    return value


def condition(path, kind):
    return next((c for c in field(path, "status", "conditions") or [] if c["type"] == kind), {})


def check_answer(what, answer, refusal):
    """Without a refusal, the request must succeed."""
    check(what, refusal in answer.body.get("message", "") if refusal else answer.status < 300, answer.body)


def template(app, **spec):
    return {"metadata": {"labels": {"app": app}}, "spec": {"containers": CONTAINERS, "schedulerName": "none", **spec}}


def workload(app, **spec):
    return named(app, spec={"selector": {"matchLabels": {"app": app}}, "template": template(app), **spec})


def create_claim(name):
    api.must("POST", CLAIMS, named(name, spec={"accessModes": ["ReadWriteOnce"], "storageClassName": name, "resources": {"requests": {"storage": "2Gi"}}}))


def create_volume(name, storage_class, size, **spec):
    api.must("POST", "/api/v1/persistentvolumes", named(name, spec={
        "accessModes": ["ReadWriteOnce"], "storageClassName": storage_class, "capacity": {"storage": size}, "nfs": {"server": "nfs.test", "path": "/"}, **spec}))
    api.must("PATCH", f"/api/v1/persistentvolumes/{name}/status", {"status": {"phase": "Available"}})


def create_user_of(claim, **spec):
    api.must("POST", PODS, named(claim, spec={"containers": CONTAINERS, "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": claim}}], **spec}))


def selected_node(claim):
    return field(f"{CLAIMS}/{claim}", "metadata", "annotations", "volume.kubernetes.io/selected-node")


def create_cluster():
    """The node `strong` has a little more processor and memory to spare, and `roomy` much more storage."""
    api.must("POST", f"{STORAGE}/csidrivers", named("dynamic.test", spec={"storageCapacity": True}))
    api.must("POST", f"{STORAGE}/csidrivers", named("required.test", spec={"preventPodSchedulingIfMissing": True}))
    for name, provisioner in ("dynamic", "dynamic.test"), ("required", "required.test"), ("static", "kubernetes.io/no-provisioner"):
        api.must("POST", f"{STORAGE}/storageclasses", named(name, provisioner=provisioner, volumeBindingMode="WaitForFirstConsumer"))
        create_claim(name)
    for node, cores, size in ("strong", 100, "3Gi"), ("roomy", 1, "100Gi"):
        api.must("POST", "/api/v1/nodes", named(node, {"rack": node}, status={"allocatable": {"cpu": cores, "memory": f"{2 * cores}Gi", "pods": 99}}))
        api.must("POST", f"{STORAGE}/namespaces/default/csistoragecapacities",
                 named(node, storageClassName="dynamic", capacity=size, nodeTopology={"matchLabels": {"rack": node}}))
        create_volume(node, "static", size, nodeAffinity={"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "rack", "operator": "In", "values": [node]}]}]}})


def test_storage_scores():
    best = "roomy" if enabled("StorageCapacityScoring") else "strong"
    create_user_of("static")
    check_becomes("an existing volume is chosen", best, lambda: field(f"{PODS}/static", "spec", "nodeName"))
    create_user_of("dynamic")
    check_becomes("a node is chosen for a new volume", best, lambda: selected_node("dynamic"))
    nominated = lambda: field(f"{PODS}/dynamic", "status", "nominatedNodeName")
    check_becomes("the pod's nomination while it waits", best if enabled("NominatedNodeNameForExpectation") else None, nominated)
    if NEWEST:
        api.must("DELETE", f"{CLAIMS}/dynamic")
        check_becomes("and after the binding has failed", None, nominated)


def test_missing_driver():
    check_equal("the default of preventPodSchedulingIfMissing", False if NEWEST else None, field(f"{STORAGE}/csidrivers/dynamic.test", "spec", "preventPodSchedulingIfMissing"))
    create_user_of("required")
    if NEWEST:
        check_becomes("a pod waits for its driver", True,
                      lambda: "2 required.test CSI driver is not installed on the node" in condition(f"{PODS}/required", "PodScheduled").get("message", ""))
        api.must("POST", f"{STORAGE}/csinodes", named("roomy", spec={"drivers": [{"name": "required.test", "nodeID": "roomy"}]}))
    check_becomes("the node for a driver that is not everywhere", "roomy" if NEWEST else "strong", lambda: selected_node("required"))


def test_binding():
    clears, path = enabled("ClearingNominatedNodeNameAfterBinding"), f"{PODS}/bound"
    api.must("POST", PODS, named("bound", spec=template("")["spec"]))
    nominate = lambda node: api.ask("PATCH", f"{path}/status", {"status": {"nominatedNodeName": node}})
    nominate("roomy")
    check_answer("a binding to an invalid name", api.ask("POST", f"{path}/binding?dryRun=All", named("bound", target={"name": "UPPER"})), NEWEST and "target.name: Invalid")
    api.must("POST", f"{path}/binding", named("bound", {"from": "binding"}, target={"name": "strong"}))
    check_equal("the nomination after a binding", None if clears else "roomy", field(path, "status", "nominatedNodeName"))
    check_equal("the binding's labels", "binding" if NEWEST else None, field(path, "metadata", "labels", "from"))
    if NEWEST or not clears:
        check_answer("nominating a bound pod", nominate("strong"), clears and "already bound")


def test_unused_claims():
    create_volume("idle", "idle", "2Gi")
    create_claim("idle")
    check_becomes("a claim is bound", "Bound", lambda: field(f"{CLAIMS}/idle", "status", "phase"))
    reason = lambda: condition(f"{CLAIMS}/idle", "Unused").get("reason", False)
    check_becomes("Unused without pods", NEWEST and "NoPodsUsingPVC", reason)
    create_user_of("idle", schedulerName="none")
    check_becomes("with a pending pod", NEWEST and "PodUsingPVC", reason)
    api.must("PATCH", f"{PODS}/idle/status", {"status": {"phase": "Succeeded"}})
    check_becomes("with a finished pod", NEWEST and "NoPodsUsingPVC", reason)
    check_equal("an unbound claim does not have it", {}, condition(f"{CLAIMS}/required", "Unused"))


def test_autoscalers():
    v1, v2 = (f"/apis/autoscaling/{v}/namespaces/default/horizontalpodautoscalers" for v in ("v1", "v2"))
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "paused"}, "maxReplicas": 3}
    queue = [{"type": "External", "external": {"metric": {"name": "queue"}, "target": {"type": "Value", "value": "1"}}}]
    attempt = lambda **more: api.ask("POST", f"{v2}?dryRun=All", named("a", spec={**spec, **more}))
    least = 0 if enabled("HPAScaleToZero") else 1
    check_answer("minReplicas 0", attempt(minReplicas=0, metrics=queue), least and "must be greater than or equal to 1")
    check_answer("minReplicas -1", attempt(minReplicas=-1, metrics=queue), f"must be greater than or equal to {least}")
    check_answer("0 with metrics of pods", attempt(minReplicas=0), "spec.metrics: Forbidden: must specify at least one Object or External metric to support scaling to zero replicas")

    api.must("POST", f"{APPS}/deployments", workload("paused", replicas=0))
    rules = {"Tolerance": "200m", "SelectPolicy": "Max", "Policies": [{"Type": "Pods", "Value": 1, "PeriodSeconds": 10}]}
    behavior = {"metadata": {"annotations": {"autoscaling.alpha.kubernetes.io/behavior": json.dumps({"ScaleUp": rules})}}}
    writes = [("POST", v1, named("a", spec=spec)), ("PATCH", f"{v2}/a", {"spec": {"maxReplicas": 4}}), ("PATCH", f"{v1}/a", behavior),
              ("PATCH", f"{v1}/a", behavior), ("PATCH", f"{v1}/a", named("a", {"x": "y"}))]
    check_equal("generations", [1, 2, 3, 3, 3] if NEWEST else [None] * 5, [api.must(*w)["metadata"].get("generation") for w in writes])
    check_equal("a tolerance in v1's annotation", "200m" if enabled("HPAConfigurableTolerance") else None, field(f"{v2}/a", "spec", "behavior", "scaleUp", "tolerance"))
    check_becomes("a paused workload stays so", "ScalingDisabled", lambda: condition(f"{v2}/a", "ScalingActive").get("reason"))
    check_becomes("observedGeneration", 3 if NEWEST else None, lambda: field(f"{v2}/a", "status", "observedGeneration"))
    key = "autoscaling.alpha.kubernetes.io/conditions"
    written = api.must("PATCH", f"{v1}/a/status?dryRun=All", {"metadata": {"annotations": {key: '[{"type": "Own", "status": "True", "observedGeneration": 3}]'}}})
    check_equal("that of a condition in v1's annotation", [("Own", 3 if NEWEST else None)],
                [(c["type"], c.get("observedGeneration")) for c in json.loads(written["metadata"]["annotations"][key])])


def make_ready(app, count):
    for number in range(count):
        eventually(lambda: api.ask("PATCH", f"{PODS}/{app}-{number}/status", {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}).status == 200)
    check_becomes(f"the pods of {app} are available", count, lambda: field(f"{APPS}/statefulsets/{app}", "status", "availableReplicas"))


def test_stateful_sets():
    sets, budgeted = f"{APPS}/statefulsets", enabled("MaxUnavailableStatefulSet")
    new_image = {"spec": {"template": {"spec": {"containers": [{"name": "c", "image": "new"}]}}}}
    created = api.must("POST", sets, workload("web", replicas=4, podManagementPolicy="Parallel"))
    check_equal("the default of maxUnavailable", 1 if budgeted else None, created["spec"]["updateStrategy"]["rollingUpdate"].get("maxUnavailable"))
    for value, refusal in (0, "cannot be 0"), ("0%", "cannot be 0"), (-1, "greater than or equal to 0"), ("101%", "not be greater than 100%"), ("x", "percent"), ("70%", None):
        answer = api.ask("PATCH", f"{sets}/web", {"spec": {"updateStrategy": {"rollingUpdate": {"maxUnavailable": value}}}})
        check_answer(f"maxUnavailable {value}", answer, budgeted and refusal)
    check_answer("an immutable field", api.ask("PATCH", f"{sets}/web", {"spec": {"serviceName": "x"}}),
                 'spec.serviceName: Invalid value: "x": field is immutable' if NEWEST else "updates to statefulset spec for fields other than")
    make_ready("web", 4)
    api.must("PATCH", f"{sets}/web", new_image)
    check_becomes("the pods that are replaced at once", ["x", "x", "new" if budgeted else "x", "new"],
                  lambda: [p["spec"]["containers"][0]["image"] for p in field(f"{PODS}?labelSelector=app%3Dweb", "items")])

    api.must("POST", sets, workload("manual", updateStrategy={"type": "OnDelete"}))
    make_ready("manual", 1)
    api.must("PATCH", f"{sets}/manual", new_image)
    status = lambda name: field(f"{sets}/manual", "status", name)
    eventually(lambda: status("observedGeneration") == 2)
    api.must("DELETE", f"{PODS}/manual-0")
    eventually(lambda: status("updatedReplicas") == 1)
    make_ready("manual", 1)
    check_equal("whether OnDelete advances currentRevision", NEWEST, status("currentRevision") == status("updateRevision"))


def test_other_workloads():
    api.must("POST", f"{APPS}/deployments", workload("counted"))
    check_becomes("terminatingReplicas", [1, 0 if enabled("DeploymentReplicaSetTerminatingReplicas") else None],
                  lambda: [field(f"{APPS}/deployments/counted", "status", name) for name in ("replicas", "terminatingReplicas")])
    jobs = "/apis/batch/v1/namespaces/default/jobs"
    api.must("POST", jobs, named("job", spec={"template": template("job", restartPolicy="Never")}))
    started = eventually(lambda: field(f"{jobs}/job", "status", "startTime"))
    api.must("PATCH", f"{jobs}/job", {"spec": {"suspend": True}})
    check_becomes("a Job is suspended", "True", lambda: condition(f"{jobs}/job", "Suspended").get("status"))
    check_equal("its startTime", None if NEWEST else started, field(f"{jobs}/job", "status", "startTime"))
    if prefix.endswith("kube-"):  # some releases of 1.34 refuse their own controller's new startTime
        return
    api.must("PATCH", f"{jobs}/job/status", {"status": {"startTime": None if NEWEST else "2020-01-01T00:00:00Z"}})
    api.must("PATCH", f"{jobs}/job", {"spec": {"suspend": False}})
    check_becomes("resuming sets a new one", True, lambda: (field(f"{jobs}/job", "status", "startTime") or "") >= started)


eventually(lambda: api.ask("GET", CORE).status == 200)
create_cluster()
start("scheduler", "scheduler")
start("controller-manager", "admin", "--use-service-account-credentials", "--horizontal-pod-autoscaler-sync-period=1s",
      "--controllers=deployment,replicaset,statefulset,job,horizontalpodautoscaling,persistentvolume-binder,pvc-protection")
for test in test_storage_scores, test_missing_driver, test_binding, test_unused_claims, test_autoscalers, test_stateful_sets, test_other_workloads:
    test()
finish()
