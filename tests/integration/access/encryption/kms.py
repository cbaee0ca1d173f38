"""kms.py FOLDER: a KMS v2 plugin at FOLDER/kms.sock whose key is named by the file FOLDER/key-id."""
import hashlib
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc

folder = Path(sys.argv[1])


def encode(*values):
    """A message whose fields 1, 2, ... are these, each shorter than 128 bytes."""
    return b"".join(bytes([number << 3 | 2, len(value)]) + value for number, value in enumerate(values, 1))


def decode(message):
    return {message[0] >> 3: message[2:2 + message[1]], **decode(message[2 + message[1]:])} if message else {}


def wrap(data, key):
    return bytes(a ^ b for a, b in zip(data, hashlib.sha256(key).digest()))


def key_id():
    return (folder / "key-id").read_bytes().strip()


def decrypt(request, _):
    fields = decode(request)
    assert fields[4] == ANNOTATION
    return encode(wrap(fields[1], fields[3]))


ANNOTATION = encode(b"vault.kms.example", b"7")
methods = {"Status": lambda *_: encode(b"v2", b"ok", key_id()),
           "Encrypt": lambda request, _: encode(wrap(decode(request)[1], key_id()), key_id(), ANNOTATION),
           "Decrypt": decrypt}
server = grpc.server(ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler(
    "v2.KeyManagementService", {name: grpc.unary_unary_rpc_method_handler(fn) for name, fn in methods.items()})])
server.add_insecure_port(f"unix://{folder}/kms.sock")
server.start()
server.wait_for_termination()
