"""Runs a case in the sandbox, in a namespace of its own."""
import json
import os
import shlex
import subprocess
import time

from manifests import thing

PATIENCE = int(os.environ.get("PATIENCE", "4"))


class Failure(Exception):
    pass


def run(*command, stdin=None):
    done = subprocess.run(command, input=stdin, capture_output=True, text=True)
    if done.returncode:
        raise Failure(f"{shlex.join(command)}: {done.stdout}{done.stderr}")
    return done.stdout


def kubectl(case, *arguments, stdin=None):
    return run("kubectl", "-n", case.namespace, *arguments, stdin=stdin)


def items(case, kinds):
    return json.loads(kubectl(case, "get", kinds, "-ojson"))["items"]


def eventually(attempt, seconds=45):
    deadline = time.monotonic() + seconds * PATIENCE
    while time.monotonic() < deadline:
        try:
            return attempt()
        except Failure:
            time.sleep(3)
    return attempt()


def require(condition, problem):
    if not condition:
        raise Failure(problem)


def objects_of(case):
    objects = json.loads(json.dumps(case.objects).replace("NAMESPACE", case.namespace))
    for item in objects:
        item["metadata"].setdefault("namespace", case.namespace)
    return objects


def visit(case, path):
    """Sends a request through the ingress controller, and returns the status."""
    address = run("kubectl", "-n", "ingress-nginx", "get", "service/ingress-nginx-controller", "-ojsonpath={.spec.clusterIP}")
    host = f"[{address}]" if ":" in address else address
    return int(run("skiff", "host", "worker-1", "curl", "-sS", "-m", "20", "-o", "/dev/null", "-w", "%{http_code}",
                   "-H", f"Host: {case.namespace}.test", f"http://{host}{path}"))


def require_started(case):
    for item in items(case, "deployments,ingresses,pods"):
        status = item["status"]
        if item["kind"] == "Pod":
            require(status["phase"] != "Pending" or "running" in json.dumps(status) or "nodeName" not in item["spec"], "a pod has not started")
        elif item["kind"] == "Ingress":
            require(status["loadBalancer"], "an Ingress has no address")
        else:
            require(status.get("replicas", 0) >= item["spec"]["replicas"], "a Deployment lacks pods")


def start(case):
    namespace = thing("v1", "Namespace", f"{case.namespace}, labels: {{test: causes}}")
    run("kubectl", "create", "--validate=strict", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": [namespace, *objects_of(case)]}))
    for line in case.then:
        verb, *rest = shlex.split(line.replace("NAMESPACE", case.namespace))
        if verb == "sleep":
            time.sleep(int(rest[0]))
        elif verb == "visit":
            eventually(lambda: require_started(case))
            time.sleep(PATIENCE)
            for _ in range(5):
                visit(case, rest[0])
        else:
            kubectl(case, verb, *rest)


def stop(case):
    volumes = [f"pv/{item['metadata']['name']}" for item in objects_of(case) if item["kind"] == "PersistentVolume"]
    run("kubectl", "delete", f"namespace/{case.namespace}", *volumes, "--wait=false", "--ignore-not-found")
