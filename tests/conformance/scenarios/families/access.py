"""The small controllers: ServiceAccounts and their token Secrets, the root CA, aggregated roles and certificate requests."""
WORLD = "control"
ROOT_CA, REQUESTS = "ConfigMap/kube-root-ca.crt", "CertificateSigningRequest/*"
NODE = "CN=system:node:n,O=system:nodes"
SIGNERS = {"kubernetes.io/kube-apiserver-client": "client auth", "kubernetes.io/kube-apiserver-client-kubelet": "client auth",
           "kubernetes.io/kubelet-serving": "server auth", "example.com/other": "any"}


def token(random, name):
    annotations = {"kubernetes.io/service-account.name": random.choice(["robot", "robot", "default", "absent"])}
    if uid := random.choice([None, None, "1", "$UID(ServiceAccount/robot)"]):
        annotations["kubernetes.io/service-account.uid"] = uid
    return {"kind": "Secret", "name": name, "annotations": annotations, "type": "kubernetes.io/service-account-token",
            "data": random.choice([{}, {}, {"token": ""}, {"extra": "eA=="}]), "finalizers": random.choice([[], [], ["example.com/hold"]])}


def accounts(random):
    robot = {"kind": "ServiceAccount", "name": "robot", "secrets": [{"name": name} for name in random.sample("abc", 2)]}
    steps = [{"create": robot}, {"create": [token(random, name) for name in "ab"]}]
    for _ in range(random.randint(3, 5)):
        steps.append(random.choice([
            {"create": robot}, {"create": token(random, "c")}, {"delete": f"Secret/{random.choice('ab')}"},
            {"delete": f"ServiceAccount/{random.choice(['robot', 'default'])}", "policy": random.choice(["Background", "Orphan"])},
            {"patch": "Secret/a", "with": random.choice([{"data": None}, {"metadata": {"finalizers": None}}])}, {"delete": ROOT_CA},
            {"patch": ROOT_CA, "with": random.choice([{"data": {"extra": "a"}}, {"data": None}, {"binaryData": {"extra2": "eA=="}}])},
            {"patch": ROOT_CA, "with": {"metadata": {"annotations": {"kubernetes.io/description": random.choice(["", "mine", None])}}}}]))
    return steps


def roles(random):
    def rules():
        return [{"apiGroups": [""], "resources": [resource], "verbs": random.choice([["get"], ["get", "list"]])}
                for resource in random.sample(["pods", "secrets", "nodes"], random.randint(0, 2))]

    def gathers(values):
        return {"clusterRoleSelectors": [{"matchLabels": {"$ID": value}} for value in values]}

    parts = [{"kind": "ClusterRole", "name": f"$ID-{name}", "labels": {"$ID": random.choice("12")}, "rules": rules()} for name in "bac"]
    middle = {"kind": "ClusterRole", "name": "$ID-middle", "labels": {"$ID": "3"}, "aggregationRule": gathers("1"), "rules": rules()}
    top = {"kind": "ClusterRole", "name": "$ID-top", "aggregationRule": gathers(random.sample("123", 2))}
    steps = random.sample([{"create": parts}, {"create": middle}, {"create": top}], 3)
    for _ in range(random.randint(2, 4)):
        part = f"ClusterRole/$ID-{random.choice('abc')}"
        steps.append(random.choice([
            {"delete": part}, {"patch": random.choice([part, "ClusterRole/$ID-top"]), "with": {"rules": rules()}},
            {"patch": part, "with": {"metadata": {"labels": {"$ID": random.choice(["1", "2", None])}}}},
            {"patch": "ClusterRole/$ID-middle", "with": {"aggregationRule": random.choice([None, gathers("2")])}}]))
    return steps


def request(random, name):
    signer, usage = random.choice(list(SIGNERS.items()))
    usages = random.choice([[usage, "digital signature"]] * 3 + [[usage, "key encipherment", "digital signature"], [usage], ["cert sign"]])
    names = {"dns": "n.example.com", "ip": "192.0.2.1", "email": "a@example.com", "uri": "spiffe://a/b"}
    subjects = ["CN=a,O=system:nodes", NODE + ",O=b", "CN=a,OU=b,C=DE", "O=b,DC=c,CN=a,O=a", ""]
    usual = ["dns", "ip"] if usage == "server auth" else []
    return {"request": f"$ID-{name}", "subject": random.choice([NODE] * 4 + subjects),
            "alt-names": {kind: names[kind] for kind in random.choice([usual, usual, random.sample(list(names), 2)])},
            "ca": random.random() < 0.2,
            "spec": {"signerName": signer, "usages": usages, "expirationSeconds": random.choice([None, 600, 28799, 28800, 2**31 - 1])}}


def certificates(random):
    return [{"together": [request(random, name) for name in "abcd"]}, {"decide": REQUESTS + "#0", "as": "Denied"},
            {"decide": REQUESTS, "as": "Approved"}]


def generate(random):
    return {"nodes": 0, "steps": random.choice([accounts, roles, certificates])(random)}
