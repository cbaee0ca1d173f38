"""node-sessions.py COUNT METHOD PATH: sends a request COUNT times to the local kubelet, and keeps the connections
open without reading until it is killed. Prints the number of accepted requests and the last refusal."""
import http.client
import signal
import ssl
import sys

count, method, path = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname = False
context.load_verify_locations("build/cluster/pki/ca.crt")
context.load_cert_chain("build/cluster/pki/admin.crt", "build/cluster/pki/admin.key")
websocket = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
             "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==", "Sec-WebSocket-Protocol": "v5.channel.k8s.io"}
if path.startswith("/portForward/"):
    websocket["Sec-WebSocket-Protocol"] = "v4.channel.k8s.io"
accepted, refusal = [], ""
for _ in range(int(count)):
    connection = http.client.HTTPSConnection("127.0.0.1", 10250, context=context)
    connection.request(method, path, headers={} if path.startswith(("/containerLogs/", "/run/")) else websocket)
    response = None if path.startswith("/run/") else connection.getresponse()
    if response and response.status >= 400:
        refusal = f"{response.status} {response.read().decode()}"
    else:
        accepted.append((connection, response))
print(len(accepted), "accepted", refusal, flush=True)
signal.pause()
