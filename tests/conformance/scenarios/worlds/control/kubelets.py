"""The kubelets of the nodes that are not Unknown. What a pod does depends on how its first container's image begins:

    bad      never starts            unready  runs and is not ready      exitN  ends at once with the code N
    stuck    runs and never stops    fresh    has just become ready      other  runs, and has been ready for long
"""
import itertools
import re

from api import at, timestamp
from session import Player

addresses = itertools.count(256)
LONG_AGO = 3000  # seconds; Jobs and ReplicaSets need not back off for a pod that ended then


def is_finished(pod):
    return pod["status"]["phase"] in ("Succeeded", "Failed")


class Kubelets(Player):
    def set_up(self):
        self.is_paused, self.written = False, {}

    def write(self, pod, phase, state, is_ready=False, age=None, restarts=None, conditions=(), **more):
        if age is None:  # ReplicaSets rank pods by the logarithm of this age, so each step gets another
            age = 1.3 * 2 ** max(28 - self.session.step, 9)
        restarts = at(pod, "status.containerStatuses", [{}])[0].get("restartCount", 0) if restarts is None else restarts
        containers = [{"name": each["name"], "image": each["image"], "imageID": "", "ready": is_ready, "restartCount": restarts,
                       "state": state} for each in pod["spec"]["containers"]]
        ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": timestamp(age)}
        status = {"phase": phase, "conditions": [ready, *conditions], "containerStatuses": containers, **more}
        if not at(pod, "status.startTime"):
            number = next(addresses)
            ips = [f"10.{128 + (number >> 16)}.{number >> 8 & 255}.{number & 255}",
                   f"fd00:244::{1 + (number >> 12):x}:1{number & 4095:03x}"]
            status.update(startTime=timestamp(age), podIP=ips[0], podIPs=[{"ip": ip} for ip in ips])
        self.send(pod, "PATCH", "/status", {"metadata": {"uid": pod["metadata"]["uid"]}, "status": status})

    def send(self, pod, method, suffix, body):
        self.written[pod["metadata"]["uid"]] = pod
        self.api.call(method, self.api.path_of(pod) + suffix, body, "strategic")

    def finish(self, pod, code, ago=LONG_AGO, **more):
        self.write(pod, "Failed" if code else "Succeeded", {"terminated": {"exitCode": code, "finishedAt": timestamp(ago)}}, **more)

    def advance(self, pod):
        """Takes the next step of the pod's life, if there is one."""
        image, metadata = pod["spec"]["containers"][0]["image"], pod["metadata"]
        if "deletionTimestamp" in metadata:
            if not metadata["deletionGracePeriodSeconds"] or image.startswith("stuck"):
                return False
            if not is_finished(pod):
                self.finish(pod, 143)
            self.send(pod, "DELETE", "", {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}})
        elif at(pod, "status.startTime") or is_finished(pod):
            return False
        elif image.startswith("bad"):
            self.write(pod, "Pending", {"waiting": {"reason": "ImagePullBackOff"}})
        elif (code := re.match(r"exit(\d+)", image)) and pod["spec"]["restartPolicy"] != "Always":
            self.finish(pod, int(code[1]))
        else:
            self.write(pod, "Running", {"running": {}}, not image.startswith("unready"), 0 if image.startswith("fresh") else None)
        return True

    def advance_all(self):
        alive = {node["metadata"]["name"] for node in self.objects.of_kind("Node")
                 if not any(each["type"] == "Ready" and each["status"] == "Unknown" for each in at(node, "status.conditions", []))}
        return any([self.advance(pod) for pod in self.objects.of_kind("Pod")
                    if at(pod, "spec.nodeName") in alive and self.written.get(pod["metadata"]["uid"]) is not pod])

    def act(self):
        return not self.is_paused and self.advance_all()

    def step_kubelets(self, step):
        """{kubelets: pause|once|resume}. With `once`, each pod takes one step, which shows the order of a rollout."""
        self.is_paused = step["kubelets"] != "resume"
        if step["kubelets"] == "once":
            self.advance_all()

    def step_pod(self, step):
        """{pod: TARGET, becomes: ready|unready|succeeded|failed|evicted, code: N, restarts: N, ago: SECONDS}"""
        pods = [pod for pod in self.session.find(step["pod"]) if at(pod, "spec.nodeName") and not is_finished(pod)]
        for pod in pods:
            if step["becomes"] in ("ready", "unready"):
                self.write(pod, "Running", {"running": {}}, step["becomes"] == "ready", step.get("ago"), step.get("restarts"))
            elif step["becomes"] == "evicted":
                disruption = {"type": "DisruptionTarget", "status": "True", "reason": "TerminationByKubelet"}
                self.finish(pod, 137, step.get("ago", LONG_AGO), reason="Evicted", conditions=[disruption])
            else:
                self.finish(pod, step.get("code", 1) if step["becomes"] == "failed" else 0, step.get("ago", LONG_AGO))
        return len(pods)

    def adjust(self, thing):
        """What only this player writes says nothing about the components."""
        if thing["kind"] == "Pod":
            for key in ("containerStatuses", "podIP", "podIPs", "startTime"):
                thing["status"].pop(key, None)


PLAYER = Kubelets
