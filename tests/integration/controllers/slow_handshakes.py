"""slow_handshakes.py PORT SERVER_PORT SECONDS: relays TCP on loopback like a server with one slow core.

Each new connection stops all traffic for SECONDS, as its TLS handshake would."""

import asyncio
import contextlib
import sys
import time


async def copy(reader, writer):
    with contextlib.suppress(ConnectionError), contextlib.closing(writer):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()


async def relay(client_reader, client_writer):
    time.sleep(float(sys.argv[3]))
    server_reader, server_writer = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
    await asyncio.gather(copy(client_reader, server_writer), copy(server_reader, client_writer))


async def main():
    server = await asyncio.start_server(relay, "127.0.0.1", int(sys.argv[1]))
    print("ready", flush=True)
    await server.serve_forever()


asyncio.run(main())
