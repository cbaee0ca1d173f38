"""What a mutating webhook adds to a custom resource is validated as it is, and pruned afterwards."""
import base64
import json
import pathlib
import sys

from api_checks import check_equal, eventually, named
from boats import ANYTHING, TEXT, Boats, api, content, refused, struct, version
from http_server import start_webhook

PKI = pathlib.Path(sys.argv[3])
validated = []


def mutate(request):
    """Adds the members in the object's annotation "add", whose keys are JSON pointers. For the status it is "addstatus"."""
    members = json.loads(request["object"]["metadata"].get("annotations", {}).get("add" + request.get("subResource", ""), "{}"))
    patch = json.dumps([{"op": "add", "path": path, "value": value} for path, value in members.items()])
    return {"allowed": True, "patchType": "JSONPatch", "patch": base64.b64encode(patch.encode()).decode()}


def validate(request):
    validated.append(request["object"])
    return {"allowed": True}


def register_webhooks(boats):
    for kind, respond in ("mutating", mutate), ("validating", validate):
        api.must("POST", f"/apis/admissionregistration.k8s.io/v1/{kind}webhookconfigurations", named(boats.group, webhooks=[{
            "name": boats.group, "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "clientConfig": start_webhook(PKI, respond),
            "rules": [{"apiGroups": [boats.group], "apiVersions": ["*"], "resources": ["*/*"], "operations": ["CREATE", "UPDATE"]}]}]))

    def are_called():
        answer = boats.create("ready", query="?dryRun=All", metadata=adding("ready", {"/name": "ready"}))
        return answer.body.get("name") and validated
    assert eventually(are_called)


def adding(name, members, subresource=""):
    return {"name": name, "annotations": {"add" + subresource: json.dumps(members)}}


def added_members():
    untyped = {"x-kubernetes-preserve-unknown-fields": True}
    schema = struct(name=TEXT, flag={**TEXT, "nullable": True}, log=untyped, hold=ANYTHING,
                    sail=struct(colour={**TEXT, "default": "white"}), status={**struct(port=TEXT, log=untyped), "required": ["log"]})
    boats = Boats("mutated").define(version("v1", schema, subresources={"status": {}}))
    register_webhooks(boats)

    def create(name, members, query=""):
        return boats.create(name, query=query, metadata=adding(name, members))

    check_equal("a webhook's null in a typed field is invalid", [422, "name"], refused(create("a", {"/name": None})))
    check_equal("a webhook's null in a nullable field is kept", {"flag": None}, content(create("b", {"/flag": None}).body))
    check_equal("a webhook's null is replaced by the default", {"sail": {"colour": "white"}},
                content(create("c", {"/sail": {"colour": None}}).body))

    members = {"/log": None, "/anchor": 1, "/sail": {"size": 2}, "/hold": {"fish": None}}
    kept = {"sail": {"colour": "white"}, "hold": {"fish": None}}
    check_equal("a webhook's unknown fields and untyped nulls are pruned", kept, content(create("d", members).body))
    check_equal("a validating webhook still sees them", {**kept, "log": None, "anchor": 1, "sail": {"colour": "white", "size": 2}},
                content(validated[-1]))
    check_equal("a dry run prunes them too", kept, content(create("e", members, "?dryRun=All").body))
    check_equal("an update prunes them too", {**kept, "flag": "red"}, content(boats.patch("d", flag="red").body))
    before = boats.get("d")["metadata"]
    after = boats.patch("d", flag="red").body["metadata"]
    check_equal("adding them again counts as a new generation", before["generation"] + 1, after["generation"])

    create("f", {"/metadata/colour": "red"})
    check_equal("a webhook's unknown metadata is pruned", False, "colour" in boats.get("f")["metadata"])

    # Tekton's resolvers report their status in this way.
    create("g", {})
    check_equal("a client's null does not satisfy `required`", [422, "status.log"],
                refused(boats.patch("g/status", status={"port": "Oslo", "log": None})))
    boats.patch("g", metadata=adding("g", {"/status/log": None}, "status"))
    answer = boats.patch("g/status", status={"port": "Oslo"})
    check_equal("a webhook's null does", {"status": {"port": "Oslo"}}, content(answer.body))
    if "skiff" in api.must("GET", "/version")["gitVersion"]:
        again = boats.patch("g/status", status={"port": "Oslo"})
        check_equal("the same status is not written again", answer.body["metadata"], again.body["metadata"])


SCENARIOS = [added_members]
