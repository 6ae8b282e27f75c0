"""The effects of a stolen key: what it signed, and how records would change if part of that became void."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Final

from keys.errors import FormatError
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import LogChange
from ledger.records.document import Document
from ledger.search.returning import fold_without
from protocol.body import parse_record, parse_step
from protocol.codec import Value
from protocol.entry import Entry, EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_PAGE_ENTRIES: Final = 1000


@dataclass(frozen=True, slots=True)
class Change:
    """A record that would change if some entries became void.

    `gone` is True if its creation would not count. `fields` maps each changed field to (value now, value then).
    """

    record: EntryId
    type: str
    gone: bool
    fields: dict[str, tuple[Value, Value]] = field(default_factory=dict)
    steps: int = 0  # how many of its steps would not count


def entries_of(ledger: Ledger, moved: LogChange) -> Iterator[Entry]:
    """Yield the entries of a log that would stop counting, in order."""
    seq = moved.then
    while seq < moved.now:
        page = ledger.log_entries(moved.standing.key, seq, min(_PAGE_ENTRIES, moved.now - seq))
        if not page:
            return
        yield from (arrived.entry for arrived in page)
        seq += len(page)


def changed_records(ledger: Ledger, search: SearchIndex, lost: Iterable[Entry]) -> list[Change]:
    """Return the records that would change if the entries `lost` did not count.

    Cost: O(steps) of each record that the entries touch.
    """
    created: dict[EntryId, str] = {}
    touched: dict[EntryId, set[EntryId]] = {}
    for entry in lost:
        try:
            if entry.body is None or entry.space is not None:
                continue
            if entry.kind == "record":
                created[entry.id] = parse_record(entry.body).type
            elif entry.kind == "step":
                touched.setdefault(parse_step(entry.body).record, set()).add(entry.id)
        except FormatError:
            continue  # it has no effect now, so nothing changes
    changes = [Change(record, record_type, gone=True) for record, record_type in created.items()]
    surviving = [record for record in touched if record not in created]
    for type_name, creation, document in search.documents(ledger, surviving):
        steps = touched[creation.id]
        fields = _diff_fields(document, fold_without(ledger, search, creation, steps))
        changes.append(Change(creation.id, type_name, gone=False, fields=fields, steps=len(steps)))
    return changes


def _diff_fields(now: Document, then: Document) -> dict[str, tuple[Value, Value]]:
    """Return {field: (value now, value then)} for the fields that differ, including "retracted"."""
    before: dict[str, Value] = dict(now.fields())
    after: dict[str, Value] = dict(then.fields())
    before["retracted"], after["retracted"] = now.retracted, then.retracted
    return {
        name: (before.get(name), after.get(name))
        for name in sorted(before.keys() | after.keys())
        if before.get(name) != after.get(name)
    }
