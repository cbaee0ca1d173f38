"""Who is it: OIDC issuers by file and by flags, anonymous paths, the token webhook, bootstrap tokens.

The issuers are paths of the mock server, with keys that are made here.
"""
import base64
import json
import threading
import time

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils

from harness import CONFIG, MOCK, OURS, PKI, apiserver, ask, calls, check, check_refused, in_background, metric, observe, review_webhook, routes, wait_for, write

KEYS = {"rsa": rsa.generate_private_key(65537, 2048), **{name: ec.generate_private_key(curve()) for name, curve in [
    ("ES256", ec.SECP256R1), ("ES384", ec.SECP384R1), ("ES512", ec.SECP521R1), ("next", ec.SECP256R1)]}}
AUTHENTICATED = "system:authenticated"
published = ["rsa", "ES256", "ES384", "ES512"]


def encode(data):
    return base64.urlsafe_b64encode(data if isinstance(data, bytes) else json.dumps(data).encode()).decode().rstrip("=")


def padded(key, number):
    return number.to_bytes((key.key_size + 7) // 8, "big")


def web_key(name):
    key, numbers = KEYS[name], KEYS[name].public_key().public_numbers()
    if name == "rsa":
        return {"kid": name, "kty": "RSA", "n": encode(padded(key, numbers.n)), "e": "AQAB"}
    return {"kid": name, "kty": "EC", "crv": f"P-{key.key_size}", "x": encode(padded(key, numbers.x)), "y": encode(padded(key, numbers.y))}


def token(of, alg="RS256", kid=None, **claims):
    kid = kid or (alg if alg in KEYS else "rsa")
    claims = {"iss": f"{MOCK}/{of}", "aud": "skiff", "sub": "jane", "tier": "gold", "exp": int(time.time()) + 3600, **claims}
    return sign({"alg": alg, "kid": kid}, {k: v for k, v in claims.items() if v is not None}, kid)


def sign(header, claims, kid):
    text, alg = encode(header) + "." + encode(claims), header["alg"]
    key, digest = KEYS[kid], getattr(hashes, "SHA" + alg[2:])()
    if isinstance(key, rsa.RSAPrivateKey):
        signature = key.sign(text.encode(), padding.PSS(padding.MGF1(digest), digest.digest_size) if alg[0] == "P" else padding.PKCS1v15(), digest)
    else:
        signature = b"".join(padded(key, n) for n in utils.decode_dss_signature(key.sign(text.encode(), ec.ECDSA(digest))))
    return text + "." + encode(signature)


def issuer(name, discovery=".well-known/openid-configuration", **more):
    routes[f"/{name}/{discovery}"] = lambda _: {"issuer": f"{MOCK}/{name}", "jwks_uri": MOCK + "/keys"}
    routes["/keys"] = lambda _: {"keys": [web_key(kid) for kid in published]}
    return {"url": f"{MOCK}/{name}", "audiences": ["skiff"], "certificateAuthority": (PKI / "ca.crt").read_text(), **more}


def whoami(bearer):
    answer = ask("/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, token=bearer)
    return answer.body["status"]["userInfo"] if answer.status == 201 else answer.status


def review(bearer, **more):
    return ask("/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": bearer, **more}}).body["status"]


def config(*jwt, paths=("/livez",)):
    return "--authentication-config=" + write("authentication", {
        "apiVersion": CONFIG, "kind": "AuthenticationConfiguration", "jwt": jwt, "anonymous": {"enabled": True, "conditions": [{"path": p} for p in paths]}})


PLAIN = {"issuer": issuer("plain"), "claimValidationRules": [{"claim": "tier", "requiredValue": "gold"}],
         "claimMappings": {"username": {"claim": "sub", "prefix": "p:"}, "groups": {"claim": "groups", "prefix": "g:"}}}
EMAIL = {"issuer": issuer("email"), "claimMappings": {"username": {"claim": "email", "prefix": ""}, "uid": {"claim": "sub"}}}
CEL = {"issuer": issuer("cel", "elsewhere", discoveryURL=MOCK + "/cel/elsewhere", audiences=["skiff", "too"], audienceMatchPolicy="MatchAny"),
       "claimValidationRules": [{"expression": "claims.tier == 'gold'", "message": "only gold"}, {"expression": "!has(claims.nbf) || claims.exp - claims.nbf <= 86400"}],
       "claimMappings": {"username": {"expression": "claims.sub"}, "uid": {"expression": "claims.sub + '-id'"},
                         "groups": {"expression": "claims.?roles.orValue('').split(',').map(r, r.trim())"},
                         "extra": [{"key": "entry.test/team", "valueExpression": "claims.?org.team.orValue('')"}]},
       "userValidationRules": [{"expression": "!user.username.startsWith('system:') && user.groups.all(g, !g.startsWith('system:'))", "message": "reserved"}]}
JANE = {"username": "p:jane", "groups": [AUTHENTICATED]}


def check_tokens():
    for alg in (family + bits for family in ("RS", "PS", "ES") for bits in ("256", "384", "512")):
        check(f"a token signed by {alg}", whoami(token("plain", alg)), JANE)
    check("groups are a list or one string", [whoami(token("plain", groups=g))["groups"][:-1] for g in (["a", "b"], "a")], [["g:a", "g:b"], ["g:a"]])
    check("a verified address", whoami(token("email", email="j@x", email_verified=True)), {**JANE, "username": "j@x", "uid": "jane"})
    check("mappings in CEL", whoami(token("cel", aud=["x", "too"], roles="a,b", org={"team": ["t", ""]}, jti="7", nbf=int(time.time()))), {
        "username": "jane", "uid": "jane-id", "groups": ["a", "b", AUTHENTICATED],
        "extra": {"entry.test/team": ["t"], "authentication.kubernetes.io/credential-id": ["JTI=7"]}})
    check("empty values are left out", whoami(token("cel")), {**JANE, "username": "jane", "uid": "jane-id"})
    routes["/groups"] = lambda _: token("plain", groups=["far"])
    distributed = {"_claim_names": {"groups": "s"}, "_claim_sources": {"s": {"endpoint": MOCK + "/groups", "access_token": "t"}}}
    wait_for(lambda: whoami(token("plain", **distributed)) != 401)
    check("groups as a distributed claim", whoami(token("plain", **distributed)), {**JANE, "groups": ["g:far", AUTHENTICATED]})
    head, claims, _ = token("plain", sub="root").split(".")
    for what, bad in {
            "expired": token("plain", exp=1), "without an end": token("plain", exp=None), "not valid yet": token("plain", nbf=int(time.time()) + 3000),
            "for others": token("plain", aud="other"), "of another issuer": token("unknown"), "with another's signature": f"{head}.{claims}.{token('plain').split('.')[2]}",
            "unsigned": f"{encode({'alg': 'none'})}.{claims}.", "of an unpublished key": token("plain", "ES256", "next", jti="early"),
            "without a required claim": token("plain", tier=None), "with a wrong one": token("plain", tier="tin"), "without a name": token("plain", sub=None),
            "with numbers for groups": token("plain", groups=[1]), "with an unverified address": token("email", email="j@x", email_verified=False),
            "on which a rule fails": token("cel", tier=None), "that lives too long": token("cel", nbf=1), "with an empty name": token("cel", sub=""),
            "of a reserved group": token("cel", roles="system:masters")}.items():
        check(f"a token {what} is refused", whoami(bad), 401)
    check("a review tells a rule's message", "only gold" in observe("review of a bad claim", review(token("cel", tier="tin")))["error"])
    observe("review of a bad user", review(token("cel", sub="system:x")))
    check("a review knows ID tokens", observe("review of an ID token", review(token("plain")))["user"], JANE)
    check("... for the API's audience only", review(token("plain"), audiences=["vault"]).get("authenticated"), None)
    published.append("next")
    check("a new key is fetched", whoami(token("plain", "ES256", "next")), JANE)


def configuration_file():
    with apiserver("--authorization-mode=RBAC", config(PLAIN, CEL, EMAIL)):
        wait_for(lambda: all(whoami(token(of, email="j@x")) != 401 for of in ("plain", "cel", "email")))
        check_tokens()
        check("anonymous is limited to paths", [ask(p, who=None).status for p in ("/livez", "/livez/ping", "/version")], [200, 401, 401])
        config(PLAIN, {**PLAIN, "issuer": issuer("new")})
        wait_for(lambda: whoami(token("new")) == JANE)
        check("a reload adds and removes issuers", whoami(token("cel", jti="later")), 401)
        config(CEL, paths=["/version"])
        wait_for(lambda: metric("authentication_config_controller_automatic_reloads_total", "failure"))
        check("a refused file changes nothing", [whoami(token("new", n=1)), ask("/version", who=None).status], [JANE, 401])
    check_refused("URL scheme must be https", config({**PLAIN, "issuer": issuer("plain", url="http://127.0.0.1")}))
    check_refused("claims.email_verified must be used", config({**CEL, "claimMappings": {"username": {"expression": "claims.email"}}}))
    check_refused("undefined field 'name'", config({**CEL, "userValidationRules": [{"expression": "user.name == ''"}]}))
    check_refused("must evaluate to bool", config({**CEL, "claimValidationRules": [{"expression": "claims.ok"}]}))
    check_refused("unknown field", config({**CEL, "userValidationRule": []}))
    check_refused("mutually exclusive", config(PLAIN), f"--oidc-issuer-url={MOCK}", "--oidc-client-id=x")


def check_bootstrap_tokens():
    secrets = "/api/v1/namespaces/kube-system/secrets"
    bad = {"passed": {"expiration": "2020-01-01T00:00:00Z"}, "unused": {"usage-bootstrap-authentication": "false"}, "master": {"auth-extra-groups": "system:masters"}}
    for name, data in {**bad, "abcdef": {"auth-extra-groups": "system:bootstrappers:nodes"}}.items():
        ask(secrets, {"metadata": {"name": "bootstrap-token-" + name}, "type": "bootstrap.kubernetes.io/token",
                      "stringData": {"token-id": name, "token-secret": "0" * 16, "usage-bootstrap-authentication": "true", **data}})
    wait_for(lambda: whoami("abcdef." + "0" * 16) != 401)
    check("a bootstrap token", whoami("abcdef." + "0" * 16),
          {"username": "system:bootstrap:abcdef", "groups": ["system:bootstrappers", "system:bootstrappers:nodes", AUTHENTICATED]})
    check("bad bootstrap tokens", {whoami(t) for t in ["abcdef." + "1" * 16] + [name + "." + "0" * 16 for name in bad]}, {401})


def check_former_issuer():
    accounts = "/api/v1/namespaces/kube-system/serviceaccounts"
    ask(accounts, {"metadata": {"name": "moved"}})
    issued = ask(accounts + "/moved/token", {"spec": {}}).body["status"]["token"]
    header, claims = (json.loads(base64.urlsafe_b64decode(part + "==")) for part in issued.split(".")[:2])
    check("the first --service-account-issuer issues", claims["iss"], "https://api.test")
    KEYS[header["kid"]] = serialization.load_pem_private_key((PKI / "sa.key").read_bytes(), None)
    former, foreign = (token("", header["alg"], header["kid"], **{**claims, "iss": f"https://{name}.test"}) for name in ("former", "foreign"))
    wait_for(lambda: whoami(issued) != 401)
    check("... and tokens of the others count", [whoami(former), whoami(foreign)], [whoami(issued), 401])


def flags():
    gate, user = threading.Event(), {"username": "bob", "uid": "1", "groups": ["dev"], "extra": {"k": ["v"]}}

    def whose(spec):
        if spec["token"].startswith("slow"):
            gate.wait()
        good = {"authenticated": True, "user": user}
        return {"good": good, "foreign": {**good, "audiences": ["vault"]}, "broken": 403, "garbage": "<html>"}.get(spec["token"], {"user": user})

    with apiserver("--authorization-mode=RBAC", f"--oidc-issuer-url={MOCK}/plain", "--oidc-client-id=skiff", f"--oidc-ca-file={PKI}/ca.crt",
                   "--oidc-groups-claim=groups", "--oidc-groups-prefix=o:", "--oidc-required-claim=tier=gold", "--enable-bootstrap-token-auth",
                   "--service-account-issuer=https://former.test",
                   "--authentication-token-webhook-cache-ttl=1h", "--authentication-token-webhook-config-file=" + review_webhook("tokens", whose)):
        wait_for(lambda: whoami(token("plain")) != 401)
        check("--oidc-* flags", whoami(token("plain", groups=["a"])), {"username": MOCK + "/plain#jane", "groups": ["o:a", AUTHENTICATED]})
        check("... with their claim and algorithm", [whoami(token("plain", tier="tin")), whoami(token("plain", "ES256"))], [401, 401])
        check_bootstrap_tokens()
        check_former_issuer()
        calls["/tokens"].clear()
        check("the webhook says whose a token is", [whoami("good"), whoami("good")], [{**user, "groups": ["dev", AUTHENTICATED]}] * 2)
        check("... asked once, with credentials", [(c.headers["Authorization"], c.certificate) for c in calls["/tokens"]], [("Bearer of-the-apiserver", True)])
        observe("a TokenReview", [calls["/tokens"][0].body[member] for member in ("apiVersion", "kind", "spec")])
        check("what it does not vouch for is refused", {whoami(t) for t in ("other", "foreign", "broken", "garbage")}, {401})
        check("its audiences count", observe("review by the webhook", review("foreign", audiences=["vault", "x"])).get("audiences"), ["vault"])
        if OURS:
            held = [in_background(whoami, f"slow{i}") for i in range(20)]
            wait_for(lambda: sum(c.body["spec"]["token"].startswith("slow") for c in calls["/tokens"]) >= len(held))
            check("a webhook that hangs holds up nobody else", [whoami("good")["uid"], whoami("another")], ["1", 401])
            gate.set()
            check("... and is heard in the end", {h.result() for h in held}, {401})


SCENARIOS = [configuration_file, flags]
