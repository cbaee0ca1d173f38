"""A ResourceQuota, and perhaps a LimitRange, with objects of many kinds that come, change and go."""
from families.jobs import some
from families.objects import pod, template, workload

WORLD = "control"
CLASS = "gold.storageclass.storage.k8s.io/"
COMPUTE = {"pods": [0, 2], "cpu": ["500m", 4], "requests.memory": ["1Gi"], "limits.cpu": [1, 4], "limits.memory": ["256Mi"],
           "count/pods": [2], "requests.example.com/gpu": [1], "limits.example.com/gpu": [0], "hugepages-2Mi": ["2Mi"]}
STORAGE = {"persistentvolumeclaims": [1, 3], "requests.storage": ["2Gi", "9Gi"], CLASS + "requests.storage": ["2Gi"],
           CLASS + "persistentvolumeclaims": [1]}
SERVICES = {"services": [1, 3], "services.nodeports": [0, 2, 3], "services.loadbalancers": [0, 1]}
COUNTED = {"configmaps": {"kind": "ConfigMap"}, "secrets": {"kind": "Secret"}, "count/serviceaccounts": {"kind": "ServiceAccount"},
           "count/roles.rbac.authorization.k8s.io": {"kind": "Role"}, "count/podtemplates": {"kind": "PodTemplate", "template": template()},
           "count/networkpolicies.networking.k8s.io": {"kind": "NetworkPolicy", "spec": {"podSelector": {}}},
           "count/leases.coordination.k8s.io": {"kind": "Lease"}, "resourcequotas": {"kind": "ResourceQuota"},
           "count/jobs.batch": {"kind": "Job", "spec": {"parallelism": 0, "template": template(restartPolicy="Never")}},
           "count/statefulsets.apps": {"kind": "StatefulSet", "spec": workload("StatefulSet", replicas=0)["spec"]}}
UNCOUNTED = {"count/events": [0], "count/nodes": [1], "count/widgets.example.com": [1], "example.com/gpu": [1]}


def resources(random):
    requests = some(random, cpu=["0", "100m", "400m"], memory=["64Mi"])
    whole = some(random, **{"example.com/gpu": [1]})
    return random.choice([{}, {"requests": requests}, {"requests": requests, "limits": {"cpu": "500m", "memory": "128Mi", **whole}},
                          {"limits": {"cpu": "1", "memory": "64Mi", **some(random, **{"hugepages-2Mi": ["2Mi"]})}}])


def new_pod(random, name):
    term = {"topologyKey": "zone", "labelSelector": {}, **some(random, namespaces=[["other"]], namespaceSelector=[{}])}
    affinity = {"podAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "podAffinityTerm": term}]}}
    thing = pod(name, **some(random, activeDeadlineSeconds=[3600], priorityClassName=["$ID-high"], affinity=[affinity],
                             runtimeClassName=["$ID-heavy"]))
    thing["spec"]["containers"][0]["resources"] = resources(random)
    if random.random() < 0.4:
        first = {"name": "i", "image": "app", "resources": resources(random), **some(random, restartPolicy=["Always"])}
        thing["spec"]["initContainers"] = [first]
    if random.random() < 0.15:
        thing["spec"]["resources"] = random.choice([{"requests": {"cpu": "2"}}, {"limits": {"cpu": "2", "memory": "256Mi"}}])
    return {**thing, **some(random, finalizers=[["example.com/hold"]])}


def pods(random):
    def selected(name, operator, values=None):
        return {"scopeSelector": {"matchExpressions": [{"scopeName": name, "operator": operator, "values": values}]}}

    plain = random.choice(["Terminating", "NotTerminating", "NotBestEffort", "CrossNamespacePodAffinity"])
    scope = random.choice([{}, {}, {"scopes": [plain]}, selected("PriorityClass", random.choice(["In", "NotIn"]), ["$ID-high"]),
                           selected("PriorityClass", random.choice(["Exists", "DoesNotExist"]))])
    spec = random.choice([{"hard": some(random, **COMPUTE), **scope}] * 5 + [{"hard": {"pods": 1}, "scopes": ["BestEffort"]}])
    # One bound of each sort, because Kubernetes reports the violations of a map in any order.
    bounds = some(random, min=[{"cpu": "200m"}], max=[{"cpu": "800m"}, {"memory": "100Mi"}], maxLimitRequestRatio=[{"cpu": "2"}])
    limit = random.choice([{"type": "Pod", **bounds}, {"type": "Container", **bounds, **some(random, default=[{"cpu": "500m"}])}])
    given = [{"kind": "PriorityClass", "name": "$ID-high", "value": 1},
             {"kind": "RuntimeClass", "name": "$ID-heavy", "handler": "a", "overhead": {"podFixed": {"cpu": "50m", "memory": "16Mi"}}}]
    changes = [{"pod": "Pod/*#0", "becomes": "succeeded"}, {"delete": "Pod/*#0"}, {"delete": "Pod/*#-1", "grace": 0},
               {"explain": {"patch": "Pod/*#-1", "with": {"spec": {"activeDeadlineSeconds": 3000}}}}]
    return spec, limit, given, new_pod, changes


def claims(random):
    def new_claim(_, name):
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": random.choice(["1Gi", "2Gi", "1500m"])}},
                **some(random, storageClassName=["gold"], volumeAttributesClassName=["fast", "slow"])}
        return {"kind": "PersistentVolumeClaim", "name": name, "spec": spec,
                **some(random, annotations=[{"volume.beta.kubernetes.io/storage-class": "gold"}])}

    operator = random.choice([{"operator": "Exists"}, {"operator": "DoesNotExist"}, {"operator": "In", "values": ["fast"]},
                              {"operator": "NotIn", "values": ["fast"]}])
    spec = {"hard": {"persistentvolumeclaims": 3, **some(random, **STORAGE)},
            **some(random, scopeSelector=[{"matchExpressions": [{"scopeName": "VolumeAttributesClass", **operator}]}])}
    limit = {"type": "PersistentVolumeClaim", random.choice(["min", "max"]): {"storage": "1536Mi"}}
    statuses = [{"allocatedResources": {"storage": "3Gi"}},
                {"modifyVolumeStatus": {"targetVolumeAttributesClassName": "fast", "status": "Pending"}}]
    changes = [{"delete": "PersistentVolumeClaim/*#0"},
               *({"patch": "PersistentVolumeClaim/*#0", "subresource": "status", "with": {"status": status}} for status in statuses)]
    return spec, limit, [], new_claim, changes


def services(random):
    def new_service(_, name):
        kind = random.choice([{}, {"type": "NodePort"}, {"type": "LoadBalancer", **some(random, allocateLoadBalancerNodePorts=[False])}])
        ports = [{"name": f"p{number}", "port": number + 1} for number in range(random.randint(1, 2))]
        return {"kind": "Service", "name": name, "spec": {"ports": ports, **kind}}

    changes = [{"explain": {"patch": "Service/*#0", "with": {"spec": {"type": kind}}}}
               for kind in ("ClusterIP", "NodePort", "LoadBalancer")]
    return {"hard": {"count/services": 3, **some(random, **SERVICES)}}, None, [], new_service, [*changes, {"delete": "Service/*#0"}]


def counts(random):
    name = random.choice(list(COUNTED))
    spec = {"hard": {name: random.choice([1, 2]), **some(random, **UNCOUNTED)}}
    return spec, None, [], lambda _, new: {**COUNTED[name], "name": new}, [{"delete": f"{COUNTED[name]['kind']}/o*#0"}]


def generate(random):
    spec, limit, given, new, changes = random.choice([pods, pods, pods, claims, services, counts])(random)
    steps = [{"create": {"kind": "ResourceQuota", "name": "q", "spec": spec}}]
    for number in range(random.randint(4, 6)):
        is_new = number < 2 or random.random() < 0.4
        steps.append({"explain": {"create": new(random, f"o{number}")}} if is_new else random.choice(changes))
    steps.insert(random.choice([0, 0, 1, 2]), steps.pop(0))
    if limit and random.random() < 0.4:
        steps.insert(random.randint(0, 2), {"create": {"kind": "LimitRange", "name": "l", "spec": {"limits": [limit]}}})
    nodes = {"n1": {"capacity": {"example.com/gpu": "9", "hugepages-2Mi": "1Gi"}}}
    return {"nodes": nodes, "steps": ([{"create": given}] if given else []) + steps}
