"""Builds Ethernet frames and what goes into them. Addresses are bytes; their length tells the IP family."""
import os
import socket
import struct

ICMP, IPIP, TCP, UDP, IP6IP, FRAGMENT, GRE, ICMPV6, OPTIONS, SCTP, UDPLITE, EXPERIMENT = 1, 4, 6, 17, 41, 44, 47, 58, 60, 132, 136, 253
ALL_STATIONS = b"\xff" * 6


def address(text):
    return socket.inet_pton(socket.AF_INET6 if ":" in text else socket.AF_INET, text)


def random_port():
    return 40000 + int.from_bytes(os.urandom(2), "big") % 20000


def checksum(data):
    data += b"\0" * (len(data) % 2)
    return struct.pack("!H", -sum(struct.unpack(f"!{len(data) // 2}H", data)) % 0xffff or 0xffff)


def with_checksum(source, destination, protocol, message, offset):
    pseudo = b"" if protocol == ICMP else source + destination + struct.pack("!HH", protocol, len(message))
    return message[:offset] + checksum(pseudo + message) + message[offset + 2:]


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return struct.pack("<I", crc ^ 0xffffffff)


def ip(source, destination, protocol, payload, hops=64, fragment=0):
    if len(source) == 16:
        return struct.pack("!IHBB", 6 << 28, len(payload), protocol, hops) + source + destination + payload
    header = struct.pack("!BBHIBBH", 0x45, 0, 20 + len(payload), fragment, hops, protocol, 0) + source + destination
    return header[:10] + checksum(header) + header[12:] + payload


def udp(source, destination, data, port=9000, source_port=None):
    message = struct.pack("!4H", source_port or random_port(), port, 8 + len(data), 0) + data
    return ip(source, destination, UDP, with_checksum(source, destination, UDP, message, 6))


def tcp(source, destination, data):
    syn = struct.pack("!HHIIBBHHH", random_port(), 9000, 1, 0, 5 << 4, 2, 1000, 0, 0) + data
    return ip(source, destination, TCP, with_checksum(source, destination, TCP, syn, 16))


def sctp(source, destination, data):
    header = struct.pack("!HHI", random_port(), 9000, 0)
    init = struct.pack("!BBHIIHHIHH", 1, 0, 24 + len(data), 1, 1500, 1, 1, 1, 0x8005, 4 + len(data)) + data
    return ip(source, destination, SCTP, header + crc32c(header + bytes(4) + init) + init)


def icmp(source, destination, kind, body, hops=64):
    protocol = ICMP if len(source) == 4 else ICMPV6
    return ip(source, destination, protocol, with_checksum(source, destination, protocol, bytes([kind, 0, 0, 0]) + body, 2), hops)


def ping(source, destination, data):
    return icmp(source, destination, 8 if len(source) == 4 else 128, struct.pack("!HH", random_port(), 1) + data)


def unreachable(source, destination, quoted):
    return icmp(source, destination, 3 if len(source) == 4 else 1, bytes(4) + quoted)


def behind_options(packet):
    """Puts an extension header in front of an IPv6 packet's payload."""
    return ip(packet[8:24], packet[24:40], OPTIONS, bytes([packet[6], 0, 1, 4, 0, 0, 0, 0]) + packet[40:], packet[7])


def fragments(source, destination, data):
    message = udp(source, destination, bytes(24) + data)[20 if len(source) == 4 else 40:]
    number = random_port()
    if len(source) == 4:
        return [ip(source, destination, UDP, part, fragment=number << 16 | flags)
                for part, flags in ((message[:16], 0x2000), (message[16:], 2))]
    return [ip(source, destination, FRAGMENT, struct.pack("!BBHI", UDP, 0, flags, number) + part)
            for part, flags in ((message[:16], 1), (message[16:], 16))]


def ethertype(packet):
    return 0x0800 if packet[0] >> 4 == 4 else 0x86dd


def frame(source, destination, payload, kind=None, tags=()):
    vlans = b"".join(struct.pack("!HH", *tag) for tag in tags)
    return destination + source + vlans + struct.pack("!H", kind or ethertype(payload)) + payload


def arp(operation, mac, source, target_mac, target):
    return struct.pack("!HHBBH", 1, 0x0800, 6, 4, operation) + mac + source + target_mac + target


def vxlan(mac, packet):
    return struct.pack("!II", 8 << 24, 89 << 8) + frame(b"\2\0\0\0\0\1", mac, packet)
