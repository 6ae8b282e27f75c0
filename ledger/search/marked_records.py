"""Finds which records are marked (SPEC.md 12), using the search index and the ledger."""

from collections.abc import Collection, Iterable, Mapping
from types import MappingProxyType
from typing import Final

from keys.errors import FormatError
from ledger.entries.ledger import Ledger
from ledger.entries.rows import StoredEntry
from ledger.records.document import FIELD, Operation, changes
from ledger.records.handling import document_mark, handling_level
from protocol.body import parse_record, parse_step
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

UNKNOWN: Final = "?"  # the mark of a record whose marking cannot be determined now
_LATE_MAX: Final = 50_000  # entries that are scanned when the indexer has not skimmed them yet: 0.1 s
_MARK_BYTES: Final = b"handling"
_BATCH_ENTRIES: Final = 1000


def record_marks(
    ledger: Ledger, search: SearchIndex, records: Iterable[bytes], first: Mapping[bytes, str] = MappingProxyType({})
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


def late_marks(ledger: Ledger, search: SearchIndex, records: Collection[bytes]) -> dict[bytes, str]:
    """Return the marks that these records get from steps that are not indexed yet.

    A step by any author counts here, so for a moment too much may be hidden, but never too little. If too many entries
    are not even skimmed, all marks are UNKNOWN. Cost: one index lookup each, and 2 us for each of those entries.
    """
    if not records:
        return {}
    marks = _read_late_marks(ledger, search, records)
    if marks is None:
        return dict.fromkeys(records, UNKNOWN)
    return {bytes(record): marks[record] for record in records if record in marks}


def has_late_marks(ledger: Ledger, search: SearchIndex) -> bool:
    """Return whether any record may have a mark that the index does not know yet."""
    return _read_late_marks(ledger, search, None) != {}


def _read_late_marks(ledger: Ledger, search: SearchIndex, records: Collection[bytes] | None) -> dict[bytes, str] | None:
    """Return the marks that steps beyond the index set, at least on these records; None if it is too far behind."""
    progress, due = search.progress(ledger), ledger.arrival()
    if due - progress.skimmed > _LATE_MAX:
        return None
    steps = ledger.kept_at(search.steps_that_may_mark(records)) if progress.cursor < progress.skimmed else []
    for first in range(progress.skimmed, due, _BATCH_ENTRIES):
        rows = ledger.kept(first, _BATCH_ENTRIES, _MARK_BYTES)[0]
        late_steps = [row for row in rows if row.kind == "step"]
        steps += [step for step in late_steps if _MARK_BYTES in (step.body or b"")]
    return {record: mark for record, mark in map(_read_step_mark, steps) if mark}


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
