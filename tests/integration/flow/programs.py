"""Short ways to run real programs in a case. Most need the images that ./images builds."""
from manifests import *

URL = "http://NAMESPACE.test"
PSQL = "/app/bin/psql -h db -v ON_ERROR_STOP=1 -At"
CLI = "/app/redis-cli -h redis"
REDIS = "image: 'redis:1'"
PYTHON = "image: 'django:1'"


def up(*names):
    return [f"rollout status {name if '/' in name else 'deployment/' + name} --timeout=240s" for name in names]


def restart(name="web"):
    return [f"rollout restart deployment/{name}", *up(name)]


VISIT = [*up("web"), "sleep 5", "visit /"]
BOTH = up("api", "web")
DB = up("db", "web")
CACHE = up("redis", "web")
NOW = "$(date -u +%Y-%m-%dT%H:%M:%SZ)"
GO = "$(date '+%Y/%m/%d %H:%M:%S')"


def patch(what, text):
    return f'patch {what} -p "{text}"'


def every(script):
    return f"while sleep 4; do {script}; done"


def tcp(port=8080):
    return probe(f"tcpSocket: {{port: {port}}}")


def awaits(host, port):
    return [container(f"until nc -w 2 {host} {port} -e true; do sleep 3; done", name="wait")]


def config(name, data):
    return thing("v1", "ConfigMap", name, data=data)


def attach(owner, path, source, more=""):
    pod = owner["spec"]["template"]["spec"]
    name = f"v{len(pod.setdefault('volumes', []))}"
    pod["volumes"].append(fields(f"name: {name}, {source}"))
    pod["containers"][0].setdefault("volumeMounts", []).append(fields(f"name: {name}, mountPath: {path}, {more}"))
    return owner


def nginx(server, top="", name="web", text="", script="", file="default.conf", **more):
    conf = f"{top}\nserver {{\nlisten 8080; {server}\n}}\n".replace("; ", ";\n")
    owner = workload(script, f"image: 'nginx:1', {tcp()}, {text}", name=name, **more)
    return config(f"{name}-conf", {file: conf}), attach(owner, "/app/conf.d", f"configMap: {{name: {name}-conf}}"), service(name)


def redis(flags="", text="", name="redis", **more):
    return workload(f"exec /app/redis-server --protected-mode no {flags}", f"{REDIS}, {tcp(6379)}, {text}", name=name, **more), service(name, "port: 6379")


def postgres(sql="", flags="", before=":", text=env(POSTGRES_PASSWORD="example"), pod=SCRATCH, user=1000, **more):
    script = f"""set -e; export PGDATA=/data/files
if [ ! -e $PGDATA/PG_VERSION ]; then sed '$d' /app/start | sh; /app/bin/postgres --single postgres >/dev/null <<'END'\n{sql}\nEND\nfi
{before}\nexec /app/bin/postgres -h '*' -k /tmp -c jit=off {flags}"""
    text = f"image: 'postgres:1', securityContext: {{runAsUser: {user}}}, {mount('/data')}, {tcp(5432)}, {text}"
    return workload(script, text, pod, name="db", **more), service("db", "port: 5432")


def login(user="postgres", **more):
    return "image: 'postgres:1', " + env(**{"PGUSER": user, "PGPASSWORD": "example", "PGDATABASE": "postgres", **more})


def python(code, text="", name="web", run="exec python3 -u /srv/main.py", **more):
    return config(f"{name}-code", {"main.py": code}), attach(workload(run, f"{PYTHON}, {text}", name=name, **more), "/srv", f"configMap: {{name: {name}-code}}")


def django(view="return HttpResponse('hello')", options="", text=tcp(), name="web", before=":", **more):
    code = f"""import json, os, sys, urllib.request
from django.conf import settings
base = dict(SECRET_KEY='example', ROOT_URLCONF=__name__, TIME_ZONE='UTC', ALLOWED_HOSTS=['*'], MIDDLEWARE=['django.middleware.security.SecurityMiddleware'],
    LOGGING=dict(version=1, disable_existing_loggers=False, handlers=dict(c={{'class': 'logging.StreamHandler'}}), root=dict(handlers=['c'])))
settings.configure(**dict(base, {options}))
from django.http import HttpResponse
from django.urls import path
def index(request):
    {view}
urlpatterns = [path('', index), path('healthz', lambda request: HttpResponse('ok'))]
from django.core.management import execute_from_command_line
execute_from_command_line(sys.argv)
"""
    run = f"export PYTHONPATH=/app; {before}; exec python3 -u /srv/main.py runserver --noreload 0.0.0.0:8080"
    return *python(code, text, name, run, **more), service(name)


def node(code, text="", name="web", **more):
    owner = workload("", f"image: 'skiff.local/my-nest-app:1', command: [node, /srv/main.js], {text}", name=name, **more)
    code = "const fs = require('fs'), http = require('http'), {env} = process;\n" + code.replace("; ", ";\n")
    return config(f"{name}-code", {"main.js": code}), attach(owner, "/srv", f"configMap: {{name: {name}-code}}")


def server(handler="res.end('ok')", text="", name="web", before="", ready=tcp(), **more):
    code = f"{before}; http.createServer(async (req, res) => {{ {handler} }}).listen(8080, () => console.log('listening on 8080'))"
    return *node(code, f"{ready}, {text}", name, **more), service(name)


def ticks(code):
    return f"setInterval(async () => {{ try {{ {code} }} catch (error) {{ console.error(error) }} }}, 4000)"


def say(*lines):
    return "cat <<END\n" + "\n".join(lines) + "\nEND\n"


def program(script, text="", name="web", **more):
    """The script is in a file, so that its messages are not in the pod's spec."""
    return config(f"{name}-code", {"run": script}), attach(workload("exec sh /srv/run", text, name=name, **more), "/srv", f"configMap: {{name: {name}-code}}")


def calls(url="http://api/", before="", options="", **more):
    return node(before + "; " + ticks(f"const r = await fetch(env.API_URL, {{signal: AbortSignal.timeout(3000), {options}}}); await r.text(); "
                                      "console.log(r.ok ? 'synced' : 'sync failed with status ' + r.status)"), env(API_URL=url), **more)


def kube(code, **more):
    return node("""const dir = '/var/run/secrets/kubernetes.io/serviceaccount/'; const api = (path, method = 'GET', body) => fetch('https://kubernetes.default.svc' + path,
        {method, body, headers: {'content-type': 'application/merge-patch+json', authorization: 'Bearer ' + fs.readFileSync(dir + 'token')}}); """ + ticks(code),
                env(NODE_EXTRA_CA_CERTS="/var/run/secrets/kubernetes.io/serviceaccount/ca.crt"), **more)


def mounted(objects, path, source="configMap: {name: settings}", more=""):
    attach(objects[1], path, source, more)
    return objects


def edit(thing, path, value):
    *way, last = [int(step) if step.isdigit() else step for step in path.split(".")]
    at = thing
    for step in way:
        at = at[step]
    at[last] = value
    return thing
