"""Users whom an authenticating proxy names in request headers."""
import subprocess

from fixtures import WHO_AM_I
from harness import PKI, apiserver, ask, check, observe, write

HEADERS = ["--requestheader-username-headers=X-Name,X-Remote-User", "--requestheader-uid-headers=X-Remote-Uid",
           "--requestheader-group-headers=X-Remote-Group", "--requestheader-extra-headers-prefix=X-Remote-Extra-"]
JANE = {"X-Remote-User": "jane"}


def issue(name, subject, *more):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-days", "2", "-subj",
                    subject, "-keyout", f"{name}.key", "-out", f"{name}.crt", *more], cwd=PKI, check=True, capture_output=True)


def user(who, headers):
    answer = ask(WHO_AM_I, {}, who=who, headers=headers)
    return answer.body["status"]["userInfo"] if answer.status == 201 else answer.status


def name(who, headers):
    found = user(who, headers)
    return found if isinstance(found, int) else found["username"]


def server(ca, *flags):
    return apiserver("--etcd-prefix=/front-proxy", "--authorization-mode=RBAC", f"--requestheader-client-ca-file={PKI}/{ca}.crt", *flags)


def front_proxy():
    issue("proxy-ca", "/CN=proxy-ca")
    issue("self-signed", "/CN=proxy")
    for file, subject, usage in [("proxy", "/CN=proxy", "clientAuth"), ("unlisted", "/O=system:masters/CN=unlisted", "clientAuth"),
                                 ("serving", "/CN=proxy", "serverAuth")]:
        issue(file, subject, "-CA", "proxy-ca.crt", "-CAkey", "proxy-ca.key", "-addext", "extendedKeyUsage=" + usage)
    with server("proxy-ca", *HEADERS, "--requestheader-allowed-names=proxy,nobody",
                "--token-auth-file=" + write("tokens", "secret,joe,1\n")):
        headers = {**JANE, "X-Remote-Uid": "7", "X-Remote-Group": "a,b", "X-Remote-Groups": "c", "X-Remote-Extra-Acme.com%2FProject": "p"}
        check("a proxy names the user", observe("user of a proxy", user("proxy", headers)),
              {"username": "jane", "uid": "7", "groups": ["a,b", "system:authenticated"], "extra": {"acme.com/project": ["p"]}})
        check("the first header with a name counts", name("proxy", {**JANE, "X-Name": "first"}), "first")
        check("the certificate of a proxy is no user's", [name(who, {}) for who in ("proxy", "unlisted")], [401, 401])
        check("... but a token may come with it", name("proxy", {"Authorization": "Bearer secret"}), "joe")
        check("other certificates cannot name a user", [name(who, JANE) for who in ("unlisted", "self-signed", "serving", "nobody", None)],
              [401, 401, 401, "nobody", 403])
    with server("ca", *HEADERS, "--requestheader-allowed-names=nobody"):
        check("with one CA for both, only the allowed name is a proxy", [name("nobody", JANE), name("nobody", {}), name("admin", JANE)],
              ["jane", "nobody", "kubernetes-admin"])
    with server("proxy-ca"):
        check("without a header for the name, no proxy is accepted", name("proxy", JANE), 401)


SCENARIOS = [front_proxy]
