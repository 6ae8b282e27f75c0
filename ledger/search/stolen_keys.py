"""The effects of a stolen key: what it signed, and how records would change if part of that became void."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Final

from keys.errors import FormatError
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import Moved
from ledger.records.document import Document, fold
from ledger.search.index import HISTORY_MAX, Index
from ledger.search.operations import operation, step_operations
from protocol.body import parse_record, parse_step
from protocol.codec import Value
from protocol.entry import Entry, EntryId

_PAGE: Final = 1000
RECORDS_MAX: Final = 10_000  # looked at for one answer


@dataclass(frozen=True, slots=True)
class Change:
    """A record that would say something else. gone: its creation would not count. fields: name -> (now, then)."""

    record: EntryId
    type: str
    gone: bool
    fields: dict[str, tuple[Value, Value]] = field(default_factory=dict)
    steps: int = 0  # on it, that would not count


def entries_of(ledger: Ledger, moved: Moved) -> Iterator[Entry]:
    """The entries of a log that would stop counting, in its order."""
    seq = moved.then
    while seq < moved.now:
        page = ledger.log_entries(moved.standing.key, seq, min(_PAGE, moved.now - seq))
        if not page:
            return
        yield from (item.entry for item in page)
        seq += len(page)


def changed_records(ledger: Ledger, search: Index, lost: Iterable[Entry]) -> tuple[list[Change], bool]:
    """The records that would change if the entries `lost` did not count; and whether there are more than these.

    Reads the lost entries from the ledger, and each record's steps from the index. Cost: O(steps) of
    each record that they touch.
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
            continue  # it says nothing now, so nothing changes
    changes = [Change(record, name, gone=True) for record, name in created.items()]
    others = [record for record in touched if record not in created]
    for type_name, creation, now in search.documents(ledger, others[: max(0, RECORDS_MAX - len(changes))]):
        steps = touched[creation.id]
        fields = _differences(now, _without(ledger, search, creation, steps))
        changes.append(Change(creation.id, type_name, gone=False, fields=fields, steps=len(steps)))
    return changes[:RECORDS_MAX], len(created) + len(others) > RECORDS_MAX


def _without(ledger: Ledger, search: Index, creation: Entry, lost: set[EntryId]) -> Document:
    steps = step_operations(ledger, search.steps_of(creation.id, HISTORY_MAX))
    return fold(operation(ledger, creation), [step for step in steps if step.id not in lost])


def _differences(now: Document, then: Document) -> dict[str, tuple[Value, Value]]:
    before: dict[str, Value] = dict(now.fields())
    after: dict[str, Value] = dict(then.fields())
    before["retracted"], after["retracted"] = now.retracted, then.retracted
    return {
        name: (before.get(name), after.get(name))
        for name in sorted(before.keys() | after.keys())
        if before.get(name) != after.get(name)
    }
