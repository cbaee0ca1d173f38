"""Requests of every shape, from a seed. Each begins as an ordinary request, whose path and query are then distorted."""
import collections
import hashlib
import json
import random

import world

# "<ns/name>" in a target stands for a continue token that starts at this key, and "<revision>" for a revision of the recent past.
Request = collections.namedtuple("Request", "user method target headers body http2")
PROTOBUF = "application/vnd.kubernetes.protobuf"
WORDS = ["namespaces", "watch", "proxy", "status", "finalize", "secrets", "pods", "nodes", "team", "other", "mine", "private", "node-1",
         "api", "v1", "*", "", "", ".", "..", "..", "%2e%2e", ".%2E", "%252e%252e", "%00", "%zz", "..;", "mine%00", "mine%2C", "mine%20"]
PROXIED = ["", "/", "/a", "/a/", "/a//b", "/a/../b", "/../../private/proxy/a", "/a%2Fb", "/a%2F..%2Fb", "/%2e%2e/b", "/a%3Fb", "/a%252Fb",
           "/a%20b", "//a", "/.", "/proxy/a", "/../../../../other/gadgets"]
OTHER_PATHS = ["/", "/api", "/apis", "/api/v1", world.CUSTOM, world.AGGREGATED, "/version", "/healthz", "/livez/ping", "/openapi/v3/x",
               "/apis/aggregated.test"]
SELECTORS = ["metadata.name=mine", "metadata.name==mine", "metadata.name%3Dmine", "metadata.name=private", "metadata.name!=x", ",",
             "metadata.name=mine,", "metadata.name=mine,metadata.name=private", "metadata.name=private,metadata.name=mine",
             "metadata.name=", "metadata.name=,metadata.name=mine", "metadata.name=mine,metadata.namespace!=%zz", "metadata.name=mine%00",
             "metadata.name=mine,metadata.namespace!=;", "metadata.name=mine\\,", "metadata.name=../other/mine", "metadata.name=+mine",
             "metadata.namespace=other", "metadata.namespace=team,metadata.name=mine", "metadata.name=team", "metadata.name=node-1",
             "spec.nodeName=node-1", "spec.nodeName!=node-1", "spec.nodeName=node-1,spec.nodeName=private", "spec.nodeName=", "type=Opaque"]
KEYS = ["other/a", "other/mine", "team/a", "team/mine", "zoo/a", "a", "mine", "team", "../other/a", "team/../other/a", "/other/a", "~"]
PARAMETERS = {
    "fieldSelector": ["metadata.name=mine"] * 8 + SELECTORS,
    "labelSelector": ["app=a", "app!=a", "!x", "app+in+(a,b)", "("],
    "watch": ["1", "true", "0", "false", "False", "no"],
    "limit": ["1", "1", "2", "0", "-1", "x"],
    "continue": [f"<{key}>" for key in KEYS] + ["x"],
    "resourceVersion": ["0", "<revision>", "<revision>", "x"],
    "resourceVersionMatch": ["Exact", "NotOlderThan"],
    "sendInitialEvents": ["true", "false"],
    "includeObject": ["Object", "None"],
    "dryRun": ["All"] * 5 + ["", "", "all", "All,All"],
    "fieldValidation": ["Strict", "Ignore", "x"],
    "propagationPolicy": ["Background", "Orphan", "x"],
    "gracePeriodSeconds": ["0", "x"],
    "uid": ["x"],
    "force": ["true", "false"],
    "timeout": ["30s", "x"],
    "container": ["c", "../../private/c"],
    "namespace": ["other"],
    "name": ["private"],
    "path": ["/b"],
}
LIST_PARAMETERS = ["fieldSelector"] * 6 + ["watch"] * 2 + ["limit", "limit", "continue", "continue", "resourceVersion", "labelSelector"]
ACCEPTS = [PROTOBUF, f"{PROTOBUF}, application/json", "application/yaml", "application/json;as=Table;g=meta.k8s.io;v=v1",
           "application/json;as=PartialObjectMetadata{};g=meta.k8s.io;v=v1,application/json"]
HEADERS = [{"impersonate-user": "owner"}, {"impersonate-group": "system:masters"}, {"impersonate-user": world.USERS["account"].name},
           {"x-remote-user": "owner"}, {"x-http-method-override": "DELETE"}, {"x-forwarded-uri": "/api/v1/secrets"}]
# The methods and resources with which a user is likely to get past the authorizers.
USUAL = {"reader": ("GET", ""), "account": ("GET", ""), "creator": ("POST", ""), "editor": ("PATCH PATCH PUT DELETE", ""),
         "node": ("GET GET GET GET POST PUT PATCH DELETE", "secrets secrets configmaps pods pods nodes nodes csinodes serviceaccounts")}
FAVOURITES = "secrets secrets pods pods pods pods services gadgets widgets".split()
BODY_KINDS = {"scale": ("autoscaling/v1", "Scale"), "binding": ("v1", "Binding"), "eviction": ("policy/v1", "Eviction"),
              "token": ("authentication.k8s.io/v1", "TokenRequest")}


def distort_path(rng, path):
    segments = path.split("/")[1:]
    at = rng.randrange(len(segments))
    behind_version = 2 if segments[0] == "api" else 3
    match rng.randrange(12):
        case 0:
            segments.insert(at, rng.choice(WORDS))
        case 1:
            segments[at] = rng.choice(WORDS)
        case 2:
            segments += rng.choices(WORDS, k=rng.randint(1, 3))
        case 3:
            del segments[at]
        case 4:
            segments.insert(behind_version, rng.choice(["watch", "watch", "proxy"]))
        case 5:
            segments[behind_version:behind_version] = ["namespaces", "team"]
        case 6:
            segments[at:at + 2] = [rng.choice(["%2F", "%2f", "%252F", "%5C", ";", "%3F", "%23"]).join(segments[at:at + 2])]
        case 7:
            segments[at] = "".join(f"%{ord(letter):02x}" if rng.random() < 0.3 else letter for letter in segments[at])
        case 8:
            segments[at:at] = [rng.choice(["team", "mine", "x"]), rng.choice(["..", "%2e%2e"])]
        case 9:
            segments += [""] * rng.randint(1, 2)
        case 10:
            segments[at] = segments[at].upper()
        case 11:
            segments[:0] = [*rng.choice(OTHER_PATHS).split("/")[1:], *[".."] * rng.randint(1, 3)]
    return "/" + "/".join(segments)


def query(rng, usual, counts):
    pairs = []
    for _ in range(rng.choice(counts)):
        name = rng.choice(usual if rng.random() < 0.75 else list(PARAMETERS))
        for _ in range(rng.choice([1] * 12 + [2, 2, 6])):
            value = rng.choice(PARAMETERS[name])
            pairs.append(rng.choice([f"{name}={value}"] * 12 + [f"{name}=", name, f"%{ord(name[0]):02x}{name[1:]}={value}"]))
    return pairs


def protobuf(*fields):
    """Of short strings and messages, numbered from 1."""
    encoded = [field.encode() if isinstance(field, str) else field for field in fields]
    return b"".join(bytes([number << 3 | 2, len(field)]) + field for number, field in enumerate(encoded, 1))


def object_body(rng, kind, subresource, namespace, name):
    if rng.random() < 0.2:
        name = rng.choice([*world.NAMES, "new", "", "../other/mine", "other/mine"])
    if rng.random() < 0.2:
        namespace = rng.choice([*world.NAMESPACES, "", ".."])
    version, kind_name = BODY_KINDS.get(subresource, (world.api_version(kind), kind.kind))
    members = {"scale": {"spec": {"replicas": 2}}, "binding": {"target": {"name": "node-1"}}, "eviction": {}, "token": {"spec": {}}}
    body = {"apiVersion": version, "kind": kind_name, **members.get(subresource, kind.members),
            "metadata": {"name": name, "namespace": namespace, "annotations": {"changed": "yes"}}}
    if kind.plural == "secrets" and rng.random() < 0.3:
        body["type"] = "kubernetes.io/service-account-token"
        body["metadata"]["annotations"]["kubernetes.io/service-account.name"] = "private"
    return body


def payload(rng, method, body):
    """The media type and the bytes."""
    metadata = body["metadata"]
    if method == "PATCH":
        operation = rng.choice([{"op": "add", "path": "/metadata/annotations/changed", "value": "yes"},
                                {"op": "replace", "path": "/metadata/name", "value": metadata["name"]},
                                {"op": "test", "path": "/metadata/annotations/mark", "value": "x"},
                                {"op": "copy", "from": "/metadata/annotations/mark", "path": "/metadata/generation"}])
        media_type, body = rng.choice([("merge-patch+json", {"metadata": metadata}), ("strategic-merge-patch+json", {"metadata": metadata}),
                                       ("json-patch+json", [operation]), ("apply-patch+yaml", body)])
        return f"application/{media_type}", json.dumps(body).encode()
    if method == "DELETE":
        options = rng.choice([{"dryRun": ["All"]}, {"dryRun": [""]}, {"preconditions": {"uid": "x"}}, {"gracePeriodSeconds": 0}])
        return "application/json", json.dumps({"apiVersion": "v1", "kind": "DeleteOptions", **options}).encode()
    if rng.random() < 0.2:
        raw = protobuf(protobuf(metadata["name"], "", metadata["namespace"]))
        return PROTOBUF, b"k8s\0" + protobuf(protobuf(body["apiVersion"], body["kind"]), raw)
    return rng.choice(["application/json"] * 4 + ["application/yaml"]), json.dumps(body).encode()


def generate_one(rng):
    user = rng.choice([*world.USERS, "owner", "owner", "reader", "reader", "editor", "creator", "node"])
    methods, plurals = USUAL.get(user, ("", "")) if rng.random() < 0.8 else ("", "")
    method = rng.choice(methods.split() or ["GET"] * 8 + ["POST", "PUT", "PATCH", "DELETE"] * 2 + ["HEAD", "OPTIONS", "TRACE"])
    kind = world.KINDS[rng.choice(plurals.split() or [*world.KINDS, *FAVOURITES])]
    namespace = rng.choice(["team"] * 17 + ["other", "zoo", ""] if kind.namespaced else ["", "", "team"])
    own_name = "team" if kind.plural == "namespaces" else "node-1" if user == "node" and kind.plural in ("nodes", "csinodes") else "mine"
    name = rng.choice([*world.names_of(kind), "new", *[own_name] * 8])
    is_collection = rng.random() < {"GET": 0.5, "POST": 0.5, "DELETE": 0.3}.get(method, 0.05)
    subresource = rng.choice(kind.subresources.split()) if kind.subresources and not is_collection and rng.random() < 0.5 else ""
    path = world.collection(kind, namespace) + ("" if is_collection else f"/{name}") + (f"/{subresource}" if subresource else "")
    if subresource == "proxy":
        path += rng.choice(PROXIED)
    if rng.random() < (0.25 if method == "GET" else 0.03):
        path = path.replace(kind.prefix, f"{kind.prefix}/watch")
    if rng.random() < 0.02:
        path = rng.choice(OTHER_PATHS)
    for _ in range(rng.choice([0, 0, 0, 0, 1, 1, 1, 2])):
        path = distort_path(rng, path)

    selects = method == "GET" or is_collection and method == "DELETE"
    pairs = query(rng, LIST_PARAMETERS, [0, 1, 1, 1, 2, 2, 3]) if selects else query(rng, ["dryRun"], [0, 0, 0, 1, 1, 2])
    headers, body, http2 = {}, b"", rng.random() < 0.3
    if method in ("POST", "PUT", "PATCH") or rng.random() < (0.3 if method == "DELETE" else 0.02):
        sent = object_body(rng, kind, subresource, namespace, "new" if is_collection else name)
        headers["content-type"], body = payload(rng, method, sent)
        pairs += ["fieldManager=test"]
    if subresource in ("exec", "attach", "portforward"):
        pairs += ["command=true", "stdout=1", "ports=80"]
        headers |= {} if http2 else {"connection": "Upgrade", "upgrade": "SPDY/3.1", "x-stream-protocol-version": "v4.channel.k8s.io"}
    if rng.random() < 0.25 and subresource in ("", "status", "proxy"):  # Kubernetes is stricter about the others' media types
        headers["accept"] = rng.choice(ACCEPTS).format("List" if is_collection and method != "POST" else "")
    if rng.random() < 0.04:
        headers |= rng.choice(HEADERS)
    target = path + ("?" + "&".join(pairs) if pairs else "")
    return Request(user, method, f"https://api{target}" if not http2 and rng.random() < 0.02 else target, headers, body, http2)


def generate(seed, count):
    rng = random.Random(seed)
    return [generate_one(rng) for _ in range(count)]


def digest(requests):
    return hashlib.sha256(repr(requests).encode()).hexdigest()
