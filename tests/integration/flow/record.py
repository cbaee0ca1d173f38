"""Saves a case with `kubectl flow --save`, as one small file for all of its questions."""
import gzip
import json
import os
import tempfile

from cases import ask


def only(mapping, *keys):
    return {key: mapping[key] for key in keys if key in mapping}


def is_foreign(case, item):
    """Other cases run in the same cluster."""
    names = (item["metadata"].get("namespace", ""), item["metadata"].get("name", ""), item.get("spec", {}).get("claimRef", {}).get("namespace", ""))
    return any(name.startswith("cause-") and not name.startswith(case.namespace) for name in names)


def trim(case, answer):
    body = answer.get("json")
    if not isinstance(body, dict):
        return answer
    if answer["request"] in ("/api", "/apis"):
        body["items"] = [group for group in body["items"] if not is_foreign(case, group)]
        for version in (version for group in body["items"] for version in group["versions"]):
            version["resources"] = [only(entry, "resource", "responseKind", "scope", "shortNames", "subresources", "verbs") for entry in version.get("resources", [])]
    elif "steps" in body:  # the timeline is not compared
        body["steps"] = [step for step in body["steps"] if {"error", "rejections"} & set(step) or step.get("client") == "kubectl"]
    elif body.get("items"):
        body["items"] = [item for item in body["items"] if not is_foreign(case, item)]
    if answer["request"].endswith(("/clusterroles", "/clusterrolebindings")):  # cases have only Roles
        body["items"] = []
    for item in body.get("items") or [body]:
        if isinstance(item.get("status"), dict):
            item["status"].pop("nodeInfo", None)
        if item.get("metadata", {}).get("namespace") in ("kube-system", "ingress-nginx") and "containers" in item.get("spec", {}):
            containers = [only(container, "name", "args", "ports") for container in item["spec"]["containers"]]
            item["spec"] = only(item["spec"], "nodeName") | {"containers": containers}
            item["status"] = only(item["status"], "phase", "conditions", "podIP", "podIPs")
    return answer


def record(case, *flags):
    answers = {}
    with tempfile.TemporaryDirectory() as directory:
        for question in reversed(case.questions):
            ask(case, question, f"--save={directory}/saved", *flags)
            with open(f"{directory}/saved") as file:
                document = json.load(file)
            answers |= {answer["request"]: trim(case, answer) for answer in document["answers"]
                        if not is_foreign(case, {"metadata": {"name": answer["request"].removeprefix("/apis/")}})}
    text = json.dumps(document | {"answers": list(answers.values())}, separators=(",", ":")).replace(os.getcwd(), "").replace(os.uname().release, "6")
    case.recording.parent.mkdir(parents=True, exist_ok=True)
    case.recording.write_bytes(gzip.compress(text.encode(), mtime=0))
