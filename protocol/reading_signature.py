"""A reader's signature on a batch of consultations (SPEC.md 12).

The reader signs before seeing the results: a Merkle root over them, which reveals nothing. Nodes of 0.1 accept no extra
field in a consultation. So the signature goes into an entry of its own, directly before the consultation, which they
pass on unread. A sealed consultation, and a search that found nothing, contain the signature themselves.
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
    """The Merkle leaf of one consultation."""
    return sha256(b"\x00" + salt + b"".join(records)).digest()


def statement(network_id: NetworkId, node: PublicKey, time_ms: int, root: bytes, command: str, why: str) -> bytes:
    """The bytes that a reader signs. root: over the results. The account is left out: the node states it."""
    return (
        _READING + network_id + encode({"command": command, "node": node, "read": root, "time_ms": time_ms, "why": why})
    )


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
