"""Short ways to write a case. Fields are given as YAML, and NAMESPACE stands for the case's own."""
from types import SimpleNamespace

import yaml

BUSYBOX = "skiff.local/busybox:1"
SERVE = "echo hi >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"
IDLE = "exec sleep 9999"
READY = "readinessProbe: {httpGet: {port: 8080}, periodSeconds: 2, timeoutSeconds: 10}"
QUICK_DNS = "dnsConfig: {options: [{name: timeout, value: '1'}, {name: attempts, value: '1'}]}"
ROLLED_OUT = "rollout status deployment/web --timeout=240s"
EVERY_WAY = "http://NAMESPACE.test/,ingress/web,service/web,deployment/web,namespace/NAMESPACE,"
PODS = "/api/v1/namespaces/NAMESPACE/pods"
RESTART = [ROLLED_OUT, "rollout restart deployment/web"]
HEALTHY = None
CASES = []


def case(name, truth, expected, *objects, ask="deployment/web", then=(), hint=False, also=""):
    """expected: a pattern for the first finding without its log lines, or HEALTHY. ask: questions, joined by commas.

    then: kubectl commands, "visit PATH", "sleep SECONDS", objects to create, or Helm commands. also: a pattern for a further alarm.
    hint: a hint, or "In progress", is expected instead of an alarm.
    """
    CASES.append(SimpleNamespace(name=name, truth=truth, expected=expected, objects=objects, questions=ask.split(","), then=then, hint=hint, also=also))


def fields(text):
    return yaml.safe_load("{" + text + "}")


def thing(version, kind, name, text="", **more):
    return {"apiVersion": version, "kind": kind, "metadata": fields(f"name: {name}"), **fields(text), **more}


def container(script=SERVE, text="", name="app"):
    """A script that begins with "js:" is run by Node.js."""
    if script.startswith("js:"):
        return {"name": name, "image": "skiff.local/my-nest-app:1", "command": ["node", "-e", script[3:]], **fields(text)}
    return {"name": name, "image": BUSYBOX, **({"command": ["sh", "-c", script]} if script else {}), **fields(text)}


def template(app, script, text, pod, beside=(), init=()):
    return {"metadata": {"labels": {"app": app}},
            "spec": {"terminationGracePeriodSeconds": 1, "containers": [container(script, text), *beside], "initContainers": list(init), **fields(pod)}}


def workload(script=SERVE, text="", pod="", spec="", name="web", kind="Deployment", app=None, **containers):
    return thing("apps/v1", kind, name, spec={"selector": {"matchLabels": {"app": app or name}},
                                             "template": template(app or name, script, text, pod, **containers), **fields(spec)})


def job(script, text="", pod="", spec="", **containers):
    return thing("batch/v1", "Job", "task", spec={"template": template("task", script, text, f"restartPolicy: Never, {pod}", **containers), **fields(spec)})


def service(name="web", port="port: 80, targetPort: 8080", spec="", app=None):
    return thing("v1", "Service", name, f"spec: {{selector: {{app: {app or name}}}, ports: [{{{port}}}], {spec}}}")


def backend(name="api"):
    return workload(name=name), service(name)


def ingress(path="/", to="web", port=80, spec="", annotations="", name="web"):
    return thing("networking.k8s.io/v1", "Ingress", f"{name}, annotations: {{{annotations}}}", f"""spec: {{ingressClassName: nginx, rules: [{{host: NAMESPACE.test,
        http: {{paths: [{{path: '{path}', pathType: Prefix, backend: {{service: {{name: {to}, port: {{number: {port}}}}}}}}}]}}}}], {spec}}}""")


def policy(spec, name="fence"):
    return thing("networking.k8s.io/v1", "NetworkPolicy", name, f"spec: {{{spec}}}")


def settings(data):
    return thing("v1", "ConfigMap", "settings", data=data)


def mount(path, more=""):
    return f"volumeMounts: [{{name: v, mountPath: {path}, {more}}}]"


def volume(source="configMap: {name: settings}"):
    return f"volumes: [{{name: v, {source}}}]"


def env(**values):
    return f"env: {[{'name': name, 'value': value} for name, value in values.items()]}"


def grant(rule, subject="name: default, namespace: NAMESPACE"):
    version = "rbac.authorization.k8s.io/v1"
    return (thing(version, "Role", "reader", f"rules: [{{{rule}}}]"),
            thing(version, "RoleBinding", "reader", f"roleRef: {{kind: Role, name: reader}}, subjects: [{{kind: ServiceAccount, {subject}}}]"))


def api_client(path, on_error="console.log(String(body))"):
    return f"""js:const read = name => fs.readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/' + name, 'utf8');
        https.get('https://kubernetes.default.svc{path}', {{ca: read('ca.crt'), headers: {{authorization: 'Bearer ' + read('token')}}}},
            answer => answer.on('data', body => {{ if (answer.statusCode > 200) {{ {on_error}; process.exit(1) }} }}));
        setInterval(() => 0, 1e6)"""


def polls(url):
    return f"while sleep 3; do timeout 20 wget -qO- {url}; done"


def claim(spec="", mode="ReadWriteOnce"):
    return thing("v1", "PersistentVolumeClaim", "data", f"spec: {{accessModes: [{mode}], resources: {{requests: {{storage: 2Gi}}}}, {spec}}}")


def cron_job(script, spec=""):
    return thing("batch/v1", "CronJob", "task", spec={"schedule": "0 3 1 1 *", "jobTemplate": {"spec": job(script)["spec"]}, **fields(spec)})


CLAIMED = volume("persistentVolumeClaim: {claimName: data}")
SCRATCH = volume("emptyDir: {}")
NGINX = "nginx.ingress.kubernetes.io/"
FROM_SECRET = "envFrom: [{secretRef: {name: private}}]"
FROM_SETTINGS = "envFrom: [{configMapRef: {name: settings}}]"


def secret(**data):
    return thing("v1", "Secret", "private", stringData=data)


def probe(handler, kind="readiness"):
    return f"{kind}Probe: {{periodSeconds: 5, timeoutSeconds: 10, {handler}}}"


def waits_for(name):
    return [container(f"until wget -qO- http://{name}/; do sleep 3; done", name="wait")]
