"""Objects that several scenarios create."""
import base64

from harness import MOCK, PKI, ask, routes, wait_for

RBAC, ADMISSION = "/apis/rbac.authorization.k8s.io/v1", "admissionregistration.k8s.io"
WHO_AM_I = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
ACCESS_REVIEWS = "/apis/authorization.k8s.io/v1/subjectaccessreviews"


def rule(verb, resource, *names, group=""):
    return {"verbs": [verb], "apiGroups": [group], "resources": [resource], "resourceNames": names}


def grant(user, *rules):
    """Returns when the rules are in effect."""
    name = ask(RBAC + "/clusterroles", {"metadata": {"generateName": "granted-"}}).body["metadata"]["name"]
    ask(f"{RBAC}/clusterroles/{name}", {"rules": [*rules, rule("get", name)]}, "PATCH")
    ask(RBAC + "/clusterrolebindings", {"metadata": {"name": name}, "subjects": [{"kind": "User", "name": user}], "roleRef": {"kind": "ClusterRole", "name": name}})
    wait_for(lambda: ask(ACCESS_REVIEWS, {"spec": {"user": user, "resourceAttributes": {"verb": "get", "resource": name}}}).body["status"]["allowed"])


def admission_object(kind, name, version="v1", **members):
    return {"apiVersion": f"{ADMISSION}/{version}", "kind": kind, "metadata": {"name": name}, **members}


def creations(resource, group=""):
    return [{"operations": ["CREATE"], "apiGroups": [group], "apiVersions": ["*"], "resources": [resource]}]


def webhook_configuration(prefix, name, rules, **response):
    """The mock serves its webhook at /NAME."""
    routes["/" + name] = lambda review: {**review, "response": {"uid": review["request"]["uid"], **response}}
    client = {"url": f"{MOCK}/{name}", "caBundle": base64.b64encode((PKI / "ca.crt").read_bytes()).decode()}
    return admission_object(prefix + "WebhookConfiguration", name, webhooks=[
        {"name": "hook.example.com", "rules": rules, "clientConfig": client, "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30}])


def labelling_policy(name, version="v1"):
    """A policy and its binding, which give new ConfigMaps the label by=NAME."""
    mutation = {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": f"Object{{metadata: Object.metadata{{labels: {{'by': '{name}'}}}}}}"}}
    spec = {"matchConstraints": {"resourceRules": creations("configmaps")}, "reinvocationPolicy": "Never", "mutations": [mutation]}
    return admission_object("MutatingAdmissionPolicy", name, version, spec=spec), admission_object("MutatingAdmissionPolicyBinding", name, version, spec={"policyName": name})
