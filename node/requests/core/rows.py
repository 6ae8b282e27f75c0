"""The ledger's own views (`ledger/records/view.py`), with the types that they have in answers.

The ledger lies below `node.api` and returns plain maps. This is the one place that declares what those maps contain;
tests/node/api/test_answers.py checks it against a real node.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, cast

from protocol.limits import SEQ_MAX

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from keys.signing import PublicKey
    from ledger.entries.ledger import Ledger
    from ledger.records.document import Document, Operation
    from node.api.calls.rows import Author, Fields
    from protocol.codec import Value

from typing import TYPE_CHECKING, TypedDict, overload

from keys.patterns import WHOLE_ID
from ledger.records import view
from ledger.search.remains import find_stored

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from keys.signing import PublicKey
    from ledger.authority.evaluate import Authority, Standing
    from ledger.entries.clock_check import ClockWarning
    from ledger.entries.ledger import Ledger
    from ledger.records.document import Document, Operation
    from node.api.calls.element_conflicts import PartlyMergedField
    from node.api.calls.members import KeyStanding
    from node.api.calls.records import FileRow, HistoryRow
    from node.api.calls.rows import Author, EntryView, Fields, FieldVersion, HeldLog, LinkRow, ProposedChange
    from node.api.calls.writing import ClockDoubt
    from protocol.codec import Value
    from protocol.entry import Entry

    class DocumentState(TypedDict):
        """The current state of a record, after all its steps."""

        fields: Fields
        conflicts: dict[str, list[FieldVersion]]
        element_conflicts: dict[str, PartlyMergedField]
        proposals: list[ProposedChange]
        tags: list[str]
        links: list[LinkRow]
        files: list[FileRow]
        retracted: str | None
        left_out: int
        marked: str
        summary: str


def author_row(authority: Authority, key: bytes) -> Author:
    """Return the owner of a key. For a key without a certificate, only the digits are filled in."""
    return cast("Author", view.author_view(authority, key))


def writer_row(ledger: Ledger, key: bytes, entry_id: bytes) -> Author:
    """Return the author of an entry, with the unit in which it was written."""
    return cast("Author", view.writer_view(ledger, key, entry_id))


def reader_row(ledger: Ledger, officer: PublicKey | None, time_ms: int) -> Author | None:
    """Return the officer whom a logged reading names, with the unit in which they served at that time."""
    if officer is None:
        return None
    return cast("Author", view.describe_author(ledger.authority, officer, ledger.certificate_at(officer, time_ms)))


def entry_row(ledger: Ledger, entry: Entry) -> EntryView:
    """Return an entry's header, author, status and content. "marked" is the entry's own mark, not the current one."""
    return cast("EntryView", view.entry_view(ledger, entry))


def header_row(ledger: Ledger, entry: Entry, type_name: str) -> EntryView:
    """Return an `entry_row` without the content, for a caller that has that already."""
    return cast("EntryView", view.header_view(ledger, entry) | {"type": type_name})


def standing_row(ledger: Ledger, standing: Standing) -> KeyStanding:
    """Return a key's owner, how much of its log counts here, and its revocation if there is one."""
    return cast("KeyStanding", view.standing_view(ledger, standing))


def document_state(ledger: Ledger, document: Document, fields: Mapping[str, Value] | None = None) -> DocumentState:
    """Return a record's agreed fields, conflicts, proposals, tags, links and files. See `view.document_view`."""
    state = cast("DocumentState", view.document_view(ledger, document, fields))
    _note_ended(ledger, state["links"])
    return state


def conflict_rows(ledger: Ledger, document: Document) -> dict[str, list[FieldVersion]]:
    """Return the "conflicts" of `document_state`."""
    return cast("dict[str, list[FieldVersion]]", view.conflicts_view(ledger, document))


def link_rows(ledger: Ledger, document: Document) -> list[LinkRow]:
    """Return the "links" of `document_state`."""
    links = cast("list[LinkRow]", view.links_view(document))
    _note_ended(ledger, links)
    return links


def _note_ended(ledger: Ledger, links: Sequence[LinkRow]) -> None:
    """Say in each link whether the record at its other end is gone. That is public, even of a sealed record."""
    stored = find_stored(ledger) or ledger
    for link in links:
        other = stored.entry(bytes.fromhex(link["to"])) if WHOLE_ID.fullmatch(link["to"]) else None
        if other is None:
            continue
        if other.body is None and (text_state := stored.text_state(other)) != "kept":
            link["ended"] = text_state
        elif stored.status(other) != "ok":
            link["ended"] = "void"


def plain_fields(fields: Mapping[str, Value]) -> Fields:
    """Return a record's fields with byte strings as hexadecimal text."""
    return view.plain_map(dict(fields))


def history_rows(ledger: Ledger, creation: Operation, steps: Sequence[Operation]) -> list[HistoryRow]:
    """Return what each operation on a record changed, starting with its creation."""
    return cast("list[HistoryRow]", view.history_view(ledger, creation, steps))


@overload
def doubt_row(doubt: ClockWarning) -> ClockDoubt: ...
@overload
def doubt_row(doubt: None) -> None: ...
def doubt_row(doubt: ClockWarning | None) -> ClockDoubt | None:
    """Return a reason to distrust a clock as it appears in answers."""
    return None if doubt is None else {"why": doubt.why, "known_ms": doubt.known_ms, "wrong": doubt.wrong}


def held_log_rows(ledger: Ledger) -> list[HeldLog]:
    """Return the logs that are held back for lack of space, the largest first."""
    runs = sorted(ledger.room.held.values() if ledger.room is not None else (), key=lambda run: -run.stored_bytes)
    return [{**author_row(ledger.authority, run.key), "stored_bytes": run.stored_bytes} for run in runs]


def clamp_rows(limit: int | None) -> int:
    """Return how many rows a request gets for its limit, which may be missing or out of range."""
    return SEQ_MAX if limit is None else min(max(0, limit), SEQ_MAX)
