"""Credentials: tokens in Secrets, tokens of deleted objects, unusual client certificates, and their audit annotations."""
import base64
import contextlib
import http.client
import json
import ssl
import subprocess
import time

from cryptography import x509

from authentication import review
from foreign import b64, issue, load, private_pem
from harness import (API_PORT, CONFIG, FOLDER, MOCK, OURS, PATIENCE, PKI, STORE_PORT, apiserver, ask, calls, check, client_tls, observe,
                     routes, wait_for, write)

CORE, HOOKS = "/api/v1/namespaces/keys", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
SECRETS, ACCOUNTS, RBAC = f"{CORE}/secrets", f"{CORE}/serviceaccounts", "/apis/rbac.authorization.k8s.io/v1/namespaces/keys"
POD = {"containers": [{"name": "c", "image": "i"}]}


def create(path, name, metadata=None, **fields):
    answer = ask(path, {"metadata": {"name": name, **(metadata or {})}, **fields})
    assert answer.status == 201, answer.body
    return answer.body


def status_with(token, who=None):
    return ask("/api", who=who, headers={"Authorization": "Bearer " + token}).status


def change_stored(key, change):
    """Writes to this test's store what no request can, such as a time in the past."""
    def call(method, **body):
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", STORE_PORT, context=client_tls("server"), timeout=PATIENCE)) as c:
            c.request("POST", "/v3/kv/" + method, json.dumps({"key": b64("/registry/" + key), **body}))
            return json.load(c.getresponse())

    stored = json.loads(base64.b64decode(call("range")["kvs"][0]["value"]))
    change(stored)
    assert "header" in call("put", value=b64(json.dumps(stored, separators=(",", ":"))))


# --- tokens in Secrets ---
def token_secret(name, account="default", uid=None, **fields):
    annotations = {"kubernetes.io/service-account.name": account, **({"kubernetes.io/service-account.uid": uid} if uid else {})}
    return {"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
            "metadata": {"name": name, "annotations": annotations}, **fields}


def data_of(name):
    return {key: base64.b64decode(value).decode() for key, value in ask(f"{SECRETS}/{name}").body.get("data", {}).items()}


def token_of(name):
    return wait_for(lambda: data_of(name).get("token"))


def check_writes_reveal_no_token():
    routes["/secrets"] = lambda body: {**body, "response": {"uid": body["request"]["uid"], "allowed": True}}
    rule = {"apiGroups": [""], "resources": ["secrets"]}
    create(HOOKS, "secrets", webhooks=[{
        "name": "secrets.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "clientConfig": {"url": MOCK + "/secrets", "caBundle": b64(load("ca").pem)},
        "rules": [{**rule, "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"]}]}])
    create(f"{RBAC}/roles", "writer", rules=[{**rule, "verbs": ["create", "update", "patch"]}])
    create(f"{RBAC}/rolebindings", "writer", roleRef={"kind": "Role", "name": "writer"}, subjects=[{"kind": "User", "name": "nobody"}])
    wait_for(lambda: ask(SECRETS + "?dryRun=All", {"metadata": {"name": "a"}}, who="nobody").status == 201 and calls["/secrets"])
    for what, name, path, body, method, headers in [
            ("a create", "a", "", token_secret("a"), "POST", {}),
            ("an update", "a", "/a", token_secret("a"), "PUT", {}),
            ("a patch", "a", "/a", {"data": None}, "PATCH", {}),
            ("an apply", "b", "/b", token_secret("b"), "PATCH", {"Content-Type": "application/apply-patch+yaml"})]:
        answers = [ask(f"{SECRETS}{path}?fieldManager=test{query}", body, method, "nobody", headers=headers)
                   for query in ("&dryRun=All", "")]
        check(f"the response to {what} has no token, also in a dry run", [(a.status // 100, a.body.get("data")) for a in answers],
              [(2, None)] * 2)
        check(f"a token is added after {what}", status_with(token_of(name)), 200)
    check("admission has seen no new token", {"data" in call.body["request"]["object"] for call in calls["/secrets"]}, {False})
    ask(HOOKS + "/secrets", method="DELETE")
    check("the Secret gets its namespace and the CA", [data_of("a")[key] for key in ("namespace", "ca.crt")], ["keys", load("ca").pem])


def check_no_revival():
    leaked = token_of("a")
    ask(f"{SECRETS}/a", method="DELETE")
    check("a revoked token is put into a new Secret", ask(SECRETS, token_secret("a", stringData={"token": leaked}), who="nobody").status,
          201)
    wait_for(lambda: "namespace" in data_of("a"))
    check("a revoked token stays revoked", status_with(leaked), 401)
    for secret in token_secret("former", uid="of-a-former-account"), token_secret("frozen", immutable=True), token_secret("early", "late"):
        ask(SECRETS, secret)
    create(ACCOUNTS, "late")
    check("a Secret that is older than its ServiceAccount gets a token", status_with(token_of("early")), 200)
    check("a Secret that is immutable or names another UID gets none", [data_of("frozen"), data_of("former")], [{}, {}])


# --- deleted objects ---
def check_deleted_objects():
    def set_deleted(key, seconds_ago):
        when = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - seconds_ago))
        change_stored(key, lambda stored: stored["metadata"].update(deletionTimestamp=when))
        ask(ACCOUNTS)  # a consistent read waits for the cache

    held = {"finalizers": ["example.com/hold"]}
    for kind, path, key, fields in [("Pod", f"{CORE}/pods", "pods/keys", {"spec": POD}), ("Secret", SECRETS, "secrets/keys", {}),
                                    ("Node", "/api/v1/nodes", "minions", {}), (None, ACCOUNTS, "serviceaccounts/keys", {})]:
        create(path, "held", held, **fields)
        spec = {"boundObjectRef": {"apiVersion": "v1", "kind": kind, "name": "held"}} if kind else {}
        token = ask(f"{ACCOUNTS}/{'default' if kind else 'held'}/token", {"spec": spec}).body["status"]["token"]
        set_deleted(key + "/held", -600)
        check(f"a token works during its {kind or 'ServiceAccount'}'s grace period", status_with(token), 200)
        set_deleted(key + "/held", 61)
        check("it is refused a minute after that, also by a review", [status_with(token), review(token).get("authenticated")], [401, None])
    for deleted in SECRETS, ACCOUNTS:
        name = "held-" + deleted.rsplit("/")[-1]
        create(ACCOUNTS, name, held)
        ask(SECRETS, token_secret(name, name))
        token = token_of(name)
        ask(f"{SECRETS}/{name}", {"metadata": held}, "PATCH")
        before = status_with(token)
        ask(f"{deleted}/{name}", method="DELETE")
        check(f"a Secret's token ends with the deletion of {name}", [before, ask(f"{deleted}/{name}").status, status_with(token)],
              [200, 200, 401])
    system, data = "/api/v1/namespaces/kube-system/secrets", {"token-id": "delete", "token-secret": "0" * 16}
    create(system, "bootstrap-token-delete", held, type="bootstrap.kubernetes.io/token",
           stringData={**data, "usage-bootstrap-authentication": "true"})
    wait_for(lambda: status_with("delete." + "0" * 16) == 200)
    ask(system + "/bootstrap-token-delete", method="DELETE")
    check("a bootstrap token ends with its deletion", [ask(system + "/bootstrap-token-delete").status, status_with("delete." + "0" * 16)],
          [200, 401])


# --- client certificates ---
def save(name, issued):
    (PKI / f"{name}.crt").write_text(issued.pem)
    (PKI / f"{name}.key").write_text(private_pem(issued.key))
    return name


def check_certificates():
    token = ask(f"{ACCOUNTS}/default/token", {"spec": {}}).body["status"]["token"]
    wait_for(lambda: status_with(token) == 200)
    for name in save("foreign", issue("kubernetes-admin")), save("expired", issue("jane", load("ca"), days=(-3, -1))):
        answer = ask("/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, who=name, headers={"Authorization": "Bearer " + token})
        check(f"beside a certificate that is {name}, a token counts",
              answer.status == 201 and answer.body["status"]["userInfo"]["username"],
              "system:serviceaccount:keys:default")
        check("without a valid token it is refused, and not anonymous", [ask("/version", who=name).status, status_with("wrong", name)],
              [401, 401])
    usage = x509.KeyUsage(False, False, True, *[False] * 6)
    tls = client_tls(save("encipherment", issue("jane", load("ca"), extensions=[usage])))
    for version in ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2:
        tls.maximum_version, status = version, None
        with contextlib.suppress(OSError):
            status = ask("/api", who="encipherment").status
        check(f"a certificate for key encipherment alone is accepted with {version.name}", status, 200)
    shown = subprocess.run(["openssl", "s_client", "-tls1_2", "-connect", f"127.0.0.1:{API_PORT}", "-cert", PKI / "encipherment.crt",
                            "-key", PKI / "encipherment.key"], input="", capture_output=True, text=True, timeout=PATIENCE).stdout
    check("TLS 1.2 keeps the extended master secret", "Extended master secret: yes" in shown)


# --- audit ---
def annotations_of(what, *request, headers=None, **more):
    def events():
        return [e for e in map(json.loads, (FOLDER / "credentials.log").read_text().split("\n")[:-1]) if e["auditID"] == what]

    answer = ask(*request, headers={"Audit-ID": what, **(headers or {})}, **more)
    found = wait_for(events)[0]["annotations"]
    return answer, {key.split("/")[1]: value for key, value in found.items() if key.startswith(("pod-security", "authentication", "k8s"))}


def check_audit_annotations():
    label = "pod-security.kubernetes.io/"
    for name, labels in ("guarded", {label + "enforce": "baseline", label + "enforce-version": "v1.30"}), ("exempt", {}):
        create("/api/v1/namespaces", name, {"labels": labels})
        create(f"/api/v1/namespaces/{name}/serviceaccounts", "default")
    create("/apis/node.k8s.io/v1/runtimeclasses", "sandboxed", handler="h")
    as_trusted = {"Impersonate-User": "trusted", "Impersonate-Group": "system:masters"}
    for what, namespace, spec, headers, wanted in [
            ("a pod without a policy", "keys", {}, {}, {"enforce-policy": "privileged:latest"}),
            ("an admitted pod", "guarded", {}, {}, {"enforce-policy": "baseline:v1.30"}),
            ("a refused pod", "guarded", {"hostPID": True}, {}, {"enforce-policy": "baseline:v1.30"}),
            ("an exempt namespace", "exempt", {}, {}, {"exempt": "namespace"}),
            ("an exempt user", "guarded", {}, as_trusted, {"exempt": "user"}),
            ("an exempt RuntimeClass", "guarded", {"runtimeClassName": "sandboxed"}, {}, {"exempt": "runtimeClass"})]:
        pod = {"metadata": {"name": "p"}, "spec": {**POD, **spec}}
        check(f"the audit event of {what}",
              annotations_of(what, f"/api/v1/namespaces/{namespace}/pods?dryRun=All", pod, headers=headers)[1], wanted)
    check("the audit event of a deprecated API says so", annotations_of("deprecated", "/api/v1/endpoints")[1], {"deprecated": "true"})
    answer, found = annotations_of("issue", f"{ACCOUNTS}/default/token", {"spec": {}})
    extra = review(answer.body["status"]["token"])["user"]["extra"]
    check("the audit event of a TokenRequest names the token", [found.get("issued-credential-id")],
          extra["authentication.kubernetes.io/credential-id"])
    observe("the annotations of a bound token's use", annotations_of("use", "/api", token=answer.body["status"]["token"])[1])
    if OURS:  # kube-apiserver does not fill Secrets
        user = {"legacy-token": "system:serviceaccount:keys:default"}
        check("the audit event names a token's Secret", annotations_of("manual", "/api", token=token_of("b"))[1],
              {**user, "legacy-token-manual-secret": "b"})
        ask(f"{ACCOUNTS}/default", {"secrets": [{"name": "b"}]}, "PATCH")
        check("and says if its ServiceAccount lists it", annotations_of("listed", "/api", token=token_of("b"))[1],
              {**user, "legacy-token-autogenerated-secret": "b"})


def credentials():
    policy = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"], "rules": [{"level": "Metadata"}]}
    security = {"apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration",
                "exemptions": {"namespaces": ["exempt"], "usernames": ["trusted"], "runtimeClasses": ["sandboxed"]}}
    admission = {"apiVersion": CONFIG, "kind": "AdmissionConfiguration", "plugins": [{"name": "PodSecurity", "configuration": security}]}
    with apiserver("--authorization-mode=RBAC", "--enable-bootstrap-token-auth", "--audit-policy-file=" + write("policy", policy),
                   f"--audit-log-path={FOLDER}/credentials.log", "--admission-control-config-file=" + write("admission", admission)):
        create("/api/v1/namespaces", "keys")
        create(ACCOUNTS, "default")
        if OURS:
            check_writes_reveal_no_token()
            check_no_revival()
            check_deleted_objects()
        check_certificates()
        check_audit_annotations()


def after_a_crash():
    change_stored("secrets/keys/b", lambda secret: secret.pop("data"))
    with apiserver():
        check("a start adds the tokens that a crash has left out", status_with(token_of("b")), 200)


SCENARIOS = [credentials] + [after_a_crash] * OURS
