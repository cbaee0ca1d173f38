"""An admission webhook on loopback that adds a label to each pod that has the label `hooked`."""
import base64
import json

from http_server import start_webhook

PATCH = base64.b64encode(json.dumps([{"op": "add", "path": "/metadata/labels/seen", "value": "yes"}]).encode()).decode()


def start(pki):
    """Returns its MutatingWebhookConfiguration."""
    client = start_webhook(pki, lambda _: {"allowed": True, "patchType": "JSONPatch", "patch": PATCH})
    return {"metadata": {"name": "label"}, "webhooks": [{
        "name": "label.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "objectSelector": {"matchLabels": {"hooked": "yes"}},
        "clientConfig": client,
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}]}]}
