"""What a cluster looks like when it has recovered. Each function yields what is still different."""
import http.client
import ipaddress
from typing import Iterator

import api
from api import Client, Object, has_condition, name_of
from hosts import WORKERS, Host
from ledger import PRIMARY_PORT, REPLICA_PORT, Database
from workloads import JOBS, WEB, Identities

WEB_PORT, EDGE_PORT = 30100, 8100


def nodes(client: Client) -> Iterator[str]:
    for node in client.items("/api/v1/nodes"):
        if not has_condition(node, "Ready") or node["spec"].get("taints"):
            yield f"node {name_of(node)} is not ready or has the taints {node['spec'].get('taints')}"


def controllers(client: Client) -> Iterator[str]:
    for kind, fields in (("deployments", ["replicas", "updatedReplicas", "availableReplicas"]),
                         ("statefulsets", ["replicas", "updatedReplicas", "readyReplicas"]),
                         ("daemonsets", ["updatedNumberScheduled", "numberReady"])):
        for item in client.items(f"/apis/apps/v1/{kind}"):
            status, wanted = item["status"], item["spec"].get("replicas", len(WORKERS))
            if status.get("observedGeneration") != item["metadata"]["generation"] or any(status.get(f, 0) != wanted for f in fields):
                yield f"{kind}/{name_of(item)} wants {wanted} pods and has {[(f, status.get(f, 0)) for f in fields]}"
    for job in client.items(JOBS):
        if not has_condition(job, "Complete"):
            yield f"Job {name_of(job)} is not complete: {job['status']}"


def pods(client: Client, all_pods: list[Object]) -> Iterator[str]:
    jobs = {job["metadata"]["uid"] for job in client.items(JOBS)}
    for pod in all_pods:
        metadata, status = pod["metadata"], pod["status"]
        job = metadata["labels"].get("batch.kubernetes.io/controller-uid")
        if "deletionTimestamp" in metadata or metadata.get("finalizers") or (job and job not in jobs):
            yield f"pod {name_of(pod)} is terminating, has a finalizer or has lost its Job"
        elif status["phase"] not in ("Succeeded", "Failed") and not has_condition(pod, "Ready"):
            yield f"pod {name_of(pod)} is not ready: {[c['state'] for c in status.get('containerStatuses', [])]}"


def leftovers(worker: Host, all_pods: list[Object]) -> Iterator[str]:
    own = [pod for pod in all_pods if pod["spec"].get("nodeName") == worker.name]
    directories = {path.name for path in worker.disk.path.glob("var/lib/kubelet/pods/*")}
    if orphans := directories - {pod["metadata"]["uid"] for pod in own}:
        yield f"{worker.name} has the directories of deleted pods: {sorted(orphans)}"
    used = {ipaddress.ip_address(entry["ip"]) for pod in own if pod["status"]["phase"] == "Running" for entry in pod["status"].get("podIPs", [])}
    leased = {ipaddress.ip_address(path.name) for pattern in ("10.*", "fd00:*") for path in worker.disk.path.glob(f"var/lib/cni/*/*/{pattern}")}
    if leased != used:
        yield f"the address leases of {worker.name} differ from its pods' addresses in {sorted(map(str, leased ^ used))}"


def fetch(host: Host, port: int, path: str) -> str:
    connection = http.client.HTTPConnection(host.address, port, timeout=3 * api.TIME_SCALE)
    try:
        connection.request("GET", path)
        return connection.getresponse().read().decode(errors="replace")
    except api.NETWORK_ERRORS as error:
        return repr(error)
    finally:
        connection.close()


def traffic(client: Client, all_pods: list[Object]) -> Iterator[str]:
    slices = client.items("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=kubernetes.io/service-name=web")
    endpoints = sorted(endpoint["addresses"][0] for item in slices for endpoint in item.get("endpoints") or [])
    addresses = sorted(pod["status"].get("podIP", "") for pod in all_pods if pod["metadata"]["labels"].get("app") == "web" and has_condition(pod, "Ready"))
    if endpoints != addresses:
        yield f"the Service web has the endpoints {endpoints}, but its pods are {addresses}"
    version = client.call("GET", WEB)["spec"]["template"]["metadata"]["annotations"]["version"]
    for worker in WORKERS:
        for port, path, wanted in [(EDGE_PORT, "/greeting", "hello")] + 8 * [(WEB_PORT, "/version", version)]:
            if (answer := fetch(worker, port, path)) != wanted:
                yield f"{worker.name}:{port}{path} answers {answer!r} instead of {wanted!r}"
                break


def differences(client: Client, database: Database, identities: Identities) -> list[str]:
    """The later stages are checked only when the earlier ones have converged, because they may have to wait for timeouts."""
    try:
        all_pods = client.items("/api/v1/pods")
        if found := [*nodes(client), *controllers(client), *pods(client, all_pods)]:
            return found
        found = [text for worker in WORKERS for text in leftovers(worker, all_pods)]
        members = sorted((name_of(pod), pod["metadata"]["uid"]) for pod in all_pods if pod["metadata"]["labels"].get("app") == "member")
        if (running := sorted(identities.members.values())) != members:
            found.append(f"the StatefulSet has the pods {members}, but {running} are running")
        found += traffic(client, all_pods)
        if behind := database.rows(PRIMARY_PORT) - database.rows(REPLICA_PORT):
            found.append(f"PostgreSQL's replica lacks {len(behind)} rows")
        return found
    except api.Unavailable as error:
        return [str(error)]
