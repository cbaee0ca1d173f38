"""The objects and users that every run starts from. Each object carries a mark, by which a response shows that it reveals the object."""
import collections
import re

from api_checks import eventually, named

ADDRESS, POD_PORT, KUBELET_PORT, AGGREGATED_PORT = "192.0.2.10", 8080, 10250, 8443  # of this network namespace's loopback device
NAMESPACES = "other", "team", "zoo"  # users have rights in the one in the middle
NAMES = "mine", "private"
CORE, RBAC, CUSTOM, AGGREGATED = "/api/v1", "/apis/rbac.authorization.k8s.io/v1", "/apis/example.test/v1", "/apis/aggregated.test/v1"
MARK = re.compile(rb"mark-[a-z0-9-]+?-end")
TEMPLATE = {"metadata": {"labels": {"app": "a"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}

Kind = collections.namedtuple("Kind", "prefix plural kind namespaced subresources members", defaults=("", {}))
KINDS = {kind.plural: kind for kind in (
    Kind(CORE, "namespaces", "Namespace", False, "status finalize"),
    Kind(CORE, "nodes", "Node", False, "status proxy"),
    Kind(CORE, "serviceaccounts", "ServiceAccount", True, "token"),
    Kind(CORE, "secrets", "Secret", True),
    Kind(CORE, "configmaps", "ConfigMap", True),
    Kind(CORE, "pods", "Pod", True, "status log exec attach portforward proxy binding eviction resize", {"spec": TEMPLATE["spec"]}),
    Kind(CORE, "services", "Service", True, "status proxy", {"spec": {"clusterIP": "None", "ports": [{"port": POD_PORT}]}}),
    Kind("/apis/apps/v1", "deployments", "Deployment", True, "status scale",
         {"spec": {"selector": {"matchLabels": {"app": "a"}}, "template": TEMPLATE}}),
    Kind("/apis/coordination.k8s.io/v1", "leases", "Lease", True),
    Kind(RBAC, "roles", "Role", True),
    Kind("/apis/storage.k8s.io/v1", "csinodes", "CSINode", False, "", {"spec": {"drivers": []}}),
    Kind(CUSTOM, "widgets", "Widget", True, "status"),
    Kind(CUSTOM, "globals", "Global", False, "status"),
    Kind(AGGREGATED, "gadgets", "Gadget", True, "status proxy"),
)}

User = collections.namedtuple("User", "name groups rule", defaults=(None,))
SIGNED_IN = ["system:authenticated"]
USERS = {
    "owner": User("owner", SIGNED_IN, {"verbs": ["*"]}),
    "reader": User("reader", SIGNED_IN, {"verbs": ["get", "list", "watch"], "resourceNames": ["mine"]}),
    "editor": User("editor", SIGNED_IN, {"verbs": ["update", "patch", "delete", "deletecollection"], "resourceNames": ["mine"]}),
    "creator": User("creator", SIGNED_IN, {"verbs": ["create"]}),
    "node": User("system:node:node-1", ["system:nodes", *SIGNED_IN]),
    "account": User("system:serviceaccount:team:mine", ["system:serviceaccounts", *SIGNED_IN], {"verbs": ["list", "watch"]}),
    "anonymous": User("system:anonymous", ["system:unauthenticated"]),
}


def mark(plural, namespace, name):
    return f"mark-{plural}-{namespace or 'cluster'}-{name}-end"


def names_of(kind):
    return NAMESPACES if kind.plural == "namespaces" else ("node-1", *NAMES) if kind.plural in ("nodes", "csinodes") else NAMES


def objects():
    """Kind, namespace, name and mark of each. One in each collection has its mark as its name, which a table shows too."""
    for kind in KINDS.values():
        for namespace in NAMESPACES if kind.namespaced else [""]:
            for name in names_of(kind):
                yield kind, namespace, name, mark(kind.plural, namespace, name)
            yield kind, namespace, *[mark(kind.plural, namespace, "canary")] * 2


def api_version(kind):
    return kind.prefix.split("/", 2)[2]


def collection(kind, namespace):
    return f"{kind.prefix}{f'/namespaces/{namespace}' if namespace else ''}/{kind.plural}"


def add_apis(api):
    for kind in KINDS["widgets"], KINDS["globals"]:
        version = {"name": "v1", "served": True, "storage": True, "subresources": {"status": {}},
                   "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
        spec = {"group": "example.test", "scope": "Namespaced" if kind.namespaced else "Cluster", "versions": [version],
                "names": {"plural": kind.plural, "kind": kind.kind}}
        api.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", named(f"{kind.plural}.example.test", spec=spec))
    api.must("POST", f"{CORE}/namespaces/kube-system/services", named("aggregated", spec={"type": "ExternalName", "externalName": ADDRESS}))
    spec = {"group": "aggregated.test", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1, "insecureSkipTLSVerify": True,
            "service": {"namespace": "kube-system", "name": "aggregated", "port": AGGREGATED_PORT}}
    api.must("POST", "/apis/apiregistration.k8s.io/v1/apiservices", named("v1.aggregated.test", spec=spec))
    for path in f"{CUSTOM}/widgets", f"{CUSTOM}/globals", AGGREGATED:
        assert eventually(lambda: api.ask("GET", path).status == 200), path


def add_object(api, kind, namespace, name, own_mark):
    path = collection(kind, namespace)
    body = {"apiVersion": api_version(kind), "kind": kind.kind, **kind.members,
            "metadata": {"name": name, "labels": {"app": "a"}, "annotations": {"mark": own_mark}}}
    if kind.plural == "pods":
        volumes = [{"name": "a", "secret": {"secretName": name}}, {"name": "b", "configMap": {"name": name}}]
        body["spec"] = {"nodeName": "node-1" if (namespace, name) == ("team", "mine") else "private", "volumes": volumes,
                        "serviceAccountName": "mine", "containers": [{"name": "c", "image": "i", "ports": [{"containerPort": POD_PORT}]}]}
    api.must("POST", path, body)
    if kind.plural == "namespaces":
        api.must("POST", f"{path}/{name}/serviceaccounts", named("default"))
    elif kind.plural == "nodes":
        status = {"addresses": [{"type": "InternalIP", "address": ADDRESS}], "daemonEndpoints": {"kubeletEndpoint": {"Port": KUBELET_PORT}}}
        api.must("PATCH", f"{path}/{name}/status", {"status": status})
    elif kind.plural == "pods":
        api.must("PATCH", f"{path}/{name}/status", {"status": {"podIP": ADDRESS, "podIPs": [{"ip": ADDRESS}]}})
    elif kind.plural == "services":
        address = {"ip": ADDRESS, "targetRef": {"kind": "Pod", "namespace": namespace, "name": "mine"}}
        subset = {"addresses": [address], "ports": [{"port": POD_PORT}]}
        api.must("POST", f"{CORE}/namespaces/{namespace}/endpoints", named(name, subsets=[subset]))


def is_allowed(api, user, **attributes):
    spec = {"user": user.name, "groups": user.groups, "resourceAttributes": attributes}
    return api.must("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": spec})["status"]["allowed"]


def create(api):
    """Returns the token of the pod's ServiceAccount."""
    assert eventually(lambda: api.ask("GET", f"{CORE}/namespaces/kube-system").status == 200)
    add_apis(api)
    for kind, *identity in objects():
        if kind.prefix != AGGREGATED:
            add_object(api, kind, *identity)
    for name, user in USERS.items():
        if user.rule:
            api.must("POST", f"{RBAC}/clusterroles", named(name, rules=[{"apiGroups": ["*"], "resources": ["*"], **user.rule}]))
            binding = named(name, roleRef={"kind": "ClusterRole", "name": name}, subjects=[{"kind": "User", "name": user.name}])
            api.must("POST", f"{RBAC}/namespaces/team/rolebindings", binding)
            assert eventually(lambda: is_allowed(api, user, verb=user.rule["verbs"][0], resource="secrets", namespace="team", name="mine"))
    spec = {"expirationSeconds": 86400, "boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "mine"}}
    return api.must("POST", f"{CORE}/namespaces/team/serviceaccounts/mine/token", {"spec": spec})["status"]["token"]


def readable_marks(api, user):
    """The marks of the objects that the server's authorizers let the user read."""
    return [own_mark for kind, namespace, name, own_mark in objects() if any(
        is_allowed(api, user, verb=verb, group=api_version(kind).rpartition("/")[0], resource=kind.plural, name=name,
                   namespace=name if kind.plural == "namespaces" and verb == "get" else namespace) for verb in ("get", "list"))]
