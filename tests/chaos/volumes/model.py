"""What the user has asked for, and the true state of the disks. The checks compare the cluster with it."""
import random
import threading
from dataclasses import dataclass, field
from pathlib import Path

WORK = Path("/run/volumes")
NODES = ["n1", "n2"]
ATTACHING, PLAIN, LOCAL = "attaching.test", "plain.test", "skiff.dev/local-path"  # Only the first needs VolumeAttachments.
CSI_DRIVERS = [ATTACHING, PLAIN]
MARKER = "marker"  # A file in each volume, which says whose data it is.


@dataclass(eq=False)
class Mount:
    path: str
    is_confirmed: bool = False  # The call has succeeded. A failed call may leave a mount too.
    is_readonly: bool = False


@dataclass(eq=False)
class Disk:
    driver: str
    handle: str
    modes: list[str]
    exists: bool = True
    attached: set[str] = field(default_factory=set)
    staged: dict[str, Mount] = field(default_factory=dict)  # by node
    published: dict[str, dict[str, Mount]] = field(default_factory=lambda: {node: {} for node in NODES})  # by node and path

    def __str__(self) -> str:
        return f"disk {self.handle} of {self.driver}"

    @property
    def directory(self) -> Path:
        return WORK / "disks" / self.driver / self.handle

    @property
    def allows_many_nodes(self) -> bool:
        return "ReadWriteMany" in self.modes or "ReadOnlyMany" in self.modes

    def is_mounted_on(self, node: str) -> bool:
        return node in self.staged or bool(self.published[node])


@dataclass(eq=False)
class Owner:
    kind: str
    name: str
    uid: str
    is_deleted: bool = False


@dataclass(eq=False)
class Claim:
    """Each is_deleted in this file is set before the request is sent."""
    id: str  # unique, unlike the name
    name: str
    driver: str
    modes: list[str]
    storage_class: str
    data: str  # what the marker must say
    uid: str = ""
    volume: str = ""  # the only PersistentVolume that it may be bound to; none for a rival
    manifest: dict | None = None  # of a PersistentVolume that the user has created
    node: str = ""  # of a local-path volume
    disk: Disk | None = None
    owners: list[Owner] = field(default_factory=list)
    is_deleted: bool = False
    has_data: bool = False
    has_rival: bool = False
    is_volume_deleted: bool = False
    is_volume_missing: bool = False  # It will be created again.
    is_volume_retained: bool = False
    is_data_retained: bool = False  # Retain was set while the claim was still wanted.

    def __str__(self) -> str:
        return f"claim {self.id}" + (f" (named {self.name})" if self.name != self.id else "")

    @property
    def is_wanted(self) -> bool:
        return not self.is_deleted and not (self.owners and all(owner.is_deleted for owner in self.owners))

    @property
    def directory(self) -> Path | None:
        if self.driver == LOCAL:
            return WORK / self.node / "lib/skiff/volumes" / self.volume
        return self.disk.directory if self.disk else None


@dataclass(eq=False)
class Pod:
    id: str
    node: str
    claims: dict[Claim, bool]  # whether each is read-only
    has_finalizer: bool
    is_deleted: bool = False
    is_forced: bool = False  # Deleted without a grace period, so nothing waits for its kubelet.


@dataclass
class Weather:
    """The probabilities of the faults that are not steps. All are 0 when it is calm."""
    lost_reply: float = 0
    refusal: float = 0
    slow_request: float = 0
    slow_call: float = 0
    failure_before: float = 0
    failure_after: float = 0


lock = threading.RLock()  # for disks and containers
chance = random.Random()  # for the weather; the order of its draws depends on timing
weather = Weather()
disks: dict[tuple[str, str], Disk] = {}
claims: dict[str, Claim] = {}
pods: dict[str, Pod] = {}
owners: list[Owner] = []
deleted_volumes: set[str] = set()  # the uids of PersistentVolumes that the user has deleted


def happens(probability: float) -> bool:
    return chance.random() < probability


def call_delay() -> float:
    return chance.uniform(0.1, 1.5) if happens(weather.slow_call) else 0


def new_disk(claim: Claim) -> None:
    """Handles are numbered for each driver, so both drivers use the same ones."""
    with lock:
        disk = Disk(claim.driver, f"h{sum(driver == claim.driver for driver, _ in disks) + 1}", claim.modes)
        disk.directory.mkdir(parents=True)
        (disk.directory / MARKER).write_text(claim.data)
        disks[disk.driver, disk.handle] = claim.disk = disk
        claim.has_data = True


def read_marker(directory: Path) -> str | None:
    try:
        return (directory / MARKER).read_text()
    except FileNotFoundError:
        return None
