"""The faults that are steps, and the choice of the weather."""
import dataclasses
import time
from random import Random
from typing import Callable

import aggregated
import api
import history
import model
from programs import Cluster

WATCHED = ["pods", "nodes", "persistentvolumes", "persistentvolumeclaims", "volumeattachments"]


class Faults:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.restarts: dict[Callable[[], None], float] = {}  # when each is due
        self.steps = {self.hold_watches: 10, self.hold_writes: 3, self.cut_off: 1, self.kill_manager: 1, self.kill_kubelet: 2, self.kill_driver: 1,
                      self.reboot: 0.5, self.restart_apiserver: 0.4, self.switch_aggregated_api: 1, self.change_weather: 2}

    def restart_later(self, random: Random, start: Callable[[], None]) -> str:
        seconds = random.choice([0.1, 0.5, 2])
        self.restarts[start] = time.monotonic() + seconds
        history.counts["restarts"] += 1
        return f"for {seconds} s"

    def restart_what_is_due(self) -> None:
        for start, due in list(self.restarts.items()):
            if due <= time.monotonic():
                del self.restarts[start]
                start()

    def end_all(self) -> None:
        history.step("all faults end")
        model.weather, aggregated.is_down = model.Weather(), False
        for client in self.cluster.clients:
            client.proxy.recover()
        self.restarts = dict.fromkeys(self.restarts, 0)
        self.restart_what_is_due()

    def change_weather(self, random: Random) -> str:
        model.weather = model.Weather(
            lost_reply=random.choice([0, 0.05, 0.2]), refusal=random.choice([0, 0, 0.05]), slow_request=random.choice([0, 0.02, 0.1]),
            slow_call=random.choice([0, 0.1, 0.3]), failure_before=random.choice([0, 0.1, 0.2]), failure_after=random.choice([0, 0.1, 0.3]))
        return "set the probabilities: " + ", ".join(f"{name.replace('_', ' ')} {value}" for name, value in dataclasses.asdict(model.weather).items())

    def hold_watches(self, random: Random) -> str:
        client, seconds = random.choice([self.cluster.manager] * 3 + self.cluster.clients), random.choice([0.5, 1, 3])
        resources = random.sample(WATCHED + ["configmaps", "shops"], random.randint(1, 2)) if client is self.cluster.manager else WATCHED
        client.proxy.held_until |= dict.fromkeys(resources, time.monotonic() + seconds)
        history.counts["lagging watches"] += 1
        return f"hold back the watches of {client.name} for {seconds} s: {', '.join(resources)}"

    def hold_writes(self, random: Random) -> str:
        """What the program has read is out of date when its write arrives."""
        client, seconds = random.choice([self.cluster.manager, *self.cluster.clients]), random.choice([0.5, 1, 2])
        client.proxy.writes_held_until = time.monotonic() + seconds
        return f"hold back the writes of {client.name} for {seconds} s"

    def cut_off(self, random: Random) -> str:
        client, seconds = random.choice(self.cluster.clients), random.choice([1, 3])
        client.proxy.cut_until = time.monotonic() + seconds
        return f"cut {client.name} off from the API for {seconds} s"

    def kill_manager(self, random: Random) -> str:
        self.cluster.manager.kill()
        return f"kill the controller-manager {self.restart_later(random, self.cluster.manager.start)}"

    def kill_kubelet(self, random: Random) -> str:
        node = random.choice(self.cluster.nodes)
        api.holds_soon(lambda: any(driver.calls for driver in node.drivers.values()))  # The worst moment is during a call.
        node.kill_kubelet()
        return f"kill the kubelet of {node.name} {self.restart_later(random, node.start)}"

    def kill_driver(self, random: Random) -> str:
        node, driver = random.choice(self.cluster.nodes), random.choice(model.CSI_DRIVERS)
        api.holds_soon(lambda: driver not in node.drivers or node.drivers[driver].calls)
        node.kill_driver(driver)
        return f"kill {driver} on {node.name} {self.restart_later(random, node.start)}"

    def reboot(self, random: Random) -> str:
        node = random.choice(self.cluster.nodes)
        node.power_off()
        return f"switch {node.name} off {self.restart_later(random, node.start)}"

    def restart_apiserver(self, _: Random) -> str:
        self.cluster.apiserver.kill()
        self.cluster.start_apiserver()
        history.counts["restarts"] += 1
        return "kill and restart the apiserver"

    def switch_aggregated_api(self, _: Random) -> str:
        aggregated.is_down = not aggregated.is_down
        return f"the aggregated API {'goes down' if aggregated.is_down else 'comes back'}"
