"""Clients that write to the API and to PostgreSQL, watch, and remember what was acknowledged."""
import base64
import contextlib
import random
import time
from typing import Callable, Iterable, Iterator

import psycopg2

import checks
import report
from api import TIME_SCALE, Client, Object, Unavailable, name_of, revision
from hosts import WORKERS

LEDGER = "/api/v1/namespaces/ledger/configmaps"
PRIMARY_PORT, REPLICA_PORT = 30101, 30102


def report_all(rule: str, messages: Iterable[str], subject: str = "") -> None:
    for message in messages:
        report.violation(rule, f"{subject}: {message}" if subject else message)


class Writer:
    """Increments a counter with compare-and-swap, and creates and deletes ConfigMaps whose names are used once."""

    def __init__(self, number: int, seed: int) -> None:
        self.client, self.rng = Client(number), random.Random(f"{seed}/{number}")
        self.name = f"counter-{number}"
        self.counter: Object | None = None  # None after an error
        self.acknowledged = self.sent = self.serial = 0
        self.created: list[str] = []  # acknowledged, and no deletion was sent
        self.deleted: list[str] = []
        self.changes: dict[int, checks.Change] = {}
        self.last_success = time.monotonic()
        Client(timeout=30).call("POST", LEDGER, {"metadata": {"name": self.name}, "data": {"value": "0"}})

    def step(self) -> None:
        self.rng.choice([self.increment, self.increment, self.read, self.create, self.delete])()

    def record(self, kind: str, item: Object) -> None:
        self.changes[revision(item)] = (kind, name_of(item))
        self.last_success = time.monotonic()
        report.counts["API writes"] += 1

    def read(self) -> None:
        self.counter = self.client.call("GET", f"{LEDGER}/{self.name}")
        value = int(self.counter["data"]["value"])
        report_all("api-write", checks.wrong_counter(self.acknowledged, self.sent, value), self.name)
        self.acknowledged = value  # What was read must stay, too.

    def increment(self) -> None:
        if not self.counter:
            self.read()
        counter, self.counter = self.counter, None
        value = self.acknowledged + 1
        self.sent = max(self.sent, value)
        # The serial number makes each attempt a change, even if it repeats one whose outcome is unknown.
        self.serial += 1
        self.counter = self.client.call("PUT", f"{LEDGER}/{self.name}", counter | {"data": {"value": str(value), "serial": str(self.serial)}})
        self.acknowledged = value
        self.record("MODIFIED", self.counter)

    def create(self) -> None:
        self.serial += 1
        name = f"{self.name}-{self.serial}"
        self.record("ADDED", self.client.call("POST", LEDGER, {"metadata": {"name": name}, "data": {"text": "x" * self.rng.randrange(2000)}}))
        self.created.append(name)

    def delete(self) -> None:
        if len(self.created) < 20:
            return
        name = self.created.pop(0)
        status, _ = self.client.request("DELETE", f"{LEDGER}/{name}")
        if status == 200:
            self.deleted.append(name)
            report.counts["API writes"] += 1
        elif status == 404:
            report_all("api-write", checks.lost_writes([name], []))

    def verify(self, stored: list[str]) -> None:
        report_all("api-write", checks.lost_writes(self.created, stored))
        report_all("api-write", checks.undone_deletions(self.deleted, stored))
        self.client.move_on()  # The apiserver may have closed the idle connection.
        self.read()


class Watcher:
    """Lists once, then watches, and resumes at another apiserver. It lists again only after 410 Gone."""

    def __init__(self, path: str, server: int, notify: Callable[[Object], None] = lambda item: None) -> None:
        self.path, self.client, self.notify = path, Client(server, timeout=8), notify
        self.streams: list[checks.Stream] = []
        self.must_list = True

    def step(self) -> None:
        if self.must_list:
            listing = self.client.call("GET", self.path)
            self.streams.append(checks.Stream(revision(listing), revision(listing)))
            self.must_list = False
            report.counts["lists by watchers"] += 1
            for item in listing["items"]:
                self.notify(item)
        stream = self.streams[-1]
        with contextlib.closing(self.client.watch(self.path, stream.end)) as events:
            for event in events:
                item = event["object"]
                if event["type"] == "ERROR":
                    self.must_list = item.get("code") == 410
                    return
                if event["type"] != "BOOKMARK":
                    stream.events.append((revision(item), (event["type"], name_of(item))))
                    report.counts["watch events"] += 1
                    self.notify(item)
                stream.end = max(stream.end, revision(item))

    def snapshot(self) -> list[checks.Stream]:
        return [checks.Stream(stream.start, stream.end, list(stream.events)) for stream in list(self.streams)]


class Database:
    """Inserts numbered rows into the PostgreSQL example, through a NodePort of either worker."""

    def __init__(self) -> None:
        secret = Client(timeout=30).call("GET", "/api/v1/namespaces/default/secrets/postgresql")
        self.password = base64.b64decode(secret["data"]["password"]).decode()
        self.connection = None
        self.serial = 0
        self.acknowledged: list[int] = []

    def connect(self, port: int) -> "psycopg2.extensions.connection":
        connection = psycopg2.connect(host=random.choice(WORKERS).address, port=port, user="postgres", password=self.password, sslmode="disable",
                                      connect_timeout=5 * TIME_SCALE, tcp_user_timeout=5000 * TIME_SCALE, keepalives_idle=2, keepalives_interval=1)
        connection.autocommit = True
        return connection

    @contextlib.contextmanager
    def cursor(self, port: int) -> Iterator["psycopg2.extensions.cursor"]:
        try:
            with contextlib.closing(self.connect(port)) as connection:
                yield connection.cursor()
        except psycopg2.Error as error:
            raise Unavailable(f"PostgreSQL at port {port}: {str(error).strip()}") from error

    def step(self) -> None:
        self.serial += 1
        try:
            self.connection = self.connection or self.connect(PRIMARY_PORT)
            if not self.acknowledged:
                self.connection.cursor().execute("CREATE TABLE IF NOT EXISTS ledger (id integer PRIMARY KEY)")
            self.connection.cursor().execute("INSERT INTO ledger VALUES (%s)", [self.serial])
        except psycopg2.Error as error:
            self.connection = None
            raise Unavailable(str(error)) from error
        self.acknowledged.append(self.serial)
        report.counts["PostgreSQL writes"] += 1

    def rows(self, port: int) -> set[int]:
        with self.cursor(port) as cursor:
            cursor.execute("SELECT id FROM ledger")
            return {row[0] for row in cursor}

    def verify(self) -> None:
        acknowledged = list(self.acknowledged)
        report_all("postgresql-write", checks.lost_writes(acknowledged, self.rows(PRIMARY_PORT)), "row")
