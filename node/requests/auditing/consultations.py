"""Answers the requests that list and log who reads marked records."""

from typing import Final, cast

from node.api.calls.readings import (
    ConsultationsAnswer,
    ConsultationsRequest,
    ConsultRequest,
    EndReadingRequest,
    SignatureWanted,
    SignedAnswer,
    SignedRequest,
)
from node.requests.auditing.reading_rows import ReadingLister, may_have_held
from node.requests.core.key_lookup import standings_named
from node.requests.core.periods import period_ms
from node.requests.core.rows import entry_row
from node.requests.core.sources import Handlers, Sources
from node.requests.readings.journal_lines import JournalLine
from node.requests.records.record import entry_at, record_of_row
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX

_DIGITS_MIN: Final = 4  # of an id; anything shorter is taken as a name


def consultations(sources: Sources, request: ConsultationsRequest) -> ConsultationsAnswer:
    """Return who has read marked records, newest first, and the readings in the journal that are not entries yet."""
    about = (request.about or "").strip()
    since_ms, until_ms = period_ms(request.since, request.until, sources.clock())
    record = find_record(sources, about)
    officers = frozenset(request.keys) or None
    if about and record is None:
        officers = frozenset(standing.key for standing in standings_named(sources.ledger.authority, about))

    record_entry = None if record is None else sources.ledger.entry(record)
    record_ms = None if record_entry is None else record_entry.time_ms

    def is_wanted(line: JournalLine) -> bool:
        if not since_ms <= line.time_ms < until_ms:
            return False
        if record is not None:
            return record in line.read.records or may_have_held(line, record_ms)
        if _is_id(about) and any(read.hex().startswith(about.lower()) for read in line.read.records):
            return True  # a sealed record
        return officers is None or line.read.user == about or line.read.officer in officers

    ids = sources.index.consultations(record, officers, about, since_ms, until_ms, SEQ_MAX, record_ms=record_ms)
    lister = ReadingLister(sources, groups_exports=request.groups_exports)
    rows, total = lister.list_logged(ids, request.limit)
    pending, pending_total = lister.list_pending(is_wanted, request.limit)
    for row in (*rows, *pending):
        if record is not None and all(named["id"] != record.hex() for named in row["records"]):
            row["may_have_held"] = True
    answer: ConsultationsAnswer = {"rows": rows, "pending": pending, "total": total}
    if pending_total > len(pending):
        answer["pending_total"] = pending_total
    if about:
        answer["is_known"] = bool(record or officers or (_is_id(about) and sources.ledger.ids_with(about.lower())))
    return answer


def _is_id(word: str) -> bool:
    return _DIGITS_MIN <= len(word) <= 64 and set(word.lower()) <= set("0123456789abcdef")


def find_record(sources: Sources, about: str) -> EntryId | None:
    """Return the record whose id, or the id of one of whose steps, begins with `about`; None if there is none."""
    entry = entry_at(sources, about.lower()) if _is_id(about) else None
    if entry is None or entry.kind not in ("record", "step"):
        return None
    return EntryId(record_of_row(entry_row(sources.ledger, entry)))


def consult(sources: Sources, _request: ConsultRequest) -> int | SignatureWanted:
    """Log a reading by a command that reads the store itself."""
    return cast("int | SignatureWanted", sources.consult())


def signed(sources: Sources, request: SignedRequest) -> SignedAnswer:
    """Log a signed reading, and return the answer that was held back for its signature."""
    return cast("SignedAnswer", sources.disclosure.signed(request.as_map()))


def end_reading(sources: Sources, request: EndReadingRequest) -> None:
    if sources.journal is not None and request.reading:
        sources.journal.end(request.reading)


HANDLERS: Handlers = [
    ConsultationsRequest.answered_by(consultations),
    ConsultRequest.answered_by(consult),
    SignedRequest.answered_by(signed),
    EndReadingRequest.answered_by(end_reading),
]
