"""First inputs in the store's binary formats."""
import struct
from collections.abc import Iterator

BRANCH, LEAF, PAGE_BYTES = 1, 2, 1024


def leaf(items: dict[bytes, bytes], are_buckets: bool = False) -> bytes:
    """A leaf page of bbolt."""
    elements = data = b""
    for index, (key, value) in enumerate(items.items()):
        elements += struct.pack("<4I", are_buckets, 16 * (len(items) - index) + len(data), len(key), len(value))
        data += key + value
    return struct.pack("<QHHI", 0, LEAF, len(items), 0) + elements + data


def backups() -> Iterator[bytes]:
    """The pages behind the meta pages: with the keys inside the root page, and below a branch."""
    second, third, fourth, fifth = (struct.pack(">QcQ", number, b"_", 0) for number in range(2, 6))
    key, version, lease = b"\x0a\1a", b"\x10\2\x18\2\x20\1\x2a\1v\x30\7", b"\x08\7\x10\x09"
    keys = {second: key + version, third: key + version, fourth + b"t": key, fifth: b""}
    contents = {b"auth": {b"authEnabled": b"\0"}, b"key": keys, b"lease": {bytes(8): lease}, b"meta": {b"finishedCompactRev": third}}
    buckets = {name: bytes(16) + leaf(items) for name, items in contents.items()}
    branch = struct.pack("<QHHIIIQ", 3, BRANCH, 1, 0, 0, 0, 4)
    for pages in ([leaf(buckets, True)], [leaf(buckets | {b"key": struct.pack("<QQ", 3, 0)}, True), branch, leaf(keys)]):
        yield b"".join(page.ljust(PAGE_BYTES, b"\0") for page in pages)


def checksum(data: bytes) -> int:
    """libraft's CRC-32 takes the highest bit first, unlike zlib's."""
    value = 0
    for byte in data:
        value ^= byte << 24
        for _ in range(8):
            value = value << 1 ^ (0x104C11DB7 if value >> 31 else 0)
    return value


def segments() -> Iterator[bytes]:
    """Open segments of libraft's log: intact, damaged, and with an unwritten sector."""
    header, entry = struct.pack("<QQII", 1, 1, 1, 8), b"12345678"
    batch = struct.pack("<II", checksum(header), checksum(entry)) + header + entry
    for between in (b"", b"damaged!", bytes(1024)):
        yield struct.pack("<Q", 1) + batch + between + batch * 3


def field(number: int, content: bytes) -> bytes:
    """Of a protobuf message; both its number and its length must be small."""
    return bytes([number << 3 | 2, len(content)]) + content


def commands() -> Iterator[bytes]:
    """For etcd-lite_entry.c: a put, and then each command with each of a few bodies."""
    put, numbers = field(1, b"a") + field(2, b"b"), b"\x08\1\x10\1\x18\1"
    operations = b"".join(field(branch, field(kind, put if kind < 4 else b"")) for branch in (2, 3) for kind in range(1, 5))
    transactions = [field(1, bytes([0x10, compared]) + field(3, b"a")) + operations for compared in range(5)]
    for number in range(1, 16):
        for body in (put, numbers, b"\x08\1", *transactions):
            yield b"".join(bytes([len(command)]) + command for command in (field(1, put), field(number, body)))


def requests() -> Iterator[bytes]:
    """For etcd-lite_request.c: a lease, a key that has it, and then one more request."""
    put, lease = field(1, b"a") + field(2, b"b") + b"\x18\1", b"\x08\1\x10\1"
    operations = [field(kind, put if kind < 4 else field(2, field(2, put))) for kind in range(1, 5)]
    last = [(kind, body) for kind in range(7) for body in (put, lease)]
    last += [(2, field(1, field(3, b"a")) + field(2, one) + field(3, other)) for one in operations for other in operations]
    last += [(2, field(2, field(1, field(1, b"a")) + field(2, b""))), (0x82, b'{"success":[{"request_put":{"key":"YQ==","lease":1}}]}')]
    for request in last:
        yield b"".join(bytes([kind, len(body)]) + body for kind, body in ((4, lease), (0, put), request))
