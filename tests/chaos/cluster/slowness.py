"""Makes the network, the disks and the processors of all hosts slow."""
import contextlib
import ctypes
import fcntl
import struct
import subprocess
import threading
from pathlib import Path

import hosts
import report

DELAY_MS, JITTER_MS, FSYNC_SECONDS, CORES = 200, 50, 0.5, 0.1
CPU_PERIOD_US = 100000
SCMP_ACT_ALLOW, SCMP_ACT_NOTIFY, SCMP_FLTATR_CTL_NNP = 0x7FFF0000, 0x7FC00000, 3
SECCOMP_IOCTL_NOTIF_RECV, SECCOMP_IOCTL_NOTIF_SEND, SECCOMP_USER_NOTIF_FLAG_CONTINUE = 0xC0502100, 0xC0182101, 1


class Flushes:
    """Intercepts the flushes of all processes that this thread starts from now on; see seccomp_unotify(2).

    Unlike a preloaded library, this reaches containerd and the containers."""

    def __init__(self) -> None:
        self.is_slow = False
        library = ctypes.CDLL("libseccomp.so.2")
        library.seccomp_init.restype = ctypes.c_void_p
        rules = ctypes.c_void_p(library.seccomp_init(SCMP_ACT_ALLOW))
        library.seccomp_attr_set(rules, SCMP_FLTATR_CTL_NNP, 0)
        # The store appends to its log with pwritev and O_DSYNC.
        self.calls = {library.seccomp_syscall_resolve_name(name.encode()): name for name in ("fsync", "fdatasync", "syncfs", "pwritev")}
        if any(library.seccomp_rule_add(rules, SCMP_ACT_NOTIFY, number, 0) for number in self.calls) or library.seccomp_load(rules):
            raise RuntimeError("cannot load a seccomp filter")
        self.listener = library.seccomp_notify_fd(rules)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            with contextlib.suppress(OSError):  # The caller was killed or interrupted.
                call, number = struct.unpack_from("Q8xi", fcntl.ioctl(self.listener, SECCOMP_IOCTL_NOTIF_RECV, bytes(80)))
                if not self.is_slow:
                    self.resume(call)
                else:
                    report.counts[f"slow calls of {self.calls[number]}"] += 1
                    threading.Timer(FSYNC_SECONDS, self.resume, [call]).start()

    def resume(self, call: int) -> None:
        with contextlib.suppress(FileNotFoundError):
            fcntl.ioctl(self.listener, SECCOMP_IOCTL_NOTIF_SEND, struct.pack("QqiI", call, 0, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE))


def limit_processor(host: hosts.Host) -> None:
    """Moves the host's programs into the cgroup of its pods, and limits that. Its supervisor goes too, so the limit outlasts a power cut."""
    is_v2 = Path("/sys/fs/cgroup/cgroup.controllers").exists()
    group = Path("/sys/fs/cgroup" if is_v2 else "/sys/fs/cgroup/cpu") / "skiff" / host.name
    (group / "system").mkdir(parents=True)
    family = hosts.run("pgrep", "-xf", f"runsv {host.name}").split()
    for pid in family:
        if f"/skiff/{host.name}/" not in hosts.process_file(pid, "cgroup"):
            with contextlib.suppress(ProcessLookupError, RuntimeError):  # It has exited, or has no children.
                (group / "system/cgroup.procs").write_text(pid)
                family += hosts.run("pgrep", "--parent", pid).split()
    (group / ("cpu.max" if is_v2 else "cpu.cfs_quota_us")).write_text(str(int(CORES * CPU_PERIOD_US)))


def slow_down(flushes: Flushes) -> None:
    """Lasts until the cluster ends."""
    report.say(f"slow down: {DELAY_MS} ± {JITTER_MS} ms each way, {FSYNC_SECONDS} s for a flush, {CORES} cores for a host")
    command = ["nsenter", "--net=/run/netns/skiff", "tests/tools/delay-link", "br0", str(DELAY_MS), str(JITTER_MS)]
    if not subprocess.Popen(command, stdout=subprocess.PIPE).stdout.readline():
        raise RuntimeError("cannot delay the network")
    for host in hosts.HOSTS:
        limit_processor(host)
    flushes.is_slow = True
