"""The life of one pod on a real node: containers end, fail probes, are replaced and resized, and the pod is ended in various ways.

A container ends at most once, because its second restart would wait for a back-off that expires between steps.
"""
WORLD = "node"
SIZE = {"requests": {"cpu": "5m", "memory": "4Mi"}, "limits": {"cpu": "500m", "memory": "64Mi"}}
SIZES = [{"requests": {"cpu": "8m"}}, {"limits": {"cpu": "1"}}, {"limits": {"memory": "48Mi"}}, {"limits": {"memory": "96Mi"}},
         {"requests": {"cpu": "900"}, "limits": {"cpu": "900"}}]


def script(text, **more):
    return {"exec": {"command": ["sh", "-c", text]}, **more}


def probe(text, **more):
    return script(text, periodSeconds=1, timeoutSeconds=20, **{"failureThreshold": 1, **more})


def patch(spec, **more):
    return {"patch": "Pod/a", "type": "strategic", "with": {"spec": spec}, **more}


class Life:
    """Each method in EVENTS may add to the pod what it needs, and returns a step."""

    def __init__(self, random):
        self.random, self.metadata = random, {}
        self.spec = {"containers": [self.container(name) for name in "cb"[:random.choice([1, 1, 2])]],
                     "restartPolicy": random.choice(["Always", "OnFailure", "Never"]),
                     "terminationGracePeriodSeconds": random.choice([0, 1, 3, 30])}
        self.unused = [("containers", each) for each in self.spec["containers"]]
        for name in random.sample(["i", "s"], random.choice([0, 0, 1, 1, 2])):
            container = {**self.container(name), **({"restartPolicy": "Always"} if name == "s" else {"command": ["true"]})}
            self.spec.setdefault("initContainers", []).append(container)
            self.unused += [("initContainers", container)] if name == "s" else []
        random.shuffle(self.unused)

    def container(self, name):
        extras = [{}, {}, {"resources": SIZE}, {"terminationMessagePolicy": "FallbackToLogsOnError"}]
        if name != "i":
            extras += [{"lifecycle": {"postStart": script("true")}}, {"startupProbe": probe("true")}]
        return {"name": name, "image": "app:1", **self.random.choice(extras)}

    def end(self, _, container):
        return {"end": "Pod/a", "container": container["name"], "code": self.random.choice([0, 1, 137])}

    def fail_probe(self, _, container):
        kind = self.random.choice(["readinessProbe", "livenessProbe"])
        more = {"terminationGracePeriodSeconds": 4} if kind == "livenessProbe" and self.random.random() < 0.5 else {}
        container[kind] = probe("test ! -e /tmp/bad", **more)
        return {"run": "touch /tmp/bad", "in": "Pod/a", "container": container["name"]}

    def change_image(self, field, container):
        image = self.random.choice(["app:2", f"$ID/{container['name']}:2"])
        return patch({field: [{"name": container["name"], "image": "app:2" if "imagePullPolicy" in container else image}]})

    def resize(self, field, container):
        container["resources"] = SIZE
        if self.spec["restartPolicy"] != "Never" and self.random.random() < 0.4:
            container["resizePolicy"] = [{"resourceName": self.random.choice(["cpu", "memory"]), "restartPolicy": "RestartContainer"}]
        return patch({field: [{"name": container["name"], "resources": self.random.choice(SIZES)}]}, subresource="resize")

    def debug(self, _, container):
        debugger = {"name": "e" + container["name"], "image": "app:2",
                    **self.random.choice([{}, {"targetContainerName": container["name"], "command": ["true"]}, {"command": ["false"]}])}
        return patch({"ephemeralContainers": [debugger]}, subresource="ephemeralcontainers")

    EVENTS = (end, end, fail_probe, change_image, resize, debug)

    def obstacle(self):
        """Keeps the pod from starting. Returns the steps before its creation, and the step that lets it go on."""
        first, kind = self.spec["containers"][0], self.random.choice(["init", "pull", "image", "startup"])
        if kind == "init":
            self.spec.setdefault("initContainers", []).append({"name": "j", "image": "app:1"})
            return [], {"end": "Pod/a", "container": "j", "code": self.random.choice([0, 0, 1])}
        if kind == "startup":
            first["startupProbe"] = probe("test -e /tmp/up", failureThreshold=1000)
            return [], {"run": "touch /tmp/up", "in": "Pod/a"}
        if kind == "image":
            first.update(image="$ID/absent:1", imagePullPolicy="Never")
            return [], patch({"containers": [{"name": "c", "image": "app:1"}]})
        first["image"] = "$ID/slow:1"
        return [{"registry": "stall", "image": first["image"]}], {"registry": "serve", "image": first["image"]}

    def last_step(self):
        if self.random.random() < 0.6:
            self.metadata["finalizers"] = ["example.com/hold"]
        return self.random.choice([{"delete": "Pod/a"}, {"delete": "Pod/a", "grace": 1}, {"evict": "Pod/a"},
                                   patch({"activeDeadlineSeconds": 1})])


def generate(random):
    life, before, steps = Life(random), [], []
    is_stuck = False
    if random.random() < 0.35:
        before, release = life.obstacle()
        is_stuck = not before and random.random() < 0.4 or release.get("code") == 1
        steps += [release] if not is_stuck or release.get("code") else []
    # Kubernetes removes init containers with their sandbox, and sometimes forgets how often they have run.
    if not is_stuck and "initContainers" not in life.spec and random.random() < 0.25:
        steps.append({"end": "Pod/a", "sandbox": True})
    elif not is_stuck:
        steps += [random.choice(Life.EVENTS)(life, *each) for each in life.unused[:2]]
    steps.append(life.last_step())
    if not is_stuck and random.random() < 0.1:
        steps[-1] = {"restart": "kubelet", "meanwhile": random.choice([[], steps[-1:]])}
    create = {"create": {"kind": "Pod", "metadata": {"name": "a", **life.metadata}, "spec": life.spec}}
    return {"world": WORLD, "steps": [{"together": [*before, create]}, *steps]}
