"""What the search index returns when it selects what a screen shows, and counts the rest without reading it.

The index only selects. Whoever shows a record reads it, and decides from its present state where it belongs. Unless a
method is told that the reader has a purpose, neither its selection nor its counts depend on the content of marked
records.
"""

from typing import NamedTuple

from keys.signing import PublicKey
from protocol.entry import EntryId


class OpenRecord(NamedTuple):
    """A selected record. Sorting these puts the earliest deadline first, and the newest first among equals."""

    due_ms: int  # 2**53 if there is no deadline
    age: int  # minus its arrival
    id: EntryId


class Shortlist(NamedTuple):
    """The records to read for a list, and how many further ones belong in it."""

    records: list[OpenRecord]
    unlisted: int = 0


class NewsKind(NamedTuple):
    """What is known of a record with news without reading it. A marked record has only its type and author."""

    type: str
    author: PublicKey
    unit: str  # in which the record was written
    is_retracted: bool
    has_expired: bool
    import_file: str  # "" if somebody has written on the record, which is then news by itself
    is_owed: bool  # the reader's unit must acknowledge or answer it
    is_new: bool  # otherwise only some steps on it are
    is_replaced: bool = False  # the index never says so, because it cannot judge the alerts of a chain


class NewRecord(NamedTuple):
    arrival: int
    id: EntryId
    kind: NewsKind


class NewStep(NamedTuple):
    """A step other than a receipt, on a record that is here."""

    arrival: int
    record: EntryId
    record_arrival: int
    type: str
    author: PublicKey


class AlarmCardReader(NamedTuple):
    """The officer for whose cards records are selected."""

    unit: str
    key: bytes | None
    now_ms: int
    has_purpose: bool
