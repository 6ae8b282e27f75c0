"""Erasures: the entries by which an agency erases texts that it must no longer keep (SPEC.md 14).

The header keeps the text's hash, so every signature, proof and checkpoint stays valid.
"""

from dataclasses import dataclass
from typing import Final

from keys.errors import FormatError
from protocol.codec import decode
from protocol.compartment import ascending_ids
from protocol.entry import EntryId
from protocol.limits import BODY_BYTES_MAX, ERASED_AT_ONCE_MAX, REASON_BYTES_MAX
from protocol.shape import exactly, mapping, one_of, text, written

GROUNDS: Final = ("court", "expired", "person", "unfounded")
# Kinds that decide or attest cannot be erased. Nor can `keys`: others may have sealed their texts under them.
ERASABLE: Final = frozenset({"record", "sealed", "step"})
TEXTS: Final = ERASABLE


@dataclass(frozen=True, slots=True)
class Erasure:
    """One key's order to erase texts."""

    entries: tuple[EntryId, ...]  # ascending
    ground: str | None  # one of GROUNDS; None cancels this author's earlier erasure of these texts
    reason: str


def encode_erasure(said: Erasure) -> bytes:
    """Return the body of an `erasure` entry. Raises FormatError."""
    return written({"entries": list(said.entries), "ground": said.ground, "reason": said.reason}, parse_erasure)


def parse_erasure(body: bytes) -> Erasure:
    """Parse the body of an `erasure` entry. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "an erasure")
    exactly(fields, ("entries", "ground", "reason"), "an erasure")
    entries = ascending_ids(fields["entries"], "entries", most=ERASED_AT_ONCE_MAX)
    if not entries:
        raise FormatError("an erasure must name at least one entry")
    ground = None if fields["ground"] is None else one_of(fields, "ground", GROUNDS)
    return Erasure(entries, ground, text(fields, "reason", bytes_max=REASON_BYTES_MAX))
