"""The refs by which an order to erase says what must outlast the text (SPEC.md 11.2 and 11.4).

The handovers of an exhibit are erased with its record, but it is still on a shelf. The links of an update are erased
too, but a cancellation must still reach the updates that follow it. A tag names no entry. That of a sealed record is
masked with the secret under which the record was sealed, and with a nonce of its order, so it tells others nothing.
"""

from collections.abc import Collection, Iterable
from hashlib import sha256
from typing import Final, Literal, NamedTuple

from keys.sealing import derived
from protocol.entry import EntryId

PLAIN_SECRET: Final = bytes(32)
NONCE_BYTES: Final = 24
_CONTEXT: Final = b"hamkor/custody/1\x00"
_NONCE_PREFIX: Final = b"\xff" * 8
_SIGHT_PREFIX: Final = b"hamksaw1"


class Custody(NamedTuple):
    """That a unit, or an agency without one, holds or awaits an exhibit."""

    role: Literal["held", "awaited"]
    place: str


def make_tags(
    secret: bytes, record: EntryId, statements: Iterable[Custody | bytes], nonce: bytes = b""
) -> list[EntryId]:
    """Return one tag for each statement, followed by the ref that has the nonce, if there is one.

    A statement is a custody, the result of `describe_sight`, or the id of an alert.
    """
    nonce_ref = _NONCE_PREFIX + nonce if nonce else b""
    values = [_hash(statement) if isinstance(statement, Custody) else statement for statement in statements]
    tags = [EntryId(_xor(value, _mask(secret, record, number, nonce_ref))) for number, value in enumerate(values)]
    return [*tags, EntryId(nonce_ref)] if tags and nonce else tags


def unmask(secret: bytes, record: EntryId, refs: Collection[EntryId]) -> list[bytes]:
    """Return all that an order's refs may state. A tag does not say which number it has, so most of this is noise."""
    nonce_ref = min((ref for ref in refs if ref.startswith(_NONCE_PREFIX)), default=b"")
    masks = [_mask(secret, record, number, nonce_ref) for number in range(len(refs))]
    return [_xor(ref, mask) for ref in refs for mask in masks]


def describe_sight(step_ids: Iterable[EntryId]) -> bytes:
    """Return the statement that the writer of an order had exactly these steps."""
    return _SIGHT_PREFIX + sha256(b"".join(sorted(step_ids))).digest()[:24]


def read_sight(secret: bytes, record: EntryId, refs: Collection[EntryId]) -> bytes | None:
    """Return an order's statement on which steps its writer had. Orders of version 0.5 have none."""
    return next((value for value in unmask(secret, record, refs) if value.startswith(_SIGHT_PREFIX)), None)


class TagReader:
    """Reads the tags that name one of `places`."""

    def __init__(self, places: Iterable[str]) -> None:
        custodies = (Custody(role, place) for place in places for role in ("held", "awaited"))
        self._custodies = {_hash(custody): custody for custody in custodies}

    def read(self, secret: bytes, exhibit: EntryId, refs: Collection[EntryId]) -> list[Custody]:
        """Return what the tags among an order's refs say, if they were made for this exhibit with this secret."""
        return sorted(filter(None, map(self._custodies.get, unmask(secret, exhibit, refs))))


def _hash(custody: Custody) -> bytes:
    return sha256(f"{custody.role} {custody.place}".encode()).digest()


def _mask(secret: bytes, record: EntryId, number: int, nonce_ref: bytes) -> bytes:
    return derived(secret, _CONTEXT + record + bytes([number]) + nonce_ref)


def _xor(left: bytes, right: bytes) -> bytes:
    return (int.from_bytes(left, "big") ^ int.from_bytes(right, "big")).to_bytes(32, "big")
