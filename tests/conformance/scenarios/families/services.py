"""A Service with its pods, or with Endpoints that a user writes. Both change, and a user edits what the controllers have made."""
from families.objects import pod
from fields import Fields

WORLD = "control"
SERVICE, ENDPOINTS, SLICES = "Service/a", "Endpoints/a", "EndpointSlice/a-*"
ZONE, HOLD = "topology.kubernetes.io/zone", ["example.com/hold"]
NAMED_PORTS = [{"name": "web", "port": 80, "targetPort": "web"}, {"name": "dns", "port": 53, "protocol": "UDP", "targetPort": "dns"}]
SAMPLES = {"selector": [{"app": "a"}, {"app": "b"}, {"app": "a", "extra": "a"}], "externalName": ["example.com"],
           "targetPort": [8080, 65535, "web", "dns", "absent"], "appProtocol": ["http", "kubernetes.io/h2c"],
           "trafficDistribution": ["PreferClose", "PreferSameZone", "PreferSameNode"], "loadBalancerClass": ["example.com/lb"],
           "ipFamilies": [["IPv4"], ["IPv6"], ["IPv4", "IPv6"], ["IPv6", "IPv4"]]}
LABELS = [None, {"extra": "a"}, {"service.kubernetes.io/headless": "x"}, {"kubernetes.io/service-name": "other"}]
SPECS = [{"ports": NAMED_PORTS}, {"ports": NAMED_PORTS[::-1]}, {"ports": [{"port": 81}]}, {"ipFamilyPolicy": "RequireDualStack"},
         {"ipFamilyPolicy": "SingleStack"}, {"publishNotReadyAddresses": True}, {"selector": None}, {"selector": {"app": "a"}},
         {"type": "ExternalName", "externalName": "example.com"}, {"type": "ClusterIP", "externalName": None}, {"type": "LoadBalancer"},
         {"trafficDistribution": "PreferSameNode"}, {"trafficDistribution": "PreferClose"}]


def metadata(target, **members):
    return {"patch": target, "with": {"metadata": members}}


def backend(random, name, ports=(8080, 5353)):
    web, dns = ports
    thing = pod(name, random.choice("aaaab"), random.choice(["app:1", "app:1", "app:1", "unready", "stuck", "bad"]),
                nodeName=random.choice(["$ID-n1", "$ID-n2"]),
                **random.choice([{}, {}, {"hostname": name}, {"hostname": name, "subdomain": "a"}, {"subdomain": "a"}]))
    thing["spec"]["containers"][0]["ports"] = [{"name": "web", "containerPort": web}]
    if dns:
        sidecar = {"name": "side", "image": "app:1", "restartPolicy": "Always"}
        thing["spec"]["initContainers"] = [{**sidecar, "ports": [{"name": "dns", "containerPort": dns, "protocol": "UDP"}]}]
    return thing


def subsets(random, may_mix=False):
    """Kubernetes fails at random, and retries later, if it must create slices of both IP families while it reuses one."""
    def addresses(pool):
        return [{"ip": ip, **random.choice([{}, {}, {"hostname": "h"}, {"nodeName": "n"}, {"targetRef": {"kind": "Pod", "name": "p"}}])}
                for ip in random.sample(pool, random.randint(1, 2))]
    pools = [["192.0.2.1", "192.0.2.2", "192.0.2.3"], ["2001:db8::1", "2001:DB8:0::2", "2001:db8::3"]]
    pool = pools[0] + pools[1] if may_mix else random.choice(pools)
    ports = [[], [{"port": 80}], [{"name": "a", "port": 1, "appProtocol": "http"}, {"name": "b", "port": 65535, "protocol": "SCTP"}]]
    return [{"addresses": addresses(pool), "notReadyAddresses": random.choice([[], addresses(pool)]), "ports": random.choice(ports)}]


def pod_step(random):
    target = f"Pod/*#{random.randrange(3)}"
    return random.choice([
        *({"pod": target, "becomes": state} for state in ("ready", "unready", "failed", "succeeded")), {"delete": target},
        {"delete": target, "grace": 0}, metadata(target, labels={"app": random.choice("ab")}), metadata(target, labels={"extra": "a"}),
        metadata("Node/$ID-n1", labels={ZONE: random.choice(["c", None])}), {"kubelets": random.choice(["pause", "resume"])}])


def service_step(random, service):
    return random.choice([
        Fields(random, SAMPLES).patch_step(SERVICE, service),
        *({"patch": SERVICE, "with": {"spec": spec}} for spec in random.sample(SPECS, 3)),
        metadata(SERVICE, labels=random.choice(LABELS)), {"delete": SERVICE, "policy": random.choice(["Background", "Foreground"])}])


def edit_step(random):
    """Kubernetes reacts to a change of a slice after a second."""
    edit = random.choice([{"delete": SLICES}, {"patch": SLICES, "with": {"endpoints": []}}, metadata(SLICES, labels={"mine": "a"})])
    return random.choice([{"lag": 1, "after": edit}, metadata(SLICES, annotations={"mine": "a"}), {"delete": ENDPOINTS},
                          metadata(ENDPOINTS, labels={"mine": "a"}, annotations={"mine": "a"})])


def selected(random, service):
    steps = [Fields(random, SAMPLES).create_step(service, random.randint(0, 3)), {"create": [backend(random, name) for name in "pq"]}]
    random.shuffle(steps)
    for number in range(random.randint(4, 6)):
        steps.append(random.choice([pod_step(random), pod_step(random), service_step(random, service), service_step(random, service),
                                    edit_step(random), {"create": backend(random, f"r{number}")}]))
    return steps


def mixed_ports(random, service):
    """Which slice is reused for which ports is a tie, so all slices are created in one step."""
    service["spec"]["ports"] = NAMED_PORTS
    pods = [backend(random, name, (random.choice([8080, 8081]), random.choice([5353, None]))) for name in "pqrs"]
    changes = [{"pod": f"Pod/{name}", "becomes": random.choice(["ready", "unready"])} for name in "pq"]
    return [{"create": pods}, {"create": service}, *changes, {"delete": "Pod/r"}]


def mirrored(random, service):
    del service["spec"]["selector"]
    endpoints = {"kind": "Endpoints", "name": "a", "subsets": subsets(random, True), "finalizers": random.choice([[], [], HOLD])}
    annotations = [None, {"note": "a"}, {"kubectl.kubernetes.io/last-applied-configuration": "{}"},
                   {"control-plane.alpha.kubernetes.io/leader": "a"}]
    labels = [*LABELS, {"endpointslice.kubernetes.io/skip-mirror": "true"}, {"endpointslice.kubernetes.io/skip-mirror": "false"}]
    steps = random.sample([{"create": service}, {"create": endpoints}], 2)
    for _ in range(random.randint(4, 6)):
        steps.append(random.choice([
            *({"patch": ENDPOINTS, "with": {"subsets": value}} for value in (subsets(random), subsets(random), None)),
            metadata(ENDPOINTS, annotations=random.choice(annotations)), metadata(ENDPOINTS, labels=random.choice(labels)),
            edit_step(random), service_step(random, service), {"create": endpoints}]))
    return steps


def generate(random):
    spec = random.choice([{}, {}, {"ports": NAMED_PORTS}, {"clusterIP": "None"}, {"clusterIP": "None", "ports": []},
                          {"ipFamilyPolicy": "PreferDualStack"}, {"publishNotReadyAddresses": True}])
    service = {"kind": "Service", "metadata": {"name": "a", "finalizers": random.choice([[], [], HOLD])},
               "spec": {"selector": {"app": "a"}, "ports": [{"port": 80}], **spec}}
    kind = random.choice([selected] * 6 + [mirrored] * 3 + [mixed_ports])
    steps = kind(random, service)
    if kind is selected and random.random() < 0.1:
        steps.insert(2, {"restart": "controller-manager", "meanwhile": [pod_step(random)]})
    nodes = {"n1": {"labels": {ZONE: "a"}}, "n2": {"labels": {ZONE: random.choice(["b", None])}}}
    return {"nodes": nodes, "placement": True, "steps": steps}
