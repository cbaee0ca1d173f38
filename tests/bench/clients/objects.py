"""The objects that the benchmark of clients reads and writes."""

LABELS = {"app.kubernetes.io/name": "shop", "app.kubernetes.io/component": "web"}
STARTED = "2026-01-01T00:00:00Z"


def container(name):
    probe = {"httpGet": {"path": "/healthz", "port": "http"}, "periodSeconds": 5}
    return {
        "name": name, "image": f"registry.example/shop/{name}:1.4.2", "args": ["--port=8080", "--log-format=json"],
        "ports": [{"name": "http" if name == "web" else "metrics", "containerPort": 8080 + len(name)}],
        "env": [{"name": f"SETTING_{i}", "value": f"value-of-{name}-{i}"} for i in range(20)],
        "resources": {"requests": {"cpu": "50m", "memory": "64Mi"}, "limits": {"memory": "256Mi"}},
        "livenessProbe": probe, "readinessProbe": probe,
        "volumeMounts": [{"name": volume, "mountPath": f"/var/{volume}"} for volume in ("config", "keys", "cache", "data")]}


def pod_spec():
    return {"containers": [container("web"), container("sidecar")], "volumes": [
        {"name": "config", "configMap": {"name": "shop"}}, {"name": "keys", "secret": {"secretName": "shop"}},
        {"name": "cache", "emptyDir": {}}, {"name": "data", "persistentVolumeClaim": {"claimName": "shop"}}]}


def pod(metadata, **spec):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"labels": LABELS, **metadata}, "spec": {**pod_spec(), **spec}}


def running_status(number):
    address = f"10.244.{number // 250}.{number % 250 + 2}"
    return {"status": {
        "phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "hostIP": "192.0.2.1", "startTime": STARTED,
        "conditions": [{"type": name, "status": "True", "lastTransitionTime": STARTED}
                       for name in ("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled")],
        "containerStatuses": [{
            "name": name, "image": f"registry.example/shop/{name}:1.4.2", "imageID": f"registry.example/shop/{name}@sha256:{'5e' * 32}",
            "containerID": f"containerd://{pow(number + 2, 99 + len(name), 16 ** 64 - 189):064x}", "ready": True, "started": True,
            "restartCount": 0, "state": {"running": {"startedAt": STARTED}}} for name in ("sidecar", "web")]}}


def deployment(name):
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "labels": LABELS}, "spec": {
        "replicas": 3, "selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod_spec()}}}


def event(name):
    return {"metadata": {"name": name}, "eventTime": "2026-01-01T00:00:00.000000Z", "type": "Normal", "action": "Binding",
            "reason": "Scheduled", "note": "Assigned the pod to a node", "reportingController": "scheduler", "reportingInstance": "cp-1",
            "regarding": {"kind": "Pod", "namespace": "read", "name": name}}


def record(**properties):
    return {"type": "object", "properties": properties}


def list_by_name(item):
    return {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
            "items": {**item, "required": ["name"]}}


def pipeline_definition():
    text = {"type": "string", "maxLength": 1000}
    step = record(name=text, image=text, retries={"type": "integer", "minimum": 0, "default": 3},
                  args={"type": "array", "items": text}, env=list_by_name(record(name=text, value=text)))
    return {"metadata": {"name": "pipelines.example.com"}, "spec": {
        "group": "example.com", "scope": "Namespaced", "names": {"plural": "pipelines", "kind": "Pipeline"}, "versions": [{
            "name": "v1", "served": True, "storage": True, "subresources": {"status": {}},
            "additionalPrinterColumns": [{"name": "Schedule", "type": "string", "jsonPath": ".spec.schedule"},
                                         {"name": "Phase", "type": "string", "jsonPath": ".status.phase"}],
            "schema": {"openAPIV3Schema": record(spec=record(schedule=text, steps=list_by_name(step)), status=record(phase=text))}}]}}


def pipeline(name):
    steps = [{"name": f"step-{i}", "image": f"registry.example/tools/step:{i}", "args": ["--input", f"/work/{i}", "--verbose"],
              "env": [{"name": f"SETTING_{k}", "value": f"value-{i}-{k}"} for k in range(5)]} for i in range(20)]
    return {"apiVersion": "example.com/v1", "kind": "Pipeline", "metadata": {"name": name}, "spec": {"schedule": "@daily", "steps": steps}}
