"""Removes the bodies from a run, as a relay may."""

from hashlib import sha256

from protocol.codec import pack, unpack_row


def stripped(row: bytes) -> bytes:
    kind, time_ms, refs, space, body, signature = unpack_row(row)
    assert isinstance(body, bytes)
    short = body if space is None else [len(body), sha256(body).digest()]
    return bytes(pack([kind, time_ms, refs, space, short, signature]))
