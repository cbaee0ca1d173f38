"""Requests to the kubelet's HTTP endpoints, or to a pod's subresources if the path begins with /api."""
import http.client
import json
import re
import ssl

from api import at
from session import Player

UPGRADE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="}


def paths_in(value, path=""):
    if isinstance(value, (dict, list)) and value:
        members = value.items() if isinstance(value, dict) else (("", item) for item in value)
        return {found for name, member in members for found in paths_in(member, f"{path}.{name}".strip("."))}
    return {path}


def read_channels(stream, amount):
    """What a WebSocket has sent on each channel, until it is closed or `amount` bytes have come."""
    channels = {}
    while sum(map(len, channels.values())) < amount and len(head := stream.read(2)) == 2 and head[0] & 15 != 8:
        message = stream.read(int.from_bytes(stream.read(2), "big") if head[1] == 126 else head[1])
        if head[0] & 15 == 2 and message[1:]:
            channels[message[0]] = channels.get(message[0], "") + message[1:].decode("latin-1")
    return channels


class Endpoints(Player):
    def send(self, method, path, headers):
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE  # the kubelet signs its certificate itself
        tls.load_cert_chain(f"{self.cluster.pki}/admin.crt", f"{self.cluster.pki}/admin.key")
        address = self.api.address if path.startswith("/api") else f"{self.cluster.node_ip}:{self.cluster.kubelet_port}"
        connection = http.client.HTTPSConnection(address, context=tls, timeout=30)
        connection.request(method, path, headers=headers)
        return connection.getresponse()

    def shape(self, text):
        """The fields of a JSON body or the labels of metrics, without the pods of other scenarios."""
        if not text.startswith("{"):
            series = (re.match(r"(\w+)(?:\{(.*)\})?", line) for line in text.splitlines() if self.session.id in line)
            return {each[1]: " ".join(re.findall(r'(\w+)="', each[2])) for each in series}
        body = json.loads(text)
        for name in {"items", "pods"} & body.keys():
            body[name] = [pod for pod in body[name] or []
                          if self.session.id in (at(pod, "metadata.namespace"), at(pod, "podRef.namespace"))]
        return {path: True for path in paths_in(body) if "managedFields" not in path}

    def request(self, request, step):
        method, _, path = request.rpartition(" ")
        with self.send(method or "GET", path, {}) as response:
            text = response.read().decode(errors="replace")
        text = re.sub(r"(?<=:\d\d)\.\d{9}Z", "Z with nanoseconds", text)
        body = {"text": text, "shape": step.get("compare") == "shape" and self.shape(text)}.get(step.get("compare", "text"))
        kind = next((name for name in ("json", "html") if name in response.getheader("Content-Type", "")), None)
        return {"status": response.status, "type": kind, "location": response.getheader("Location"), "body": body}

    def step_request(self, step):
        """{request: ["[METHOD] PATH"...], compare: text|shape|status}"""
        return {request: self.request(request, step) for request in step["request"]}

    def open_websocket(self, path, step):
        with self.send("GET", path, {**UPGRADE, "Sec-WebSocket-Protocol": step.get("protocol", "v4.channel.k8s.io")}) as response:
            if response.status != 101:
                return {"status": response.status, "body": response.read().decode()}
            channels = read_channels(response.fp, step.get("bytes", 9999))
            return {"protocol": response.getheader("Sec-WebSocket-Protocol"), "channels": channels}

    def step_websocket(self, step):
        """{websocket: [PATH...], protocol: NAME, bytes: COUNT}: reads until the server closes it, or has sent that much."""
        return {path: self.open_websocket(path, step) for path in step["websocket"]}


PLAYER = Endpoints
