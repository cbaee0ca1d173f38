"""client.py READY-FILE LEAST MOST NAME=TARGET...: counts failed and slow requests after a fault.

Each target gets 20 new connections a second. A target is http://ADDRESS, which is asked for the host web.test, or dns://ADDRESS.
The client creates READY-FILE when it runs. The fault's time is when that file is deleted. It goes on for LEAST seconds, and then
until all targets have been fine for three seconds, but no longer than MOST. For each it prints: the name, the seconds from the fault to
the start of the last request that failed or took more than a second ("never" if they went on), the numbers of failed, slow and all
requests, and the longest time of one.
"""
import asyncio
import os
import socket
import sys
import time

PERIOD, SLOW, TIMEOUT, QUIET = 0.05, 1, 5, 3
QUESTION = b"\0\1\1\0\0\1\0\0\0\0\0\0\x0akubernetes\7default\3svc\7cluster\5local\0\0\1\0\1"


async def ask_http(address):
    reader, writer = await asyncio.open_connection(address, 80)
    try:
        writer.write(b"GET / HTTP/1.0\r\nHost: web.test\r\n\r\n")
        return b" 200 " in await reader.readline()
    finally:
        writer.close()


async def ask_dns(address):
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.setblocking(False)
        client.connect((address, 53))
        client.send(QUESTION)
        answer = await asyncio.get_running_loop().sock_recv(client, 512)
    return answer[7] > 0


async def request(target, results):
    scheme, address = target.split("://")
    began = time.monotonic()
    results[began] = None
    try:
        succeeded = await asyncio.wait_for({"http": ask_http, "dns": ask_dns}[scheme](address), TIMEOUT)
    except OSError:
        succeeded = False
    results[began] = (succeeded, time.monotonic() - began)


def last_bad(results, fault):
    now = time.monotonic()
    bad = [began for began, result in results.items() if (now - began > SLOW if result is None else not result[0] or result[1] > SLOW)]
    return max(bad + [fault])


async def main(ready_file, least, most, *arguments):
    targets = dict(argument.split("=") for argument in arguments)
    results = {name: {} for name in targets}
    with open(ready_file, "w"):
        pass
    while os.path.exists(ready_file):
        await asyncio.sleep(0.005)
    fault = time.monotonic()
    earliest, deadline = fault + float(least), fault + float(most)
    tasks = []
    while (now := time.monotonic()) < deadline:
        if now > earliest and all(now > last_bad(found, fault) + SLOW + QUIET for found in results.values()):
            break
        tasks += [asyncio.create_task(request(target, results[name])) for name, target in targets.items()]
        await asyncio.sleep(PERIOD)
    await asyncio.gather(*tasks)
    for name, found in results.items():
        last = last_bad(found, fault)
        failed = sum(not succeeded for succeeded, _ in found.values())
        slow = sum(succeeded and took > SLOW for succeeded, took in found.values())
        longest = max(took for _, took in found.values())
        print(name, "never" if last > deadline - QUIET else f"{last - fault:.1f}", failed, slow, len(found), f"{longest:.1f}")


asyncio.run(main(*sys.argv[1:]))
