"""Admission webhooks and policies from files."""
import base64
import json

from admission import config
from fixtures import ADMISSION, admission_object, creations, labelling_policy, webhook_configuration
from harness import CONFIG, FOLDER, MAPS, apiserver, ask, check, check_refused, metric, wait_for, write

API, NAME = f"/apis/{ADMISSION}/v1/", "a.static.k8s.io"
POLICIES, WEBHOOKS = "ValidatingAdmissionPolicy", "ValidatingAdmissionWebhook"
POLICY_SETTINGS = {"apiVersion": CONFIG, "kind": POLICIES + "Configuration"}


def directory(plugin, *documents):
    (FOLDER / f"{plugin}.d").mkdir(exist_ok=True)
    write(f"{plugin}.d/README", "not a manifest")
    write(f"{plugin}.d/a.yaml", "\n---\n".join(d if isinstance(d, str) else json.dumps(d) for d in documents))
    kind = "WebhookAdmission" if "Webhook" in plugin else plugin
    return {plugin: {"apiVersion": CONFIG, "kind": kind + "Configuration", "staticManifestsDir": f"{FOLDER}/{plugin}.d"}}


def policy(forbidden, name=NAME, **more):
    validation = {"expression": f"object.metadata.name != '{forbidden}'"}
    return admission_object(POLICIES, name, spec={"matchConstraints": {"resourceRules": creations("*", "*")}, "validations": [validation], **more})


def binding(name=NAME, of=NAME):
    return admission_object(POLICIES + "Binding", name, spec={"policyName": of, "validationActions": ["Deny"]})


def setting_data(name):
    patch = json.dumps([{"op": "add", "path": "/data", "value": {"by": name}}])
    return webhook_configuration("Mutating", name, creations("configmaps"), allowed=True, patchType="JSONPatch", patch=base64.b64encode(patch.encode()).decode())


def create(name):
    return ask(MAPS + "?dryRun=All", {"metadata": {"name": name}})


def reload(status, plugin, *documents):
    def count():
        return metric("manifest_admission_config_controller_automatic_reloads_total", status, plugin)
    before = count()
    directory(plugin, *documents)
    wait_for(lambda: count() > before)


def loading_and_reloading():
    guard, stored_guard = (webhook_configuration("Validating", name, creations("*", ADMISSION), allowed=False) for name in ("guard.static.k8s.io", "guard"))
    flag = config(**directory(POLICIES, policy("bad"), binding(), policy("unbound", "b." + NAME)), **directory(WEBHOOKS, guard),
                  **directory("MutatingAdmissionPolicy", {"apiVersion": "v1", "kind": "List", "items": labelling_policy(NAME)}),
                  **directory("MutatingAdmissionWebhook", setting_data(NAME)))
    with apiserver("--etcd-prefix=/manifests", flag):
        made = create("good").body
        check("mutating policies and webhooks from files apply at once", (made["metadata"]["labels"], made["data"]), ({"by": NAME},) * 2)
        check("so do validating policies", create("bad").status, 422)
        check("the API does not show them", ask(API + "validatingadmissionpolicies").body["items"], [])
        check("their names are reserved", "are reserved" in ask(API + "validatingadmissionpolicies", policy("x")).body["message"])
        check("a policy can protect policies", NAME in ask(API + "validatingadmissionpolicies", policy("x", "bad")).body["message"])
        check("a webhook can protect webhooks", "denied the request" in ask(API + "validatingwebhookconfigurations", stored_guard).body["message"])
        reload("success", WEBHOOKS)
        check("until it is removed", ask(API + "validatingwebhookconfigurations", stored_guard).status, 201)
        ask(API + "validatingwebhookconfigurations")
        check("a stored one cannot", ask(API + "validatingadmissionpolicybindings", binding("stored", "b." + NAME)).status, 201)
        ask(API + "mutatingwebhookconfigurations", setting_data("a"))
        check("stored webhooks run later", wait_for(lambda: create("good").body["data"] == {"by": "a"}))
        check("a stored binding cannot use a file's policy", create("unbound").status, 201)
        reload("failure", POLICIES, policy("worse"), binding(), "{")
        check("a directory with an error changes nothing", (create("bad").status, create("worse").status), (422, 201))
        reload("success", POLICIES, policy("worse"), binding())
        check("a valid one replaces the policies", (create("bad").status, create("worse").status), (201, 422))
    check_refused("requires the ManifestBasedAdmissionControlConfig", flag, "--emulated-version=1.36")
    with apiserver("--etcd-prefix=/manifests", "--emulated-version=1.36"):
        answer = ask(API + "validatingadmissionpolicies", policy("x"))
        check("1.36 only warns about a reserved name", (answer.status, "are reserved" in answer.headers["Warning"]), (201, True))


def refusals():
    hook = webhook_configuration("Validating", NAME, [])
    hook["webhooks"][0]["clientConfig"] = {"service": {"namespace": "a", "name": "b"}}
    check_refused("clientConfig.service is not supported", config(**directory(WEBHOOKS, hook)))
    for words, *documents in (("must have a name ending with", policy("x", "plain")), ("duplicate name", policy("x"), policy("y")), ("does not exist", binding()),
                              ("unknown field", policy("x", typo=1)), ("compilation failed", policy("'")), ("unsupported resource type", hook),
                              ("unsupported resource type", "[1]"), ("error loading", "# \0"),
                              ("paramKind is not supported", policy("x", paramKind={"apiVersion": "v1", "kind": "ConfigMap"}))):
        check_refused(words, config(**directory(POLICIES, *documents)))
    for words, path in ("must be an absolute", "here"), ("No such file", f"{FOLDER}/absent"):
        check_refused(words, config(**{POLICIES: {**POLICY_SETTINGS, "staticManifestsDir": path}}))


SCENARIOS = [loading_and_reloading, refusals]
