"""Answers the requests that list and log who reads marked records."""

from contextlib import suppress
from dataclasses import replace
from typing import Final, cast

from keys.errors import FormatError
from ledger.records.view import short_id
from ledger.search.language.moments import span
from node.api.calls.readings import (
    ConsultationsAnswer,
    ConsultationsRequest,
    ConsultRequest,
    LoggedReading,
    ReadingRow,
    SignatureWanted,
    SignedAnswer,
    SignedRequest,
)
from node.requests.audit_log.journal import SEARCH
from node.requests.handlers.record import entry_at, record_of_row
from node.requests.views.key_lookup import standings_named
from node.requests.views.rows import author_row, entry_row
from node.requests.views.sources import Sources
from protocol.body import Consultation, parse_consultation, parse_search
from protocol.entry import Entry, EntryId
from protocol.limits import SEQ_MAX
from protocol.reading_signature import is_signed, parse_reading

_DIGITS_MIN: Final = 4  # of an id; anything shorter is taken as a name


def consultations(sources: Sources, request: ConsultationsRequest) -> ConsultationsAnswer:
    """Return who has read marked records, newest first, and the readings in the journal that are not entries yet."""
    about, now_ms = (request.about or "").strip(), sources.clock()
    since_ms = span("since", request.since, now_ms)[0] if request.since else 0
    until_ms = span("until", request.until, now_ms)[1] if request.until else SEQ_MAX
    record = _find_record(sources, about)
    officers = None
    if about and record is None:
        officers = frozenset(standing.key for standing in standings_named(sources.ledger.authority, about))

    def is_about(reading: Consultation) -> bool:
        if record is not None:
            return record in reading.records
        return officers is None or reading.user == about or reading.officer in officers

    ids = sources.index.consultations(record, officers, about, since_ms, until_ms, SEQ_MAX)
    entries = filter(None, map(sources.ledger.entry, ids[: request.limit]))
    rows = [row for entry in entries if (row := _logged_reading(sources, entry)) is not None]
    pending = [
        _reading_row(sources, note.read, note.time_ms, signed=note.read.signed is not None)
        for note in (sources.journal.pending() if sources.journal is not None else ())
        if since_ms <= note.time_ms < until_ms and is_about(note.read)
    ]
    return {"rows": rows, "pending": pending, "total": len(ids) if len(ids) > request.limit else len(rows)}


def _find_record(sources: Sources, about: str) -> EntryId | None:
    """Return the record whose id, or the id of one of whose steps, begins with `about`; None if there is none."""
    digits = about.lower()
    if len(digits) < _DIGITS_MIN or not set(digits) <= set("0123456789abcdef"):
        return None
    entry = entry_at(sources, digits)
    if entry is None or entry.kind not in ("record", "step"):
        return None
    return EntryId(record_of_row(entry_row(sources.ledger, entry)))


def _logged_reading(sources: Sources, entry: Entry) -> LoggedReading | None:
    """Return the row of a consultation entry; None if a person wrote it about somebody else, which proves nothing."""
    ledger, reading = sources.ledger, read_of(entry)
    standing = ledger.authority.of(entry.key)
    if standing is not None and standing.rank != "node" and reading.officer != entry.key:
        return None
    row: LoggedReading = {
        **_reading_row(sources, reading, entry.time_ms, signed=_is_signed(sources, entry, reading)),
        "id": entry.id.hex(),
        "short": short_id(ledger, entry.id),
        "node": author_row(ledger.authority, entry.key),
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
        "officer": author_row(sources.ledger.authority, reading.officer) if reading.officer is not None else None,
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
