"""Requests that list and note who reads marked records."""

from contextlib import suppress
from dataclasses import replace
from typing import Final

from keys.errors import FormatError
from ledger.records.view import author_view, entry_view, short_id
from ledger.search.language.moments import span
from node.api.arguments import COUNTED_MAX, Request, limit_in
from node.api.masking import record_id_of
from node.requests.audit_log.journal import SEARCH
from node.requests.handlers.record import entry_at
from node.requests.views.key_lookup import standings_named
from node.requests.views.sources import Sources
from protocol.body import Consultation, parse_consultation, parse_search
from protocol.codec import Value
from protocol.entry import Entry, EntryId
from protocol.limits import SEQ_MAX
from protocol.reading_signature import is_signed, parse_reading

_DIGITS_MIN: Final = 4  # of an id, where a name might be meant


def consultations(sources: Sources, request: Request) -> Value:
    """Who read marked records, newest first, and what waits in this home's journal to become an entry.

    about: the first digits of a record's id, or an officer (as `who`), or an account; nothing: all.
    since, until: as in a query.
    """
    about = str(request.get("about") or "").strip()
    now_ms = sources.clock()
    since = span("since", str(request["since"]), now_ms)[0] if request.get("since") else 0
    until = span("until", str(request["until"]), now_ms)[1] if request.get("until") else SEQ_MAX
    record = _record_named(sources, about)
    officers = frozenset(one.key for one in standings_named(sources.ledger.authority, about)) if about else None
    if record is not None:
        officers = None
    ids = sources.index.consultations(record, officers, about, since, until, COUNTED_MAX)
    rows: list[Value] = []
    for entry in map(sources.ledger.entry, ids[: limit_in(request, 100)]):
        standing = sources.ledger.authority.of(entry.key) if entry is not None else None
        read = read_of(entry) if entry is not None else None
        if (
            entry is not None
            and read is not None
            and (standing is None or standing.rank == "node" or read.officer == entry.key)
        ):  # by others it says nothing
            view = _reading(sources, read, entry.time_ms, signed=_is_signed(sources, entry, read))
            view |= {"id": entry.id.hex(), "short": short_id(sources.ledger, entry.id)}
            view |= {"node": author_view(sources.ledger.authority, entry.key), "status": sources.ledger.status(entry)}
            rows.append(view)
    waiting: list[Value] = [
        _reading(sources, note.read, note.time_ms, signed=note.read.signed is not None)
        for note in (sources.journal.pending() if sources.journal is not None else ())
        if since <= note.time_ms < until
        and (
            not about
            or record in note.read.records
            or (record is None and (note.read.user == about or note.read.officer in (officers or ())))
        )
    ]
    total = len(ids) if len(ids) > limit_in(request, 100) else len(rows)
    return {"rows": rows, "pending": waiting, "total": total}


def _record_named(sources: Sources, about: str) -> EntryId | None:
    """The record that digits are the beginning of the id of, or of a step on it."""
    digits = about.lower()
    if len(digits) < _DIGITS_MIN or not set(digits) <= set("0123456789abcdef"):
        return None
    entry = entry_at(sources, digits)
    if entry is None or entry.kind not in ("record", "step"):
        return None
    return record_id_of(entry_view(sources.ledger, entry))


def _is_signed(sources: Sources, entry: Entry, read: Consultation) -> bool:
    """Whether the officer whom a consultation names has signed it: itself, or in the entry before it."""
    if read.officer in (None, entry.key):
        return read.officer is not None
    before = sources.ledger.log_entries(entry.key, entry.seq - 1, 1) if entry.seq and read.signed is None else ()
    for item in before:
        if item.entry.kind == "reading" and item.entry.space is None:
            with suppress(FormatError):
                read = replace(read, signed=parse_reading(item.entry.body or b""))
    return is_signed(read, sources.ledger.network_id, entry.key)


def _reading(sources: Sources, read: Consultation, time_ms: int, *, signed: bool) -> dict[str, Value]:
    officer = author_view(sources.ledger.authority, read.officer) if read.officer is not None else None
    records: list[Value] = [{"id": one.hex(), "short": short_id(sources.ledger, one)} for one in read.records]
    return {
        "time_ms": time_ms,
        "officer": officer,
        "user": read.user,
        "why": read.why,
        "command": read.command,
        "records": records,
        "signed": signed,
    }


def read_of(entry: Entry) -> Consultation:
    """Parse a consultation or search entry. Raises FormatError."""
    return (parse_search if entry.kind == SEARCH else parse_consultation)(entry.body or b"")


def consult(sources: Sources, request: Request) -> Value:
    """Note a reading by a command that reads the store itself."""
    return sources.disclosure.consult(request)


def signed(sources: Sources, request: Request) -> Value:
    """The answer that waited for its reader's signature."""
    return sources.disclosure.signed(request)
