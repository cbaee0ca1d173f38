"""The pods behind the streams, and the hops in between."""
import json
import os
import subprocess

from waiting import wait_for

NS, HOST, DATA, WORK = (os.environ[name] for name in ("NS", "HOST", "DATA", "WORK"))
KUBECTL = [os.environ["KUBECTL"], "-n", NS]
CONTROL_PLANES = ("cp-1", "cp-2", "cp-3")
FAILURES = (subprocess.CalledProcessError,)


def run(*command, text=None):
    try:
        return subprocess.run(command, input=text or "", capture_output=True, text=True, check=True).stdout
    except subprocess.CalledProcessError as error:
        error.add_note(error.stderr)
        raise


def on(host, script):
    return run("deploy/host", host, "sh", "-c", script)


def create(kind, name, **members):
    metadata = {"name": name, "labels": {"app": name}}
    run(*KUBECTL, "create", "-f", "-", text=json.dumps({"apiVersion": "v1", "kind": kind, "metadata": metadata, **members}))


def start_pod(name, script, image="BUSYBOX", restart="Never", stdin=False):
    container = {"name": "main", "image": os.environ[image], "command": ["sh", "-c", script], "stdin": stdin,
                 "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    create("Pod", name, spec={"nodeName": HOST, "restartPolicy": restart, "terminationGracePeriodSeconds": 0, "containers": [container],
                              "volumes": [{"name": "data", "hostPath": {"path": DATA}}]})
    wait_for(name, lambda: "running" in run(*KUBECTL, "get", "pod", name, "-o", "jsonpath={.status.containerStatuses[*].state}"), 60, 0.3)
    return name


def node_port(service, name, namespace=NS):
    return run(*KUBECTL, "-n", namespace, "get", "service", service, "-o", f"jsonpath={{.spec.ports[?(@.name=='{name}')].nodePort}}")


def memory_of_servers():
    """In MB, of the apiservers and the kubelet."""
    programs = [(host, "apiserver") for host in CONTROL_PLANES] + [(HOST, "kubelet")]
    return sum(int(on(host, f"grep RssAnon /proc/$(pgrep -xo {name})/status").split()[1]) for host, name in programs) // 1000


def kubelet_connections():
    return len(on(HOST, "ss -Htn state established 'sport = :10250'").splitlines())


def signal_on(hosts, signal, pids):
    """`pids` is a command that prints process IDs within the host."""
    return lambda: [on(host, f"kill -{signal} $({pids})") for host in hosts]


def kill_service(name):
    return lambda: run("sv", "kill", os.path.abspath(f"build/cluster/service/{name}"))


def cut_network():
    on(HOST, "ip link set eth0 arp off && ip neighbour flush dev eth0")


def restore_network():
    on(HOST, "ip link set eth0 arp on")


BACKEND_PID = "pgrep -f '^node /data/backend.js$'"
WORKERS = ("worker-1", "worker-2")
FAULTS = {
    "the backend is killed": signal_on([HOST], "KILL", BACKEND_PID),
    "the shim is killed": signal_on([HOST], "KILL", f"ps -o ppid= -p $({BACKEND_PID})"),
    "containerd is killed": signal_on([HOST], "KILL", "pgrep -x containerd"),
    "the kubelet is killed": signal_on([HOST], "KILL", "pgrep -xo kubelet"),
    "the kubelet stops": signal_on([HOST], "TERM", "pgrep -xo kubelet"),
    "the apiserver is killed": signal_on(CONTROL_PLANES, "KILL", "pgrep -xo apiserver"),
    "the apiserver stops": signal_on(CONTROL_PLANES, "TERM", "pgrep -xo apiserver"),
    "the load balancer is killed": kill_service("haproxy"),
    "nginx is killed": signal_on(WORKERS, "KILL", "pgrep -f '^nginx: worker'"),
    "the ingress controller is killed": signal_on(WORKERS, "KILL", "pgrep -x ingress-control"),
    "the sandbox's relay is killed": kill_service("published-ports"),
    "the node vanishes": cut_network,
}
