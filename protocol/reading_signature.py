"""A reader's signature on what they read at once (SPEC.md 4.11).

They sign before they are told what was found: a root over all of it, from which nobody learns anything. Nodes of 0.1
know exactly the fields of a consultation. So its signature has an entry of its own, which they carry unread, right
before it in the same log. A sealed consultation, and a search that found nothing, have it within.
"""

from collections.abc import Sequence
from hashlib import sha256
from typing import Final

from keys.signing import PublicKey, verify
from protocol.body import Consultation, Reading, reading_fields, reading_of
from protocol.codec import decode, encode
from protocol.entry import EntryId, NetworkId
from protocol.limits import BODY_BYTES_MAX
from protocol.merkle import root_from
from protocol.shape import mapping, written

_READING: Final = b"hamkor/reading/1\x00"


def read_leaf(salt: bytes, records: Sequence[EntryId]) -> bytes:
    """What stands in the tree for one consultation."""
    return sha256(b"\x00" + salt + b"".join(records)).digest()


def statement(network_id: NetworkId, node: PublicKey, time_ms: int, root: bytes, command: str, why: str) -> bytes:
    """What a reader signs. root: over what was found. The account is the node's word, not theirs."""
    return _READING + network_id + encode(
        {"command": command, "node": node, "read": root, "time_ms": time_ms, "why": why}
    )  # fmt: skip


def is_signed(read: Consultation, network_id: NetworkId, node: PublicKey) -> bool:
    """Whether the officer whom a consultation in that node's log names has signed it."""
    signed = read.signed
    if read.officer is None or signed is None:
        return False
    root = root_from(signed.size, signed.index, read_leaf(signed.salt, read.records), signed.path)
    if root is None:
        return False
    said = statement(network_id, node, signed.time_ms, root, read.command, read.why)
    return verify(read.officer, said, signed.signature)


def parse_reading(body: bytes) -> Reading:
    """The signature in the body of an entry; names beside these are a newer program's. Raises FormatError."""
    return reading_of(mapping(decode(body, size_max=BODY_BYTES_MAX), "a reader's signature"))


def encode_reading(signed: Reading) -> bytes:
    """The body of a `reading` entry. Raises FormatError."""
    return written(reading_fields(signed), parse_reading)
