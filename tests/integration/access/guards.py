"""guards.py API PKI: see guards.sh. No controller runs, so objects stay as they are written."""
import base64
import json
import pathlib
import sys
import time

from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils
from http_server import start_webhook

api, PKI = Api(*sys.argv[1:3]), pathlib.Path(sys.argv[2])
CORE, APPS, BUDGETS = "/api/v1/namespaces/x", "/apis/apps/v1/namespaces/x", "/apis/policy/v1/namespaces/x/poddisruptionbudgets"
RBAC, POLICIES, REVIEWS = "/apis/rbac.authorization.k8s.io/v1", "/apis/admissionregistration.k8s.io/v1", "/apis/authorization.k8s.io/v1"
MAPS, PODS, SECRETS, DRY = f"{CORE}/configmaps", f"{CORE}/pods", f"{CORE}/secrets", "?dryRun=All"
ACCOUNT = "system:serviceaccount:x:default"
POD = {"containers": [{"name": "c", "image": "i"}]}


def expect(what, answer, status, text=""):
    check(what, answer.status == status and text in json.dumps(answer.body), f"wanted: {status} {text}\n        got:    {answer}")


def names_in(path):
    return [item["metadata"]["name"] for item in api.must("GET", path)["items"]]


def is_allowed(user, **attributes):
    review = {"spec": {"user": user, "resourceAttributes": {"namespace": "x", **attributes}}}
    return api.must("POST", f"{REVIEWS}/subjectaccessreviews", review)["status"]["allowed"]


def grant(user, verbs, resource, group="", names=()):
    name = f"{user}:{verbs[0]}:{resource.replace('/', ':')}"
    rule = {"apiGroups": [group], "resources": [resource], "verbs": verbs, "resourceNames": list(names)}
    api.must("POST", f"{RBAC}/namespaces/x/roles", named(name, rules=[rule]))
    api.must("POST", f"{RBAC}/namespaces/x/rolebindings",
             named(name, roleRef={"kind": "Role", "name": name}, subjects=[{"kind": "User", "name": user}]))
    resource, _, subresource = resource.partition("/")
    attributes = {"verb": verbs[0], "group": group, "resource": resource, "subresource": subresource, "name": "".join(names)}
    assert eventually(lambda: is_allowed(user, **attributes))


def add_policy(kind, name, group, resources, operation, binding, **spec):
    rule = {"apiGroups": [group], "apiVersions": ["v1"], "resources": resources, "operations": [operation]}
    spec["matchConstraints"] = {"resourceRules": [rule]}
    api.must("POST", f"{POLICIES}/{kind}admissionpolicies", named(name, spec=spec))
    api.must("POST", f"{POLICIES}/{kind}admissionpolicybindings", named(name, spec={"policyName": name, **binding}))


def apply(name, user=None, **metadata):
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, **metadata}}
    return api.ask("PATCH", f"{MAPS}/{name}?fieldManager=test", body, user, "application/apply-patch+yaml")


def sign(claims):
    """A token by the key of the control plane that this test has started."""
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    key = serialization.load_pem_private_key((PKI / "sa.key").read_bytes(), None)
    text = b".".join(encode(json.dumps(part).encode()) for part in ({"alg": "ES256"}, claims))
    numbers = utils.decode_dss_signature(key.sign(text, ec.ECDSA(hashes.SHA256())))
    return (text + b"." + encode(b"".join(number.to_bytes(32, "big") for number in numbers))).decode()


def user_of(token, audiences=()):
    review = {"spec": {"token": token, "audiences": list(audiences)}}
    return api.must("POST", "/apis/authentication.k8s.io/v1/tokenreviews", review)["status"].get("user", {}).get("username")


def add_legacy_token(name, labels=None):
    uid = api.must("GET", f"{CORE}/serviceaccounts/default")["metadata"]["uid"]
    parts = {"namespace": "x", "secret.name": name, "service-account.name": "default", "service-account.uid": uid}
    claims = {f"kubernetes.io/serviceaccount/{part}": value for part, value in parts.items()}
    token = sign({"iss": "kubernetes/serviceaccount", "sub": ACCOUNT, **claims})
    secret = named(name, labels, type="kubernetes.io/service-account-token", stringData={"token": token})
    secret["metadata"]["annotations"] = {"kubernetes.io/service-account.name": "default", "kubernetes.io/service-account.uid": uid}
    api.must("POST", SECRETS, secret)
    return token


def test_legacy_tokens():
    marked = add_legacy_token("marked", {"kubernetes.io/legacy-token-invalid-since": "2020-01-01"})
    token = add_legacy_token("used", {"kubernetes.io/legacy-token-last-used": "2020-01-01"})
    check_becomes("a Secret's token is accepted", ACCOUNT, lambda: user_of(token))
    check_equal("a Secret's token is not valid for another audience", None, user_of(token, ["other"]))
    check_equal("a token that the cleaner has marked is refused", None, user_of(marked))
    api.must("PATCH", f"{SECRETS}/marked", {"metadata": {"labels": {"kubernetes.io/legacy-token-invalid-since": None}}})
    check_becomes("a token is accepted again without the mark", ACCOUNT, lambda: user_of(marked))


def test_last_use(first_day):
    check_becomes("the use of a Secret's token is recorded, so that the cleaner keeps it", True,
                  lambda: api.must("GET", f"{SECRETS}/used")["metadata"]["labels"]["kubernetes.io/legacy-token-last-used"] >= first_day)


def test_bound_tokens():
    def request(**spec):
        return api.ask("POST", f"{CORE}/serviceaccounts/default/token", {"spec": spec})

    for kind, path in (("Secret", SECRETS), ("Node", "/api/v1/nodes")):
        reference = {"apiVersion": "v1", "kind": kind, "name": "holder"}
        expect(f"no token is bound to a missing {kind}", request(boundObjectRef=reference), 404)
        api.must("POST", path, named("holder"))
        token, unused = (request(boundObjectRef=reference, expirationSeconds=s).body["status"]["token"] for s in (600, 700))
        check_becomes(f"a token that is bound to a {kind} is accepted", ACCOUNT, lambda: user_of(token))
        api.must("DELETE", f"{path}/holder")
        api.must("POST", path, named("holder"))
        check_becomes(f"a token is refused when its {kind} has been replaced", None, lambda: user_of(unused))
    expect("no token is bound to a ConfigMap", request(boundObjectRef={"apiVersion": "v1", "kind": "ConfigMap", "name": "a"}), 400)
    expect("a token's lifetime is limited", request(expirationSeconds=2**32 + 1), 422, "larger than 2^32 seconds")
    claims = json.loads(base64.urlsafe_b64decode(request().body["status"]["token"].split(".")[1] + "=="))
    check_equal("a token is accepted until it expires", ACCOUNT, user_of(sign(claims)))
    check_equal("an expired token is refused", None, user_of(sign({**claims, **{t: claims[t] - 7200 for t in ("iat", "nbf", "exp")}})))


def test_reviews():
    grant("reader", ["get"], "pods")
    local, pods = f"{REVIEWS}/namespaces/x/localsubjectaccessreviews", {"namespace": "x", "verb": "get", "resource": "pods"}
    for user, allowed in (("reader", "true"), ("other", "false")):
        expect(f"a local review of {user}", api.ask("POST", local, {"spec": {"user": user, "resourceAttributes": pods}}), 201,
               f'"allowed": {allowed}')
    path = {"nonResourceAttributes": {"verb": "get", "path": "/healthz"}}
    for what, spec, message in (
            ("another namespace", {"resourceAttributes": {**pods, "namespace": "y"}}, "must match metadata.namespace"),
            ("all namespaces", {"resourceAttributes": {**pods, "namespace": ""}}, "must match metadata.namespace"),
            ("a path", path, "disallowed on this kind of request"),
            ("a path and a resource", {"resourceAttributes": pods, **path}, "cannot be specified in combination"),
            ("nobody", {"resourceAttributes": pods, "user": ""}, "at least one of user or group")):
        expect(f"a local review cannot ask about {what}", api.ask("POST", local, {"spec": {"user": "reader", **spec}}), 422, message)


def test_binding_annotations():
    def bind(annotations):
        binding = {"metadata": {"name": "unbound", "annotations": annotations}, "target": {"name": "n"}}
        return api.ask("POST", f"{PODS}/unbound/binding", binding)

    api.must("POST", PODS, named("unbound", spec=POD))
    expect("a Binding cannot turn AppArmor off", bind({"container.apparmor.security.beta.kubernetes.io/c": "unconfined"}), 422,
           "may not add AppArmor annotations")
    expect("a Binding can add other annotations", bind({"a": "b"}), 201)
    api.must("DELETE", f"{PODS}/unbound?gracePeriodSeconds=0")


def test_creation_by_update():
    leases = "/apis/coordination.k8s.io/v1/namespaces/x/leases"
    grant("editor", ["update"], "leases", "coordination.k8s.io")
    grant("editor", ["patch"], "configmaps")
    expect("an update creates nothing without the verb create", api.ask("PUT", f"{leases}/new", named("new"), "editor"), 403)
    expect("an apply creates nothing without the verb create", apply("new", "editor"), 403)
    grant("editor", ["create"], "leases", "coordination.k8s.io")
    grant("editor", ["create"], "configmaps")
    expect("an update creates with the verb create", api.ask("PUT", f"{leases}/new", named("new"), "editor"), 201)
    expect("an apply creates with the verb create", apply("new", "editor"), 201)


def test_apply_with_uid():
    expect("an apply with a UID does not create an object", apply("once", uid="gone"), 409,
           "uid mismatch: the provided object specified uid gone, and no existing object was found")
    uid = apply("once").body["metadata"]["uid"]
    expect("an apply with another UID is refused", apply("once", uid="gone"), 422,
           'metadata.uid: Invalid value: \\"gone\\": field is immutable')
    expect("an apply with the object's UID is accepted", apply("once", uid=uid), 200)


def test_authorizer_in_policies():
    grant("writer", ["create"], "podtemplates")
    grant("writer", ["get"], "deployments/scale", "apps", ["web"])
    grant(ACCOUNT, ["list"], "secrets")
    scale = "authorizer.group('apps').resource('deployments').subresource('scale').namespace('x').name('web').check('get')"
    secrets = ".group('').resource('secrets').namespace('x').fieldSelector('type=a').labelSelector('b=c').check('list').allowed()"
    cases = [(f"{scale}.allowed()", True), (f"{scale}.reason().contains('RoleBinding')", True),
             (f"{scale}.errored() || {scale}.error() != ''", False)]
    cases += [(scale.replace(f"'{part}'", "'other'") + ".allowed()", False) for part in ("apps", "deployments", "scale", "x", "web", "get")]
    cases += [("authorizer.path('/version').check('get').allowed()", True), ("authorizer.path('/metrics').check('get').allowed()", False),
              (f"authorizer{secrets}", False), (f"authorizer.serviceAccount('x', 'default'){secrets}", True),
              (f"authorizer.serviceAccount('y', 'default'){secrets}", False), (f"authorizer.serviceAccount('x', 'other'){secrets}", False),
              (f"authorizer.serviceAccount('x', 'a:b'){secrets}", "Invalid service account name"),
              (f"authorizer.serviceAccount('a:b', 'default'){secrets}", "Invalid service account namespace"),
              ("authorizer.path(' ').check('get').allowed()", "path must not be empty"),
              ("authorizer.group('').resource(' ').check('get').allowed()", "resource must not be empty")]
    validations = [{"expression": f"object.metadata.name == 'case-{i}' ? {case[0]} : true", "message": "it is false"}
                   for i, case in enumerate(cases)]
    add_policy("validating", "asks", "", ["podtemplates"], "CREATE", {"validationActions": ["Deny"]}, validations=validations)

    def attempt(index):
        return api.ask("POST", f"{CORE}/podtemplates{DRY}", named(f"case-{index}", template={"spec": POD}), "writer")

    eventually(lambda: attempt(len(cases) - 1).status == 422)
    for i, (expression, wanted) in enumerate(cases):
        expect(f"{expression}: {wanted}", attempt(i), *{True: (201,), False: (422, "it is false")}.get(wanted, (422, wanted)))


def test_mutated_updates():
    def add_mutation(name, resources, patches):
        add_policy("mutating", name, "apps", resources, "UPDATE", {}, reinvocationPolicy="Never",
                   mutations=[{"patchType": "JSONPatch", "jsonPatch": {"expression": f"[{patches}]"}}])

    def replicas_after(subresource, patch):
        body = api.must("PATCH", f"{APPS}/replicasets/web{subresource}{DRY}", patch)
        return body["spec"]["replicas"], body["status"]["replicas"]

    spec = {"replicas": 1, "selector": {"matchLabels": {"a": "b"}}, "template": {"metadata": {"labels": {"a": "b"}}, "spec": POD}}
    api.must("POST", f"{APPS}/replicasets", named("web", spec=spec))
    add_mutation("both", ["replicasets", "replicasets/status", "replicasets/scale"],
                 "JSONPatch{op: 'add', path: '/spec/replicas', value: 7}, JSONPatch{op: 'add', path: '/status/replicas', value: 8}")
    check_becomes("admission of an update changes the spec, but not the status", (7, 0),
                  lambda: replicas_after("", {"spec": {"replicas": 2}}))
    check_equal("admission of a status changes the status, but not the spec", (1, 8),
                replicas_after("/status", {"status": {"replicas": 2}}))
    check_equal("admission of a Scale changes the replicas", (7, 0), replicas_after("/scale", {"spec": {"replicas": 2}}))


def test_evictions():
    def add_pod(name, phase):
        api.must("POST", PODS, named(name, {"app": "db"}, spec=POD))
        api.must("PATCH", f"{PODS}/{name}/status", {"status": {"phase": phase, "conditions": [{"type": "Ready", "status": "True"}]}})

    def evict(name, in_body=None, **options):
        eviction = named(in_body or name, apiVersion="policy/v1", kind="Eviction", deleteOptions=options)
        return api.ask("POST", f"{PODS}/{name}/eviction", eviction)

    def set_status(**status):
        api.must("PATCH", f"{BUDGETS}/db/status", {"status": status})

    api.must("POST", BUDGETS, named("db", spec={"minAvailable": 1, "selector": {"matchLabels": {"app": "db"}}}))
    for name, phase in (("db", "Running"), ("done", "Succeeded"), ("failed", "Failed")):
        add_pod(name, phase)
    set_status(disruptionsAllowed=1)
    answer = evict("db")
    expect("a budget whose status is out of date allows no eviction", answer, 429, "The disruption budget db is still being processed")
    check_equal("the client is told when to retry", 10, answer.body.get("details", {}).get("retryAfterSeconds"))
    set_status(observedGeneration=1, disruptedPods={f"p{i}": "2020-01-01T00:00:00Z" for i in range(2001)})
    expect("too many unconfirmed evictions allow no other", evict("db"), 403, "DisruptedPods map too big")
    set_status(disruptionsAllowed=0, disruptedPods=None)
    expect("a budget that is used up allows no eviction", evict("db"), 429, "would violate the pod's disruption budget")
    for name in ("done", "failed"):
        expect(f"the finished pod {name} is evicted despite the budget", evict(name), 201)
    expect("an Eviction must name the pod of its URL", evict("db", "other"), 400, "name in URL does not match")
    expect("a missing pod cannot be evicted", evict("done"), 404)
    set_status(disruptionsAllowed=1)
    expect("an eviction keeps to its precondition", evict("db", preconditions={"resourceVersion": "1"}), 409)
    check_equal("only the finished pods are gone", ["db"], names_in(PODS))


def test_deletions():
    for query, wanted in (("orphanDependents=true", ["example.com/hold", "orphan"]), ("orphanDependents=false", ["example.com/hold"]),
                          ("propagationPolicy=Foreground", ["example.com/hold", "foregroundDeletion"])):
        held = api.must("POST", MAPS, {"metadata": {"generateName": "held-", "finalizers": ["example.com/hold", "foregroundDeletion"]}})
        path = f"{MAPS}/{held['metadata']['name']}"
        api.must("DELETE", f"{path}?{query}")
        check_equal(f"a deletion with {query} keeps the finalizers of others", wanted,
                    sorted(api.must("GET", path)["metadata"]["finalizers"]))
    api.must("POST", MAPS, named("precious", {"in": "collection"}))
    add_policy("validating", "keeps", "", ["configmaps"], "DELETE", {"validationActions": ["Deny"]},
               validations=[{"expression": "oldObject.metadata.name != 'precious'", "message": "it must stay"}])
    eventually(lambda: api.ask("DELETE", f"{MAPS}/precious{DRY}").status == 422)
    expect("the deletion of a collection reports a refusal", api.ask("DELETE", f"{MAPS}?labelSelector=in%3Dcollection"), 422,
           "it must stay")
    expect("the refused object is still there", api.ask("GET", f"{MAPS}/precious"), 200)


def convert(request):
    """Each version calls the one field by its own name."""
    wanted = request["desiredAPIVersion"]
    for item in request["objects"]:
        item.update({"apiVersion": wanted, wanted[-2:]: item.pop(item["apiVersion"][-2:])})
    return {"result": {"status": "Success"}, "convertedObjects": request["objects"]}


def test_deletion_by_converted_field():
    client = start_webhook(PKI, convert)
    api.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", named("things.a.example", spec={
        "group": "a.example", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
        "conversion": {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": client}},
        "versions": [{"name": v, "served": True, "storage": v == "v1", "selectableFields": [{"jsonPath": f".{v}"}],
                      "schema": {"openAPIV3Schema": {"type": "object", "properties": {v: {"type": "string"}}}}} for v in ("v1", "v2")]}))
    stored, converted = (f"/apis/a.example/{v}/things" for v in ("v1", "v2"))
    eventually(lambda: api.ask("GET", converted).status == 200)
    for name in "abc":
        api.must("POST", stored, named(name, apiVersion="a.example/v1", kind="Thing", v1=name))
    for selector, left in (("v2%3Da", ["b", "c"]), ("v2!%3Db", ["b"])):
        api.must("DELETE", f"{converted}?fieldSelector={selector}")
        check_equal(f"a deletion selects by {selector} after the conversion", left, names_in(stored))


def test_limit_ranges():
    def pod(**resources):
        spec = {"containers": [{"name": "c", "image": "i", "resources": {k: {"cpu": v} for k, v in resources.items()}}]}
        return api.ask("POST", PODS + DRY, named("limited", spec=spec))

    def claim(size):
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}
        return api.ask("POST", f"{CORE}/persistentvolumeclaims{DRY}", named("limited", spec=spec))

    api.must("POST", f"{CORE}/limitranges", named("limits", spec={"limits": [
        {"type": "Container", "maxLimitRequestRatio": {"cpu": "1500m"}},
        {"type": "PersistentVolumeClaim", "min": {"storage": "1Gi"}, "max": {"storage": "2Gi"}}]}))
    eventually(lambda: pod().status == 403)
    ratio = "cpu max limit to request ratio per Container is 1500m, but "
    expect("a limit at the greatest ratio is accepted", pod(requests="200m", limits="300m"), 201)
    expect("a limit above the ratio is refused", pod(requests="200m", limits="301m"), 403, ratio + "provided ratio is 1.505000")
    expect("a ratio needs a request", pod(requests="0", limits="1"), 403, ratio + "no request is specified or request is 0")
    expect("a ratio needs a limit", pod(requests="1"), 403, ratio + "no limit is specified or limit is 0")
    expect("a claim of the greatest size is accepted", claim("2Gi"), 201)
    expect("a larger claim is refused", claim("3Gi"), 403, "maximum storage usage per PersistentVolumeClaim is 2Gi, but request is 3Gi")
    expect("a small claim is refused", claim("1Mi"), 403, "minimum storage usage per PersistentVolumeClaim is 1Gi, but request is 1Mi")


today = time.strftime("%Y-%m-%d", time.gmtime())
api.must("POST", "/api/v1/namespaces", named("x"))
api.must("POST", f"{CORE}/serviceaccounts", named("default"))
test_legacy_tokens()
test_bound_tokens()
test_reviews()
test_binding_annotations()
test_creation_by_update()
test_apply_with_uid()
test_authorizer_in_policies()
test_mutated_updates()
test_evictions()
test_deletions()
test_deletion_by_converted_field()
test_limit_ranges()
test_last_use(today)  # last, because the label is written a few seconds after the use
finish()
