"""Runs a case in the sandbox, in a namespace of its own."""
import base64
import json
import re
import shlex
import subprocess
import tempfile
import time
from pathlib import Path

import waiting
from manifests import thing
from waiting import PATIENCE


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
    """Returns the result of the first attempt that raises no Failure."""
    return waiting.eventually(lambda: [attempt()], seconds, pause=3, retry_on=(Failure,))[0]


def require(condition, problem):
    if not condition:
        raise Failure(problem)


def key_pairs(case):
    """Returns two certificates for the Service guard, and their keys, by their placeholders."""
    if not hasattr(case, "keys"):
        case.keys = {}
        for name in "AB":
            key, certificate = run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-keyout", "-", "-subj", f"/CN={name}",
                                   "-addext", f"subjectAltName=DNS:guard.{case.namespace}.svc").split("-----BEGIN CERT")
            case.keys |= {f"KEY_{name}": key, f"CERTIFICATE_{name}": "-----BEGIN CERT" + certificate}
    return case.keys


def filled_in(case, objects):
    text = json.dumps(objects).replace("NAMESPACE", case.namespace)
    for placeholder, value in key_pairs(case).items() if "CERTIFICATE_" in text else ():
        text = text.replace(placeholder, base64.b64encode(value.encode()).decode())
    objects = json.loads(text)
    for item in objects:
        item["metadata"].setdefault("namespace", case.namespace)
    return objects


def objects_of(case):
    return filled_in(case, [*case.objects, *(step for step in case.then if isinstance(step, dict) and "kind" in step)])


def create(objects):
    run("kubectl", "create", "--validate=strict", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def run_helm(case, step):
    """Helm is meant to fail in most cases, so only a release that it has not recorded is an error."""
    helm = run("tests/tools/helm").strip()
    with tempfile.TemporaryDirectory() as chart:
        Path(chart, "templates").mkdir()
        Path(chart, "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
        Path(chart, "templates/all.yaml").write_text("\n---\n".join(map(json.dumps, filled_in(case, step["objects"]))))
        subprocess.run([helm, "-n", case.namespace, *step["helm"].split(), "shop", chart], capture_output=True)
    run(helm, "-n", case.namespace, "status", "shop")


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
    create([namespace, *filled_in(case, case.objects)])
    for line in case.then:
        if isinstance(line, dict):
            # kubectl may not know a new kind at once.
            eventually(lambda: run_helm(case, line) if "helm" in line else create(filled_in(case, [line])))
            continue
        verb, *rest = shlex.split(re.sub(r"\bNAMESPACE\b", case.namespace, line))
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
    for item in reversed(objects_of(case)):
        name = f"{item['kind']}.{item['apiVersion'].rpartition('/')[0]}/{item['metadata']['name']}".replace("./", "/")
        if item["kind"] in ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration", "CustomResourceDefinition", "PersistentVolume"):
            kubectl(case, "delete", name, "--wait=false", "--ignore-not-found")
        elif "finalizers" in item["metadata"]:
            eventually(lambda: not kubectl(case, "get", name, "--ignore-not-found") or kubectl(case, "patch", name, "--type=merge", "-p", '{"metadata":{"finalizers":null}}'))
    run("kubectl", "delete", f"namespace/{case.namespace}", "--wait=false", "--ignore-not-found")
