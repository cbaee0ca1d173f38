"""An admission webhook on loopback that adds a label to each pod that has the label `hooked`."""
import base64
import http.server
import json
import pathlib
import ssl
import threading

PATCH = base64.b64encode(json.dumps([{"op": "add", "path": "/metadata/labels/seen", "value": "yes"}]).encode()).decode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        review["response"] = {"uid": review.pop("request")["uid"], "allowed": True, "patchType": "JSONPatch", "patch": PATCH}
        body = json.dumps(review).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def start(pki):
    """Returns its MutatingWebhookConfiguration."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(f"{pki}/server.crt", f"{pki}/server.key")
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    ca = base64.b64encode(pathlib.Path(pki, "ca.crt").read_bytes()).decode()
    return {"metadata": {"name": "label"}, "webhooks": [{
        "name": "label.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "objectSelector": {"matchLabels": {"hooked": "yes"}},
        "clientConfig": {"url": f"https://127.0.0.1:{server.server_port}/", "caBundle": ca},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}]}]}
