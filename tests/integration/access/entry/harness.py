"""What the scenarios share: an apiserver with flags of their choice, a client, and one HTTPS server that plays every webhook and issuer.

check() states what must be true of either apiserver. observe() notes what is only compared between ours and Kubernetes'.
"""
import base64
import collections
import concurrent.futures
import contextlib
import functools
import http.client
import json
import os
import pathlib
import ssl
import subprocess
import sys
import traceback

import waiting
from http_server import Handler, Server, server_tls

PROGRAM, FOLDER, STORE_PORT = sys.argv[1], pathlib.Path(sys.argv[2]), int(sys.argv[3])
OURS = not PROGRAM.endswith("kube-apiserver")
COMPARED = "OBSERVATIONS" in os.environ  # with kube-apiserver 1.34
PKI, API_PORT, MOCK_PORT = FOLDER / "pki", STORE_PORT + 10, STORE_PORT + 20
MOCK = f"https://127.0.0.1:{MOCK_PORT}"
PATIENCE = 30 * int(os.environ.get("PATIENCE", 4))
CONFIG = "apiserver.config.k8s.io/v1"
MAPS = "/api/v1/namespaces/default/configmaps"
results, observations = [], {}
in_background = concurrent.futures.ThreadPoolExecutor(64).submit


def check(what, got, wanted=True):
    results.append(got == wanted)
    if got == wanted:
        print(f"  ok    {what}", flush=True)
    else:
        places = [f"at {os.path.relpath(frame.filename)}:{frame.lineno}" for frame in traceback.extract_stack()[-2::-1]]
        print("\n        | ".join([f"  FAIL  {what}", *places, f"wanted: {wanted}", f"got:    {got}"]), flush=True)


def observe(what, value):
    observations[what] = value
    return value


def wait_for(condition):
    return waiting.wait_for("a condition", condition)


def write(name, content):
    (FOLDER / "new").write_text(content if isinstance(content, str) else json.dumps(content))
    return str((FOLDER / "new").rename(FOLDER / name))


# --- the client ---
Answer = collections.namedtuple("Answer", "status body headers")


@functools.cache
def client_tls(certificate):
    context = ssl.create_default_context(cafile=PKI / "ca.crt")
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if certificate:
        context.load_cert_chain(PKI / f"{certificate}.crt", PKI / f"{certificate}.key")
    return context


def connect(who="admin"):
    return http.client.HTTPSConnection("127.0.0.1", API_PORT, context=client_tls(who), timeout=PATIENCE)


def ask(path, body=None, method=None, who="admin", token=None, headers=None):
    """who: a certificate, or None for anonymous. A token takes its place."""
    sent = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json", "User-Agent": "entry", **(headers or {})}
    if token:
        sent["Authorization"] = "Bearer " + token
    with contextlib.closing(connect(None if token else who)) as c:
        c.request(method or ("GET" if body is None else "POST"), path, None if body is None else json.dumps(body), sent)
        answer = c.getresponse()
        text = answer.read().decode(errors="replace")
    with contextlib.suppress(ValueError):
        text = json.loads(text)
    return Answer(answer.status, text, answer.headers)


def acting_as(user, group=None):
    return {"Impersonate-User": user, **({"Impersonate-Group": group} if group else {})}


def metric(name, *labels):
    lines = (line for line in ask("/metrics").body.splitlines() if line.startswith((f"apiserver_{name}{{", f"apiserver_{name} ")))
    return sum(float(line.split()[-1]) for line in lines if all(label in line for label in labels))


# --- the apiserver ---
def command(flags):
    emulation = ["--emulated-version=1.34"] * (OURS and COMPARED)
    return [PROGRAM, f"--etcd-servers=https://127.0.0.1:{STORE_PORT}", f"--etcd-cafile={PKI}/ca.crt", f"--etcd-certfile={PKI}/server.crt",
            f"--etcd-keyfile={PKI}/server.key", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", f"--secure-port={API_PORT}",
            f"--tls-cert-file={PKI}/server.crt", f"--tls-private-key-file={PKI}/server.key", f"--client-ca-file={PKI}/ca.crt",
            f"--service-account-key-file={PKI}/sa.pub", f"--service-account-signing-key-file={PKI}/sa.key", "--service-account-issuer=https://api.test",
            "--service-cluster-ip-range=10.96.0.0/16", "--endpoint-reconciler-type=none", "--request-timeout=240s", *emulation, *flags]


@contextlib.contextmanager
def apiserver(*flags, wrapper=()):
    """wrapper: a command that ends by executing its arguments."""
    def is_ready():
        assert process.poll() is None, "the apiserver has ended"
        with contextlib.suppress(OSError):
            return ask("/readyz").status == 200

    with open(FOLDER / "log", "w") as log:
        process = subprocess.Popen([*wrapper, *command(flags)], stderr=log)
    try:
        wait_for(is_ready)
        yield
        if OURS:
            process.terminate()
            assert process.wait(PATIENCE) == 0, "the apiserver has not stopped cleanly"
    except Exception:
        print((FOLDER / "log").read_text()[-4000:])
        raise
    finally:
        process.kill()
        process.wait()


def check_refused(words, *flags):
    ended = subprocess.run(command(flags), capture_output=True, text=True, timeout=PATIENCE)
    check(f"it does not start: {words}", (ended.returncode > 0 and words in ended.stderr) or ended.stderr[-500:])


# --- everybody else's servers ---
routes = {}  # by path: a function from the body to a document, a text or a status code
calls = collections.defaultdict(list)
Call = collections.namedtuple("Call", "body headers certificate")


class Mock(Handler):
    def do_POST(self):
        path, body = self.path.split("?")[0], self.read_json()
        calls[path].append(Call(body, self.headers, bool(self.connection.getpeercert())))
        answer = routes[path](body) if path in routes else 404
        self.reply(*([answer] if isinstance(answer, int) else [200, answer]))

    do_GET = do_POST


def webhook(name, answer):
    """Serves it; the path of its kubeconfig."""
    routes["/" + name] = answer
    user = {"token": "of-the-apiserver", "client-certificate": f"{PKI}/nobody.crt", "client-key-data": base64.b64encode((PKI / "nobody.key").read_bytes()).decode()}
    return write(name + ".kubeconfig", {
        "apiVersion": "v1", "kind": "Config", "current-context": "x", "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": {"server": f"{MOCK}/{name}", "certificate-authority": f"{PKI}/ca.crt"}}], "users": [{"name": "u", "user": user}]})


def review_webhook(name, status_of):
    def answer(review):
        status = status_of(review["spec"])
        return {**review, "status": status} if isinstance(status, dict) else status
    return webhook(name, answer)


def start_mock():
    Server(Mock, port=MOCK_PORT, tls=server_tls(PKI / "server.crt", PKI / "server.key", PKI / "ca.crt", ssl.CERT_OPTIONAL)).start()


start_mock()
