"""Answers the requests that list and log who reads marked records."""

from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import Final, cast

from keys.errors import FormatError
from ledger.records.view import short_id
from node.api.calls.readings import (
    ConsultationsAnswer,
    ConsultationsRequest,
    ConsultRequest,
    EndReadingRequest,
    LoggedReading,
    ReadingRow,
    SignatureWanted,
    SignedAnswer,
    SignedRequest,
)
from node.requests.handlers.record import entry_at, record_of_row
from node.requests.readings.journal import SEARCH, JournalLine
from node.requests.views.key_lookup import standings_named
from node.requests.views.periods import period_ms
from node.requests.views.rows import entry_row, reader_row, writer_row
from node.requests.views.sources import Sources
from protocol.body import Consultation, parse_consultation, parse_search, time_of
from protocol.entry import Entry, EntryId
from protocol.limits import SEQ_MAX
from protocol.reading_signature import is_signed, parse_reading

_DIGITS_MIN: Final = 4  # of an id; anything shorter is taken as a name


def consultations(sources: Sources, request: ConsultationsRequest) -> ConsultationsAnswer:
    """Return who has read marked records, newest first, and the readings in the journal that are not entries yet."""
    about = (request.about or "").strip()
    since_ms, until_ms = period_ms(request.since, request.until, sources.clock())
    record = find_record(sources, about)
    officers = frozenset(request.keys) or None
    if about and record is None:
        officers = frozenset(standing.key for standing in standings_named(sources.ledger.authority, about))

    def is_about(reading: Consultation) -> bool:
        if record is not None:
            return record in reading.records
        return officers is None or reading.user == about or reading.officer in officers

    ids = sources.index.consultations(record, officers, about, since_ms, until_ms, SEQ_MAX)
    entries = filter(None, map(sources.ledger.entry, ids[: request.limit]))
    rows = [row for entry in entries if (row := logged_reading(sources, entry)) is not None]
    pending, pending_total = pending_readings(
        sources, lambda note: since_ms <= note.time_ms < until_ms and is_about(note.read), request.limit
    )
    total = len(ids) if len(ids) > request.limit else len(rows)
    answer: ConsultationsAnswer = {"rows": rows, "pending": pending, "total": total}
    if pending_total > len(pending):
        answer["pending_total"] = pending_total
    if about:
        answer["is_known"] = bool(record or officers or (_is_id(about) and sources.ledger.ids_with(about.lower())))
    return answer


def pending_readings(
    sources: Sources, is_wanted: Callable[[JournalLine], bool], limit: int | None = None
) -> tuple[list[ReadingRow], int]:
    """Return the latest of the wanted readings in the journal, which are not entries yet, and how many are wanted."""
    notes, total = deque[JournalLine](maxlen=limit), 0
    for note in filter(is_wanted, sources.journal.list_pending() if sources.journal is not None else ()):
        notes.append(note)
        total += 1
    rows = [_reading_row(sources, note.read, note.time_ms, signed=note.read.signed is not None) for note in notes]
    return rows, total


def _is_id(word: str) -> bool:
    return _DIGITS_MIN <= len(word) <= 64 and set(word.lower()) <= set("0123456789abcdef")


def find_record(sources: Sources, about: str) -> EntryId | None:
    """Return the record whose id, or the id of one of whose steps, begins with `about`; None if there is none."""
    entry = entry_at(sources, about.lower()) if _is_id(about) else None
    if entry is None or entry.kind not in ("record", "step"):
        return None
    return EntryId(record_of_row(entry_row(sources.ledger, entry)))


def logged_reading(sources: Sources, entry: Entry) -> LoggedReading | None:
    """Return the row of a consultation entry; None if a person wrote it about somebody else, which proves nothing."""
    ledger, reading = sources.ledger, read_of(entry)
    standing = ledger.authority.of(entry.key)
    if standing is not None and standing.rank != "node" and reading.officer != entry.key:
        return None
    row: LoggedReading = {
        **_reading_row(sources, reading, time_of(entry), signed=_is_signed(sources, entry, reading)),
        "id": entry.id.hex(),
        "short": short_id(ledger, entry.id),
        "node": writer_row(ledger, entry.key, entry.id),
        "status": ledger.status(entry),
    }
    return row


def _is_signed(sources: Sources, entry: Entry, reading: Consultation) -> bool:
    """Return whether the officer whom a consultation names has signed it, either in it or in the entry before it."""
    if reading.officer in (None, entry.key):
        return reading.officer is not None
    previous = sources.ledger.log_entries(entry.key, entry.seq - 1, 1) if entry.seq and reading.signed is None else ()
    for arrived in previous:
        if arrived.entry.kind == "reading" and arrived.entry.space is None:
            with suppress(FormatError):
                reading = replace(reading, signed=parse_reading(arrived.entry.body or b""))
    return is_signed(reading, sources.ledger.network_id, entry.key)


def _reading_row(sources: Sources, reading: Consultation, time_ms: int, *, signed: bool) -> ReadingRow:
    return {
        "time_ms": time_ms,
        "officer": reader_row(sources.ledger, reading.officer, time_ms),
        "user": reading.user,
        "why": reading.why,
        "command": reading.command,
        "records": [{"id": record.hex(), "short": short_id(sources.ledger, record)} for record in reading.records],
        "signed": signed,
    }


def read_of(entry: Entry) -> Consultation:
    """Parse a consultation or search entry. Raises FormatError."""
    return (parse_search if entry.kind == SEARCH else parse_consultation)(entry.body or b"")


def consult(sources: Sources, request: ConsultRequest) -> int | SignatureWanted:
    """Log a reading by a command that reads the store itself."""
    return cast("int | SignatureWanted", sources.disclosure.consult(request.as_map()))


def signed(sources: Sources, request: SignedRequest) -> SignedAnswer:
    """Log a signed reading, and return the answer that was held back for its signature."""
    return cast("SignedAnswer", sources.disclosure.signed(request.as_map()))


def end_reading(sources: Sources, request: EndReadingRequest) -> None:
    if sources.journal is not None and request.reading:
        sources.journal.end(request.reading)
