"""record.py API PKI FILE SEED ROUNDS: records what kube-apiserver answers to the sequences of cases.yaml, and to ROUNDS seeded sequences
for each manifest."""
import functools, gzip, itertools, json, pathlib, sys
import yaml
from api_checks import Api
from changes import Changes
from replay import delete, prepare, run_step
from sequences import Sequence

HERE = pathlib.Path(__file__).parent
STEPS = 10
# Objects of these kinds change how later objects are admitted, also for a moment after their deletion.
LAST_KINDS = {"StorageClass", "IngressClass", "PriorityClass", "ServiceCIDR", "IPAddress", "APIService"}
# The lists of patches that tests/conformance/validation keeps in its manifests.
NOT_FIELDS = {"only", "creates", "updates", "resize", "ephemeralcontainers", "approval", "finalize"}
api = Api(*sys.argv[1:3])


def prefix(version):
    return ("/apis/" if "/" in version else "/api/") + version


@functools.cache
def resources(version):
    return api.ask("GET", prefix(version)).body.get("resources", [])


def resource_of(manifest):
    return next((r for r in resources(manifest["apiVersion"]) if r["kind"] == manifest["kind"] and "/" not in r["name"] and "patch" in r["verbs"]), None)


def locate(manifest):
    resource = resource_of(manifest)
    namespace = "limited" if manifest["kind"] in ("LimitRange", "ResourceQuota") else "default"
    url = f"{prefix(manifest['apiVersion'])}{f'/namespaces/{namespace}' * resource['namespaced']}/{resource['name']}/{manifest['metadata']['name']}"
    return url, [r["name"].split("/")[1] for r in resources(manifest["apiVersion"]) if r["name"].startswith(resource["name"] + "/")]


def renamed(manifest, name):
    """The deletion of some kinds takes a while, so each sequence has an object of its own."""
    if manifest["kind"] in ("APIService", "CustomResourceDefinition"):
        return json.loads(json.dumps(manifest).replace(manifest["spec"]["group"], f"{name}.io"))
    return manifest if manifest["kind"] == "IPAddress" else {**manifest, "metadata": {**manifest["metadata"], "name": name}}


def record_case(name, case):
    steps = []
    for given in case["steps"]:
        verb = next(key for key in given if key not in ("by", "force", "apiVersion", "subresource"))
        head = {"apiVersion": given.get("apiVersion", case["apiVersion"]), "kind": case["kind"], "metadata": {"name": name}}
        url, body = locate(head)[0] + (f"/{given['subresource']}" if "subresource" in given else ""), given[verb]
        if verb != "json":
            body = {**head, **body, "metadata": {"name": name, **body.get("metadata", {})}}
        steps.append({"verb": verb, "manager": given["by"], "url": url, "body": body, "force": given.get("force", False)})
        steps[-1]["answer"] = run_step(api, steps[-1])[0]
    return steps


def record_sequence(sequence):
    """Most invalid steps are left out: they have changed nothing, and tests/conformance/validation is about them."""
    steps = []
    for _ in range(4 * STEPS):
        step = sequence.next_step() if steps else sequence.first_step()
        try:
            answer = run_step(api, step)[0]
        except ConnectionError:  # kube-apiserver's handler has panicked
            api.http.close()
            continue
        if step["verb"] != "apply" and answer.get("managedFields") == {} and steps:
            break  # Kubernetes drops all entries when it cannot compute them, for example for a list item without a key
        if answer["status"] < 300:
            sequence.accepted(step)
        repeated = answer.pop("repeated", False)  # Kubernetes' next write loses one of the two entries
        if "message" not in answer or (steps and sequence.r.random() < 0.15):
            steps.append({**step, "answer": answer})
        if repeated or len(steps) == STEPS:
            break
    return steps


def load_families():
    """Lists of manifests, each of one object in its versions."""
    listed = [[m] for f in sorted(HERE.glob("../validation/manifests/*.yaml")) for m in yaml.safe_load(f.read_text())]
    listed += [m if isinstance(m, list) else [m] for m in yaml.safe_load((HERE / "manifests.yaml").read_text())]
    families = [[{"metadata": {"name": "x"}, **{k: v for k, v in m.items() if k not in NOT_FIELDS}} for m in family] for family in listed]
    for manifest in (m for family in families for m in family if m["kind"] == "ResourceSlice"):
        for device in manifest["spec"].get("devices", []):
            device.pop("taints", None)  # they get the present time, so whether a write changes them is chance
    return sorted((f for f in families if resource_of(f[0])), key=lambda family: family[0]["kind"] in LAST_KINDS)


def check_every_kind_is_covered(sequences):
    covered = {(step["body"]["apiVersion"], step["body"]["kind"]) for steps in sequences.values() for step in steps if "kind" in step["body"]}
    versions = ["v1"] + [v["groupVersion"] for group in api.must("GET", "/apis")["groups"] for v in group["versions"] if "beta" not in v["version"]]
    served = {(v, r["kind"]) for v in versions for r in resources(v) if "patch" in r["verbs"] and "/" not in r["name"]}
    if missing := served - covered:
        raise SystemExit(f"no sequence for {sorted(missing)}")


def main(file, seed, rounds):
    prepare(api, sys.argv[2])
    sequences = {}
    for number, case in enumerate(yaml.safe_load((HERE / "cases.yaml").read_text())):
        sequences[f"{case['kind']}: {case['about']}"] = steps = record_case(f"case{number}", case)
        delete(api, steps)
    families = load_families()
    changes = Changes(api.must("GET", "/openapi/v2")["definitions"], [m for f in families for m in f if "example.com" not in m["apiVersion"]])
    for (number, family), turn in itertools.product(enumerate(families), range(int(rounds))):
        name = f"s{seed}-{number}-{turn}"
        if steps := record_sequence(Sequence(changes, [renamed(m, name) for m in family], locate, name)):
            sequences[f"{family[0]['kind']} {name}"] = steps
            delete(api, steps)
    check_every_kind_is_covered(sequences)
    pathlib.Path(file).write_bytes(gzip.compress(json.dumps(sequences, separators=(",", ":")).encode(), mtime=0))


main(*sys.argv[3:])
