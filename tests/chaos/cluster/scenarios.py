"""Fixed situations that run before the random faults."""
import contextlib
import time
from pathlib import Path
from typing import Callable, TypeVar

import faults
import hosts
import report
import slowness
from api import TIME_SCALE, Client, Unavailable, name_of, revision
from held import held
from hosts import HOSTS, WORKERS
from ledger import LEDGER, PRIMARY_PORT, REPLICA_PORT
from load import Load
from workloads import JOBS, PODS, WEB

T = TypeVar("T")


def retry(attempt: Callable[[], T]) -> T:
    """Returns the first result that is true."""
    return hosts.wait_for("the API", attempt, retry_on=(Unavailable,))


def running(client: Client) -> set[str]:
    """Describes all components' processes and all pods. A restart or an eviction changes the result."""
    programs = faults.CONTROL_PLANE_PROGRAMS + ["kubelet", "containerd", "kube-proxy"]
    found = {f"{program} on {host.name} with pid {pid}" for host in HOSTS for program in programs for pid in host.processes(program)}
    for pod in client.items("/api/v1/pods"):
        restarts = [container["restartCount"] for container in pod["status"].get("containerStatuses", [])]
        found.add(f"pod {name_of(pod)} with UID {pod['metadata']['uid']} and {restarts} restarts")
    return found


def wait_for_writes(load: Load) -> float:
    """Returns after how many seconds every writer had succeeded again, at whichever apiserver."""
    began = time.monotonic()
    counts = [len(writer.changes) for writer in load.writers]
    # The first success may be of a request that was committed earlier.
    hosts.wait_for("API writes", lambda: all(len(writer.changes) > count + 1 for writer, count in zip(load.writers, counts)), 30 * TIME_SCALE)
    return time.monotonic() - began


def stall_all_disks() -> None:
    client = Client(timeout=30)
    before = retry(lambda: running(client))
    report.say("stall all disks for 10 s")
    with faults.stalled(HOSTS):
        time.sleep(10)
    # A leader that has renewed its Lease since the stall has survived it.
    for name in ("kube-controller-manager", "kube-scheduler"):
        path = f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{name}"
        stale = retry(lambda: revision(client.call("GET", path)))
        retry(lambda: revision(client.call("GET", path)) != stale)
    for gone in sorted(before - retry(lambda: running(client))):
        report.violation("stall", f"{gone} did not survive a stall of all disks")


def stall_leader(load: Load) -> None:
    leader = hosts.store_leader() or hosts.CONTROL_PLANES[0]
    report.say(f"stall the disk of the store's leader, {leader.name}")
    with faults.stalled([leader]):
        try:
            report.say(f"all writers had succeeded twice after {wait_for_writes(load):.1f} s")
        except TimeoutError:
            report.violation("stall", "writes do not resume while the leader's disk hangs")


def cut_power_after_import(output: Path) -> None:
    """containerd does not sync the layers that it unpacks. The pod must become ready for the cluster to converge."""
    worker, root, archive = WORKERS[0], output / "image", output / "image.tar"
    hosts.run("cp", "-a", "build/images/busybox.rootfs", root)
    (root / "unique").write_text("so that this layer is new")
    hosts.run("deploy/images/mkimage", root, "skiff.local/fresh:1", '{"Env": ["PATH=/bin:/usr/bin"]}', archive)
    report.say(f"import an image on {worker.name} and cut the power")
    hosts.run("deploy/images/import", worker.name, archive)
    with faults.without_power([worker]):
        container = {"name": "fresh", "image": "skiff.local/fresh:1", "command": ["sh", "-c", "grep new /unique && exec sleep 1000000"]}
        pod = {"metadata": {"name": "fresh", "labels": {"app": "fresh"}}, "spec": {"nodeName": worker.name, "containers": [container]}}
        hosts.wait_for("the pod", lambda: Client().request("POST", PODS, pod)[0] in (201, 409))


def delete_interfaces() -> None:
    """The pods that lose their interfaces must get new ones for the cluster to converge."""
    report.say(f"delete all pods' interfaces on {WORKERS[1].name}")
    WORKERS[1].run("bash", "-c", "ip -brief link show master cni0 | cut -d@ -f1 | xargs -n 1 ip link delete")


def require_progress(load: Load, replicas: int, seconds: float) -> None:
    """Clients must write, and a Deployment must get a new pod, for which every component is needed."""
    try:
        report.say(f"all writers had succeeded twice after {wait_for_writes(load):.0f} s")
        retry(lambda: Client().call("PATCH", WEB, {"spec": {"replicas": replicas}}))
        load.converge(seconds)
        rows = len(load.database.acknowledged)
        hosts.wait_for("a row in PostgreSQL", lambda: len(load.database.acknowledged) > rows)
    except TimeoutError as error:
        report.violation("slow", str(error))


def avoidances() -> set[str]:
    lines = ((host, line) for host in HOSTS for line in (host.logs / "kube-proxy.log").read_text().splitlines())
    return {f"{host.name}: {line}" for host, line in lines if "Avoiding a node" in line}


def slow_down(load: Load, flushes: slowness.Flushes, seconds: float) -> None:
    for port in (PRIMARY_PORT, REPLICA_PORT):  # After a crash, PostgreSQL would flush a thousand files one by one.
        with load.database.cursor(port) as cursor:
            cursor.execute("ALTER SYSTEM SET recovery_init_sync_method = syncfs")
    before = retry(lambda: running(Client()))
    avoided = avoidances()
    slowness.slow_down(flushes)
    require_progress(load, 4, seconds)
    for gone in sorted(before - retry(lambda: running(Client()))):
        report.violation("slow", f"{gone} did not survive the slowness")
    for alarm in sorted(avoidances() - avoided):
        report.violation("slow", f"a slow node lost its traffic, says {alarm}")


def start_cold(load: Load, seconds: float) -> None:
    with faults.without_power(HOSTS):
        report.say("all hosts have lost power, and start again")
    require_progress(load, 5, seconds)


def sabotage(load: Load) -> None:
    """Breaks every promise on purpose in the running cluster, to show that the checks notice."""
    client = Client(timeout=30)
    report.say("sabotage: delete an acknowledged ConfigMap, and hide an event from a watcher")
    hosts.wait_for("a ConfigMap", lambda: load.writers[0].created and load.watchers[0].streams[-1].events)
    client.call("DELETE", f"{LEDGER}/{load.writers[0].created[-1]}")
    load.watchers[0].streams[-1].events.pop(0)

    report.say("sabotage: count a Job's index that never ran")
    job = load.jobs.manifest()
    job["spec"]["managedBy"] = "example.com/nobody"
    client.call("POST", JOBS, job)
    client.call("PATCH", f"{JOBS}/{name_of(job)}/status", {"status": {"succeeded": 2, "completedIndexes": "0"}})

    report.say("sabotage: force the deletion of a StatefulSet's pod while its kubelet is paused")
    node = client.call("GET", f"{PODS}/member-0")["spec"]["nodeName"]
    with held("pause", f"kubelet@{node}"):
        client.call("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": True}})  # which also prevents convergence
        client.call("DELETE", f"{PODS}/member-0?gracePeriodSeconds=0")
        with contextlib.suppress(TimeoutError):
            hosts.wait_for("the second pod", lambda: report.violations["identity"], 5)

    report.say("sabotage: let PostgreSQL acknowledge commits before it flushes them, and cut the power")
    with load.database.cursor(PRIMARY_PORT) as cursor:
        for statement in ("ALTER SYSTEM SET synchronous_commit = off", "ALTER SYSTEM SET wal_writer_delay = '10s'", "SELECT pg_reload_conf()"):
            cursor.execute(statement)
    time.sleep(3)
    with faults.without_power(WORKERS):
        pass
    retry(lambda: load.database.rows(PRIMARY_PORT))
    with load.paused():
        retry(lambda: load.verify_writes() is None)
