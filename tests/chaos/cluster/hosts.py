"""The sandbox's hosts as hardware: disks, power, cables and clocks."""
import contextlib
import errno
import fcntl
import json
import os
import random
import struct
import subprocess
from pathlib import Path
from typing import Iterator, TypeVar

import report
from waiting import wait_for

T = TypeVar("T")
CLUSTER = Path("build/cluster").absolute()
TEST_ADDRESS = "10.89.0.2"
FIFREEZE, FITHAW, EXT4_IOC_SHUTDOWN = 0xC0045877, 0xC0045878, 0x8004587D
EXT4_GOING_FLAGS_NOLOGFLUSH = 2
# ext4 at its least forgiving: a rename does not flush the file, and metadata may reach the disk before data.
# The image file outlives a host's power cut, so flushes need not reach this machine's disk.
MOUNT_OPTIONS = "loop,data=writeback,noauto_da_alloc,noinit_itable,barrier=0"
NEVER_SYNCED = ["var/lib/kubelet/pods/**/*", "var/log/pods/**/*", "var/lib/cni/results/*", "var/lib/cni/networks/*/*"]


def run(*command: str | Path, stdin: str = "") -> str:
    done = subprocess.run(command, input=stdin, capture_output=True, text=True)
    if done.returncode:
        raise RuntimeError(f"{' '.join(map(str, command))}: {done.stderr.strip()}")
    return done.stdout


def process_ids() -> list[int]:
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]


def process_file(pid: int | str, name: str) -> str:
    """Returns a file of /proc/PID, or nothing if the process has exited."""
    try:
        with open(f"/proc/{pid}/{name}", "rb") as file:
            return file.read().decode(errors="replace")
    except OSError:
        return ""


class Disk:
    """An ext4 file system in an image file."""

    def __init__(self) -> None:
        self.path = self.image = Path()
        self.mounted = False

    def create(self, mount_point: Path) -> None:
        self.path = mount_point
        self.image = CLUSTER / f"{mount_point.name}-{os.urandom(4).hex()}.disk"
        run("mkfs.ext4", "-q", "-E", "lazy_itable_init=1,lazy_journal_init=1", self.image, "4G")
        self.mount()

    def mount(self) -> None:
        wait_for(f"the release of {self.image.name}", lambda: not run("losetup", "--associated", self.image))
        self.path.mkdir(parents=True, exist_ok=True)
        run("mount", "-o", MOUNT_OPTIONS, self.image, self.path)
        self.mounted = True

    def unmount(self) -> None:
        run("umount", "--lazy", self.path)
        self.path.rmdir()  # This also removes the copies of the mount from the other hosts' namespaces.
        self.mounted = False

    def _control(self, request: int, argument: int = 0, unless: int = 0) -> None:
        """`unless` is the error which says that the disk is in the wanted state already."""
        descriptor = os.open(self.path, os.O_RDONLY)
        try:
            device = os.fstat(descriptor).st_dev
            backing_file = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file")
            if not backing_file.exists() or Path(backing_file.read_text().strip()).name != self.image.name:
                raise RuntimeError(f"{self.path} is not a disk of this test")
            fcntl.ioctl(descriptor, request, struct.pack("I", argument))
        except OSError as error:
            if error.errno != unless:
                raise
        finally:
            os.close(descriptor)

    def freeze(self) -> None:
        if self.mounted:
            self._control(FIFREEZE, unless=errno.EBUSY)

    def thaw(self) -> None:
        if self.mounted:
            self._control(FITHAW, unless=errno.EINVAL)

    def lose_power(self) -> None:
        """Stops all I/O at once. Dirty pages and the uncommitted part of the journal are lost."""
        self._control(EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH)


class Host:
    def __init__(self, name: str, address: str) -> None:
        self.name, self.address = name, address
        self.disk = Disk()
        self.port = f"v-{name}"
        self.clock = self.logs = Path()
        self.is_on, self.was_cut = True, False

    def create(self, output: Path) -> None:
        """Logs go to `output`, where neither power cuts nor stalls reach them."""
        self.disk.create(output / "disks" / self.name)  # deploy/up would unmount it if it were below build/cluster.
        (CLUSTER / "hosts").mkdir(exist_ok=True)
        (CLUSTER / "hosts" / self.name).symlink_to(self.disk.path)
        self.logs = output / self.name
        self.logs.mkdir()
        (self.disk.path / "log").symlink_to(self.logs)
        self.clock = output / "clocks" / self.name
        self.clock.parent.mkdir(exist_ok=True)
        self.clock.write_bytes(bytes(8))

    def replace_disk(self) -> None:
        """Leaves the host off, with a disk as the sandbox gives to a new host."""
        cut_power([self])
        self.disk.image.unlink()
        self.disk.create(self.disk.path)
        (self.disk.path / "log").symlink_to(self.logs)
        run("deploy/hosts/host-config", self.name)
        run("umount", self.disk.path)
        self.disk.mounted = self.was_cut = False

    def set_clock(self, offset_seconds: int) -> None:
        with open(self.clock, "r+b") as file:
            file.write(struct.pack("q", offset_seconds))

    def init_pid(self) -> str:
        with contextlib.suppress(OSError):
            pid = (CLUSTER / "run" / f"{self.name}.pid").read_text().strip()
            if process_file(pid, "comm") == "host-init\n":
                return pid
        return ""

    def run(self, *command: str | Path, stdin: str = "") -> str:
        return run("deploy/host", self.name, *command, stdin=stdin)

    def processes(self, program: str) -> Iterator[int]:
        """Yields the processes of a program on this host, not counting those in containers."""
        for pid in process_ids():
            with contextlib.suppress(OSError):
                if process_file(pid, "comm").strip() == program[:15] and os.path.samefile(f"/proc/{pid}/ns/pid", f"/proc/{self.init_pid()}/ns/pid"):
                    yield pid

    def scramble_unsynced_files(self) -> None:
        """Where ext4 leaves an unsynced file empty, other disks leave garbage. These files are never synced."""
        rng = random.Random(f"{self.name}/{report.counts['power cuts']}")
        for pattern in NEVER_SYNCED:
            for path in sorted(self.disk.path.glob(pattern)):
                if path.is_file() and not path.is_symlink() and rng.random() < 0.5:
                    size = path.stat().st_size or 100
                    path.write_bytes(rng.choice([bytes(size), rng.randbytes(size)]))

    def power_on(self) -> None:
        if self.is_on:
            return
        self.disk.mount()
        witness = self.disk.path / "unsynced"
        report.counts["power cuts that lost unsynced data"] += self.was_cut and (not witness.exists() or b"synced" not in witness.read_bytes())
        witness.unlink(missing_ok=True)
        self.scramble_unsynced_files()
        run("sv", "up", CLUSTER / "service" / self.name)  # deploy/host-start would also import missing images
        wait_for(f"host {self.name}", self.init_pid)
        self.is_on = True


CONTROL_PLANES = [Host(f"cp-{n}", f"10.89.0.1{n}") for n in (1, 2, 3)]
WORKERS = [Host(f"worker-{n}", f"10.89.0.2{n}") for n in (1, 2)]
HOSTS = CONTROL_PLANES + WORKERS


def cut_power(chosen: list[Host]) -> None:
    chosen = [host for host in chosen if host.is_on]
    if not chosen:
        return
    # The cables go first, so that nobody hears what the programs make of their failing disks.
    run("ip", "-n", "skiff", "-batch", "-", stdin="".join(f"link set {host.port} down\n" for host in chosen))
    for host in chosen:
        host.disk.thaw()
        (host.disk.path / "unsynced").write_text("written, but not synced")
        host.disk.lose_power()
    run("deploy/host-stop", "--power-off", *(host.name for host in chosen))
    for host in chosen:
        host.disk.unmount()
        host.is_on, host.was_cut = False, True
        report.counts["power cuts"] += 1


def store_leader() -> Host | None:
    for host in CONTROL_PLANES:
        with contextlib.suppress(RuntimeError):
            settings = (CLUSTER / "etcdctl.env").read_text()
            status = json.loads(host.run("bash", "-c", f"{settings}etcdctl --command-timeout=1s endpoint status -w json"))[0]["Status"]
            if status.get("leader") == status["header"]["member_id"]:
                return host
    return None


def plug_in_test() -> None:
    """Connects this process to the hosts' switch, so that it can reach each host directly."""
    run("ip", "link", "add", "test", "type", "veth", "peer", "name", "v-test", "netns", "skiff")
    run("ip", "-n", "skiff", "link", "set", "v-test", "master", "br0", "up")
    run("ip", "address", "add", f"{TEST_ADDRESS}/24", "dev", "test")
    run("ip", "link", "set", "test", "up")
