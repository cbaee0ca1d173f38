"""compare.py OURS THEIRS PKI [--words] [KIND...]. A comparison fails when one server takes what the other refuses, unless
differences.txt has a pattern for it."""
import collections, copy, json, pathlib, re, sys
import yaml
from api_checks import Api, check, finish

HERE = pathlib.Path(__file__).parent
KNOWN = [line for line in (HERE / "differences.txt").read_text().splitlines() if line and line[0] != "#"]
servers = [Api(url, sys.argv[3]) for url in sys.argv[1:3]]
kinds = [word for word in sys.argv[4:] if word != "--words"]
apart = collections.Counter()


def other_values(v):
    """None takes the field away."""
    if isinstance(v, bool):
        return [not v]
    if isinstance(v, int):
        return [None, -1, 0, v + 1, 70000]
    if isinstance(v, str):
        return [None, "-1", "0", "9Ti"] if re.fullmatch(r"\d+(m|[MG]i)?", v) else [None, "", "other", "Bad_/../x y", "x" * 300]
    if isinstance(v, list):
        return [None, v + v[:1]]
    return [None, {}] + ([{**v, "bad key!": next(iter(v.values()))}] if {"app", "cpu", "storage"} & set(v) else [])


def changes(v, path=()):
    for key in v if isinstance(v, dict) else range(len(v)) if isinstance(v, list) else ():
        if path + (key,) not in (("apiVersion",), ("kind",), ("metadata", "name")):
            yield from ((path + (key,), other) for other in other_values(v[key]) if other != v[key] and (path or key != "metadata"))
            yield from changes(v[key], path + (key,))


def changed(manifest, path, value):
    holder = result = copy.deepcopy(manifest)
    for key in path[:-1]:
        holder = holder[key]
    if value is None:
        del holder[path[-1]]
    else:
        holder[path[-1]] = value
    return result


def refusal(server, *request):
    try:
        answer = server.ask(*request)
    except ConnectionError:
        if server is servers[0]:
            raise
        return ["the connection is closed: kube-apiserver has a panic"]
    if answer.status < 300:
        return []
    return sorted({f"{c.get('field')}: {c['message']}" for c in answer.body.get("details", {}).get("causes", [])}) or [answer.body["message"]]


def compare(what, method, url, bodies):
    """Whether both take it."""
    ours, theirs = (refusal(s, method, url + "?dryRun=All", body) for s, body in zip(servers, bodies))
    detail = f"ours:   {'; '.join(ours)[:400] or 'taken'}\n        theirs: {'; '.join(theirs)[:400] or 'taken'}"
    if bool(ours) != bool(theirs) and any(re.match(pattern, what) for pattern in KNOWN):
        apart["known"] += 1
        return False
    check(what, bool(ours) == bool(theirs), detail, quiet=True)
    if ours and theirs:
        apart["refused"] += 1
        apart["words"] += ours != theirs
        if ours != theirs and "--words" in sys.argv:
            print(f"  words {what}\n        {detail}")
    return not ours and not theirs


def collection_of(manifest):
    base = ("/apis/" if "/" in manifest["apiVersion"] else "/api/") + manifest["apiVersion"]
    r = next(r for r in servers[0].must("GET", base)["resources"] if r["kind"] == manifest["kind"] and "/" not in r["name"])
    return f"{base}{'/namespaces/default' if r['namespaced'] else ''}/{r['name']}"


def compare_changes(manifest):
    url = collection_of(manifest)
    label = lambda verb, path, value: f"{verb} {manifest['kind']} {'.'.join(map(str, path))}={json.dumps(value)[:40]}"
    taken = [c for c in changes(manifest) if compare(label("create", *c), "POST", url, [changed(manifest, *c)] * 2)]
    stored = [s.must("POST", url, manifest) for s in servers]
    url += "/" + manifest["metadata"]["name"]
    for c in taken:
        compare(label("update", *c), "PUT", url, [changed(o, *c) for o in stored])
    for s in servers:
        s.must("DELETE", url)


for server in servers:
    server.must("POST", "/api/v1/namespaces/default/serviceaccounts", {"metadata": {"name": "default"}, "automountServiceAccountToken": False})
for document in yaml.safe_load((HERE / "manifests.yaml").read_text()):
    if not kinds or document["kind"] in kinds:
        compare_changes(json.loads(json.dumps({"metadata": {"name": "x"}, **document})))
print(f"{apart['words']} of {apart['refused']} refusals differ in their words; {apart['known']} known differences")
finish()
