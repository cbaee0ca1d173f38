"""The sidecars of CSI drivers, and what kubelets report about volumes.

Every driver attaches at once, unless its name begins with `broken`. Only a driver whose name begins with `dynamic` provisions and deletes.
With `mounts: true` in the scenario, nodes report the attached volumes of their pods as in use.
"""
from api import at
from session import Player
from worlds.control.kubelets import Kubelets, is_finished

PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"


def annotation(thing, key):
    return at(thing, "metadata.annotations", {}).get(key, "")


class Volumes(Player):
    def set_up(self):
        self.is_paused, self.handled, self.reasons = False, {}, {}

    def notice(self, thing, is_deleted):
        if thing["kind"] == "Event" and at(thing, "involvedObject.kind") == "PersistentVolumeClaim":
            self.reasons.setdefault(at(thing, "involvedObject.uid"), {})[thing["reason"]] = thing["type"]

    def observe(self):
        """Why the user's new claims wait."""
        pending = [claim["metadata"] for claim in self.objects.of_kind("PersistentVolumeClaim") if claim["status"]["phase"] == "Pending"]
        return {f"Waiting/{claim['name']}": self.reasons.get(claim["uid"]) for claim in pending
                if self.objects.born[claim["uid"]] == self.session.step and not claim.get("ownerReferences")}

    def once(self, thing, method, path, body):
        """One request for each version of an object."""
        if self.handled.get(thing["metadata"]["uid"]) is thing:
            return False
        self.handled[thing["metadata"]["uid"]] = thing
        return self.api.call(method, path, body)[0] < 300

    def attach(self, attachment):
        if at(attachment, "status.attached") or at(attachment, "status.attachError"):
            return False
        status = {"attachError": {"message": "broken"}} if attachment["spec"]["attacher"].startswith("broken") else {"attached": True}
        return self.once(attachment, "PATCH", self.api.path_of(attachment) + "/status", {"status": status})

    def provision(self, claim):
        driver, spec = annotation(claim, "volume.kubernetes.io/storage-provisioner"), claim["spec"]
        name = f"{self.session.id}-for-{claim['metadata']['name']}-{self.objects.born[claim['metadata']['uid']]}"
        storage_class = self.objects.get("StorageClass", spec.get("storageClassName"))
        if not driver.startswith("dynamic") or spec.get("volumeName") or not storage_class or self.objects.get("PersistentVolume", name):
            return False
        volume = {"capacity": spec["resources"]["requests"], "csi": {"driver": driver, "volumeHandle": name},
                  "persistentVolumeReclaimPolicy": storage_class["reclaimPolicy"],
                  "claimRef": {key: claim["metadata"][key] for key in ("namespace", "name", "uid")},
                  **{key: spec.get(key) for key in ("accessModes", "storageClassName", "volumeMode", "volumeAttributesClassName")}}
        body = {"metadata": {"name": name, "annotations": {PROVISIONED_BY: driver}}, "spec": volume}
        return self.once(claim, "POST", self.api.path("PersistentVolume"), body)

    def delete(self, volume):
        is_due = (at(volume, "status.phase"), volume["spec"]["persistentVolumeReclaimPolicy"]) == ("Released", "Delete")
        is_ours = annotation(volume, PROVISIONED_BY).startswith("dynamic") and not at(volume, "metadata.deletionTimestamp")
        return is_due and is_ours and self.once(volume, "DELETE", self.api.path_of(volume), None)

    def disks_of(self, pod):
        for volume in pod["spec"].get("volumes", []):
            name = at(volume, "persistentVolumeClaim.claimName", f"{pod['metadata']['name']}-{volume['name']}")
            bound = self.objects.get("PersistentVolume", at(self.objects.get("PersistentVolumeClaim", name), "spec.volumeName"))
            if csi := at(bound, "spec.csi"):
                yield f"kubernetes.io/csi/{csi['driver']}^{csi['volumeHandle']}"

    def report_mounts(self, node):
        if any(each["type"] == "Ready" and each["status"] != "True" for each in node["status"]["conditions"]):
            return False
        pods = [pod for pod in self.objects.of_kind("Pod") if at(pod, "spec.nodeName") == node["metadata"]["name"] and not is_finished(pod)]
        disks = sorted({disk for pod in pods for disk in self.disks_of(pod)})
        self.handled.pop(node["metadata"]["uid"], None)
        return disks != at(node, "status.volumesInUse", []) and self.once(
            node, "PATCH", self.api.path_of(node) + "/status", {"status": {"volumesInUse": disks}})

    def act(self):
        work = {} if self.is_paused else {
            "VolumeAttachment": self.attach, "PersistentVolumeClaim": self.provision, "PersistentVolume": self.delete}
        if self.session.body.get("mounts") and not self.session.player(Kubelets).is_paused:
            work["Node"] = self.report_mounts
        return any([action(thing) for kind, action in work.items() for thing in self.objects.of_kind(kind)])

    def step_drivers(self, step):
        """{drivers: pause|resume}"""
        self.is_paused = step["drivers"] == "pause"


PLAYER = Volumes
