"""Steps that act on the node and in its containers, behind the kubelet's back."""
import base64
import json
import subprocess

import grpc

from api import at
from cluster import wait_for
from session import Player

from .lag import Lag

INSPECT = """id; hostname; pwd; umask; grep -E '^(Cap|NoNewPrivs|Seccomp:)' /proc/self/status; cat /etc/hosts
grep -v ^options /etc/resolv.conf; grep ^options /etc/resolv.conf | xargs -n 1 | sort
stat -c '%n %a %u %g' /etc/hosts /dev/termination-log; env | sort
awk '$2 !~ "^/(proc|sys)/" {print $2, substr($4, 1, 2)}' /proc/mounts | sort"""


def one_line(output):
    return output.strip().replace("\n", " | ").replace("\t", " ")


class Containers(Player):
    def set_up(self):
        names = self.objects.names
        names.tokens[self.cluster.node_ip] = "<ip of the node>"
        names.tokens[self.api.must("GET", "/api/v1/nodes/node")["metadata"]["uid"]] = "<uid of the node>"
        names.add(self.cluster.cgroup + "/", "/")
        names.add(str(self.cluster.directory), "<directory>")

    def notice(self, thing, is_deleted):
        if static_uid := thing["kind"] == "Pod" and at(thing, "metadata.annotations", {}).get("kubernetes.io/config.hash"):
            self.objects.names.add(static_uid, "<hash>")
            self.objects.flat.clear()

    def adjust(self, thing):
        if thing["kind"] != "Pod":
            return
        status = thing["status"]
        for container in status.get("initContainerStatuses", []) + status.get("containerStatuses", []):
            if at(container, "state.waiting.reason") == "CrashLoopBackOff":
                container["state"] = container["lastState"]
            if "terminated" in container["state"]:
                container.pop("lastState", None)
        if status.get("phase") in ("Succeeded", "Failed") and any("restart" in step for step in self.session.body["steps"]):
            status.update(podIP=None, podIPs=None)

    def running(self, target, name=None):
        """The IDs of the running containers with this name, by default the first of each pod."""
        found = []
        for pod in self.session.find(target):
            labels = {"io.kubernetes.pod.namespace": self.session.id, "io.kubernetes.pod.name": pod["metadata"]["name"],
                      "io.kubernetes.container.name": name or pod["spec"]["containers"][0]["name"]}
            listed = self.cluster.runtime.call("RuntimeService/ListContainers", filter={"label_selector": labels, "state": {"state": 1}})
            found += listed.get("containers", [])
        return found

    def execute(self, container, script):
        try:
            result = self.cluster.runtime.call("RuntimeService/ExecSync", container_id=container["id"], cmd=["sh", "-c", script])
        except grpc.RpcError:
            return "failed"
        output = b"".join(base64.b64decode(result.get(stream, "")) for stream in ("stdout", "stderr"))
        return {"output": one_line(output.decode(errors="replace")), "code": result.get("exit_code")}

    def step_run(self, step):
        """{run: SCRIPT, in: TARGET, container: NAME}: its output and exit code are compared."""
        return [self.execute(container, step["run"]) for container in self.running(step["in"], step.get("container"))]

    def step_inspect(self, step):
        """{inspect: TARGET, container: NAME}: what a process in the container sees."""
        return self.step_run({**step, "run": INSPECT, "in": step["inspect"]})

    def step_end(self, step):
        """{end: TARGET, container: NAME, code: 0|1|137}: makes `app` exit. With `sandbox: true`, kills the pod's sandbox instead."""
        containers = self.running(step["end"], step.get("container"))
        for container in containers:
            signal = {0: "SIGUSR1", 1: "SIGUSR2", 137: "SIGKILL"}[step.get("code", 137)]
            subprocess.run(["ctr", "-a", self.cluster.directory / "containerd.sock", "-n", "k8s.io", "task", "kill", "-s", signal,
                            container["pod_sandbox_id" if step.get("sandbox") else "id"]], check=False)
            self.session.player(Lag).ended.add(container["id"])
        return len(containers)

    def step_on_node(self, step):
        """{on-node: SCRIPT}: its output is compared. $CGROUP is the kubelet's cgroup root."""
        command = self.cluster.on_node("env", f"CGROUP={self.cluster.cgroup}", "sh", "-c", step["on-node"])
        return one_line(subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout)

    def step_capacity(self, step):
        """{capacity: {RESOURCE: AMOUNT}}: adds extended resources to the Node, and waits until the kubelet has made them allocatable."""
        path = "/api/v1/nodes/node"
        self.api.must("PATCH", f"{path}/status", {"status": {"capacity": step["capacity"]}})
        wait_for("allocatable", lambda: step["capacity"].items() <= self.api.must("GET", path)["status"]["allocatable"].items())

    def step_static(self, step):
        """{static: NAME, spec: SPEC, metadata: ...}: writes the manifest of the static pod NAME-node, or removes it if there is no spec."""
        path = self.cluster.directory / f"manifests/{self.session.id}-{step['static']}.json"
        if "spec" not in step:
            return path.unlink(missing_ok=True)
        metadata = {"name": step["static"], "namespace": self.session.id, **step.get("metadata", {})}
        draft = self.cluster.directory / path.name
        draft.write_text(json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": step["spec"]}))
        draft.rename(path)


PLAYER = Containers
