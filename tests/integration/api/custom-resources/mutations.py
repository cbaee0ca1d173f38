"""What a mutating webhook adds to a custom resource is validated as it is, and pruned afterwards."""
import base64
import http.server
import json
import pathlib
import ssl
import sys
import threading

from api_checks import check_equal, eventually, named
from boats import ANYTHING, TEXT, Boats, api, content, refused, struct, version

PKI = pathlib.Path(sys.argv[3])
validated = []


class Webhook(http.server.BaseHTTPRequestHandler):
    """/mutate adds the members in the object's annotation "add", whose keys are JSON pointers. For the status it is "addstatus"."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        response = {"uid": request["uid"], "allowed": True}
        if self.path.startswith("/mutate"):
            members = json.loads(request["object"]["metadata"].get("annotations", {}).get("add" + request.get("subResource", ""), "{}"))
            patch = json.dumps([{"op": "add", "path": path, "value": value} for path, value in members.items()])
            response.update(patchType="JSONPatch", patch=base64.b64encode(patch.encode()).decode())
        else:
            validated.append(request["object"])
        body = json.dumps({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def register_webhooks(boats):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(PKI / "server.crt", PKI / "server.key")
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    for kind, path in ("mutating", "mutate"), ("validating", "validate"):
        api.must("POST", f"/apis/admissionregistration.k8s.io/v1/{kind}webhookconfigurations", named(boats.group, webhooks=[{
            "name": boats.group, "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "clientConfig": {"url": f"https://127.0.0.1:{server.server_port}/{path}",
                             "caBundle": base64.b64encode((PKI / "ca.crt").read_bytes()).decode()},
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
