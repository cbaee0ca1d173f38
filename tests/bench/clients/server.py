"""One control plane of the benchmark: its CPU time, and requests to it with curl over HTTP/2."""
import collections
import itertools
import json
import pathlib
import statistics
import subprocess
import sys
import time

from cpu_clock import cpu_clock

Request = collections.namedtuple("Request", "path accept gzip method body content_type",
                                 defaults=("application/json", False, "GET", None, "application/json"))


def sending_ms(server, size, clients):
    """The CPU time in which sender.py writes this many bytes to each client. They are curl, as for the servers."""
    command = [sys.executable, pathlib.Path(__file__).with_name("sender.py"), server.pki]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as sender:
        def ask(line):
            print(line, file=sender.stdin, flush=True)
            if not sender.stdout.readline():
                raise SystemExit("sender.py has ended")

        url, clock, readers = f"https://127.0.0.1:{int(sender.stdout.readline())}/", cpu_clock(sender.pid), []
        for i in range(clients):
            readers.append(subprocess.Popen(["curl", "--silent", "--no-buffer", "--cacert", f"{server.pki}/ca.crt", "--output",
                                             server.work / f"events-{i}" if clients > 1 else "/dev/null", url]))
            ask("accept")
        times = []
        for _ in range(21):
            began = time.clock_gettime(clock)
            ask(size)
            if clients > 1:  # as in the rows, a change reaches all watchers before the next one
                time.sleep(0.02)
            times.append((time.clock_gettime(clock) - began) * 1000)
    for reader in readers:
        reader.wait()
    return statistics.median(times)


class Server:
    def __init__(self, description, work):
        self.name, self.url, self.pki, *pids = description.split(",")
        self.clocks = [cpu_clock(pid) for pid in pids]
        self.work = pathlib.Path(work)
        self.serial = itertools.count()
        self.response_bytes = 0  # of the last response, as it was sent

    def cpu_ms(self):
        return sum(time.clock_gettime(clock) for clock in self.clocks) * 1000

    def curl_options(self, request, output, body_file=None):
        options = [f'url="{self.url}{request.path}"', "http2", "silent", "globoff", "no-buffer", f"request={request.method}",
                   f"cacert={self.pki}/ca.crt", f"cert={self.pki}/admin.crt", f"key={self.pki}/admin.key",
                   f"output={output}", f'header="Accept: {request.accept}"',
                   "user-agent=bench",  # curl would get indented JSON
                   r'write-out="%{http_code} %{http_version} %{size_download}\n"']
        if request.gzip:
            options.append('header="Accept-Encoding: gzip"')
        if request.body is not None:
            body_file.write_bytes(request.body if isinstance(request.body, bytes) else json.dumps(request.body).encode())
            options += [f'header="Content-Type: {request.content_type}"', f"data-binary=@{body_file}"]
        return "\n".join(options) + "\n"

    def send(self, requests, output="/dev/null"):
        """One after another on one connection. Returns the CPU time, less the handshake and the first request if there are several."""
        options = [self.curl_options(request, output, self.work / f"body-{i}") for i, request in enumerate(requests)]
        (self.work / "requests").write_text("next\n".join(options))
        began, counted = self.cpu_ms(), max(len(requests) - 1, 1)
        with subprocess.Popen(["stdbuf", "-oL", "curl", "--config", self.work / "requests"], stdout=subprocess.PIPE, text=True) as curl:
            answers = [curl.stdout.readline()]
            if len(requests) > 1:
                began = self.cpu_ms()
            answers += curl.stdout.readlines()
        used = self.cpu_ms() - began
        self.response_bytes = int(answers[-1].split()[-1]) if answers[-1] else 0
        answers = [answer.rpartition(" ")[0] for answer in answers]
        if len(answers) != len(requests) or any(answer not in ("200 2", "201 2") for answer in answers):
            raise SystemExit(f"{self.name}: {requests[0].method} {requests[0].path}: status and version {collections.Counter(answers)}")
        return used / counted

    def fetch(self, request):
        self.send([request], self.work / "answer")
        return (self.work / "answer").read_bytes()

    def watch(self, request, number):
        """Starts a client with its own connection. Returns the process and the file that it writes."""
        options, output = self.work / f"watch-{number}", self.work / f"events-{number}"
        output.write_bytes(b"")
        options.write_text(self.curl_options(request, output))
        return subprocess.Popen(["curl", "--config", options], stdout=subprocess.DEVNULL), output
