"""replay.py API PKI RECORDING: sends recorded sequences of writes to our apiserver, and compares each answer with kube-apiserver's.

A sequence is a list of steps on one object. A step has a verb (a key of MEDIA_TYPES, or "create" or "put"), a manager, a URL, a body and,
once it is recorded, an answer. tests/conformance/apply/run makes the recordings."""
import collections, gzip, json, pathlib, re, sys
from api_checks import Api, check, eventually, finish
import widgets

HERE = pathlib.Path(__file__).parent
MEDIA_TYPES = {"apply": "application/apply-patch+yaml", "merge": "application/merge-patch+json",
               "strategic": "application/strategic-merge-patch+json", "json": "application/json-patch+json"}
# Controllers inside the servers write the status of these kinds, at times of their own.
STATUS_BY_SERVER = {"CustomResourceDefinition", "APIService", "FlowSchema", "ValidatingAdmissionPolicy"}
# answers.json.gz has no generations for these kinds. access/entry/objects.py checks them.
GENERATION_NOT_RECORDED = {"CSIDriver", "PriorityClass"}
ALLOCATED = {"clusterIP", "clusterIPs", "nodePort", "healthCheckNodePort"}
# Go writes these fields even when they are not set. Skiff leaves them out, which a client reads as the same value.
ALWAYS_WRITTEN = {line.split()[0] for file in pathlib.Path("apiserver/schema").glob("*.schema") for line in file.read_text().splitlines()
                  if line.startswith(" ") and {"always", "required"} & set(line.split(" -- ")[0].split()[3:])}
KNOWN = [line for line in (HERE / "differences.txt").read_text().splitlines() if line and line[0] != "#"]


def merge_patch(target, patch):
    if not isinstance(patch, dict):
        return patch
    result = dict(target) if isinstance(target, dict) else {}
    for key, value in patch.items():
        result[key] = merge_patch(result.get(key), value)
    return {key: value for key, value in result.items() if value is not None}


def encode(body):
    """As Go writes it: Kubernetes compares embedded documents, such as a ControllerRevision's data, byte by byte."""
    return json.dumps(body, separators=(",", ":"), sort_keys=True).encode()


def send(api, step):
    """The body of a put is a merge patch, which the client applies to the object that it has read."""
    url = f"{step['url']}?fieldManager={step['manager']}" + ("&force=true" if step.get("force") else "")
    if step["verb"] == "create":
        return api.ask("POST", re.sub(r"/[^/]*\?", "?", url), encode(step["body"]))
    if step["verb"] != "put":
        return api.ask("PATCH", url, encode(step["body"]), media_type=MEDIA_TYPES[step["verb"]])
    while (live := api.ask("GET", step["url"])).status == 200:
        answer = api.ask("PUT", url, encode(merge_patch(live.body, step["body"])))
        if "the object has been modified" not in str(answer.body.get("message")) or answer.status != 409:
            return answer
    return live


def without_noise(value, key=""):
    if isinstance(value, dict):
        members = {k: without_noise(v, k) for k, v in value.items()}
        return {k: v for k, v in members.items() if v is not None and not (k in ALWAYS_WRITTEN and v in ("", "0", 0, {}, []))}
    if isinstance(value, list):
        return [without_noise(item, key) for item in value]
    if key.startswith("autoscaling.alpha.kubernetes.io/"):
        return without_noise(json.loads(value))
    if key.endswith("/credential-id"):
        return "the hash of this run's certificate"
    if key in ALLOCATED and value != "None":
        return "allocated"
    # Times that the manifests state are in 2020 and 2021.
    return re.sub(r"(?!202[01])\d{4}-\d\d-\d\dT[\d:.]+Z", "now", value) if isinstance(value, str) else value


def owned_paths(fields, path=""):
    for element, below in fields.items():
        if element == "." or not below:
            yield path if element == "." else f"{path}/{element}"
        else:
            yield from owned_paths(below, f"{path}/{element}")


def comparable(answer):
    """What an answer says, without what no two servers have in common."""
    if answer.status == 409 and answer.body["message"].startswith("Apply failed"):
        return {"status": 409, "conflicts": answer.body["message"]}
    if answer.status >= 300:
        return {"status": answer.status, "message": answer.body["message"][:400]}
    body = json.loads(json.dumps(answer.body).replace(answer.body["metadata"]["uid"], "uid"))
    entries = body["metadata"].pop("managedFields", [])
    del body["metadata"]["resourceVersion"]
    if body["kind"] in GENERATION_NOT_RECORDED:
        body["metadata"].pop("generation", None)
    if body["kind"] in STATUS_BY_SERVER:
        body.pop("status", None)
        entries = [e for e in entries if e.get("subresource") != "status"]
    owners = {}
    for entry in entries:  # after a write to /scale, Kubernetes may list a manager twice
        name = " ".join(filter(None, (entry.get(k) for k in ("manager", "operation", "apiVersion", "subresource"))))
        owners.setdefault(name, {}).update(dict.fromkeys(owned_paths(entry["fieldsV1"]), "owned"))
    return {"status": answer.status, "object": body, "managedFields": owners, **({"repeated": True} if len(owners) < len(entries) else {})}


def run_step(api, step):
    """The comparable answer, and the object's resourceVersion if the write was accepted."""
    answer = send(api, step)
    if answer.status == 201 and answer.body["kind"] == "CustomResourceDefinition":  # updates are validated differently from then on
        eventually(lambda: any(c["type"] == "Established" and c["status"] == "True" for c in api.must("GET", step["url"])["status"].get("conditions") or []))
    if answer.status < 300 and step["url"].endswith("/scale"):
        answer = api.ask("GET", step["url"].removesuffix("/scale"))
    return comparable(answer), answer.body.get("metadata", {}).get("resourceVersion")


def delete(api, steps):
    url = steps[0]["url"]
    if api.ask("DELETE", url, {"gracePeriodSeconds": 0, "propagationPolicy": "Background"}).status < 300:
        api.ask("PATCH", url, {"metadata": {"finalizers": None}})


def differences(ours, theirs, path=""):
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for key in sorted({*ours, *theirs}):
            yield from differences(ours.get(key), theirs.get(key), f"{path}.{key}")
    elif isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        for i, pair in enumerate(zip(ours, theirs)):
            yield from differences(*pair, f"{path}.{i}")
    elif ours != theirs:
        yield f"{path[1:]}: ours {json.dumps(ours)[:400]}, theirs {json.dumps(theirs)[:400]}"


def compare_answers(ours, theirs):
    """The words of refusals other than conflicts are compared by tests/conformance/validation."""
    if ours["status"] != theirs["status"]:
        words = [a.get("message") or a.get("conflicts", "") for a in (ours, theirs)]
        return [f"verdict: ours {ours['status']} {words[0]!r}, theirs {theirs['status']} {words[1]!r}"]
    return [] if "message" in ours else list(differences(*({**a, "object": without_noise(a.get("object"))} for a in (ours, theirs))))


def replay_sequence(api, name, steps, totals):
    """Stops at the first difference, after which the two objects are no longer the same."""
    before = None, None
    for number, step in enumerate(steps):
        answer, version = run_step(api, step)
        found = compare_answers(answer, step["answer"])
        if version and answer == before[0] and version != before[1] and answer["object"]["kind"] not in STATUS_BY_SERVER:
            found.append("the object was stored again although nothing changed")
        before = (answer, version) if version else before
        what = f"{name}, step {number} ({step['verb']} by {step['manager']})"
        unknown = [d for d in found if not any(re.search(pattern, f"{name} {d}") for pattern in KNOWN)]
        if found and not unknown:
            totals["known"] += 1
            break
        totals[answer["status"]] += 1
        check(what, not found, "\n        ".join(unknown[:8] + [f"{step['url']} {json.dumps(step['body'])[:1500]}"]), quiet=True)
        if found:
            break
    delete(api, steps)


def prepare(api, pki):
    api.must("POST", "/api/v1/namespaces/default/serviceaccounts", {"metadata": {"name": "default"}, "automountServiceAccountToken": False})
    api.must("PATCH", "/api/v1/namespaces/default", {"metadata": {"labels": {"resource.kubernetes.io/admin-access": "true"}}})
    api.must("POST", "/api/v1/namespaces", {"metadata": {"name": "limited"}})
    for definition in widgets.definitions(pki):
        api.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
        eventually(lambda: api.ask("GET", f"/apis/{widgets.GROUP}/v2/{definition['spec']['names']['plural']}").status == 200)


def replay(api, sequences):
    totals = collections.Counter()
    for name, steps in sequences.items():
        replay_sequence(api, name, steps, totals)
    print(f"{len(sequences)} sequences: {totals[200] + totals[201]} writes accepted, {totals[409]} conflicts; "
          f"{totals['known']} sequences end at a known difference")


def load(file):
    return json.loads(gzip.decompress(pathlib.Path(file).read_bytes()))


if __name__ == "__main__":
    server = Api(*sys.argv[1:3])
    prepare(server, sys.argv[2])
    for recording in sys.argv[3:]:
        replay(server, load(recording))
    finish()
