"""Access: the audiences that a node may request, TLS versions and cipher suites, ServiceAccount keys, and the health of a KMS plugin."""
import contextlib
import pathlib
import socket
import ssl
import subprocess
import sys
import time
import warnings

from cryptography.hazmat.primitives import serialization

import authentication
from foreign import issue, load, private_pem
from harness import API_PORT, CONFIG, FOLDER, PATIENCE, apiserver, ask, check, check_refused, observe, wait_for, write

CORE = "/api/v1/namespaces/default/"


def create(path, name, **fields):
    answer = ask(path, {"metadata": {"name": name}, **fields})
    assert answer.status == 201, answer.body
    return answer.body


# --- tokens for nodes ---
def create_pod(name, *volumes, node="node-1"):
    return create(CORE + "pods", name, spec={"nodeName": node, "serviceAccountName": "robot", "automountServiceAccountToken": False, "containers": [{"name": "c", "image": "i"}],
                                             "volumes": [{"name": f"v{i}", **volume} for i, volume in enumerate(volumes)]})["metadata"]


def request_token(pod, *audiences):
    answer = ask(CORE + "serviceaccounts/robot/token", {"spec": {"audiences": audiences, "boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": pod["name"], "uid": pod["uid"]}}}, who="node")
    return answer.status if answer.status == 201 else answer.body["message"]


def check_node_audiences():
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}}
    create(CORE + "serviceaccounts", "robot")
    create("/apis/storage.k8s.io/v1/csidrivers", "driver", spec={"tokenRequests": [{"audience": "storage"}]})
    create("/api/v1/persistentvolumes", "disk", spec={"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1"}, "csi": {"driver": "driver", "volumeHandle": "h"}})
    for name in "claim", "ephemeral-v0":
        create(CORE + "persistentvolumeclaims", name, spec={**claim, "volumeName": "disk"})
    vault, default = ({"projected": {"sources": [{"serviceAccountToken": {"path": "t", "audience": audience}}]}} for audience in ("vault", ""))
    missing = {"persistentVolumeClaim": {"claimName": "missing"}}
    bare, broken, elsewhere = create_pod("bare"), create_pod("broken", missing, vault), create_pod("elsewhere", vault, node="node-2")
    allowed = [(create_pod("projected", vault), ["vault"]), (create_pod("default", default), []), (broken, ["vault"]),
               (create_pod("inline", {"csi": {"driver": "driver"}}), ["storage"]),
               (create_pod("claimed", {"persistentVolumeClaim": {"claimName": "claim"}}), ["storage"]),
               (create_pod("ephemeral", {"ephemeral": {"volumeClaimTemplate": {"spec": claim}}}), ["storage"])]
    for pod, audiences in allowed:
        wait_for(lambda: request_token(pod, *audiences) == 201)  # until the node authorizer knows the pod
        check(f"a node gets {audiences} for the pod '{pod['name']}', and nothing else", 'audience "other"' in str(request_token(pod, "other")))
    projected = allowed[0][0]
    for what, words, answer in [("another audience", "not authorized to request tokens", request_token(projected, "other")),
                                ("the apiserver's audience", "not authorized to request tokens", request_token(bare)),
                                ("two audiences", "node may only request 0 or 1 audiences", request_token(projected, "vault", "other")),
                                ("a claim that is missing", "error validating audience", request_token(broken, "other")),
                                ("another node's pod", "scheduled on a different node", request_token(elsewhere, "vault")),
                                ("an earlier pod of the name", "does not match the UID in record", request_token({**projected, "uid": "x"}, "vault"))]:
        check(f"a node gets no token for {what}", words in str(answer) or answer)
        if "claim" not in what:  # Kubernetes names the resource in the singular there
            observe(f"the refusal of a token for {what}", answer)
    rbac = "/apis/rbac.authorization.k8s.io/v1/"
    create(rbac + "clusterroles", "audience", rules=[{"verbs": ["request-serviceaccounts-token-audience"], "apiGroups": [""], "resources": ["registry"], "resourceNames": ["robot"]}])
    create(rbac + "clusterrolebindings", "audience", roleRef={"kind": "ClusterRole", "name": "audience"}, subjects=[{"kind": "Group", "name": "system:nodes"}])
    wait_for(lambda: request_token(bare, "registry") == 201)
    check("RBAC grants one more audience, and no other", request_token(bare, "other") != 201)


# --- ServiceAccount keys ---
def public_pem(key):
    return key.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()


def key_file():
    keys = authentication.KEYS
    unreadable = "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n"
    return write("keys.pem", public_pem(keys["ES256"]) + unreadable + private_pem(keys["rsa"]) + issue("c", key=keys["ES384"]).pem + public_pem(keys["ES512"]))


def check_keys():
    account = ask(CORE + "serviceaccounts/robot").body["metadata"]
    claims = {"iss": "https://api.test", "aud": "https://api.test", "sub": "system:serviceaccount:default:robot", "nbf": 1, "iat": 1, "exp": int(time.time()) + 3600,
              "kubernetes.io": {"namespace": "default", "serviceaccount": {"name": "robot", "uid": account["uid"]}}}
    for algorithm, key, wanted in ("ES256", "ES256", 200), ("RS256", "rsa", 200), ("ES384", "ES384", 200), ("ES512", "ES512", 200), ("ES256", "next", 401):
        check(f"a token signed with the key '{key}' gets {wanted}", ask("/api", token=authentication.sign({"alg": algorithm}, claims, key)).status, wanted)
    published = sorted(ask("/openid/v1/jwks").body["keys"], key=lambda key: key["alg"])
    observe("the shape of the published keys", [{name: len(value) for name, value in key.items()} for key in published])
    check("every key is published", [key["alg"] for key in published], ["ES256", "ES256", "ES384", "ES512", "RS256"])
    observe("the published algorithms", ask("/.well-known/openid-configuration").body["id_token_signing_alg_values_supported"])


# --- TLS ---
def negotiated(version, ciphers="ALL"):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_ciphers(ciphers + ":@SECLEVEL=0")
    with warnings.catch_warnings(action="ignore"):
        context.minimum_version = context.maximum_version = ssl.TLSVersion[version]
    with socket.create_connection(("127.0.0.1", API_PORT), PATIENCE) as plain, contextlib.suppress(OSError), context.wrap_socket(plain) as connection:
        return connection.cipher()[0]
    return None


def offered_versions():
    return [version for version in ("TLSv1", "TLSv1_1", "TLSv1_2", "TLSv1_3") if negotiated(version)]


def offered_suites(key_type):
    found = []
    while suite := negotiated("TLSv1_2", ":!".join(["a" + key_type, *found])):
        found.append(suite)
    return sorted(found)


def tokens_and_suites():
    suites = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA"
    with apiserver("--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction", "--service-account-key-file=" + key_file(), "--tls-cipher-suites=" + suites):
        check_node_audiences()
        check_keys()
        check("TLS 1.2 is the default minimum", offered_versions(), ["TLSv1_2", "TLSv1_3"])
        check("exactly the configured suites for an ECDSA key", offered_suites("ECDSA"), ["ECDHE-ECDSA-AES128-SHA", "ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-ECDSA-CHACHA20-POLY1305"])
        check("without a KMS plugin there is no check of one", ask("/readyz/kms-providers").status, 404)
    check_refused("unknown tls version", "--tls-min-version=1.3")
    check_refused("Cipher suite TLS_FAST not supported or doesn't exist", "--tls-cipher-suites=TLS_AES_128_GCM_SHA256,TLS_FAST")


def old_versions():
    served = issue("server", names=["127.0.0.1"], key=authentication.KEYS["rsa"], by=load("ca"))
    pair, suites = write("rsa.pem", served.pem + private_pem(served.key)), "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA"
    with apiserver("--tls-min-version=VersionTLS11", "--tls-cipher-suites=" + suites, f"--tls-cert-file={pair}", f"--tls-private-key-file={pair}"):
        check("VersionTLS11", offered_versions(), ["TLSv1_1", "TLSv1_2", "TLSv1_3"])
        check("exactly the configured suites for an RSA key", offered_suites("RSA"), ["AES256-GCM-SHA384", "ECDHE-RSA-AES128-GCM-SHA256", "ECDHE-RSA-AES256-SHA"])


# --- KMS ---
def kms_health():
    write("key-id", "first-key")
    provider = {"kms": {"apiVersion": "v2", "name": "vault", "endpoint": f"unix://{FOLDER}/kms.sock", "timeout": "20s"}}
    config = write("encryption", {"apiVersion": CONFIG, "kind": "EncryptionConfiguration", "resources": [{"resources": ["secrets"], "providers": [provider, {"identity": {}}]}]})
    start = lambda: subprocess.Popen([sys.executable, pathlib.Path(__file__).parent.parent / "encryption/kms.py", FOLDER])
    plugin = start()
    try:
        with apiserver("--encryption-provider-config=" + config, "--tls-min-version=VersionTLS13", "--tls-cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"):
            check("VersionTLS13", offered_versions(), ["TLSv1_3"])
            check("a KMS plugin that runs is ready", ask("/readyz/kms-providers").body, "ok")
            plugin.kill()
            plugin.wait()
            check("a dead one fails /readyz", "[-]kms-providers failed: reason withheld" in wait_for(lambda: (a := ask("/readyz")).status == 500 and a).body)
            check("... and /healthz, but not /livez", [ask(path).status for path in ("/healthz", "/livez", "/readyz?exclude=kms-providers")], [500, 200, 200])
            plugin = start()
            check("... until it is back", wait_for(lambda: ask("/readyz").status == 200))
    finally:
        plugin.kill()
        plugin.wait()


def token_validity():
    accounts = "/api/v1/namespaces/default/serviceaccounts"
    with apiserver("--service-account-max-token-expiration=2h"):
        ask(accounts, {"metadata": {"name": "limited"}})
        answers = [ask(accounts + "/limited/token", {"spec": {"expirationSeconds": seconds}}) for seconds in (600, 9000)]
        check("a token's validity is limited", [(a.body["spec"]["expirationSeconds"], a.headers["Warning"]) for a in answers],
              [(600, None), (7200, '299 - "requested expiration of 9000 seconds shortened to 7200 seconds"')])


SCENARIOS = [token_validity, tokens_and_suites, old_versions, kms_health]
