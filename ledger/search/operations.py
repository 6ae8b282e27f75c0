"""Converts entries to the operations that records are made of, and checks which of them count."""

from collections.abc import Container, Iterable, Mapping

from keys.errors import DamagedError, FormatError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.rows import StoredEntry
from ledger.records.document import Document, Operation
from protocol.body import parse_record, parse_step, rebuild_alert_end, written_ms
from protocol.codec import Value
from protocol.entry import Entry, EntryId


def operation(ledger: Ledger, entry: Entry) -> Operation:
    """Parse a `record` or `step` entry into an operation. Raises FormatError."""
    body = entry.body if entry.body is not None else rebuild_alert_end(entry)
    if body is None or entry.space is not None:
        raise FormatError("its body cannot be read on this node")
    if entry.kind == "record":
        record = parse_record(body)
        return operation_of(ledger, entry, "", record.fields, said_ms=record.time_ms)
    step = parse_step(body)
    return operation_of(ledger, entry, step.step, step.fields, step.acts, step.time_ms, step.record, step.saw)


def operation_of(
    ledger: Ledger,
    entry: Entry | StoredEntry,
    step: str,
    fields: Mapping[str, Value],
    acts: Container[EntryId] = (),
    said_ms: int | None = None,
    record: EntryId | None = None,
    saw: Mapping[bytes, int] | None = None,
) -> Operation:
    """Build the operation for an entry whose body is already parsed. `step` is "" for the creation of a record.

    `said_ms` is the time that the body states, and `record` is the step's record. `acts` has the refs to leave out
    because they are not operations: a void act may never arrive here, and must not be shown as a missing operation.
    """
    standing = ledger.postings.at(entry.key, entry.seq)
    agency, unit = (standing.agency, standing.serves) if standing is not None else ("", "")
    refs = tuple(ref for ref in entry.refs if ref not in acts) if entry.refs else ()
    apart = record is not None and ledger.is_apart(entry.id, record)
    time_ms = written_ms(said_ms, entry.time_ms)
    return Operation(entry.id, entry.key, agency, time_ms, step, fields, refs, unit, apart, entry.seq, saw)


def created(ledger: Ledger, entry: Entry) -> Document:
    """Return a record's document as its creating entry states it, before any step. Raises FormatError."""
    return Document.created(operation(ledger, entry))


def step_operations(ledger: Ledger, ids: Iterable[EntryId]) -> list[Operation]:
    """Return the operations of those of the steps that can be read and are not disputed."""
    operations = []
    sizes: dict[PublicKey, int] = {}
    for entry_id in ids:
        entry = entry_at(ledger, entry_id)
        if entry is None or not undisputed(ledger, entry, sizes):
            continue
        try:
            operations.append(operation(ledger, entry))
        except FormatError:
            continue  # it has no effect, and `show` reports it as malformed
    return operations


def list_uncounted(ledger: Ledger, ids: Iterable[EntryId]) -> list[tuple[Operation, str]]:
    """Return those of the steps that can be read and do not count, each with its `Ledger.status`."""
    uncounted = []
    for entry in filter(None, (entry_at(ledger, entry_id) for entry_id in ids)):
        if (status := ledger.status(entry)) == "ok":
            continue
        try:
            uncounted.append((operation(ledger, entry), status))
        except FormatError:
            continue  # `show` reports it as malformed
    return uncounted


def find_cause_of_absence(ledger: Ledger, entry: Entry) -> str:
    """Return why an entry's text is missing or does not count, or "" if it is here and counts."""
    if entry.body is None and (text_state := ledger.text_state(entry)) != "kept":
        return text_state
    if (status := ledger.status(entry)) != "ok":
        return status
    return "withheld" if entry.body is None else ""


def entry_at(ledger: Ledger, entry_id: bytes) -> Entry | None:
    """Return the entry with this id, or None if it is missing or damaged, so that the index can go on without it."""
    try:
        return ledger.entry(entry_id)
    except DamagedError:
        return None


def undisputed(ledger: Ledger, entry: Entry, sizes: dict[PublicKey, int]) -> bool:
    """Return True if an entry counts according to the store, which may be ahead of `ledger.heads`.

    `sizes` is a cache of log sizes, which the caller keeps for the length of one query.
    """
    if entry.key not in sizes:
        log = ledger.log(entry.key)
        sizes[entry.key] = log.size if log is not None else 0
    return entry.seq < sizes[entry.key] and ledger.ids_at(entry.key, [entry.seq]) == [(entry.seq, entry.id)]
