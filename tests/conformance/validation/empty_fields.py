"""empty_fields.py OURS THEIRS PKI [KIND...]: see ./empty-fields."""
import pathlib, re, sys
from typing import Any, Iterator
import yaml
from api_checks import Api, check, finish, named
from changes import Changes, changed, merged

HERE = pathlib.Path(__file__).parent
NOT_FIELDS = {"only", "creates", "updates", "resize", "ephemeralcontainers", "approval", "finalize"}
ABSENT = "(absent)"
EMPTY = (None, "", "0", 0, [], {})
ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts"
REVIEWS = {
    f"{ACCOUNTS}/default/token": {},
    "/apis/authentication.k8s.io/v1/tokenreviews": {"spec": {"token": "x"}},
    "/apis/authentication.k8s.io/v1/selfsubjectreviews": {},
    "/apis/authorization.k8s.io/v1/subjectaccessreviews": {"spec": {"user": "x", "resourceAttributes": {}}},
    "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews": {"spec": {"nonResourceAttributes": {}}},
    "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews": {"spec": {"namespace": "x"}},
}
KNOWN = [
    r"^ResourceSlice.spec.devices: .* theirs None",  # omitempty in 1.36
    r"^Node.status.config: ours {}",  # Kubernetes drops this obsolete field
    r"(Secrets|Ref|configMap|secret).name: ours '', theirs '.absent",  # removing it would change stored pod templates
    r"fileKeyRef.optional: ours '.absent",  # and so would adding this default
    # These differ in defaulting or deletion, not in how the object is written.
    r"^CustomResourceDefinition.metadata.deletionGracePeriodSeconds",
    r"^ValidatingAdmissionPolicy.status.typeChecking",
    r"dataSource.namespace: ours ''",
    r"^StorageClass.reclaimPolicy: ours 'Delete'",
    r"^DaemonSet.spec.updateStrategy.rollingUpdate.* theirs 0",  # unused, with the type OnDelete
]
servers = ours, theirs = [Api(url, sys.argv[3]) for url in sys.argv[1:3]]
reported: set[str] = set()


def differences(our: Any, their: Any, path: str = "") -> Iterator[str]:
    """Values that are empty on neither side are not compared: each server has its own times, UIDs and addresses."""
    if isinstance(our, dict) and isinstance(their, dict):
        for key in (our.keys() | their.keys()) - {"managedFields"}:
            yield from differences(our.get(key, ABSENT), their.get(key, ABSENT), f"{path}.{key}")
    elif isinstance(our, list) and isinstance(their, list) and our and their:
        for pair in zip(our, their):
            yield from differences(*pair, path)
    elif our != their and (our in EMPTY or their in EMPTY):
        yield f"{path}: ours {our!r:.60}, theirs {their!r:.60}"


def compare(what: str, method: str, url: str, bodies: list[Any]) -> list[Any]:
    """The two responses, or none if a server refuses the request. Refusals are compared by ./run."""
    answers = []
    for server, body in zip(servers, bodies):
        try:
            answer = server.ask(method, url, body)
        except ConnectionError:  # kube-apiserver panics on some objects
            if server is ours:
                raise
            return []
        if answer.status >= 300:
            return []
        answers.append(answer.body)
    found = {d for d in differences(*answers, answers[0]["kind"]) if not re.search("|".join(KNOWN), d)} - reported
    reported.update(found)
    check(what, not found, "\n        ".join(sorted(found)), quiet=True)
    return answers


def is_empty(value: Any) -> bool:
    return value in EMPTY or value == [{}]


def compare_status(url: str, manifest: dict[str, Any], changes: Changes) -> None:
    for path, value in changes.of({"status": {}, **manifest}):
        if path[0] == "status" and len(path) > 1 and is_empty(value):
            status = changed(manifest.get("status", {}), path[1:], value)
            compare(f"{path}={value!r}", "PATCH", url + "/status?dryRun=All", [{"status": status}] * 2)


def compare_manifest(manifest: dict[str, Any], changes: Changes) -> None:
    base = ("/apis/" if "/" in manifest["apiVersion"] else "/api/") + manifest["apiVersion"]
    resource = next(r for r in theirs.must("GET", base)["resources"] if r["kind"] == manifest["kind"] and "/" not in r["name"])
    url = f"{base}{'/namespaces/default' * resource['namespaced']}/{resource['name']}"
    for path, value in changes.of(manifest):
        if path[0] not in ("metadata", "status") and is_empty(value):
            compare(f"{path}={value!r}", "POST", url + "?dryRun=All", [changed(manifest, path, value)] * 2)
    check(f"{manifest['kind']} is created", compare("create", "POST", url, [manifest] * 2), quiet=True)
    url += "/" + manifest["metadata"].get("name", "")
    compare_status(url, manifest, changes)
    compare("patch", "PATCH", url, [{"metadata": {"labels": {"patched": "yes"}}}] * 2)
    compare("scale", "GET", url + "/scale", [None] * 2)
    compare("delete", "DELETE", url, [{"gracePeriodSeconds": 0}] * 2)
    for server in servers:
        server.ask("PATCH", url, {"metadata": {"finalizers": None}})


def main() -> None:
    for server in servers:
        server.must("POST", ACCOUNTS, named("default", automountServiceAccountToken=False))
        server.must("PATCH", "/api/v1/namespaces/default", {"metadata": {"labels": {"resource.kubernetes.io/admin-access": "true"}}})
    for url, body in REVIEWS.items():
        check(f"{url} responds", compare(url, "POST", url, [body] * 2), quiet=True)
    documents = [d for file in sorted(HERE.glob("manifests/*.yaml")) for d in yaml.safe_load(file.read_text())]
    manifests = [merged({"metadata": {"name": f"x{i}"}, **d}, dict.fromkeys(NOT_FIELDS)) for i, d in enumerate(documents)]
    changes = Changes(theirs.must("GET", "/openapi/v2")["definitions"], manifests)
    for manifest in manifests:
        if manifest["kind"] in sys.argv[4:] or not sys.argv[4:]:
            compare_manifest(manifest, changes)
    finish()


main()
