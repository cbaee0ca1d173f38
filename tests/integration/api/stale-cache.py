"""stale-cache.py LISTEN STORE: relays between two Unix sockets, and delays the store's watch events."""
import asyncio
import contextlib
import sys

DELAY_SECONDS = 0.5


async def copy(reader, writer):
    with contextlib.suppress(ConnectionError), contextlib.closing(writer):
        while data := await reader.read(1 << 20):
            if b'"events":' in data:
                await asyncio.sleep(DELAY_SECONDS)
            writer.write(data)
            await writer.drain()


async def relay(from_client, to_client):
    from_store, to_store = await asyncio.open_unix_connection(sys.argv[2])
    await asyncio.gather(copy(from_client, to_store), copy(from_store, to_client))


async def main():
    await (await asyncio.start_unix_server(relay, sys.argv[1])).serve_forever()


asyncio.run(main())
