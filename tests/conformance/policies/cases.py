"""Policies, bindings, webhooks and objects, chosen by a random generator r."""
from api_checks import named

TEN = "[0,1,2,3,4,5,6,7,8,9]"
TESTS = [
    "true", "false", "object.spec.replicas <= 3", "object.spec.replicas % 2 == 0", "object.spec.missing == 1", "1 / (object.spec.replicas - 2) == 0",
    "has(object.metadata.labels) && 'tier' in object.metadata.labels", "object.metadata.?labels.tier.orValue('') != 'db'",
    "object.spec.template.spec.containers.all(c, c.image.matches(':v[0-9]+$'))", "object.metadata.name.endsWith('1')",
    "object.spec.template.spec.containers.exists(c, quantity(c.resources.limits.memory).isLessThan(quantity('1Gi')))",
    "oldObject == null || object == null || object.spec.replicas >= oldObject.spec.replicas", "oldObject.spec.replicas > 1",
    "request.operation != 'DELETE'", "request.userInfo.username == 'jane'", "'system:masters' in request.userInfo.groups", "!request.dryRun",
    "request.kind.kind == 'Deployment' && request.resource.resource == 'deployments'", "request.subResource == 'scale'",
    "request.namespace == object.metadata.namespace", "request.options.kind == 'CreateOptions'", "request.name != 'o2'",
    "namespaceObject.metadata.labels.env == 'prod'", "object.kind == 'Deployment'", "has(object.metadata.uid)", " object.spec.replicas\n > 2 ",
    "authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()",
    "authorizer.requestResource.check('update').allowed()", "authorizer.path('/metrics').check('get').allowed()",
    "authorizer.serviceAccount('default', 'x').group('apps').resource('deployments').check('get').allowed()",
    f"{TEN}.all(i, authorizer.path('/healthz').check('get').allowed())",
]
COSTLY = "[1, 2].all(i, authorizer.path('/healthz').check('get').allowed())"
VARIABLES = [{"name": "replicas", "expression": "object.spec.replicas"}, {"name": "twice", "expression": "variables.replicas * 2"},
             {"name": "broken", "expression": "object.nothing.here"}, {"name": "names", "expression": "['o0', request.name]"}]
VARIABLE_TESTS = ["variables.twice < 7", "variables.broken == 1", "variables.twice > 4 || variables.broken == 1", "variables.names[1] != 'o1'"]
PARAM_TESTS = ["object.spec.replicas <= int(params.data.max)", "params != null", "params == null || params.data.max != '3'"]
MESSAGES = [{}, {}, {"message": ' not "so" '}, {"messageExpression": "'of ' + string(object.spec.replicas)"}, {"messageExpression": "' '"},
            {"messageExpression": "'a\\nb'", "message": "one line"}, {"messageExpression": "string(object.none)", "message": "instead"},
            {"reason": "Forbidden"}, {"reason": "RequestEntityTooLarge"}]


def in_pod(fields):
    return "Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template.spec{%s}}}}" % fields


APPLIED = [
    "Object{}", "Object{metadata: Object.metadata{labels: {'seen': 'yes'}}}", "Object{spec: Object.spec{replicas: object.spec.replicas + 1}}",
    "Object{metadata: Object.metadata{annotations: {'by': request.userInfo.username, 'in': namespaceObject.metadata.name}}}",
    in_pod("containers: [Object.spec.template.spec.containers{name: 'side', image: 'side:v1'}]"),
    in_pod("containers: object.spec.template.spec.containers.map(c, Object.spec.template.spec.containers{name: c.name, imagePullPolicy: 'Never'})"),
    in_pod("tolerations: [Object.spec.template.spec.tolerations{operator: 'Exists'}]"), in_pod("nodeSelector: {'a': 'b'}"),
    "Object{spec: Object.status{replicas: 1}}", "Object{spec: Object.spec{surprise: 1}}", "Object{spec: Object.spec{replicas: 'many'}}",
    "Object{spec: Object.spec{replicas: object.spec.missing}}", "Object{spec: Object.spec{replicas: -1}}",
    "Object{spec: Object.spec{?minReadySeconds: object.spec.?replicas}}",
]
PATCHES = [
    "[JSONPatch{op: 'replace', path: '/spec/replicas', value: object.spec.replicas * 2}]",
    "[JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey('a.io/b'), value: 'c'}]",
    "[JSONPatch{op: 'test', path: '/spec/replicas', value: 2}, JSONPatch{op: 'add', path: '/spec/paused', value: true}]",
    "[JSONPatch{op: 'add', path: '/spec/template/spec/tolerations', value: [{'operator': 'Exists'}]}]",
    "[JSONPatch{op: 'add', path: '/spec/template/spec/securityContext', value: Object.spec.template.spec.securityContext{runAsUser: 7}}]",
    "[JSONPatch{op: 'copy', from: '/spec/replicas', path: '/spec/minReadySeconds'}]", "[JSONPatch{op: 'remove', path: '/spec/replicas'}]",
    "[JSONPatch{op: 'remove', path: '/spec/none'}]", "[JSONPatch{op: 'replace', path: '/spec/none/x', value: 1}]",
    "[JSONPatch{op: 'replace', path: '/spec/minReadySeconds', value: 1}]", "[JSONPatch{op: 'test', path: '/spec/none/x', value: 1}]",
    "[JSONPatch{op: 'add', path: '/spec/surprise', value: 1}]", "[JSONPatch{op: 'shake', path: '/spec'}]",
    "object.spec.replicas > 2 ? [JSONPatch{op: 'add', path: '/metadata/annotations', value: {'a': 'b'}}] : []",
]
BROKEN = ["", " ", "1", "1 +", "null", "'text'", "object.spec", "params.x == 1", "variables.none", "variables.replicas == 1", "request.nothing", "self == 1",
          "namespaceObject.spec.x", "'a'.matches('(')", "[1, 'a'] == []", "Object{}", "Object.spec{}", "[]", "[JSONPatch{op: 1}]", "duration('1s')",
          "authorizer.path('/').check('get').reason()", "jsonpatch.escapeKey('a') == 'a'", "true ? 'a' : null", "{'a': [1]}"]


def maybe(r, chance, **members):
    return members if r.random() < chance else {}


def rule(operations, resources=("deployments",), **more):
    return {"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": operations, "resources": resources, **more}


def applied(expression):
    return {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": expression}}


def patched(expression):
    return {"patchType": "JSONPatch", "jsonPatch": {"expression": expression}}


def conditions(r):
    return [{"name": f"c{i}", "expression": x} for i, x in enumerate(r.sample(TESTS, r.randint(1, 2)))]


def narrowed(r):
    return {**maybe(r, 0.15, objectSelector={"matchLabels": {"tier": "web"}}),
            **maybe(r, 0.15, excludeResourceRules=[rule(["*"], resourceNames=["o1"])])}


def policy(r, ns, rules):
    kind = r.choice(["ConfigMap"] * 8 + ["Node", "Unheard"])
    return {"matchConstraints": {"resourceRules": rules, "namespaceSelector": {"matchLabels": {"case": ns}}, **narrowed(r)},
            **maybe(r, 0.3, failurePolicy="Ignore"), **maybe(r, 0.3, matchConditions=conditions(r)), **maybe(r, 0.4, variables=VARIABLES),
            **maybe(r, 0.3, paramKind={"apiVersion": "v1", "kind": kind})}


def validating_policy(r, ns):
    operations = r.choice([["*"], ["CREATE", "UPDATE"], ["UPDATE", "DELETE"]])
    spec = policy(r, ns, [rule(operations, r.choice([["deployments"], ["deployments", "*/scale"]]))])
    tests = TESTS + VARIABLE_TESTS * 5 * ("variables" in spec) + PARAM_TESTS * 8 * ("paramKind" in spec)
    chosen = r.sample(tests, r.randint(1, 3)) + [COSTLY] * r.choice([0] * 20 + [12, 15])
    value = r.choice(["null", "string(object.spec.replicas)", "string(object.none)"])
    return {**spec, "validations": [{"expression": x, **r.choice(MESSAGES)} for x in chosen],
            **maybe(r, 0.2, auditAnnotations=[{"key": "k", "valueExpression": value}])}


def mutating_policy(r, ns):
    spec = policy(r, ns, [rule(r.choice([["CREATE"], ["CREATE", "UPDATE"]]))])
    mutations = [applied(x) for x in APPLIED] + [patched(x) for x in PATCHES]
    mutations += [applied("Object{spec: Object.spec{replicas: variables.twice}}")] * 10 * ("variables" in spec)
    mutations += [applied("Object{spec: Object.spec{replicas: int(params.data.max)}}")] * 10 * ("paramKind" in spec)
    return {**spec, "mutations": r.sample(mutations, r.randint(1, 2)), "reinvocationPolicy": r.choice(["Never", "IfNeeded"])}


def binding(r, name):
    ref = r.choice([{"name": "limits"}, {"name": "none"}, {"name": "limits", "namespace": name}, {"selector": {"matchLabels": {"for": "policy"}}}])
    return {"policyName": name, **maybe(r, 0.85, paramRef={**ref, "parameterNotFoundAction": r.choice(["Allow", "Deny"])}),
            **maybe(r, 0.5, matchResources={**narrowed(r), **maybe(r, 0.3, resourceRules=[rule(["UPDATE"])])})}


def webhook(r, ns, client):
    return {"name": "hook.example.com", "clientConfig": client, "rules": [rule(["*"])], "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "namespaceSelector": {"matchLabels": {"case": ns}}, "matchConditions": conditions(r), **maybe(r, 0.5, failurePolicy="Ignore")}


def deployment(r, name):
    container = {"name": "app", "image": r.choice(["app:v1", "app"]), **maybe(r, 0.7, resources={"limits": {"memory": r.choice(["64Mi", "2Gi"])}})}
    return named(name, r.choice([None, {"tier": "web"}, {"tier": "db"}]), spec={
        "replicas": r.randint(1, 5), "selector": {"matchLabels": {"a": "b"}},
        "template": {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [container]}}})


def doubtful_specs():
    """(plural, spec) of policies and bindings of which most must be refused."""
    match = {"resourceRules": [rule(["CREATE"])]}
    shared = [{"variables": [{"name": n, "expression": "1"}]} for n in ("", "a-b", "in", "1a", "_ok")]
    shared += [{"variables": VARIABLES[::-1]}, {"variables": VARIABLES * 2}, {"matchConstraints": None}, {"matchConstraints": {}}, {"failurePolicy": "x"},
               {"matchConstraints": {"resourceRules": [rule(["DELETE"])]}}, {"matchConditions": [{"name": "a", "expression": "true"}] * 2}]
    shared += [{"paramKind": {"apiVersion": v, "kind": k}} for v, k in (("", ""), ("a/b/c", "K"), ("v1", "a_b"), ("a/", "K"))]
    validating = [{"validations": [{"expression": "true", **x}]} for x in ({"message": " "}, {"message": "a\nb"}, {"reason": "Unauthorized"})]
    validating += [{"validations": []}] + [{"auditAnnotations": [{"key": k, "valueExpression": "null"}] * 2} for k in ("-", "a/b", "a")]
    mutating = [{"mutations": x} for x in ([], [{}], [{"patchType": "x"}], [{**applied("Object{}"), "patchType": "JSONPatch"}])]
    mutating += [{"reinvocationPolicy": x} for x in ("", "x")]
    for x in BROKEN:
        shared += [{"variables": [{"name": "v", "expression": x}]}, {"variables": VARIABLES, "matchConditions": [{"name": "c", "expression": x}]}]
        validating += [{"validations": [{"expression": x, "messageExpression": x}], "auditAnnotations": [{"key": "k", "valueExpression": x}]}]
        mutating += [{"mutations": [applied(x), patched(x)]}]
    for x in shared + validating:
        yield "validatingadmissionpolicies", {"matchConstraints": match, "validations": [{"expression": "true"}], **x}
    for x in shared + mutating:
        yield "mutatingadmissionpolicies", {"matchConstraints": match, "mutations": [applied("Object{}")], "reinvocationPolicy": "Never", **x}
    for x in ({"policyName": ""}, {"policyName": "A"}, {"paramRef": {}}, {"paramRef": {"name": "a/b", "selector": {}}}, {"matchResources": {}},
              {"matchResources": {"resourceRules": [rule(["DELETE"])]}}):
        yield "validatingadmissionpolicybindings", {"policyName": "p", "validationActions": ["Deny"], **x}
        yield "mutatingadmissionpolicybindings", {"policyName": "p", **x}
