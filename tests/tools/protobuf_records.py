"""Reads protobuf's wire format without a schema."""


def records(message: bytes, wanted: int) -> list[bytes]:
    """The content of one field's records, in a message whose fields all have a length and a number below 16."""
    at, found = 0, []
    while at < len(message):
        number, length, shift = message[at] >> 3, 0, 0
        while True:
            at, shift, length = at + 1, shift + 7, length | (message[at + 1] & 0x7f) << shift
            if message[at] < 0x80:
                break
        found += [message[at + 1:at + 1 + length]] * (number == wanted)
        at += 1 + length
    return found
