"""The refs by which an order to erase an exhibit says who holds and who awaits it (SPEC.md 11.4).

The handovers are erased with the record, but the exhibit is still on a shelf. A tag names no entry. That of a sealed
exhibit is masked with the secret under which the record was sealed, so it tells others nothing.
"""

from collections.abc import Collection, Iterable
from hashlib import sha256
from typing import Final, Literal, NamedTuple

from keys.sealing import derived
from protocol.entry import EntryId

PLAIN_SECRET: Final = bytes(32)
_CONTEXT: Final = b"hamkor/custody/1\x00"


class Custody(NamedTuple):
    """That a unit, or an agency without one, holds or awaits an exhibit."""

    role: Literal["held", "awaited"]
    place: str


def make_tags(secret: bytes, exhibit: EntryId, custodies: Iterable[Custody]) -> list[EntryId]:
    """Return one tag for each custody."""
    return [
        EntryId((_hash(custody) ^ _mask(secret, exhibit, number)).to_bytes(32, "big"))
        for number, custody in enumerate(custodies)
    ]


class TagReader:
    """Reads the tags that name one of `places`."""

    def __init__(self, places: Iterable[str]) -> None:
        custodies = (Custody(role, place) for place in places for role in ("held", "awaited"))
        self._custodies = {_hash(custody): custody for custody in custodies}

    def read(self, secret: bytes, exhibit: EntryId, refs: Collection[EntryId]) -> list[Custody]:
        """Return what the tags among an order's refs say, if they were made for this exhibit with this secret."""
        masks = [_mask(secret, exhibit, number) for number in range(len(refs))]
        hashes = (int.from_bytes(ref, "big") ^ mask for ref in refs for mask in masks)
        return sorted(filter(None, map(self._custodies.get, hashes)))


def _hash(custody: Custody) -> int:
    return int.from_bytes(sha256(f"{custody.role} {custody.place}".encode()).digest(), "big")


def _mask(secret: bytes, exhibit: EntryId, number: int) -> int:
    return int.from_bytes(derived(secret, _CONTEXT + exhibit + bytes([number])), "big")
