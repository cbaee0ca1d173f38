"""policies.py API PKI. Each policy selects the objects that have its name as the label "for", and objects are written as dry runs
until the answer is the expected one: policies take effect a moment after they are stored."""
import sys
from api_checks import Api, check_becomes, check_equal, eventually, finish, named

api = Api(*sys.argv[1:3])
GROUP = "/apis/admissionregistration.k8s.io/v1"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
MAPS = "/api/v1/namespaces/shop/configmaps"


def rule(resource="configmaps", group="", version="v1", operation="CREATE"):
    return {"apiGroups": [group], "apiVersions": [version], "resources": [resource], "operations": [operation]}


def policy(kind, name, binding, match=None, **spec):
    spec["matchConstraints"] = {"resourceRules": [match or rule()], "objectSelector": {"matchLabels": {"for": name.split(".")[0]}}}
    api.must("POST", f"{GROUP}/{kind}admissionpolicybindings", named(name, spec={"policyName": name, **binding}))
    return api.ask("POST", f"{GROUP}/{kind}admissionpolicies", named(name, spec=spec))


def validating(name, expression, message="'no'", action="Deny", params=None, **spec):
    binding = {"validationActions": [action], "paramRef": params and {"parameterNotFoundAction": "Deny", **params}}
    return policy("validating", name, binding, validations=[{"expression": expression, "messageExpression": message}], **spec)


def mutating(name, expression, again="Never", **spec):
    kind, member = ("JSONPatch", "jsonPatch") if expression[0] == "[" else ("ApplyConfiguration", "applyConfiguration")
    return policy("mutating", name, {}, mutations=[{"patchType": kind, member: {"expression": expression}}], reinvocationPolicy=again, **spec)


def attempt(name, data=None, path=MAPS, user=None, **members):
    return api.ask("POST", path + "?dryRun=All", named("x", {"for": name}, data=data, **members), user)


def outcome(answer):
    return answer.body.get("data", "taken") if answer.status < 300 else answer.body["message"].split("denied request: ")[-1]


def expect(what, wanted, *request, **more):
    check_becomes(what, wanted, lambda: outcome(attempt(*request, **more)))


def refused_fields(answer):
    return [c["field"] for c in answer.body.get("details", {}).get("causes", [])]


api.must("POST", "/api/v1/namespaces", named("shop", {"env": "prod"}))
api.must("POST", f"{RBAC}/clusterroles", named("jane", rules=[{"apiGroups": ["*"], "resources": ["*"], "verbs": ["create"]}]))
api.must("POST", f"{RBAC}/clusterrolebindings", named("jane", roleRef={"kind": "ClusterRole", "name": "jane"}, subjects=[{"kind": "User", "name": "jane"}]))
schema = {"openAPIV3Schema": {"type": "object", "properties": {"data": {"type": "object", "additionalProperties": {"type": "string"}}}}}
api.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", named("limits.a.example", spec={
    "group": "a.example", "scope": "Cluster", "names": {"plural": "limits", "kind": "Limit"},
    "versions": [{"name": v, "served": True, "storage": v == "v1", "schema": schema} for v in ("v1", "v2")]}))
LIMITS, LIMIT = "/apis/a.example/v1/limits", {"apiVersion": "a.example/v1", "kind": "Limit"}
eventually(lambda: attempt("none", path=LIMITS, **LIMIT).status == 201)

# --- validating ---
stored = validating("small", "variables.n < 3", "string(variables.n) + ' in ' + namespaceObject.metadata.labels.env",
                    variables=[{"name": "n", "expression": "int(object.data.n)"}])
check_equal("a good policy has no warnings", ([], {"observedGeneration": 1, "typeChecking": {}}), (stored.warnings, stored.body["status"]))
expect("it denies, with variables and the namespace in its message", "5 in prod", "small", {"n": "5"})
check_equal("in Kubernetes' words", "configmaps \"x\" is forbidden: ValidatingAdmissionPolicy 'small' with binding 'small' denied request: 5 in prod",
            attempt("small", {"n": "5"}).body["message"])
expect("and allows", {"n": "2"}, "small", {"n": "2"})
expect("an error denies", "expression 'variables.n < 3' resulted in error: composited variable \"n\" fails to evaluate: no such key: data", "small")
changed = api.must("PATCH", f"{GROUP}/validatingadmissionpolicies/small", {"spec": {"failurePolicy": "Ignore"}})
check_equal("types are checked for each generation", (2, 2), (changed["metadata"]["generation"], changed["status"]["observedGeneration"]))
expect("an error may be ignored", "taken", "small")
api.must("DELETE", f"{GROUP}/validatingadmissionpolicybindings/small")
expect("a policy without a binding does nothing", {"n": "5"}, "small", {"n": "5"})
validating("warns", "false", action="Warn")
check_becomes("Warn", ["299 - \"Validation failed for ValidatingAdmissionPolicy 'warns' with binding 'warns': no\""], lambda: attempt("warns").warnings)
validating("rights", "authorizer.requestResource.check('delete').allowed()", "request.userInfo.username")
expect("the authorizer denies", "jane", "rights", user="jane")
expect("and allows", "taken", "rights")
validating("kept", "object != null", "string(oldObject.metadata.name)", match=rule(operation="DELETE"))
api.must("POST", MAPS, named("precious", {"for": "kept"}))
check_becomes("a deletion is judged", "precious", lambda: outcome(api.ask("DELETE", f"{MAPS}/precious?dryRun=All")))

# --- parameters ---
second = {**LIMIT, "apiVersion": "a.example/v2"}
validating("selected", "params.data.ok == 'yes'", "string(params.apiVersion + ' ' + params.metadata.name)", params={"selector": {}}, paramKind=second)
validating("named", "false", "string(params.data.ok)", params={"name": "a"}, paramKind=second)
expect("missing parameters deny", "failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction", "named")
for name, ok in (("a", "yes"), ("b", "no")):
    api.must("POST", LIMITS, named(name, data={"ok": ok}, **LIMIT))
expect("each selected one counts, in the version that is asked for", "a.example/v2 b", "selected")
expect("a named one is found", "yes", "named")
spy = {"paramKind": {"apiVersion": "v1", "kind": "Secret"}, "matchConstraints": {"resourceRules": [rule()]}, "validations": [{"expression": "true"}]}
check_equal("who may not read them cannot name their kind", ["spec.paramKind"],
            refused_fields(api.ask("POST", f"{GROUP}/validatingadmissionpolicies", named("spy", spec=spy), "jane")))
spy = {"policyName": "named", "validationActions": ["Warn"], "paramRef": {"name": "b", "parameterNotFoundAction": "Deny"}}
check_equal("nor bind them", ["spec.paramRef"], refused_fields(api.ask("POST", f"{GROUP}/validatingadmissionpolicybindings", named("spy", spec=spy), "jane")))

# --- mistakes ---
check_equal("broken expressions are refused", ["spec.validations[0].expression", "spec.validations[0].messageExpression"],
            refused_fields(validating("broken", "1 +", "1")))
check_equal("those of mutations too", ["spec.mutations[0].jsonPatch.expression"], refused_fields(mutating("broken", "[1]")))
for name, match, kind in (("typo", rule(), "/v1, Kind=ConfigMap"), ("custom", rule("limits", "a.example"), "a.example/v1, Kind=Limit")):
    warning = f"{kind}: ERROR: <input>:1:7: undefined field 'date'\n | object.date == 1\n | ......^\n"
    check_equal(f"types are checked against {kind}", {"expressionWarnings": [{"fieldRef": "spec.validations[0].expression", "warning": warning}]},
                validating(name, "object.date == 1", "'' + object.metadata.labels.a", match=match).body["status"]["typeChecking"])

# --- mutating ---
mutating("rounds.1", "Object{data: {'once': object.data.?last.orValue('early')}}")
mutating("rounds.2", "Object{data: {'twice': object.data.?last.orValue('early')}}", "IfNeeded")
mutating("rounds.3", "[JSONPatch{op: 'add', path: '/data/last', value: 'late'}]")
expect("mutations follow each other, and run again if they ask", {"own": "1", "once": "early", "twice": "late", "last": "late"}, "rounds", {"own": "1"})
mutating("version", "Object{data: {'seen': object.apiVersion}}", match=rule("limits", "a.example", "v2"))
expect("an object is changed in the version that the rules name", {"seen": "a.example/v2"}, "version", path=LIMITS, **LIMIT)

# --- match conditions of a webhook, whose Service does not exist ---
hook = {"name": "a.b.example", "clientConfig": {"service": {"namespace": "shop", "name": "none"}}, "rules": [rule()], "sideEffects": "None",
        "admissionReviewVersions": ["v1"], "objectSelector": {"matchLabels": {"for": "hook"}}}
configure = lambda x: api.ask("POST", f"{GROUP}/validatingwebhookconfigurations",
                              named("hook", webhooks=[{**hook, "matchConditions": [{"name": "c", "expression": x}]}]))
check_equal("a broken condition is refused", ["webhooks[0].matchConditions[0].expression"], refused_fields(configure("params == 1")))
check_equal("a good one has no warning", [], configure("object.data.ask == 'yes'").warnings)
check_becomes("true: the webhook is asked", True, lambda: "failed calling webhook" in outcome(attempt("hook", {"ask": "yes"})))
expect("false: it is not", {"ask": "no"}, "hook", {"ask": "no"})
expect("an error refuses", "configmaps \"x\" is forbidden: expression 'object.data.ask == 'yes'' resulted in error: no such key: data", "hook")
finish()
