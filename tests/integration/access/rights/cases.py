"""One aimed case for each way in which what was authorized could differ from what is used."""
import world
from api_checks import check_equal, eventually, named
from shapes import Request

TEAM, POLICIES = "/api/v1/namespaces/team", "/apis/admissionregistration.k8s.io/v1"
MINE = world.mark("secrets", "team", "mine")


def ask(observer, user, method, target, body=b"", media_type="application/json"):
    return tuple(observer.observe_whole(Request(user, method, target, {"content-type": media_type}, body, False)))


def check_unserved_paths(observer):
    for method, path in (("GET", f"{TEAM}/namespaces"), ("GET", f"{TEAM}/namespaces/team"), ("DELETE", f"{TEAM}/namespaces/other"),
                         ("GET", "/api/v1/watch/namespaces/team/namespaces?timeoutSeconds=1"), ("GET", f"{TEAM}/pods/mine/status/more"),
                         ("OPTIONS", "/api/v1/watch/namespaces/team/pods/mine/proxy/a"), ("GET", f"/{TEAM}/secrets/mine"),
                         ("GET", f"{world.AGGREGATED}/namespaces/team/gadgets/../../other/gadgets"),
                         ("GET", f"{world.AGGREGATED}/namespaces/team/gadgets/mine/proxy/%2e%2e/../../../other/gadgets")):
        check_equal(f"{method} {path} is not served", (404, [], []), ask(observer, "owner", method, path))
    check_equal("a path that names the verb watch takes no POST", (405, [], []),
                ask(observer, "owner", "POST", f"{world.AGGREGATED}/watch/namespaces/team/gadgets"))


def check_names(observer):
    watch = "/api/v1/watch/namespaces/team/secrets/mine?timeoutSeconds=1&fieldSelector="
    for user, selectors in ("reader", [",", "metadata.name=mine,type=Opaque"]), ("node", [","]):
        for selector in selectors:
            check_equal(f"{user}: a watch of one name with the selector '{selector}' shows only that", (200, [MINE], []),
                        ask(observer, user, "GET", watch + selector))
        for selector in "metadata.name=private", "metadata.name!=x", "type=Opaque":
            check_equal(f"{user}: the selector {selector} does not replace the name", (400, [], []),
                        ask(observer, user, "GET", watch + selector))
    gadgets = f"{world.AGGREGATED}/namespaces/team/gadgets?fieldSelector=metadata.name=mine"
    for term in "x!=;", "x!=%zz":
        check_equal(f"an aggregated API gets the selector that was authorized, also with {term}",
                    (200, [world.mark("gadgets", "team", "mine")], []), ask(observer, "reader", "GET", f"{gadgets},{term}"))
    check_equal("a selector with two names is authorized by neither", 403, ask(observer, "reader", "GET", f"{gadgets},metadata.name=a")[0])


def check_pages(observer):
    for method in "GET", "DELETE":
        for key in "other/a", "other/~", "teamx/a", "team", "zoo/a":
            check_equal(f"{method} refuses a continue token that starts at {key}", (400, [], []),
                        ask(observer, "owner", method, f"{TEAM}/secrets?limit=1&continue=<{key}>"))
    check_equal("a continue token within the namespace is followed", (200, [MINE], []),
                ask(observer, "owner", "GET", f"{TEAM}/secrets?limit=1&continue=<team/mia>"))
    query = f"limit=1&fieldSelector=metadata.name=mine&resourceVersion={observer.revision}"
    check_equal("a page of one name does not say whether other objects follow", None,
                observer.api.must("GET", f"{TEAM}/secrets?{query}")["metadata"].get("continue"))


def check_options(observer):
    for query, status in (("dryRun=", 422), ("dryRun", 422), ("dryRun=All&" * 4 + "dryRun=x", 422), ("dryRun=All", 200), ("uid=x", 409),
                          ("resourceVersion=1", 409), ("gracePeriodSeconds=", 400), ("propagationPolicy=", 422)):
        answer = ask(observer, "owner", "DELETE", f"{TEAM}/secrets/mine?{query}")
        check_equal(f"DELETE with ?{query} deletes nothing", (status, []), (answer[0], answer[2]))
    for method, path, status in ("POST", "proxy/a?dryRun=All", 400), ("HEAD", "log", 405):
        check_equal(f"{method} {path} does not reach the pod", (status, [], []), ask(observer, "owner", method, f"{TEAM}/pods/mine/{path}"))


def add_policy(observer, kind, operation, resource, **members):
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": [operation], "resources": [resource]}
    actions = {"validationActions": ["Deny"]} if kind == "validating" else {}
    spec = {"matchConstraints": {"resourceRules": [rule]}, **members}
    observer.api.must("POST", f"{POLICIES}/{kind}admissionpolicies", named("p", spec=spec))
    observer.api.must("POST", f"{POLICIES}/{kind}admissionpolicybindings", named("p", spec={"policyName": "p", **actions}))
    observer.store.remember()


def check_proxied_paths(observer):
    add_policy(observer, "validating", "CONNECT", "pods/proxy", validations=[{"expression": "object.path.startsWith('/metrics/')"}])
    assert eventually(lambda: not ask(observer, "reader", "GET", f"{TEAM}/pods/mine/proxy/admin")[2])
    for path, reached in (("/proxy/metrics/a", "/metrics/a"), ("%2Fproxy/metrics/admin", "/metrics/admin"),
                          ("/proxy/metrics/../admin", None),
                          ("/proxy/metrics/a%2F..%2F..%2Fadmin", None), ("/proxy/admin/..//metrics/a/", "/metrics/a/"),
                          ("/proxy/metrics/%252e%252e/a%3Fb", "/metrics/%2e%2e/a?b"), ("/proxy/metrics/a%00", None)):
        check_equal(f"pods/mine{path}: the pod is asked for the path that was admitted, or not at all",
                    [f"pod GET {reached}"] if reached else [], ask(observer, "reader", "GET", f"{TEAM}/pods/mine{path}")[2])


def check_storage_scope(observer):
    rename = {"patchType": "JSONPatch", "jsonPatch": {"expression": "[JSONPatch{op: 'replace', path: '/metadata/name', value: 'renamed'}]"}}
    add_policy(observer, "mutating", "CREATE", "configmaps", mutations=[rename], reinvocationPolicy="Never")
    assert eventually(lambda: observer.api.must("POST", f"{TEAM}/configmaps?dryRun=All", named("new"))["metadata"]["name"] == "renamed")
    check_equal("storage refuses a key other than the one that was authorized", (403, [], []),
                ask(observer, "owner", "PATCH", f"{TEAM}/configmaps/new?fieldManager=test",
                    b"{apiVersion: v1, kind: ConfigMap, metadata: {name: new}}", "application/apply-patch+yaml"))


def check_all(observer):
    for check_some in check_unserved_paths, check_names, check_pages, check_options, check_proxied_paths, check_storage_scope:
        check_some(observer)
