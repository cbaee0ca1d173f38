"""volume_files.py create|describe DIRECTORY...: files that an image layer would change, and all that a copy must keep of them."""
import os
import stat
import struct
import sys
import zlib
from pathlib import Path

# In the kernel's format: user::rwx, user:77:r--, group::---, mask::r--, other::---
ACL = struct.pack("<I" + "HHi" * 5, 2, 1, 7, -1, 2, 4, 77, 4, 0, -1, 16, 4, -1, 32, 0, -1)
NET_BIND_SERVICE = struct.pack("<5I", 0x02000001, 1 << 10, 0, 0, 0)


def create(top):
    (top / "shared").mkdir(parents=True)
    for name in ["file", ".wh.file", "shared/.wh..wh..opq", "-two\nlines \\ *", "space ", "long" * 60, os.fsdecode(b"\xff")]:
        (top / name).write_text("content")
    for name in ["sparse", os.fsdecode(b"sparse\xfe" * 30)]:
        with open(top / name, "wb") as sparse:
            sparse.seek(8 << 20)
            sparse.write(b"middle")
            sparse.truncate(16 << 20)
    (top / "empty").mkdir(mode=0)
    os.link(top / "file", top / "shared/link")
    os.symlink("/nowhere", top / "dangling")
    os.mkfifo(top / "pipe")
    os.link(top / "dangling", top / "shared/dangling", follow_symlinks=False)
    os.mknod(top / "device", stat.S_IFCHR | 0o640, os.makedev(1, 3))
    os.mknod(top / "shared" / ("socket " * 30), stat.S_IFSOCK | 0o750)
    for name in ["file", "dangling", "shared", "shared/" + "socket " * 30]:
        os.lchown(top / name, 1234, 3000000)
    os.utime(top / ".wh.file", ns=(0, -1_500_000_000))
    os.utime(top / "empty", ns=(0, 5_000_000_000_123_456_789))
    os.chmod(top / "file", 0o4750)
    os.chmod(top / "shared", 0o3770)
    os.setxattr(top / "file", "security.capability", NET_BIND_SERVICE)
    os.setxattr(top / "sparse", "user.note", b"\0binary")
    os.setxattr(top / "shared", "user.a=b%3D", b"")
    os.setxattr(top / "sparse", "system.posix_acl_access", ACL)
    os.setxattr(top / "shared", "system.posix_acl_default", ACL)


def describe(top):
    for path in [top, *sorted(top.rglob("*"))]:
        s = path.lstat()
        facts = [str(path), oct(s.st_mode), s.st_uid, s.st_gid, s.st_mtime_ns, s.st_rdev]
        if stat.S_ISREG(s.st_mode):
            facts += [s.st_nlink, s.st_size, f"{s.st_blocks // 8192 * 4} MiB", zlib.crc32(path.read_bytes())]
        if stat.S_ISLNK(s.st_mode):
            facts += [s.st_nlink, os.readlink(path)]
        else:
            facts += [(name, os.getxattr(path, name).hex()) for name in sorted(os.listxattr(path)) if name != "security.selinux"]
        print(ascii(facts))


for directory in sys.argv[2:]:
    {"create": create, "describe": describe}[sys.argv[1]](Path(directory))
