"""What a pod's fields become in the CRI calls and in its container. Volumes, probes and hooks belong to other families."""
from fields import Fields

WORLD = "node"


def reference(kind, **fields):
    return {"name": "V", "valueFrom": {kind: fields}}


FIELD_PATHS = ["metadata.name", "metadata.uid", "metadata.labels['app']", "metadata.annotations['none']", "spec.nodeName",
               "spec.serviceAccountName", "status.hostIP", "status.hostIPs", "status.podIP", "status.podIPs"]
VARIABLES = [*(reference("fieldRef", fieldPath=path) for path in FIELD_PATHS),
             *(reference("resourceFieldRef", resource=f"{kind}.{name}", divisor=divisor) for kind in ("requests", "limits")
               for name, divisor in (("cpu", "1m"), ("cpu", "1"), ("memory", "1Mi"))),
             *(reference(kind, name=name, key=key, optional=optional) for kind in ("configMapKeyRef", "secretKeyRef")
               for name, key in (("a", "k"), ("a", "none"), ("none", "k")) for optional in (True, False))]
SAMPLES = {
    "image": ["app:2", "$ID/a", "$ID/entry:1", "$ID/user-1000:1", "$ID/user-user:1", "$ID/missing:1", "$ID/A:1", "$ID//a"],
    "command": [["app"], ["app", "$(V)", "$$(V)"]], "args": [["app", "$(W)", "$(none)"]], "workingDir": ["/tmp", "/new/directory"],
    "env": [[variable, {"name": "W", "value": "$(V) $$(V) $(k) $(KUBERNETES_PORT)"}] for variable in VARIABLES],
    "envFrom": [[{kind: {"name": name, "optional": optional}, "prefix": prefix}] for kind in ("configMapRef", "secretRef")
                for name, optional, prefix in (("a", False, ""), ("a", True, "P_"), ("none", True, ""), ("none", False, ""))],
    "requests": [{"cpu": "0"}, {"cpu": "1m"}, {"cpu": "10m", "memory": "16Mi"}, {"ephemeral-storage": "1Mi"}],
    "Container.resources": [{"limits": {"cpu": "50m", "memory": "64Mi"}}, {"requests": {"cpu": "1m"}}, {"limits": {"memory": "64M"}}],
    "PodSpec.resources": [{"requests": {"cpu": "10m", "memory": "64Mi"}, "limits": {"cpu": "1", "memory": "128Mi"}}],
    "limits": [{"cpu": "50m"}, {"memory": "64Mi"}], "terminationMessagePath": ["/tmp/message", "/new/message"],
    "add": [["NET_ADMIN"], ["SYS_TIME", "CHOWN"]], "drop": [["ALL"], ["CHOWN"]], "hostnames": [["x"], ["x", "y.test"]],
    "sysctls": [[{"name": name, "value": "1"}] for name in ("kernel.shm_rmid_forced", "net/ipv4/tcp_syncookies", "kernel.msgmax")],
    "seccompProfile": [{"type": "RuntimeDefault"}, {"type": "Unconfined"}, {"type": "Localhost", "localhostProfile": "none"}],
    "searches": [["a.test"], [f"s{number}.test" for number in range(32)]], "nameservers": [["192.0.2.1", "192.0.2.2", "192.0.2.3"]],
    "options": [[{"name": "ndots", "value": "2"}], [{"name": "edns0"}, {"name": "timeout", "value": ""}]],
    "terminationGracePeriodSeconds": [0, 1, 3], "runAsUser": [0, 1000, 2**31 - 1], "os": [{"name": "linux"}, {"name": "windows"}],
}
# What concerns the scheduler, volumes, timers or other scenarios, and what Skiff documents as having no effect.
NEVER = {"affinity", "topologySpreadConstraints", "schedulingGates", "schedulerName", "nodeName", "priority", "priorityClassName",
         "preemptionPolicy", "tolerations", "overhead", "runtimeClassName", "resourceClaims", "claims", "volumes", "volumeMounts",
         "volumeDevices", "initContainers", "activeDeadlineSeconds", "livenessProbe", "readinessProbe", "startupProbe", "lifecycle",
         "hostPort", "hostIP", "seLinuxOptions", "seLinuxChangePolicy", "windowsOptions", "hostUsers", "finalizers",
         "PodSecurityContext.runAsGroup", "restartPolicyRules", "Container.restartPolicy", "Container.name"}


def generate(random):
    fields, pods = Fields(random, SAMPLES, NEVER), []
    for name in "ab":
        container = {"name": "c", "image": "app:1", "securityContext": {"readOnlyRootFilesystem": False}}
        container.update({key: random.choice(SAMPLES[key]) for key in ("env", "image") if random.random() < 0.3})
        pod = {"kind": "Pod", "metadata": {"name": name, "labels": {"app": name}},
               "spec": {"containers": [container], "securityContext": random.choice([{"fsGroup": 7}, {"runAsUser": 9, "runAsGroup": 8}])}}
        pods.append(fields.create_step(pod, random.choice([2, 4, 6])))
        if pods[-1]["create"]["spec"].get("hostNetwork"):
            pods[-1]["create"]["spec"]["containers"][0].pop("ports", None)  # they would be host ports
    sources = [{"kind": "ConfigMap", "name": "a", "data": {"k": "$(V)", "1.x": ""}},
               {"kind": "Secret", "name": "a", "stringData": {"k": "s"}}]
    return {"world": WORLD, "steps": [{"create": sources}, {"together": pods}, {"inspect": "Pod/*"}, {"delete": "Pod/*"}]}
