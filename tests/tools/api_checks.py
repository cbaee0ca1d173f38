"""For tests in Python: a client of one apiserver, and checks that print as those of tests/lib.sh do."""
import atexit, collections, http.client, json, os, ssl, sys, time, traceback

from waiting import eventually

Answer = collections.namedtuple("Answer", "status body warnings")
MERGE = "application/merge-patch+json"
counts = collections.Counter()
finished = False


class Api:
    """pki holds ca.crt and the user's certificate and key."""

    def __init__(self, url, pki, user="admin"):
        tls = ssl.create_default_context(cafile=f"{pki}/ca.crt")
        tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        tls.load_cert_chain(f"{pki}/{user}.crt", f"{pki}/{user}.key")
        self.http = http.client.HTTPSConnection(url.split("//")[1], context=tls, timeout=120)
        self.used = time.monotonic()

    def ask(self, method, path, body=None, user=None, media_type=None, accept=None):
        headers = {"Content-Type": media_type or (MERGE if method == "PATCH" else "application/json"), "User-Agent": "test"}
        if accept:
            headers["Accept"] = accept
        if user:
            headers["Impersonate-User"] = user
        if time.monotonic() - self.used > 10:  # the server may have closed it
            self.http.close()
        self.http.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body).encode(), headers)
        answer = self.http.getresponse()
        text = answer.read().decode()
        self.used = time.monotonic()
        return Answer(answer.status, json.loads(text) if text.startswith("{") else {"message": text}, answer.headers.get_all("Warning", []))

    def must(self, method, path, body=None):
        answer = self.ask(method, path, body)
        if answer.status >= 300:
            raise SystemExit(f"{method} {path}: {answer.body}")
        return answer.body


def named(name, labels=None, **members):
    return {"metadata": {"name": name, **({"labels": labels} if labels else {})}, **members}


def check(what, good, detail="", quiet=False):
    counts[bool(good)] += 1
    if not good:
        callers = [frame for frame in reversed(traceback.extract_stack()) if frame.filename != __file__]
        places = "".join(f"        | at {os.path.relpath(frame.filename)}:{frame.lineno}\n" for frame in callers)
        print(f"  FAIL  {what}\n{places}        {detail}", flush=True)
    elif not quiet:
        print(f"  ok    {what}", flush=True)


def check_equal(what, wanted, got):
    check(what, wanted == got, f"wanted: {wanted}\n        got:    {got}")


def check_becomes(what, wanted, get):
    check_equal(what, wanted, wanted if eventually(lambda: get() == wanted) else get())


@atexit.register
def leave():
    """Runs after the test's own exit handlers. Its threads may be using OpenSSL, which a normal exit would free under them."""
    if finished:
        sys.stdout.flush()
        os._exit(counts[False] > 0)


def finish():
    global finished
    finished = True
    print(f"{counts[True]} passed, {counts[False]} failed")
    raise SystemExit(counts[False] > 0)
