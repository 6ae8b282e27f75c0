"""The bodies of `grant` entries: keys of single sealed bodies, for more readers (SPEC.md 13.8).

    grant = canonical {"entries", "keys", "record", "tell"}

The entry's `space` is the compartment of the new readers. Everybody sees which entries they are given; only they can
open `keys`, a sealed body (`sealed_body.py`) that holds one key for each entry.
"""

from dataclasses import dataclass
from typing import Final

from keys.errors import FormatError
from protocol.codec import decode
from protocol.compartment import ascending_ids
from protocol.entry import EntryId
from protocol.limits import BODY_BYTES_MAX, NAMED_ENTRIES_MAX
from protocol.sealed_body import Content, epoch_of
from protocol.shape import exactly, fixed_bytes, mapping, written

GRANT: Final = "grant"  # the kind of the entry, and of the content in its `keys`
_KEY_BYTES: Final = 32


@dataclass(frozen=True, slots=True)
class Grant:
    """The keys of a record, or of steps on it."""

    record: EntryId
    entries: tuple[EntryId, ...]  # ascending
    keys: bytes
    tell: EntryId | None = None  # the grant that this one continues; None if this one first shares the record


def encode_grant(grant: Grant) -> bytes:
    """Return the body of a `grant` entry. Raises FormatError."""
    fields = {"entries": list(grant.entries), "keys": grant.keys, "record": grant.record, "tell": grant.tell}
    return written(fields, parse_grant)


def parse_grant(body: bytes) -> Grant:
    """Parse the body of a `grant` entry. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "a grant")
    exactly(fields, ("entries", "keys", "record", "tell"), "a grant")
    entries, keys = ascending_ids(fields["entries"], "entries", most=NAMED_ENTRIES_MAX), fields["keys"]
    if not entries or not isinstance(keys, bytes):
        raise _mismatch_error()
    epoch_of(keys)
    continued = None if fields["tell"] is None else EntryId(fixed_bytes(fields, "tell", 32))
    return Grant(EntryId(fixed_bytes(fields, "record", 32)), entries, keys, continued)


def split_granted_keys(grant: Grant, content: Content) -> dict[EntryId, bytes]:
    """Return the key of each entry in a grant. `content` is `grant.keys`, decrypted. Raises FormatError."""
    if content.kind != GRANT or content.refs or len(content.body) != _KEY_BYTES * len(grant.entries):
        raise _mismatch_error()
    return {
        entry: content.body[index * _KEY_BYTES : (index + 1) * _KEY_BYTES] for index, entry in enumerate(grant.entries)
    }


def _mismatch_error() -> FormatError:
    return FormatError("a grant must name at least one entry, with a sealed key for each")
