"""policies.py PKI OURS OUR_PID [THEIRS THEIR_PID]: rounds of creates without and with the policies take turns; prints medians and ranges."""
import os, statistics, sys, time
from api_checks import Api, eventually, named
from cpu_clock import cpu_clock

ROUNDS, CREATES = 5, int(os.environ["CREATES"])
GROUP = "/apis/admissionregistration.k8s.io/v1"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
EXPRESSIONS = [
    "['app', 'team'].all(l, l in object.metadata.labels)",
    "variables.pod.containers.all(c, c.image.matches('^apps/[a-z]+:v[0-9.]+$'))",
    "variables.pod.containers.all(c, quantity(c.resources.limits.memory).isLessThan(quantity('4Gi')))",
    "variables.pod.containers.all(c, !c.?securityContext.privileged.orValue(false))",
    "variables.pod.containers.all(c, c.ports.all(p, !has(p.hostPort)))",
    "!has(variables.pod.volumes) || variables.pod.volumes.all(v, !has(v.hostPath))",
    "!has(variables.pod.hostNetwork) && !has(variables.pod.hostPID)",
    "!request.userInfo.username.startsWith('guest:')",
    "!('frozen' in namespaceObject.metadata.labels)",
    "object.spec.replicas <= 5",
]


def deployment(replicas):
    labels = {"app": "web", "team": "shop"}
    containers = [{"name": n, "image": f"apps/{n}:v1.2", "ports": [{"containerPort": 80}], "resources": {"limits": {"memory": "64Mi"}}} for n in ("web", "log")]
    return {"metadata": {"generateName": "web-", "labels": labels}, "spec": {
        "replicas": replicas, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}}}}


def time_creates(api, pid, judged):
    """Microseconds of the server's processor time for one."""
    if not eventually(lambda: (api.ask("POST", DEPLOYMENTS + "?dryRun=All", deployment(6)).status == 422) == judged):
        raise SystemExit("the bindings have no effect")
    clock = cpu_clock(pid)
    began = time.clock_gettime(clock)
    for _ in range(CREATES):
        api.must("POST", DEPLOYMENTS, deployment(3))
    return (time.clock_gettime(clock) - began) / CREATES * 1e6


def median_and_range(values):
    return f"{statistics.median(values):.0f} ({min(values):.0f}..{max(values):.0f})"


def measure(name, url, pid):
    api, without, judged = Api(url, sys.argv[1]), [], []
    rule = {"apiGroups": ["apps"], "apiVersions": ["v1"], "resources": ["deployments"], "operations": ["CREATE"]}
    for i, expression in enumerate(EXPRESSIONS):
        api.must("POST", f"{GROUP}/validatingadmissionpolicies", named(f"p{i}", spec={
            "matchConstraints": {"resourceRules": [rule]}, "variables": [{"name": "pod", "expression": "object.spec.template.spec"}],
            "validations": [{"expression": expression}]}))
    for _ in range(ROUNDS):
        without.append(time_creates(api, pid, False))
        for i in range(len(EXPRESSIONS)):
            api.must("POST", f"{GROUP}/validatingadmissionpolicybindings", named(f"p{i}", spec={"policyName": f"p{i}", "validationActions": ["Deny"]}))
        judged.append(time_creates(api, pid, True))
        api.must("DELETE", f"{GROUP}/validatingadmissionpolicybindings")
    added = [x - y for x, y in zip(judged, without)]
    print(f"{name:12}", *(f"{median_and_range(values):>22}" for values in (without, judged, added)))
    return added


print("Creating a Deployment, microseconds of the apiserver's processor time: median (range)")
print(f"{'':12} {'no policy':>22} {'ten policies':>22} {'added':>22}")
ours = measure("Skiff", *sys.argv[2:4])
if sys.argv[4:]:
    theirs = statistics.median(measure("Kubernetes", *sys.argv[4:6]))
    print(f"The policies cost {min(ours) / theirs:.1%} to {max(ours) / theirs:.1%} of what they cost Kubernetes (goal: under 10%)")
