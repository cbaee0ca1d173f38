"""Starts a sandbox on disks of its own, runs the load and the faults, and prints the verdict. See README.md."""
import argparse
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import time
import traceback
from pathlib import Path

import faults
import hosts
import installer
import report
import scenarios
import slowness
from api import TIME_SCALE
from load import Load

RULES = {
    "api-write": "no acknowledged API write is lost",
    "postgresql-write": "no acknowledged PostgreSQL write is lost",
    "watch": "no watch misses an event",
    "job-index": "no Job index is counted twice",
    "identity": "no two pods of a StatefulSet have one identity at once",
    "convergence": "everything converges",
    "store-log": "no member of the store commits what the others have not",
    "stall": "stalled disks restart nothing, and a stalled leader is replaced",
    "test": "the test itself works, and every client has made progress",
}
INSTALLER_RULES = {
    "repeat": "a command that a power cut has interrupted can be repeated",
    "stall": "stalled disks restart nothing in a cluster with one control plane",
    "test": "the test itself works",
}
SLOW_RULES = {rule: text for rule, text in RULES.items() if rule != "stall"} | {"slow": "a slow cluster makes progress, and restarts nothing"}
SABOTAGED_RULES = ["api-write", "postgresql-write", "watch", "job-index", "identity", "convergence"]
PROGRESS = ["API writes", "PostgreSQL writes", "watch events", "StatefulSet containers"]
CONVERGE_EVERY_SECONDS = 300
CONVERGE_SECONDS = int(os.environ.get("CONVERGE_SECONDS", 420 * TIME_SCALE))  # A container's restart delay can reach five minutes.
KUBECTL = ["build/tools/kubectl", "--kubeconfig", "build/cluster/admin.kubeconfig", "--request-timeout=20s"]


def start_cluster(output: Path, *commands: list[str]) -> None:
    for host in hosts.HOSTS:
        host.create(output)
    settings = {"NO_BUILD": "1", "NO_DEMO": "1", "CHAOS_CLOCKS": str(output / "clocks"), "LD_PRELOAD": os.path.abspath("build/lib/chaos-clock.so")}
    with open(output / "up.log", "w") as log:
        for command in (["deploy/up"], *commands):
            subprocess.run(command, env=os.environ | settings, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=True)
    for host in hosts.HOSTS:  # The sandbox's scripts do not sync the files that stand for a host's operating system.
        hosts.run("sync", "--file-system", host.disk.path)
    hosts.plug_in_test()
    report.say("the cluster is up")


def save_state(output: Path) -> None:
    """Keeps what is needed to understand a failure, because the cluster ends with the run."""
    with open(output / "objects.yaml", "w") as file:
        kinds = "nodes,pods,deployments,replicasets,statefulsets,jobs,endpointslices,leases,events"
        subprocess.run([*KUBECTL, "get", kinds, "-A", "-o", "yaml"], stdout=file, stderr=file)
    for worker in hosts.WORKERS:
        with contextlib.suppress(OSError, RuntimeError):
            script = "ip address; ip route; nft list ruleset; grep -r '' /var/lib/cni; ps -ef; ctr -n k8s.io containers ls; true"
            (output / worker.name / "state.txt").write_text(worker.run("timeout", "10", "bash", "-c", script))
            shutil.copytree(worker.disk.path / "var/log/pods", output / worker.name / "pods", dirs_exist_ok=True)


def check_store_logs() -> None:
    """A member that notices this exits, and its restart hides the fault from the clients."""
    for host in hosts.CONTROL_PLANES:
        for path in (host.logs / "etcd-lite").iterdir():
            with contextlib.suppress(FileNotFoundError):  # It was rotated meanwhile.
                if b"log contradicts what was committed" in path.read_bytes():
                    report.violation("store-log", f"see {path}")


def run_faults(load: Load, options: argparse.Namespace) -> None:
    schedule = faults.Schedule(options.seed, options.faults.split(), is_dense=options.seconds < CONVERGE_EVERY_SECONDS)
    load.start_changes()
    end = time.monotonic() + options.seconds
    while time.monotonic() < end:
        pause_at = min(end, time.monotonic() + CONVERGE_EVERY_SECONDS)
        while time.monotonic() < pause_at:
            schedule.run_round()
            load.verify_watches()
        has_converged = load.converge(CONVERGE_SECONDS)
        check_store_logs()
        if not has_converged:
            return


def run(options: argparse.Namespace) -> None:
    if options.installer:
        start_cluster(options.output)
        installer.run(options.seconds, options.seed, options.output)
        return
    flushes = slowness.Flushes() if options.slow else None
    start_cluster(options.output, [*KUBECTL, "apply", "-f", "tests/chaos/cluster/load.yaml"], ["deploy/example", "postgresql"])
    load = Load(options.seed, options.output)
    hosts.wait_for("the first row in PostgreSQL", lambda: load.database.acknowledged)
    if not load.converge(CONVERGE_SECONDS):
        return
    if options.sabotage:
        scenarios.sabotage(load)
        load.converge(1)
        return
    if flushes:
        scenarios.slow_down(load, flushes, CONVERGE_SECONDS)
        scenarios.start_cold(load, CONVERGE_SECONDS)
        check_store_logs()
        run_faults(load, options)
        return
    if "stall" in options.faults:
        scenarios.stall_all_disks()
        scenarios.stall_leader(load)
    if "power" in options.faults:
        scenarios.cut_power_after_import(options.output)
    if "network" in options.faults:
        scenarios.delete_interfaces()
    if load.converge(CONVERGE_SECONDS):
        run_faults(load, options)


def print_verdict(options: argparse.Namespace) -> bool:
    rules = INSTALLER_RULES if options.installer else SLOW_RULES if options.slow else RULES
    for name in ["interrupted commands"] if options.installer else PROGRESS:
        if not report.counts[name]:
            report.violation("test", f"there were no {name}")
    report.say(", ".join(f"{count} {name}" for name, count in sorted(report.counts.items())))
    failed = 0
    for rule, promise in rules.items():
        must_fail = options.sabotage and rule in SABOTAGED_RULES
        is_ok = bool(report.violations[rule]) == must_fail
        print(f"  {'ok  ' if is_ok else 'FAIL'}  {'sabotage is noticed: ' if must_fail else ''}{promise}")
        if not is_ok:
            failed += 1
            print("".join(f"        | {text}\n" for text in report.violations[rule][:5]), end="")
    print(f"{len(rules) - failed} passed, {failed} failed")
    return not failed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seconds", type=int)
    parser.add_argument("seed", type=int)
    parser.add_argument("output", type=Path)
    parser.add_argument("--faults", default=os.environ.get("FAULTS") or " ".join(faults.FAULTS))
    parser.add_argument("--sabotage", action="store_true", default=bool(os.environ.get("SABOTAGE")))
    parser.add_argument("--installer", action="store_true", default=bool(os.environ.get("INSTALLER")))
    parser.set_defaults(slow=bool(os.environ.get("SLOW")))
    options = parser.parse_args()
    if unknown := set(options.faults.split()) - set(faults.FAULTS):
        parser.error(f"there is no fault {' or '.join(sorted(unknown))}; there are: {' '.join(faults.FAULTS)}")
    if os.getppid() != 1:
        parser.error("run tests/chaos/cluster.sh, which isolates the cluster from this machine")
    for number in (signal.SIGTERM, signal.SIGHUP):  # A process that waits for a frozen disk cannot even be killed.
        signal.signal(number, signal.default_int_handler)
    try:
        run(options)
    except (Exception, KeyboardInterrupt):
        report.violation("test", traceback.format_exc())
    finally:
        for host in hosts.HOSTS:
            host.disk.thaw()
    if any(report.violations.values()):
        save_state(options.output)
    return 0 if print_verdict(options) else 1


if __name__ == "__main__":
    status = main()
    sys.stdout.flush()
    os._exit(status)  # The load's threads are still using OpenSSL, which a normal exit would free under them.
