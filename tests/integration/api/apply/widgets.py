"""Two custom resources with the versions v1 and v2. A Gadget looks the same in both. A Widget's conversion webhook, which runs in this
process, renames fields."""
import base64, http.server, json, pathlib, ssl, threading

GROUP = "example.com"
V2_NAMES = {"size": "replicas", "color": "colour", "parts": "components"}


def converted(widget, version):
    names = V2_NAMES if version.endswith("v2") else {new: old for old, new in V2_NAMES.items()}
    spec = {"spec": {names.get(key, key): value for key, value in widget["spec"].items()}} if widget.get("spec") else {}
    return {**widget, **spec, "apiVersion": version}


class Webhook(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        objects = [self.server.convert(o, request["desiredAPIVersion"]) for o in request["objects"]]
        body = json.dumps({**review, "response": {"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": objects}}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def start_webhook(pki, convert=converted):
    """Its clientConfig."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook)
    server.convert = convert
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(f"{pki}/server.crt", f"{pki}/server.key")
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return {"url": f"https://127.0.0.1:{server.server_port}/", "caBundle": base64.b64encode(pathlib.Path(pki, "ca.crt").read_bytes()).decode()}


def version(name, names):
    text, number = {"type": "string"}, {"type": "integer"}
    parts = {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
             "items": {"type": "object", "required": ["name"], "properties": {"name": text, "count": number}}}
    spec = {"size": number, "color": text, "enabled": {"type": "boolean"}, "parts": parts}
    properties = {"spec": {"type": "object", "properties": {names.get(key, key): value for key, value in spec.items()}},
                  "status": {"type": "object", "properties": {"phase": text, "replicas": number}}}
    return {"name": name, "served": True, "storage": name == "v1", "subresources": {"status": {}},
            "schema": {"openAPIV3Schema": {"type": "object", "properties": properties}}}


def definitions(pki):
    webhook = {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": start_webhook(pki)}}
    for kind, names, conversion in (("Gadget", {}, {"strategy": "None"}), ("Widget", V2_NAMES, webhook)):
        plural = kind.lower() + "s"
        yield {"metadata": {"name": f"{plural}.{GROUP}"},
               "spec": {"group": GROUP, "scope": "Namespaced", "names": {"plural": plural, "kind": kind}, "conversion": conversion,
                        "versions": [version("v1", {}), version("v2", names)]}}
