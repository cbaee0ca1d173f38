"""Follows a finding's advice as it is written, and checks without `kubectl flow` that the application then works."""
import json
import re
import time

from cases import FLOW, ask
from cluster import PATIENCE, eventually, items, kubectl, objects_of, require, run, visit

STEADY_SECONDS = 8


def recreate(case, fix):
    kind, name = fix["object"]["kind"], fix["object"]["name"]
    manifest = next(item for item in objects_of(case) if (item["kind"], item["metadata"]["name"]) == (kind, name))
    patched = kubectl(case, "patch", "--local", "-f", "-", "--type=json", "-p", json.dumps(fix["patch"]), "-ojson", stdin=json.dumps(manifest))
    kubectl(case, "delete", kind, name, *(["--cascade=orphan"] if kind == "StatefulSet" else []))
    kubectl(case, "apply", "-f", "-", stdin=patched)
    if kind == "StatefulSet":
        kubectl(case, "delete", "pods", "-l", f"app={name}")


def follow(case):
    """Returns False if the advice leaves a choice to the user."""
    document = json.loads(ask(case, case.questions[0], "-ojson"))
    finding = next(iter(document["diagnosis"]["findings"]), {}) if "diagnosis" in document else document
    fix = finding.get("fix", {})
    commands = re.findall(r"kubectl (?:-n \S+ )?create \w*role[^`]*", finding.get("advice", ""))
    if "patch" in fix and fix.get("immutable"):
        recreate(case, fix)
    elif "patch" in fix:
        run("sh", "-c", fix["command"])
        if fix["object"]["kind"] == "ConfigMap":
            kubectl(case, "rollout", "restart", "deployments,statefulsets")
    elif commands and not items(case, "jobs"):
        run("sh", "-ec", "\n".join(commands))
    else:
        return False
    return True


def running_containers(case):
    pods = [pod for pod in items(case, "pods") if pod["status"]["phase"] != "Succeeded"]
    for pod in pods:
        require({"type": "Ready", "status": "True"} in [{key: c[key] for key in ("type", "status")} for c in pod["status"].get("conditions", [])],
                f"{pod['metadata']['name']} is not ready")
        if "wget -qO-" in json.dumps(pod["spec"]["containers"][0].get("command")):
            log = kubectl(case, "logs", pod["metadata"]["name"], "--tail=1")
            require(log == "hi\n", f"the client logs: {log}")
    return [status["containerID"] for pod in pods for status in pod["status"]["containerStatuses"]]


def require_working(case):
    before = running_containers(case)
    for item in items(case, "deployments,statefulsets"):
        kubectl(case, "rollout", "status", item["kind"], item["metadata"]["name"], "--timeout=5s")
    for item in items(case, "ingresses"):
        require(visit(case, item["spec"]["rules"][0]["http"]["paths"][0]["path"]) == 200, "the Ingress does not answer 200")
    for item in [] if items(case, "networkpolicies") else items(case, "services"):
        address = item["spec"].get("clusterIP", "None")
        if item["metadata"]["name"] == "web" and address != "None":
            run("skiff", "host", "worker-1", "curl", "-sS", "-m", "5", f"http://{f'[{address}]' if ':' in address else address}:{item['spec']['ports'][0]['port']}/")
    time.sleep(STEADY_SECONDS)
    require(running_containers(case) == before, "a container was restarted")


def check_repair(case):
    eventually(lambda: require_working(case))
    run(FLOW, "-n", case.namespace, "--wait", f"--timeout={30 * PATIENCE}s")
