"""trust.py API PKI STORE: ClusterTrustBundles, PodCertificateRequests and the volume sources for them.
With --kubernetes in place of STORE, the server is kube-apiserver 1.34, whose requests are v1alpha1 and have no stubPKCS10Request."""
import base64, datetime, hashlib, json, subprocess, sys
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
from api_checks import Api, check, check_becomes, check_equal, eventually, finish, named

url, pki, store = sys.argv[1:]
PEER = store == "--kubernetes"
admin, node, nobody = (Api(url, pki, user) for user in ("admin", "node", "nobody"))
GROUP, SIGNER, DRY = "/apis/certificates.k8s.io", "example.com/signer", "?dryRun=All"
BUNDLES = f"{GROUP}/{'v1beta1' if PEER else 'v1'}/clustertrustbundles"
OLD_REQUESTS = f"{GROUP}/{'v1alpha1' if PEER else 'v1beta1'}/namespaces/default/podcertificaterequests"
REQUESTS = OLD_REQUESTS if PEER else OLD_REQUESTS.replace("v1beta1", "v1")
PODS = "/api/v1/namespaces/default/pods"
DER, NOW = serialization.Encoding.DER, datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0)
CA_KEY, KEY = ec.generate_private_key(ec.SECP256R1()), ec.generate_private_key(ec.SECP256R1())


def expect(what, answer, message=None):
    """The request succeeded, or was refused with this message."""
    good = answer.status < 300 if message is None else answer.status >= 400 and message in answer.body["message"]
    check(what, good, f"wanted: {message}\n        got:    {answer.status} {str(answer.body)[:600]}")


def at(seconds):
    return NOW + datetime.timedelta(seconds=seconds)


def stamp(seconds):
    return at(seconds).strftime("%Y-%m-%dT%H:%M:%SZ")


def certificate(key=KEY, begin=0, end=3600, is_ca=False, dns=None):
    name = x509.Name.from_rfc4514_string("CN=test")
    builder = x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number(), at(begin), at(end))
    builder = builder.add_extension(x509.BasicConstraints(is_ca, None), True)
    if dns:
        builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName(dns)]), False)
    return builder.sign(CA_KEY, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()


def grant(name, user, verbs, resource, names=()):
    rbac = "/apis/rbac.authorization.k8s.io/v1"
    rule = {"apiGroups": ["certificates.k8s.io"], "verbs": verbs, "resources": [resource], "resourceNames": list(names)}
    admin.must("POST", f"{rbac}/clusterroles", named(name, rules=[rule]))
    admin.must("POST", f"{rbac}/clusterrolebindings", named(name, roleRef={"kind": "ClusterRole", "name": name}, subjects=[{"kind": "User", "name": user}]))
    attributes = {"group": "certificates.k8s.io", "verb": verbs[0], "name": "".join(names), **dict(zip(("resource", "subresource"), resource.split("/")))}
    eventually(lambda: admin.must("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": {"user": user, "resourceAttributes": attributes}})["status"]["allowed"])


def table(path):
    admin.http.request("GET", path, headers={"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"})
    answer = json.load(admin.http.getresponse())
    return [(column["name"], cell) for column, cell in zip(answer["columnDefinitions"], answer["rows"][0]["cells"]) if not column["priority"]]


def names(api, path):
    return [item["metadata"]["name"] for item in api.must("GET", path)["items"]]


def bundle(name, text, signer=""):
    return named(name, spec={"signerName": signer, "trustBundle": text})


def test_bundles():
    ca, other = certificate(is_ca=True), certificate(is_ca=True)
    for what, body, message in [
        ("with text between its certificates", bundle("a", f"first\n{ca}second\n{other}"), None),
        ("of a signer", bundle("example.com:signer:a", ca, SIGNER), None),
        ("without the signer's prefix", bundle("a", ca, SIGNER), "must be named with prefix example.com:signer:"),
        ("with a prefix but no signer", bundle("example.com:signer:a", ca), 'without signer name must not have ":" in its name'),
        ("with a bad name", bundle("example.com:signer:A", ca, SIGNER), "a lowercase RFC 1123 subdomain"),
        ("with a bad signer", bundle("Example.com:s:a", ca, "Example.com/s"), 'validating label "Example": a lowercase RFC 1123 label'),
        ("that is empty", bundle("a", "nothing"), "at least one trust anchor must be provided"),
        ("with a leaf certificate", bundle("a", ca + certificate()), "entry 1 does not have the CA bit set"),
        ("with a duplicate", bundle("a", ca + other + ca), "duplicate trust anchor (indices [0 2])"),
        ("with another block", bundle("a", ca.replace("CERTIFICATE", "PRIVATE KEY")), "entry 0 has bad block type: PRIVATE KEY"),
        ("with headers", bundle("a", ca.replace("-----\n", "-----\nA: b\n\n", 1)), "entry 0 has PEM block headers"),
        ("with other bytes", bundle("a", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"), "entry 0 does not parse as X.509"),
        ("that is too long", bundle("a", ca + " " * 2**20), "may not be more than 1048576 bytes"),
    ]:
        expect(f"a bundle {what}", admin.ask("POST", BUNDLES + DRY, body), message)
    own, path = bundle("example.com:signer:a", ca, SIGNER), f"{BUNDLES}/example.com:signer:a"
    grant("write-bundles", "nobody", ["create", "patch"], "clustertrustbundles")
    expect("a bundle without a signer needs no attest", nobody.ask("POST", BUNDLES, bundle("plain", ca)))
    expect("one with a signer does", nobody.ask("POST", BUNDLES, own), 'user not permitted to attest for signerName "example.com/signer"')
    admin.must("POST", BUNDLES, own)
    expect("also to be changed", nobody.ask("PATCH", path, {"spec": {"trustBundle": other}}), "not permitted to attest")
    expect("but not for its finalizers", nobody.ask("PATCH", path + DRY, {"metadata": {"finalizers": ["example.com/f"]}}))
    grant("attest", "nobody", ["attest"], "signers", ["example.com/*"])
    expect("attest for the signer's domain is enough", nobody.ask("PATCH", path, {"spec": {"trustBundle": other}}))
    expect("the signer is immutable", admin.ask("PATCH", path, {"spec": {"signerName": "example.com/b"}}), "field is immutable")
    selected = f"?fieldSelector=spec.signerName={SIGNER}"
    check_equal("a node lists bundles by signer", ["example.com:signer:a"], names(node, BUNDLES + selected))
    check_equal("and as v1beta1", ["example.com:signer:a"], names(node, f"{GROUP}/v1beta1/clustertrustbundles{selected}"))
    expect("every ServiceAccount reads them", admin.ask("GET", BUNDLES, user="system:serviceaccount:default:any"))
    expect("a node does not write them", node.ask("DELETE", path), "forbidden")
    check_equal("their columns", [("Name", "plain"), ("SignerName", "<none>")], table(f"{BUNDLES}/plain"))


def test_publisher():
    ca, signer = open(f"{pki}/ca.crt").read(), "kubernetes.io/kube-apiserver-serving"
    name = "kubernetes.io:kube-apiserver-serving:" + hashlib.sha256(ca.encode()).hexdigest()[:24]

    def published():
        return {b["metadata"]["name"]: b["spec"]["trustBundle"] for b in admin.must("GET", f"{BUNDLES}?fieldSelector=spec.signerName={signer}")["items"]}

    check_becomes("the root CA is published", {name: ca}, published)
    admin.must("PATCH", f"{BUNDLES}/{name}", {"spec": {"trustBundle": certificate(is_ca=True)}})
    check_becomes("a changed bundle is restored", {name: ca}, published)
    admin.must("DELETE", f"{BUNDLES}/{name}")
    check_becomes("and a deleted one", {name: ca}, published)
    admin.must("POST", BUNDLES, bundle("kubernetes.io:kube-apiserver-serving:old", certificate(is_ca=True), signer))
    check_becomes("an earlier CA's bundle is deleted", {name: ca}, published)


def pod(name, *sources, node_name="node-1"):
    return named(name, spec={"nodeName": node_name, "automountServiceAccountToken": False, "containers": [{"name": "c", "image": "i"}],
                             "volumes": [{"name": "v", "projected": {"sources": list(sources)}}]})


def certificate_source(**members):
    return {"podCertificate": {"signerName": SIGNER, "keyType": "ED25519", "keyPath": "key", **members}}


def bundle_source(**members):
    return {"clusterTrustBundle": {"path": "ca", **members}}


def test_sources():
    for sources, message in [
        ([bundle_source(name="example.com:signer:a"), certificate_source()], None),
        ([bundle_source()], "either name or signerName must be specified"),
        ([bundle_source(name="a", signerName=SIGNER)], "only one of name and signerName may be used"),
        ([bundle_source(name="a", labelSelector={})], "labelSelector must be unset if name is specified"),
        ([bundle_source(name="a:b:C")], "not a valid clustertrustbundlename"),
        ([bundle_source(signerName="a")], "must be a fully qualified domain and path"),
        ([bundle_source(signerName=SIGNER, labelSelector={"matchLabels": {"a": "-"}})], "labelSelector.matchLabels: Invalid value"),
        ([bundle_source(name="a", path="key"), certificate_source()], 'Invalid value: "key": conflicting duplicate paths'),
        ([certificate_source(certificateChainPath="key")], "conflicting duplicate paths"),
        ([certificate_source(keyPath="")], "specify at least one of credentialBundlePath, keyPath, and certificateChainPath"),
        ([certificate_source(credentialBundlePath="../a")], "must not contain '..'"),
        ([certificate_source(keyType="RSA2048")], 'keyType: Unsupported value: "RSA2048"'),
        ([certificate_source(keyType="")], 'keyType: Unsupported value: ""'),
        ([certificate_source(signerName="")], "signerName: Required value"),
        ([certificate_source(maxExpirationSeconds=3599)], "maxExpirationSeconds must be >= 3600"),
        ([certificate_source(maxExpirationSeconds=7862401)], "maxExpirationSeconds must be <= 7862400"),
        ([certificate_source(signerName="kubernetes.io/a", maxExpirationSeconds=86401)], "maxExpirationSeconds must be <= 86400"),
        *[([certificate_source(userAnnotations={"a": "b"})], "must be a domain-prefixed key")] * (not PEER),
    ]:
        expect(f"a pod's volume: {message or 'valid'}", admin.ask("POST", PODS + DRY, pod("p", *sources)), message)


def encode(data):
    return base64.b64encode(data).decode()


def key_and_proof(key, uid):
    how = {rsa.RSAPrivateKey: [padding.PSS(padding.MGF1(hashes.SHA256()), padding.PSS.MAX_LENGTH), hashes.SHA256()],
           ec.EllipticCurvePrivateKey: [ec.ECDSA(hashes.SHA256())], ed25519.Ed25519PrivateKey: []}
    proof = key.sign(uid.encode(), *next(arguments for kind, arguments in how.items() if isinstance(key, kind)))
    return {"pkixPublicKey": encode(key.public_key().public_bytes(DER, serialization.PublicFormat.SubjectPublicKeyInfo)), "proofOfPossession": encode(proof)}


def stub(key, damaged=False):
    digest = None if isinstance(key, ed25519.Ed25519PrivateKey) else hashes.SHA256()
    data = x509.CertificateSigningRequestBuilder().subject_name(x509.Name([])).sign(key, digest).public_bytes(DER)
    return {"stubPKCS10Request": encode(data[:-1] + bytes([data[-1] ^ damaged]))}


def request(name="r", key=None, of="app", **members):
    uid = UIDS[of]
    key = key or (key_and_proof(KEY, uid) if PEER else stub(KEY))
    return named(name, spec={"signerName": SIGNER, "podName": of, "podUID": uid, "serviceAccountName": "default", "serviceAccountUID": UIDS["default"],
                             "nodeName": "node-1", "nodeUID": UIDS["node-1"], **key, **members})


def test_requests():
    for what, key, message in [
        ("P-256", KEY, None), ("P-384", ec.generate_private_key(ec.SECP384R1()), None), ("P-521", ec.generate_private_key(ec.SECP521R1()), None),
        ("Ed25519", ed25519.Ed25519PrivateKey.generate(), None), ("RSA 3072", rsa.generate_private_key(65537, 3072), None),
        ("RSA 2048", rsa.generate_private_key(65537, 2048), '"2048-bit modulus": RSA keys must have modulus size 3072 or 4096'),
        ("P-224", ec.generate_private_key(ec.SECP224R1()), '"curve P-224": elliptic public keys must use curve P256'),
    ]:
        expect(f"{what} with a proof", admin.ask("POST", OLD_REQUESTS + DRY, request(key=key_and_proof(key, UIDS["app"]))), message)
        expect(f"{what} with a wrong proof", admin.ask("POST", OLD_REQUESTS + DRY, request(key=key_and_proof(key, "x"))), message or "could not verify proof")
        if not PEER:
            expect(f"{what} in a stub", admin.ask("POST", REQUESTS + DRY, request(key=stub(key))), message)
            expect(f"{what} in a damaged stub", admin.ask("POST", REQUESTS + DRY, request(key=stub(key, True))), message or "invalid signature")
    for members, message in [
        ({"podUID": ""}, 'spec.podUID: Invalid value: "": must not be empty'),
        ({"nodeUID": "u" * 129}, "spec.nodeUID: Too long"),
        ({"serviceAccountName": "A"}, 'spec.serviceAccountName: Invalid value: "A"'),
        ({"maxExpirationSeconds": 60}, "must be in the range [3600, 7862400]"),
        *[({"stubPKCS10Request": "AAAA"}, "must be a valid PKCS#10 CSR"), ({"stubPKCS10Request": ""}, "exactly one of (stubPKCS10Request) or"),
          ({"unverifiedUserAnnotations": {"a": "b"}}, "must be a domain-prefixed key")] * (not PEER),
    ]:
        expect(f"a request: {message}", admin.ask("POST", REQUESTS + DRY, request(**members)), message)


def test_node():
    eventually(lambda: node.ask("POST", REQUESTS + DRY, request()).status == 201)
    created = node.ask("POST", REQUESTS, {**request(), "status": {"certificateChain": "x"}})
    expect("a node requests a certificate for its pod", created)
    check_equal("for a day, and without a status", (86400, {}), (created.body["spec"]["maxExpirationSeconds"], created.body["status"]))
    for what, body, message in [
        ("another node", request(nodeName="node-2"), 'NodeName="node-2", which is not the requesting node "node-1"'),
        ("another node's UID", request(nodeUID="x"), 'names node UID "x"'),
        ("another node's pod", request(of="elsewhere"), 'pod "default/elsewhere" is not running on node "node-1"'),
        ("an absent pod", request(podName="absent"), "while retrieving pod"),
        ("another pod's UID", request(podUID="x"), "differs from"),
        ("another account", request(serviceAccountName="other"), 'serviceAccountName ("other") that differs from running pod ("default")'),
        ("another account's UID", request(serviceAccountUID="x"), "which differs from the running service"),
        *[("another signer", request(signerName="example.com/b"), 'does not mount a podCertificate projected volume for signer "example.com/b"')] * (not PEER),
    ]:
        expect(f"but not with {what}", node.ask("POST", REQUESTS + DRY, body), message)
    grant("other-signer", "system:node:node-1", ["request-serviceaccounts-podcertificate-signer"], "example.com:b")
    expect("RBAC can grant it another signer", node.ask("POST", REQUESTS + DRY, request("b", signerName="example.com/b")))
    admin.must("POST", REQUESTS, request("foreign", nodeName="node-2", of="elsewhere", signerName="example.com/b"))
    check_becomes("it reads its request", 200, lambda: node.ask("GET", f"{REQUESTS}/r").status)
    expect("and no other", node.ask("GET", f"{REQUESTS}/foreign"), "no relationship found")
    expect("it does not list all", node.ask("GET", REQUESTS), "can only list/watch podcertificaterequests with nodeName field selector")
    check_equal("but its own", ["r"], names(node, f"{REQUESTS}?fieldSelector=spec.nodeName=node-1"))
    check_equal("a signer selects by name and pod", ["foreign"], names(admin, f"{REQUESTS}?fieldSelector=spec.signerName=example.com/b,spec.podName=elsewhere"))
    expect("a node does not answer requests", node.ask("PATCH", f"{REQUESTS}/r/status", issued()), "forbidden")


def outcome(*kinds, status="True", **members):
    return {"status": {"conditions": [{"type": k, "status": status, "reason": "Test", "message": "", "lastTransitionTime": stamp(0)} for k in kinds], **members}}


def issued(begin=0, end=3600, **members):
    return outcome("Issued", **{"certificateChain": certificate(begin=begin, end=end), "notBefore": stamp(begin), "notAfter": stamp(end),
                                "beginRefreshAt": stamp(1800), **members})


def test_status():
    path = f"{REQUESTS}/r/status"
    for patch, message in [
        (outcome("Denied"), None),
        (outcome("Other"), 'status.conditions.[0].type: Unsupported value: "Other"'),
        (outcome("Failed", status="False"), 'Unsupported value: "False"'),
        (outcome("Failed", "Denied"), "There may be at most one condition"),
        (outcome("Failed", notAfter=stamp(0)), "non-condition status fields must be empty"),
        (outcome(notAfter=stamp(0)), "status is immutable unless transitioning"),
        (outcome("Issued"), "must contain at least one certificate"),
        (issued(certificateChain=certificate(CA_KEY)), "was not issued to the requested public key"),
        (issued(certificateChain=certificate().replace("CERTIFICATE", "KEY")), "must consist entirely of CERTIFICATE PEM blocks"),
        (issued(certificateChain=certificate() + "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"), "intermediate certificate does not parse"),
        *[(issued(certificateChain=certificate(dns="a..b")), "DNSName should not contain '..'")] * (not PEER),
        (issued(notAfter=None), "status.notAfter: Required value"),
        (issued(notBefore=stamp(1)), "must be set to the NotBefore time encoded in the leaf certificate"),
        (issued(notAfter=stamp(3601)), "must be set to the NotAfter time encoded in the leaf certificate"),
        (issued(begin=-301), "must be set to within 5 minutes of kube-apiserver's current time"),
        (issued(end=3599), "3599000000000: leaf certificate lifetime must be >= 1 hour"),
        (issued(end=86401), "lifetime must be <= spec.maxExpirationSeconds (86400)"),
        (issued(beginRefreshAt=stamp(599)), "must be at least 10 minutes after status.notBefore"),
        (issued(beginRefreshAt=stamp(3001)), "must be at least 10 minutes before status.notAfter"),
    ]:
        expect(f"a status: {message or 'denied'}", admin.ask("PATCH", path + DRY, patch), message)
    grant("answer", "nobody", ["patch"], "podcertificaterequests/status")
    for patch in issued(), outcome("Denied"):
        expect("an answer needs the verb sign", nobody.ask("PATCH", path, patch), 'User "nobody" is not permitted to "sign" for signer "example.com/signer"')
    grant("sign", "nobody", ["sign"], "signers", [SIGNER])
    expect("with which the certificate is issued", nobody.ask("PATCH", path, issued()))
    expect("once", admin.ask("PATCH", path, issued()), "immutable after PodCertificateRequest is issued, denied, or failed")
    expect("the spec is immutable", admin.ask("PATCH", f"{REQUESTS}/r", {"spec": {"podName": "b"}}), "field is immutable")
    expect("labels are not", admin.ask("PATCH", f"{OLD_REQUESTS}/r", {"metadata": {"labels": {"a": "b"}}}))
    check_equal("the columns", [("Name", "r"), ("PodName", "app"), ("ServiceAccountName", "default"), ("NodeName", "node-1"), ("SignerName", SIGNER),
                                ("State", "Issued")], table(f"{REQUESTS}/r"))


def test_cleaner():
    old = admin.must("GET", f"{OLD_REQUESTS}/foreign")
    old["metadata"]["creationTimestamp"] = stamp(-15 * 60)  # only the store lets a test choose it
    subprocess.run(["etcdctl", f"--endpoints={store}", f"--cacert={pki}/ca.crt", f"--cert={pki}/server.crt", f"--key={pki}/server.key", "put",
                    "--command-timeout=120s", "/registry/podcertificaterequests/default/foreign", json.dumps(old)], check=True, stdout=subprocess.DEVNULL)
    check_becomes("a request is deleted after 15 minutes", ["r"], lambda: names(admin, REQUESTS))


eventually(lambda: admin.ask("GET", "/api/v1/namespaces/default").status == 200)
UIDS = {body["metadata"]["name"]: admin.must("POST", path, body)["metadata"]["uid"] for path, body in [
    ("/api/v1/namespaces/default/serviceaccounts", named("default")), ("/api/v1/nodes", named("node-1")),
    (PODS, pod("app", certificate_source())), (PODS, pod("elsewhere", certificate_source(), node_name="node-2"))]}
for test in [test_bundles, test_publisher, test_sources, test_requests, test_node, test_status] + [test_cleaner] * (not PEER):
    test()
finish()
