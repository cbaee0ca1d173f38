"""backends.py PKI: stands in for pods, a kubelet, an aggregated server and webhooks. A word in the path chooses how it behaves."""
import asyncio
import json
import re
import socket
import ssl
import sys

POD_ADDRESS, POD_PORT, DEAF_PORT, FULL_PORT, TLS_PORT = "192.0.2.1", 8001, 8002, 8003, 8443
UPGRADED = b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\n"
BEGUN = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
PATTERN = bytes(range(256)) * 256


def chunk(data):
    return b"%x\r\n%s\r\n" % (len(data), data)


def complete(body):
    return b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)


def convert(review):
    request = review.pop("request")
    objects = [{**item, "apiVersion": request["desiredAPIVersion"]} for item in request["objects"]]
    return {**review, "response": {"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": objects}}


async def repeat(writer, data, times):
    for _ in range(times):
        writer.write(data)
        await writer.drain()


async def respond(reader, writer):
    head = await reader.readuntil(b"\r\n\r\n")
    words = set(re.findall(rb"\w+", head.split()[1]))
    is_upgrade = b"\r\nUpgrade:" in head
    length = re.search(rb"\r\ncontent-length: (\d+)", head.lower())
    body = await reader.readexactly(int(length[1]) if length else 0)
    if b"silent" in words or b'"silent"' in body:
        pass
    elif b"open" in words:
        writer.write(UPGRADED if is_upgrade else BEGUN + chunk(b"begun\n"))
    elif b"flood" in words:
        writer.write(UPGRADED if is_upgrade else BEGUN)
        await repeat(writer, PATTERN if is_upgrade else chunk(PATTERN), 512)
        return writer.write(b"" if is_upgrade else chunk(b""))
    elif b"crumbs" in words:
        writer.write(BEGUN)
        await repeat(writer, chunk(b"x") * 10000, sys.maxsize)
    elif b"deaf" in words:
        writer.write(UPGRADED)
        await asyncio.sleep(3600)
    else:
        return writer.write(complete(json.dumps(convert(json.loads(body))).encode() if b"convert" in words else body or b"{}"))
    while data := await reader.read(65536):
        await repeat(writer, data, is_upgrade)


async def serve(reader, writer):
    try:
        await respond(reader, writer)
    except (OSError, asyncio.IncompleteReadError):
        pass  # the apiserver has left
    writer.close()


async def main(pki):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(f"{pki}/server.crt", f"{pki}/server.key")
    asyncio.sslproto.SSLProtocol.max_size = 16384  # it allocates this for each connection
    await asyncio.start_server(serve, "127.0.0.1", TLS_PORT, ssl=tls, backlog=4096)
    await asyncio.start_server(serve, POD_ADDRESS, POD_PORT, backlog=4096)
    # The kernel accepts connections to the first port, which nobody reads. It drops those to the second.
    with socket.create_server((POD_ADDRESS, DEAF_PORT), backlog=4096), socket.create_server((POD_ADDRESS, FULL_PORT), backlog=0):
        with socket.create_connection((POD_ADDRESS, FULL_PORT)):
            await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1]))
