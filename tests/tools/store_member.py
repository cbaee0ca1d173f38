"""A member of the store on loopback, without TLS, for tests in Python."""
import base64
import http.client
import json
import os
import signal
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

PROGRAM = os.environ.get("STORE_PROGRAM", os.environ.get("BUILD", "build") + "/bin/etcd-lite")


class Failure(Exception):
    pass


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


class StoreMember:
    """Member N serves clients at port + N and members at port + 20 + N. Its data and its log are in `work`."""

    def __init__(self, work: Path, address: tuple[str, int], number: int, cluster: Sequence[int], flags: Sequence[str]) -> None:
        host, port = address
        self.number, self.address = number, (host, port + number)
        self.directory, self.log_file = work / f"m{number}", work / f"m{number}.log"
        self.process: subprocess.Popen[bytes] | None = None
        peers = {n: f"http://{host}:{port + 20 + n}" for n in (number, *cluster)}
        self.identity = ["--name", f"m{number}", "--data-dir", str(self.directory), "--initial-advertise-peer-urls", peers[number],
                         "--initial-cluster", ",".join(f"m{n}={peers[n]}" for n in cluster)]
        self.flags = ["--listen-client-urls", f"http://{host}:{port + number}", "--listen-peer-urls", peers[number], *flags]

    def launch(self, wrapper: Sequence[str | Path], flags: Sequence[str] = ()) -> None:
        with open(self.log_file, "ab") as log:
            self.process = subprocess.Popen([*wrapper, PROGRAM, *self.identity, *self.flags, *flags], stderr=log)

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def stop(self, how: signal.Signals = signal.SIGKILL) -> None:
        if self.process:
            self.process.send_signal(how)
            self.process.wait(60)

    def log(self) -> str:
        return self.log_file.read_text()

    def request(self, path: str, body: dict[str, Any] | None, timeout: float) -> tuple[int, Any]:
        """Returns the status and the answer's first line. Without a body, it is a GET."""
        connection = http.client.HTTPConnection(*self.address, timeout=timeout)
        try:
            connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body))
            response = connection.getresponse()
            return response.status, json.loads(response.readline())
        finally:
            connection.close()
