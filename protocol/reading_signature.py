"""A reader's signature on a batch of consultations (SPEC.md 12).

The reader signs before seeing the results: a Merkle root over them, which reveals nothing. Nodes of 0.1 accept no extra
field in a consultation. So the signature goes into an entry of its own, directly before the consultation, which they
forward unread. A sealed consultation, and a search that found nothing, contain the signature themselves.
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
    """Return the Merkle leaf of one consultation of these records."""
    return sha256(b"\x00" + salt + b"".join(records)).digest()


def statement(network_id: NetworkId, node: PublicKey, time_ms: int, root: bytes, command: str, why: str) -> bytes:
    """Return the bytes that a reader signs. `root` is the Merkle root over the results.

    The account's name is left out, because the node states it.
    """
    return (
        _READING + network_id + encode({"command": command, "node": node, "read": root, "time_ms": time_ms, "why": why})
    )


def is_signed(read: Consultation, network_id: NetworkId, node: PublicKey) -> bool:
    """Return whether the officer named in a consultation has signed it. `node` is the author of the consultation."""
    signed = read.signed
    if read.officer is None or signed is None:
        return False
    root = root_from(signed.size, signed.index, read_leaf(signed.salt, read.records), signed.path)
    if root is None:
        return False
    signed_bytes = statement(network_id, node, signed.time_ms, root, read.command, read.why)
    return verify(read.officer, signed_bytes, signed.signature)


def parse_reading(body: bytes) -> Reading:
    """Parse the body of a `reading` entry, ignoring fields that a newer program added. Raises FormatError."""
    return reading_of(mapping(decode(body, size_max=BODY_BYTES_MAX), "a reader's signature"))


def encode_reading(signed: Reading) -> bytes:
    """Return the body of a `reading` entry. Raises FormatError."""
    return written(reading_fields(signed), parse_reading)
