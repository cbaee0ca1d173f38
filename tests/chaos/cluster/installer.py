"""Builds a cluster host by host, and cuts the power during each of skiff's commands before it repeats the command."""
import itertools
import os
import random
import shutil
import subprocess
import time
from pathlib import Path

import hosts
import report
import scenarios
from api import Client, has_condition
from hosts import CLUSTER, CONTROL_PLANES, HOSTS, WORKERS, Host

SKIFF = os.path.abspath("build/bin/skiff")
RECORDER = os.path.abspath("tests/tools/power_cut.py")
FIRST, SECOND, WORKER = CONTROL_PLANES[0], CONTROL_PLANES[1], WORKERS[0]
LOAD_BALANCER = "10.89.0.1"
BACKUP = "/var/lib/etcd-lite/backup.tar.gz"


class Failed(Exception):
    """A violation after which the cluster cannot be built further."""


def must_work(host: Host, *command: str) -> str:
    try:
        return host.run(*command)
    except RuntimeError as error:
        report.violation("repeat", str(error))
        raise Failed from error


def wait_for_api() -> None:
    hosts.wait_for("the API", lambda: subprocess.run(["curl", "-skfo/dev/null", "https://127.0.0.1:6443/readyz"]).returncode == 0)


def interrupt_and_repeat(rng: random.Random, host: Host, steps: int, *arguments: str) -> None:
    """skiff prints a line for each step. The power fails shortly after one of the first `steps` lines."""
    lines, delay = rng.randint(0, steps), rng.uniform(0, 0.1)
    with subprocess.Popen(["deploy/host", host.name, SKIFF, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True) as process:
        done = ["its start", *itertools.islice(process.stdout, lines)]
        time.sleep(delay)
        hosts.cut_power([host])
    report.say(f"cut the power of {host.name} during skiff {arguments[0]}, after: {' '.join(done[-1].split())}")
    report.counts["interrupted commands"] += 1
    host.power_on()
    if arguments[0] == "backup":  # It reads the store, which is still starting.
        wait_for_api()
    must_work(host, SKIFF, *arguments)


def start_with_cas(host: Host) -> None:
    """With the sandbox's CAs, the test's credentials stay valid."""
    host.power_on()
    for name in ("ca.crt", "ca.key"):
        shutil.copy(CLUSTER / "pki" / name, host.disk.path / "etc/kubernetes/pki")
    hosts.run("sync", "--file-system", host.disk.path)


def join(rng: random.Random, host: Host, *role: str) -> None:
    host.power_on()
    wait_for_api()
    token = FIRST.run(SKIFF, "token", "create", "--quiet", *role).strip()
    interrupt_and_repeat(rng, host, 7, "join", LOAD_BALANCER, "--token", token, *role)


def wait_for_add_ons() -> None:
    def are_ready() -> bool:
        pods = Client().items("/api/v1/pods")
        return len(pods) >= 2 and all(has_condition(pod, "Ready") for pod in pods)

    scenarios.retry(are_ready)


def check_recorded_states(seed: int, output: Path, directory: str, command: str, check: str) -> None:
    """ext4 is kinder than POSIX requires. The recorder also gives states with garbage and reordered renames."""
    recording, state = output / "recording", output / "state"
    FIRST.run(RECORDER, "record", recording, directory, "sh", "-c", command)
    hosts.run(RECORDER, "mark", recording, "done")
    report.say(f"{command}: " + must_work(FIRST, RECORDER, "check", f"--seed={seed}", "--states=25", str(recording), str(state),
                                         "unshare", "--mount", "sh", "-ec", f"mount --bind {state} {directory}; {check}").splitlines()[-1])


def check_recorded_commands(seed: int, output: Path) -> None:
    pki = "/etc/kubernetes/pki"
    pairs_match = f'for key in {pki}/*.key; do [ ! -e ${{key%key}}crt ] || [ "$(openssl x509 -in ${{key%key}}crt -noout -pubkey)" = "$(openssl pkey -in $key -pubout)" ]; done'
    check_recorded_states(seed, output, "/etc/kubernetes", f"{SKIFF} certs renew", f"{SKIFF} certs renew >/dev/null; " + pairs_match.replace("*.key", "apiserver.key"))
    check_recorded_states(seed, output, "/run/new", f"{SKIFF} certs create-ca /run/new/a/pki",
                          f'[ ! -s "$MARKS" ] || [ -s /run/new/a/pki/sa.pub ]; {SKIFF} certs create-ca /run/new/a/pki; ' + pairs_match.replace(pki, "/run/new/a/pki"))
    check_recorded_states(seed, output, "/run/backups", f"{SKIFF} backup /run/backups/b.tar.gz",
                          f'if [ -s "$MARKS" ] || [ -e /run/backups/b.tar.gz ]; then gzip -t /run/backups/b.tar.gz; fi; {SKIFF} backup /run/backups/b.tar.gz')


def change_settings(host: Host) -> None:
    """Gives `skiff upgrade` a component to restart."""
    host.run("sh", "-c", "echo APISERVER_EXTRA_ARGS=--v=1 >/etc/kubernetes/apiserver.env; echo KUBELET_EXTRA_ARGS=--v=1 >/etc/kubernetes/kubelet.env; sync -f /etc/kubernetes")


def build_cluster(rng: random.Random, is_first: bool, output: Path) -> None:
    hosts.cut_power(HOSTS)
    for host in (FIRST, SECOND, WORKER):
        host.replace_disk()
    start_with_cas(FIRST)
    interrupt_and_repeat(rng, FIRST, 7, "init", "--skip-token-print")
    join(rng, WORKER)
    FIRST.run(SKIFF, "upgrade")  # gives the add-ons their replicas before the agent does
    wait_for_add_ons()
    if is_first:
        scenarios.stall_all_disks()
        check_recorded_commands(rng.randrange(1 << 30), output)
    interrupt_and_repeat(rng, FIRST, 0, "backup", BACKUP)
    interrupt_and_repeat(rng, FIRST, 7, "restore", BACKUP, "--yes")
    for host in (FIRST, WORKER):
        interrupt_and_repeat(rng, host, 1, "certs", "renew")
        change_settings(host)
        interrupt_and_repeat(rng, host, 6, "upgrade")
    join(rng, SECOND, "--control-plane")
    # What the commands have reported as done must survive a power cut too.
    hosts.cut_power(HOSTS)
    for host in (FIRST, SECOND, WORKER):
        host.power_on()
    for host in (FIRST, SECOND, WORKER):
        try:
            hosts.wait_for("skiff status", lambda: subprocess.run(["deploy/host", host.name, SKIFF, "status"], capture_output=True).returncode == 0)
        except TimeoutError:
            must_work(host, "sh", "-c", f"{SKIFF} status >&2")


def run(seconds: int, seed: int, output: Path) -> None:
    rng, end = random.Random(seed), time.monotonic() + seconds
    try:
        for number in itertools.count():
            build_cluster(rng, number == 0, output)
            report.counts["clusters built"] += 1
            if time.monotonic() > end:
                return
    except Failed:
        pass
