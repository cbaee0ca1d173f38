"""Runs a controller-manager behind a proxy that kills it at one of its writes, before or after the API has it, and starts the next."""
import json, subprocess, threading
from api_checks import Api
from http_server import Handler, Server


class Life(Server):
    """One process and its way to the API. The write number `fatal` is its last."""

    def __init__(self, url, pki, fatal, lands):
        super().__init__(Relay)
        self.api_url, self.pki, self.writes_left, self.lands = url, pki, fatal, lands
        self.under_way, self.dead, self.changed = 0, False, threading.Condition()

    def start(self, command, folder):
        with open(f"{folder}/killed.kubeconfig", "w") as config:
            json.dump({"clusters": [{"name": "c", "cluster": {"server": self.url}}], "users": [{"name": "u", "user": {}}],
                       "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}], "current-context": "x"}, config)
        with open(f"{folder}/killed.log", "a") as log:
            self.process = subprocess.Popen([*command, f"--kubeconfig={config.name}"], stderr=log)
        super().start(poll_seconds=0.02)

    def admit_write(self):
        with self.changed:
            if self.dead:
                return False
            self.writes_left -= 1
            if not self.writes_left:
                self.dead = True
                self.process.kill()
            admitted = self.lands or not self.dead
            self.under_way += admitted
            return admitted

    def end_write(self):
        with self.changed:
            self.under_way -= 1
            self.changed.notify_all()

    def wait_for_end(self):
        """As after a Lease has run out, the API has done all that the dead process asked for."""
        self.process.wait()
        with self.changed:
            self.dead = True
            self.changed.wait_for(lambda: not self.under_way)
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        if not self.dead:
            super().handle_error(request, client_address)


class Relay(Handler):
    def setup(self):
        super().setup()
        self.api = Api(self.server.api_url, self.server.pki).http

    def ask_api(self, body=None):
        self.api.request(self.command, self.path, body, {name: self.headers[name] for name in ("Accept", "Content-Type") if name in self.headers})
        return self.api.getresponse()

    def pass_on(self, answer):
        self.send_response(answer.status)
        self.send_header("Content-Type", answer.headers["Content-Type"])
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        while chunk := answer.read1(1 << 16):
            self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))
        answer.close()
        self.wfile.write(b"0\r\n\r\n")

    def do_GET(self):
        self.pass_on(self.ask_api())

    def do_POST(self):
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if "/events" in self.path:  # they decide nothing
            self.reply(201, body)
        elif len(body) == length and self.server.admit_write():
            try:
                answer = self.ask_api(body)
            finally:
                self.server.end_write()
            self.pass_on(answer)
        else:
            self.close_connection = True

    do_PUT = do_PATCH = do_DELETE = do_POST


class KilledAgainAndAgain:
    """A context in which the command runs, for at most `most_writes` writes at a time."""

    def __init__(self, url, folder, command, chance, most_writes):
        self.kills, self.life, self.over, self.lock = 0, None, False, threading.Lock()
        self.thread = threading.Thread(target=self.keep_starting, args=(url, folder, command, chance, most_writes))

    def keep_starting(self, url, folder, command, chance, most_writes):
        while True:
            with self.lock:
                if self.over:
                    return
                self.life = Life(url, f"{folder}/pki", chance.randint(1, most_writes), chance.random() < 0.5)
                self.life.start(command, folder)
            self.life.wait_for_end()
            if self.life.writes_left and not self.over:
                raise SystemExit(f"the controller-manager ended by itself: {self.life.process.returncode}")
            self.kills += not self.life.writes_left

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        with self.lock:
            self.over = True
            if self.life:
                self.life.dead = True
                self.life.process.kill()
        self.thread.join()
