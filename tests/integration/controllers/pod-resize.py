"""pod-resize.py PKI API_OF_1_34 [API_OF_1_37]. The first may also be kube-apiserver 1.34."""
import sys
from api_checks import Api, check, check_becomes, check_equal, finish, named

PODS, NODES = "/api/v1/namespaces/default/pods", "/api/v1/nodes"
WHOLE, INIT, RESTART = "InPlacePodLevelResourcesVerticalScaling", "InPlacePodVerticalScalingInitContainers", "RestartAllContainersOnContainerExits"
RESTART_ALL = {"restartPolicy": "Never", "restartPolicyRules": [{"action": "RestartAllContainers", "exitCodes": {"operator": "In", "values": [1]}}]}


def expect(what, answer, refusal=None):
    check(what, refusal in answer.body.get("message", "") if refusal else answer.status < 300, answer.body)


def container(name="c", cpu="1", **more):
    return {"name": name, "image": "x", "resources": {"limits": {"cpu": cpu}, "requests": {"cpu": cpu}}, **more}


def pod(name="trial", **spec):
    return named(name, spec={"containers": [container()], **spec})


def add_node(api, name, labels=None):
    api.must("POST", NODES, named(name, labels, status={"allocatable": {"cpu": "8", "memory": "1Gi", "pods": "99"}}))


def declare(api, node, *features):
    api.must("PATCH", f"{NODES}/{node}/status", {"status": {"declaredFeatures": features}})


def resize(api, name, **spec):
    return api.ask("PATCH", f"{PODS}/{name}/resize?dryRun=All", {"spec": spec}, media_type="application/strategic-merge-patch+json")


def test_new_pods(api, is_new):
    def created(**spec):
        return api.ask("POST", PODS + "?dryRun=All", pod(**spec))

    def defaulted(resources, *containers):
        return created(resources=resources, containers=containers).body["spec"]["resources"]

    check_equal("the QoS class with empty pod-level resources", "Burstable" if is_new else "BestEffort", created(resources={}).body["status"]["qosClass"])
    requests = {"requests": {"cpu": "3"}}
    check_equal("a pod's limit if all containers have one", {**requests, "limits": {"cpu": "3"}} if is_new else requests, defaulted(requests, container()))
    check_equal("and if one has none", requests, defaulted(requests, container(), {"name": "d", "image": "x"}))
    check_equal("its request is the containers' sum", {"cpu": "2"}, defaulted({"limits": {"cpu": "4"}}, container(), container("d"))["requests"])
    huge = {"cpu": "1", "hugepages-2Mi": "2Mi"}
    check_equal("so are its huge pages", {"limits": huge, "requests": huge}, defaulted({"limits": {"cpu": "1"}}, container(resources={"limits": huge})))
    restarting = container("i", resizePolicy=[{"resourceName": "cpu", "restartPolicy": "RestartContainer"}])
    expect("an init container that restarts on resize", created(initContainers=[restarting]), is_new and "for non-sidecar initContainers")
    expect("such a sidecar", created(initContainers=[{**restarting, "restartPolicy": "Always"}]))


def test_sysctls(api, is_new):
    tuned = pod(securityContext={"sysctls": [{"name": f"net.ipv4.{name}", "value": "1"} for name in ("tcp_notsent_lowat", "tcp_slow_start_after_idle")]})
    for version in "latest", "v1.37", "v1.36":
        labels = {"pod-security.kubernetes.io/enforce": "baseline", "pod-security.kubernetes.io/enforce-version": version}
        name = api.must("POST", "/api/v1/namespaces", {"metadata": {"generateName": "n", "labels": labels}})["metadata"]["name"]
        answer = api.ask("POST", f"/api/v1/namespaces/{name}/pods?dryRun=All", tuned)
        expect(f"1.37's sysctls under baseline:{version}", answer, None if is_new and version != "v1.36" else "forbidden sysctls")


def test_volume_limit(api, is_new):
    path, driver = "/apis/storage.k8s.io/v1/csinodes", {"name": "a.io", "nodeID": "a", "allocatable": {"count": 1}}
    name = api.must("POST", path, {"metadata": {"generateName": "n"}, "spec": {"drivers": [driver]}})["metadata"]["name"]
    for change, refusal in ({"nodeID": "b"}, "immutable"), ({"allocatable": {"count": 2}}, not is_new and "immutable"):
        expect(f"a CSINode's {change}", api.ask("PATCH", f"{path}/{name}", {"spec": {"drivers": [{**driver, **change}]}}), refusal)


def revive(api, name, **spec):
    api.must("POST", PODS, pod(name, **spec))
    for state in {"terminated": {"exitCode": 2}}, {"running": {}}:
        answer = api.ask("PATCH", f"{PODS}/{name}/status", {"status": {"containerStatuses": [{"name": "c", "state": state}]}})
    return answer


def test_old_resizes(api):
    add_node(api, "n")
    api.must("POST", PODS, pod("plain", nodeName="n", initContainers=[container("i")]))
    api.must("POST", PODS, pod("whole", nodeName="n", resources={"limits": {"cpu": "2"}}))
    expect("a resize beyond the node is left to the kubelet", resize(api, "plain", containers=[container(cpu="9")]))
    expect("init containers keep their size", resize(api, "plain", initContainers=[container("i", "2")]), "non-sidecar init containers are immutable")
    expect("so do pods with resources", resize(api, "whole", containers=[container(cpu="500m")]), "pods with pod-level resources cannot be resized")
    check_equal("and others get none", None, resize(api, "plain", resources={"limits": {"cpu": "2"}}).body["spec"].get("resources"))
    expect("a finished container stays terminated", revive(api, "never", restartPolicy="Never"), "may not be transitioned to non-terminated state")
    expect("unless it is restarted", revive(api, "again", restartPolicy="OnFailure"))
    expect("its node must report its resources", resize(api, "again", containers=[container(cpu="2")]), "node without support for resize")


def test_new_resizes(api):
    both = {"initContainers": [container("i", "2")], "resources": {"limits": {"cpu": "3"}}}
    expect("a node without features", resize(api, "plain", **both), f'pod update requires features {WHOLE}, {INIT} which are not available on node "n"')
    expect("resizes regular containers", resize(api, "plain", containers=[container(cpu="8")]))
    declare(api, "n", INIT)
    expect("one with some", resize(api, "plain", **both), f"requires features {WHOLE} which")
    declare(api, "n", WHOLE, INIT)
    check_equal("one with all", {"limits": {"cpu": "3"}, "requests": {"cpu": "2"}}, resize(api, "plain", **both).body["spec"]["resources"])
    check_equal("a client that omits spec.resources keeps them", {"cpu": "2"}, resize(api, "whole", resources=None).body["spec"]["resources"]["limits"])
    disk = container("i", resources={"limits": {"ephemeral-storage": "1Gi"}})
    expect("other resources stay", resize(api, "plain", initContainers=[disk]), "only cpu and memory resources for init or sidecar containers are mutable")
    answer = resize(api, "plain", containers=[container(resources={"requests": {"memory": "2Gi"}})], initContainers=[container("i", "9")])
    expect("a resize beyond the node", answer, "resources: cpu, requested: 9000, allocatable: 8000; memory, requested: 2147483648, allocatable: 1073741824")
    check_equal("names its cause", (403, [{"reason": "NodeCapacity"}]), (answer.status, answer.body["details"]["causes"]))
    add_node(api, "w", {"kubernetes.io/os": "windows"})
    for node, refusal in ("w", "only supported on linux nodes"), ("absent", 'node "absent" not found'), ("", None):
        api.must("POST", PODS, pod(f"on{node}", nodeName=node))
        expect(f"a pod on the node '{node}'", resize(api, f"on{node}", containers=[container(cpu="99")]), refusal)
    expect("RestartAllContainers revives any container", revive(api, "all", restartPolicy="Never", initContainers=[container("i", **RESTART_ALL)]))


def test_scheduling(api):
    def node_of(name):
        return api.must("GET", f"{PODS}/{name}")["spec"].get("nodeName")

    for name in "v1.35", "v1.37":
        api.must("POST", PODS, pod(name, schedulerName=name, containers=[container(**RESTART_ALL)]))
    check_becomes("the scheduler of 1.35 ignores declared features", True, lambda: bool(node_of("v1.35")))
    check_becomes("that of 1.37 finds no node", True, lambda: "2 node(s) didn't match Pod's required features" in str(api.must("GET", f"{PODS}/v1.37")["status"]))
    declare(api, "n", RESTART, "SomethingNewer")
    check_becomes("until one declares the feature", "n", lambda: node_of("v1.37"))


for url, is_new in zip(sys.argv[2:], (False, True)):
    print("1.37:" if is_new else "1.34:")
    server = Api(url, sys.argv[1])
    for test in test_new_pods, test_sysctls, test_volume_limit:
        test(server, is_new)
    for test in (test_new_resizes, test_scheduling) if is_new else (test_old_resizes,):
        test(server)
finish()
