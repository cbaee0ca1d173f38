"""Mounts, without the cost of starting a program for each."""
import ctypes
import os
from pathlib import Path

MS_RDONLY, MS_REMOUNT, MS_BIND, MS_SHARED, MNT_DETACH = 1, 32, 4096, 1 << 20, 2
_libc = ctypes.CDLL(None, use_errno=True)


def mount(source: Path | str, target: Path | str, flags: int, kind: str = "") -> None:
    if _libc.mount(os.fsencode(source), os.fsencode(target), kind.encode(), ctypes.c_ulong(flags), None):
        raise OSError(ctypes.get_errno(), f"cannot mount {source} on {target}")


def bind(source: Path | str, target: str, is_readonly: bool = False) -> None:
    os.makedirs(target, exist_ok=True)
    mount(source, target, MS_BIND)
    if is_readonly:
        mount("", target, MS_BIND | MS_REMOUNT | MS_RDONLY)


def unmount(target: str) -> None:
    if _libc.umount2(os.fsencode(target), MNT_DETACH):
        raise OSError(ctypes.get_errno(), f"cannot unmount {target}")


def below(directory: Path) -> list[str]:
    points = (line.split()[1].removesuffix("\\040(deleted)") for line in Path("/proc/self/mounts").read_text().splitlines())
    return [point for point in points if point.startswith(f"{directory}/")]
