"""What a client reads of a stored custom resource."""
import json, sys
from api_checks import check_becomes, check_equal
from boats import ANYTHING, NUMBER, TEXT, Boats, api, content, struct, version
from widgets import start_webhook


def first_event(url):
    api.http.request("GET", url + "?watch=true")
    with api.http.getresponse() as answer:
        event = json.loads(answer.readline())
    api.http.close()
    return event["object"]


def check_reads(what, wanted, boats, at):
    """Of the only object, "a"."""
    url = boats.url("", at)
    check_becomes(f"{what}, in get, list and watch", [wanted] * 3,
                  lambda: [content(o) for o in (boats.get("a", at), *api.ask("GET", url).body.get("items", []), first_event(url))])


def defaults():
    def stored(oars):
        return version("v1", struct(sail=TEXT, oars=oars, status=ANYTHING), selectableFields=[{"jsonPath": ".oars"}])

    other = version("v2", struct(sail={**TEXT, "default": "red"}, oars=NUMBER, motor=TEXT, status=ANYTHING), subresources={"status": {}})
    boats = Boats("defaults").define(stored(NUMBER), other)
    boats.create("a")
    for at in "v1", "v2":
        check_reads(f"{at} shows no default of a version that is not stored", {}, boats, at)
    boats.redefine(stored({**NUMBER, "default": 2}), other)
    for at in "v1", "v2":
        check_reads(f"{at} shows a new default of the stored version", {"oars": 2}, boats, at)
    check_equal("a field selector sees it", 1, len(api.must("GET", boats.url("?fieldSelector=oars%3D2"))["items"]))
    check_equal("reading does not store it", {}, content(boats.stored("a")))
    generation = boats.patch("a").body["metadata"]["generation"]
    check_equal("an empty patch does, in the same generation", [{"oars": 2}, 1], [content(boats.stored("a")), generation])
    check_equal("a status update defaults nothing else", {"oars": 2, "status": {}}, content(boats.patch("a/status", "v2", status={}).body))
    for query in "?dryRun=All", "":
        check_equal(f"a create{query} answers as a read would", {"sail": "red", "oars": 2}, content(boats.create("b", "v2", query, motor="x").body))
    check_equal("  and stores only the defaults of its own version", {"sail": "red"}, content(boats.stored("b")))


def conversion():
    def convert(boat, at):
        metadata = {**boat["metadata"], "labels": {"flag": boat.get("flag", "")}}
        return {**boat, "apiVersion": at, "metadata": metadata, "seen": ",".join(sorted(content(boat)))}

    webhook = {"conversionReviewVersions": ["v1"], "clientConfig": start_webhook(sys.argv[3], convert)}
    boats = Boats("conversion").define(version("v1", struct(oars={**NUMBER, "default": 2})),
                                       version("v2", struct(seen=TEXT, flag=TEXT, sail={**TEXT, "default": "red"})),
                                       conversion={"strategy": "Webhook", "webhook": webhook})
    boats.plant("a", motor="diesel")
    check_reads("a webhook gets a pruned and defaulted object, and its answer is only pruned", {"seen": "oars"}, boats, "v2")
    answer = boats.create("b", "v2", flag="a b")
    check_equal("it may not return invalid labels", [500, True], [answer.status, "metadata.labels: Invalid value" in answer.body.get("message", "")])


def pruning():
    boats = Boats("pruning").define(version("v1", struct(sail=TEXT)))
    boats.plant("a", {"annotations": {"n": 1}, "labels": {"a": "b"}, "colour": "red"}, sail="red", motor="diesel")
    check_reads("an unknown stored field is pruned", {"sail": "red"}, boats, "v1")
    check_equal("stored metadata is repaired", [None, {"a": "b"}, None, 1],
                [boats.get("a")["metadata"].get(key) for key in ("annotations", "labels", "colour", "generation")])
    boats.redefine(version("v1", struct(sail=TEXT, motor=TEXT)))
    check_reads("the field is back once the schema has it", {"sail": "red", "motor": "diesel"}, boats, "v1")


CELLS = [
    ("string", ".sails[-1:].name", "c"), ("string", ".sails[-2].name", "b"), ("string", ".sails[1:3].name", "b"),
    ("string", ".sails[2,0].name", "c"), ("string", ".sails[*].wet", "true"), ("string", ".sails[5].name", None),
    ("string", ".sails[?(@.n > 1)].name", "b"), ("string", ".sails[?(@.n>=3)].name", "c"), ("string", ".sails[?(@.name!='a')].name", "b"),
    ("string", ".sails[?(@.wet==true)].name", "c"), ("string", ".sails[?(@.wet)].n", "3"), ("boolean", "..wet", True),
    ("string", ".hold.*", "x"), ("string", ".hold['a\\.b']", "x"), ("string", ".sails[0]", '{"n":1,"name":"a"}'),
    ("string", ".nothing", "<no value>"), ("integer", ".length", 4), ("number", ".length", 4.5), ("date", ".length", None),
    ("date", ".sails[0].name", "<invalid>"),
]


def tables():
    columns = [{"name": f"c{i}", "type": kind, "jsonPath": path} for i, (kind, path, _) in enumerate(CELLS)]
    boats = Boats("tables").define(version("v1", ANYTHING, additionalPrinterColumns=columns))
    boats.create("a", sails=[{"name": "a", "n": 1}, {"name": "b", "n": 2}, {"name": "c", "n": 3, "wet": True}],
                 hold={"a.b": "x"}, length=4.5, nothing=None)
    table = api.ask("GET", boats.url("/a"), accept="application/json;as=Table;g=meta.k8s.io;v=v1").body
    for (kind, path, wanted), column, cell in zip(CELLS, table["columnDefinitions"][1:], table["rows"][0]["cells"][1:], strict=True):
        check_equal(f"the {kind} column {path}", [kind, True, wanted], [column["type"], column["description"].endswith(path), cell])


SCENARIOS = defaults, conversion, pruning, tables
