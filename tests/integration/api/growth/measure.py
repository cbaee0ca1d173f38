"""measure.py NATIVE COUNTED PKI WORK COUNTED_PID [SEED [MANIFESTS [REGEX]]]: sends the requests of shapes.py and oversized.py; see growth.sh."""
import collections
import http.client
import json
import mmap
import os
import pathlib
import random
import re
import signal
import ssl
import sys
import time

import oversized
import shapes
from api_checks import check, finish
from waiting import wait_for

SMALL, LARGE = 100, 1000
GROWTH_MAX = 16  # sorting grows fifteenfold
FUNCTION_GROWTH_MAX = 40  # for a single function, which may also begin to be called at some size; a quadratic one grows a hundredfold
HEAP_GROWTH_MAX = 25  # buffers double
HEAP_MAX = 100e6
http.client._MAXHEADERS = 1000  # each warning is a header
PKI, WORK = sys.argv[3], pathlib.Path(sys.argv[4])


class Server:
    def __init__(self, url):
        tls = ssl.create_default_context(cafile=f"{PKI}/ca.crt")
        tls.load_cert_chain(f"{PKI}/admin.crt", f"{PKI}/admin.key")
        self.http = http.client.HTTPSConnection(url.split("//")[1], context=tls, timeout=240)

    def send(self, request):
        self.http.request(request.method, request.path, request.encoded, {"Content-Type": request.kind, "Accept": request.accept})
        answer = self.http.getresponse()
        return answer.status, answer.read().decode(errors="replace")


def when_served(measure, request):
    """Repeats a request until the server has seen the definition or the object that it needs."""
    return wait_for(request.path, lambda: (result := measure(request))[0] != 404 and result, pause=0.01)


def heap_peak(request):
    heap[1], heap[2] = heap[0], 0
    status, text = native.send(request)
    return status, text, heap[2]


def read_profiles():
    """The instructions by function in the files that callgrind has completed, which are removed."""
    counts = collections.Counter()
    for file in WORK.glob("work.*"):
        text = file.read_text()
        if "\ntotals:" not in text:
            continue
        file.unlink()
        for function, body in (part.split("\n", 1) for part in re.sub(r"\ncalls=.*\n.*", "", text).split("\nfn=")[1:]):
            counts[function.split("'")[0]] += sum(map(int, re.findall(r"^[-+*\d]\S* (\d+)$", body, re.M)))
    return counts


def instructions(request):
    status, _ = counted.send(request)
    return status, status != 404 and wait_for("callgrind's file", read_profiles, pause=0.01)


def prepare(request, servers):
    """Returns False if the object that the request changes is not valid."""
    for earlier in request.needs:
        status, text = when_served(native.send, earlier)
        if status >= 300 and status != 409:
            assert request.status is None, text[:500]
            return False
        if earlier.path != shapes.CRDS:  # a 404 must mean that the resource is not served yet, for which callgrind writes no file
            path = f"{earlier.path}/{earlier.body['metadata']['name']}" if earlier.method == "POST" else earlier.path
            version = json.loads(text)["metadata"].get("resourceVersion", 0)
            for server in servers:
                when_served(server.send, shapes.Request("GET", f"{path}?resourceVersion={version}"))
    return True


def url_of(manifest):
    """None for kinds that are not stored."""
    base = ("/apis/" if "/" in manifest["apiVersion"] else "/api/") + manifest["apiVersion"]
    for resource in json.loads(native.send(shapes.Request("GET", base))[1]).get("resources", []):
        if resource["kind"] == manifest["kind"] and "watch" in resource["verbs"]:
            return f"{base}{'/namespaces/default' if resource['namespaced'] else ''}/{resource['name']}"
    return None


def check_growth(name, make):
    results = []
    for size in (SMALL, LARGE):
        request = make(size)
        if not prepare(request, (native, counted)):
            return
        status, text, peak = when_served(heap_peak, request)
        if status >= 500 or request.status not in (None, status):
            check(name, False, f"{status} at size {size}: {text[:300]}")
            return
        peak = min(peak, heap_peak(request)[2])  # the first may have met the work of a watch
        results.append((when_served(instructions, request)[1], peak))
    (small, small_heap), (large, large_heap) = results
    total = sum(large.values())
    faults = [f"{function} grew from {small[function]} to {count} instructions" for function, count in large.most_common(20)
              if count > total / 20 and count > FUNCTION_GROWTH_MAX * small[function] > 0 and not re.search("alloc|free|unlink_chunk", function)]
    if total > GROWTH_MAX * sum(small.values()):
        faults.append(f"instructions grew from {sum(small.values())} to {total}: {large.most_common(3)}")
    if large_heap > HEAP_GROWTH_MAX * max(small_heap, 40000):
        faults.append(f"the heap grew from {small_heap} to {large_heap} bytes")
    check(f"grows linearly: {name}", not faults, "; ".join(faults))


def check_oversized(name, make, message):
    request = make()
    assert prepare(request, (native,)), name
    began = time.monotonic()
    status, text, peak = when_served(heap_peak, request)
    check(f"{status} in {time.monotonic() - began:.2f} s and {peak / 1e6:.0f} MB: {name}",
          request.status in (None, status) and message in text and peak < HEAP_MAX, text[:300])


native, counted = Server(sys.argv[1]), Server(sys.argv[2])
with open(WORK / "heap", "r+b") as heap_file:
    heap = memoryview(mmap.mmap(heap_file.fileno(), 0)).cast("q")
seed, manifests, chosen = sys.argv[6:] + ["1", "4", ""][len(sys.argv) - 6:]
for shape in [*shapes.written(), *shapes.from_manifests(random.Random(int(seed)), int(manifests), url_of)]:
    if re.search(chosen, shape[0]):
        check_growth(*shape)
os.kill(int(sys.argv[5]), signal.SIGKILL)  # it would follow the large objects too, slowly
for case in oversized.CASES:
    if re.search(chosen, "oversized " + case[0]):
        check_oversized(*case)
finish()
