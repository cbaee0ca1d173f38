"""Members of the store, and a client that remembers what it was told and compares that with their histories."""
import base64
import contextlib
import http.client
import json
import signal

import waiting
from store_member import Failure, StoreMember, b64
from waiting import PATIENCE

FLAGS = ["--snapshot-count=8", "--heartbeat-interval=20", "--election-timeout=200"]
EVERYTHING = {"key": "AA==", "range_end": "AA=="}
NO_ANSWER = (OSError, http.client.HTTPException, json.JSONDecodeError)


def text(encoded):
    return base64.b64decode(encoded).decode()


class CheckedCluster:
    def __init__(self, work, address, size):
        self.members = [StoreMember(work, address, n, range(1, size + 1), FLAGS) for n in range(1, size + 1)]
        self.wanted = set()
        self.acknowledged, self.uncertain = {}, set()  # revision: (key, value); the same pairs
        self.writes = self.compacted = 0

    def wrapper(self, member):
        return []

    def may_exit(self, member):
        return False

    def is_broken(self, member):
        return False

    def start(self, *members):
        for member in members:
            member.launch(self.wrapper(member))
            self.wanted.add(member)

    def stop(self, how, *members):
        for member in members:
            self.wanted.discard(member)
            member.stop(how)
            if member.process.returncode not in (0, 1, -how):
                raise Failure(f"member {member.number} has crashed")

    def post(self, member, path, timeout=2.0, **body):
        """Also starts members again that have exited with an error, as a service manager would."""
        for each in [m for m in self.wanted if not m.is_running()]:
            if each.process.returncode != 1 or not self.may_exit(each):
                raise Failure(f"member {each.number} has ended with status {each.process.returncode}")
            if not self.is_broken(each):
                self.start(each)
        with contextlib.suppress(*NO_ANSWER):
            status, answer = member.request("/v3/" + path, body, timeout)
            return answer if status == 200 else None
        return None

    def until(self, what, member, action):
        """Repeats the action until it succeeds, unless the member's disk has failed for good."""
        what += f" on member {member.number}" if member else ""
        try:
            result = waiting.wait_for(what, lambda: self.is_broken(member) or action(), 10, pause=0.01)
        except TimeoutError as error:
            raise Failure(str(error)) from error
        return None if result is True and self.is_broken(member) else result

    def try_write(self, member, timeout=0.5):
        """Every attempt has a value of its own. Most overwrite a key, and some delete one."""
        self.writes += 1
        key, value = f"key{self.writes % 5}", f"{self.writes} " * (1 + self.writes % 4 * 700)
        operations = [{"request_put": {"key": b64(key.encode()), "value": b64(value.encode())}},
                      {"request_delete_range": {"key": b64(f"key{self.writes % 3 + 5 * (self.writes % 5 < 3)}".encode())}}]
        answer = self.post(member, "kv/txn", timeout, success=operations)
        if not answer:
            self.uncertain.add((key, value))
        elif self.acknowledged.setdefault(int(answer["header"]["revision"]), (key, value)) != (key, value):
            raise Failure("two writes were acknowledged with one revision")
        return bool(answer)

    def write(self, member, count):
        for _ in range(count):
            self.until("a write", member, lambda: self.try_write(member))

    def catch_up(self, member):
        self.until("a read", member, lambda: self.post(member, "kv/range", 0.5, key="YQ=="))

    def is_healthy(self, member):
        with contextlib.suppress(*NO_ANSWER):
            return member.request("/health", None, 2)[0] == 200
        return False

    def read_history(self, member, last):
        first = self.compacted + 1 if self.compacted else 2
        connection = http.client.HTTPConnection(*member.address, timeout=10 * PATIENCE)
        connection.request("POST", "/v3/watch", json.dumps({"create_request": {**EVERYTHING, "start_revision": first}}))
        response, events = connection.getresponse(), []
        while first <= last and (not events or int(events[-1]["kv"]["mod_revision"]) < last):
            events += json.loads(response.readline())["result"].get("events", [])
        connection.close()
        return [(int(e["kv"]["mod_revision"]), text(e["kv"]["key"]), None if "type" in e else text(e["kv"]["value"]))
                for e in events if int(e["kv"]["mod_revision"]) <= last]

    def check_member(self, member, last):
        answer = self.until("a read", member, lambda: self.post(member, "kv/range", revision=last, **EVERYTHING))
        history = self.read_history(member, last)
        puts = {revision: (key, value) for revision, key, value in history if value}
        if lost := [r for r, write in self.acknowledged.items() if r > self.compacted and puts.get(r) != write]:
            raise Failure(f"member {member.number} lacks the acknowledged writes of the revisions {lost}")
        others = [write for revision, write in puts.items() if revision not in self.acknowledged]
        if len(set(others)) < len(others) or not self.uncertain.issuperset(others):
            raise Failure(f"member {member.number} has applied a write twice")
        stored = {text(kv["key"]): text(kv["value"]) for kv in answer["kvs"]}
        if any(stored.get(key) != value for key, value in {key: value for _, key, value in history}.items()):
            raise Failure(f"the keys of member {member.number} do not follow from its history")
        return history

    def check(self):
        for member in self.members:
            self.write(member, 1)
            self.until("health", member, lambda member=member: self.is_healthy(member))
        histories = [self.check_member(member, max(self.acknowledged)) for member in self.members]
        if any(history != histories[0] for history in histories):
            raise Failure("the members' histories differ")

    def check_across_restart(self):
        self.start(*[m for m in self.members if m not in self.wanted])
        self.check()
        self.stop(signal.SIGKILL, *self.members)
        self.start(*self.members)
        self.check()
