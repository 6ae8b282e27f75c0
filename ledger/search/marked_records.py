"""Finds which records are marked (SPEC.md 12), using the search index and the ledger."""

from collections.abc import Collection, Iterable, Mapping
from types import MappingProxyType
from typing import Final

from keys.errors import FormatError
from ledger.entries.ledger import Ledger
from ledger.entries.rows import StoredEntry
from ledger.records.document import FIELD, Operation, changes
from ledger.records.handling import document_mark, handling_level
from ledger.search.index import Index
from protocol.body import parse_record, parse_step

UNKNOWN: Final = "?"  # the mark of a record whose marking cannot be determined now
_LATE_MAX: Final = 5000  # entries that are scanned when the index is behind: 10 ms


def record_marks(
    ledger: Ledger, search: Index, records: Iterable[bytes], first: Mapping[bytes, str] = MappingProxyType({})
) -> dict[bytes, str]:
    """Return the handling marks of records, by id. An unmarked, missing or unreadable record gets "".

    A record that does not count or is not indexed yet has its original mark. `first` has the original marks of records
    that the caller has just read. Cost: one index lookup each.
    """
    marks = dict.fromkeys(records, "")
    known_marks = {**first, **{record: document_mark(document) for record, document in search.changed(marks)}}
    marks = {
        record: known_marks[record] if record in known_marks else _read_original_mark(ledger, record)
        for record in marks
    }
    return marks | late_marks(ledger, search, [record for record, mark in marks.items() if not mark])


def late_marks(ledger: Ledger, search: Index, records: Collection[bytes]) -> dict[bytes, str]:
    """Return the marks that these records get from steps that are not indexed yet.

    A step by any author counts here, so for a moment too much may be hidden, but never too little. If the index is far
    behind, all marks are UNKNOWN. Cost: one index lookup, and 2 us for each entry that is not indexed.
    """
    if not records:
        return {}
    marks = _read_late_marks(ledger, search)
    if marks is None:
        return dict.fromkeys(records, UNKNOWN)
    return {bytes(record): marks[record] for record in records if record in marks}


def has_late_marks(ledger: Ledger, search: Index) -> bool:
    """Return whether any record may have a mark that the index does not know yet."""
    return _read_late_marks(ledger, search) != {}


def _read_late_marks(ledger: Ledger, search: Index) -> dict[bytes, str] | None:
    """Return the marks that steps beyond the index set, by record; None if the index is too far behind."""
    cursor, marks = search.cursor(), dict[bytes, str]()
    if ledger.arrival() - cursor > _LATE_MAX:
        return None
    while cursor < ledger.arrival():
        rows, next_cursor = ledger.kept(cursor, _LATE_MAX)
        if next_cursor == cursor:
            break
        cursor = next_cursor
        for row in rows:
            if row.kind == "step" and row.body is not None and b"handling" in row.body:
                record, mark = _read_step_mark(row)
                if mark:
                    marks[record] = mark
    return marks


def _read_step_mark(row: StoredEntry) -> tuple[bytes, str]:
    """Return the record that a step is on, and the mark that the step sets. Both are empty if it is malformed."""
    try:
        step = parse_step(row.body or b"")
    except FormatError:
        return b"", ""
    op = Operation(row.id, row.key, "", row.time_ms, step.step, step.fields, ())
    return step.record, handling_level(*(handling for slot, handling in changes(op) if slot == f"{FIELD}handling"))


def _read_original_mark(ledger: Ledger, record: bytes) -> str:
    """Return the mark that a record was created with, or "" if it has none or cannot be read."""
    entry = ledger.entry(record)
    if entry is None or entry.kind != "record" or entry.space is not None:
        return ""
    try:
        return handling_level(parse_record(entry.body or b"").fields.get("handling"))
    except FormatError:
        return ""  # nobody can read it
