"""Steps that look at volumes from inside a container."""
import base64
import re
import time

import grpc

from api import at
from waiting import PATIENCE
from session import Player

from .containers import Containers

LIST = r"""for file in $(find /v); do
    echo "$file=$(stat -c '%A %u:%g' "$file") $(readlink "$file")$([ -L "$file" ] || [ ! -f "$file" ] || head -c 300 "$file" | tr '\n' '|')"
done 2>&1
awk '$5 ~ "^/v/" {print "mount " $5 "=" $6, $7, ($0 ~ "- tmpfs" ? "tmpfs " $NF : "")}' /proc/self/mountinfo"""
# Names of the directories with a set of files, tokens, peer groups, and what depends on the machine's disk, memory and kernel.
VARYING = {r"\.\.\d{4}_[\d_.]+": "..<set>", r"eyJ[\w.-]+": "<token>", r"(shared|master):\d+": r"\1", r"size=\d{7,}k": "size=<node>",
           r",(relatime|noswap|inode64|seclabel)": ""}
SLOW_MOUNT = 15  # seconds


class Mounts(Player):
    def set_up(self):
        self.created = {}

    def is_mounting(self, pod):
        has_failed = any(name == pod["metadata"]["name"] and severity == "Warning" for _, name, _, severity in self.objects.events)
        deadline = self.created.setdefault(pod["metadata"]["uid"], time.monotonic()) + SLOW_MOUNT
        return pod["status"]["phase"] == "Pending" and "'/v/" in str(pod["spec"]) and not has_failed and time.monotonic() < deadline

    def act(self):
        """Nothing shows that a kubelet is busy with a pod's volumes, or waits for an attachment."""
        return any(self.is_mounting(pod) for pod in self.objects.of_kind("Pod"))

    def files(self, container):
        try:
            result = self.cluster.runtime.call("RuntimeService/ExecSync", container_id=container["id"], cmd=["sh", "-c", LIST], timeout=50)
        except grpc.RpcError:
            return "failed"
        text = base64.b64decode(result.get("stdout", "")).decode(errors="replace")
        for pattern, replacement in VARYING.items():
            text = re.sub(pattern, replacement, text)
        return {name: value.strip() for name, _, value in (line.partition("=") for line in text.splitlines())}

    def step_files(self, step):
        """{files: TARGET, container: NAME}: the modes, owners and contents of everything in /v, and the mounts there."""
        return [self.files(container) for container in self.session.player(Containers).running(step["files"], step.get("container"))]

    def step_until(self, step):
        """{until: TARGET, is: PHASE|gone}: waits for what Kubernetes does only after a back-off."""
        deadline = time.monotonic() + 5 * PATIENCE
        while time.monotonic() < deadline:
            if ({at(thing, "status.phase") for thing in self.session.find(step["until"])} or {"gone"}) == {step["is"]}:
                return
            self.session.perform({"wait": 0.1})


PLAYER = Mounts
