"""Builds the rows that say who read marked records, from entries and from the journal of this node."""

from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial

from keys.errors import FormatError
from ledger.records.logged_exports import read_export
from ledger.records.view import short_id
from node.api.calls.readings import LoggedReading, ReadingRow
from node.requests.core.rows import reader_row, writer_row
from node.requests.core.sources import Sources
from node.requests.erasures.repeated_exports import ReadingSeries, group_entries, group_lines
from node.requests.readings.journal import SEARCH
from node.requests.readings.journal_lines import JournalLine
from protocol.body import Consultation, parse_consultation, parse_search, time_of
from protocol.entry import Entry, EntryId
from protocol.reading_signature import is_signed, parse_reading


class ReadingLister:
    """Lists the readings of one answer. With `groups_exports`, the repeated exports of a node get one row."""

    def __init__(self, sources: Sources, *, groups_exports: bool) -> None:
        self._sources = sources
        self._groups_exports = groups_exports
        self._short_id = cache(partial(short_id, sources.ledger))  # readings often name the same records

    def list_logged(self, ids: list[EntryId], limit: int | None = None) -> tuple[list[LoggedReading], int]:
        """Return the first rows for these entries, which come newest first, and how many rows there are."""
        ledger, rows = self._sources.ledger, []
        if self._groups_exports:
            all_series = group_entries(ledger, self._sources.index, ids)
        else:
            all_series = [ReadingSeries(entry_id, entry_id) for entry_id in ids]
        for series in all_series[:limit]:
            if (entry := ledger.entry(series.latest)) is not None and (row := self._logged_row(entry)) is not None:
                if series.size > 1 and (first := ledger.entry(series.first)) is not None:
                    row["count"], row["first_ms"] = series.size, time_of(first)
                rows.append(row)
        return rows, len(all_series) if limit is not None and len(all_series) > limit else len(rows)

    def list_pending(
        self, is_wanted: Callable[[JournalLine], bool], limit: int | None = None
    ) -> tuple[list[ReadingRow], int]:
        """Return the latest wanted readings that are not entries yet, the oldest first, and how many there are."""
        journal = self._sources.journal
        latest, exports, total = deque[ReadingSeries[JournalLine]](maxlen=limit), list[JournalLine](), 0
        for line in filter(is_wanted, journal.list_pending() if journal is not None else ()):
            if self._groups_exports and read_export(line.read, line.time_ms) is not None:
                exports.append(line)
            else:
                latest.append(ReadingSeries(line, line))
                total += 1
        groups = group_lines(reversed(exports))
        all_series = sorted([*latest, *groups], key=lambda series: series.latest.time_ms) if groups else latest
        rows = []
        for line, first, size in deque(all_series, maxlen=limit):
            rows.append(self._row(line.read, line.time_ms, signed=line.read.signed is not None))
            if size > 1:
                rows[-1]["count"], rows[-1]["first_ms"] = size, first.time_ms
        return rows, total + len(groups)

    def _logged_row(self, entry: Entry) -> LoggedReading | None:
        """Return the row of an entry; None if a person wrote it about somebody else, which proves nothing."""
        ledger, reading = self._sources.ledger, read_of(entry)
        standing = ledger.authority.of(entry.key)
        if standing is not None and standing.rank != "node" and reading.officer != entry.key:
            return None
        return {
            **self._row(reading, time_of(entry), signed=_is_signed(self._sources, entry, reading)),
            "id": entry.id.hex(),
            "short": short_id(ledger, entry.id),
            "node": writer_row(ledger, entry.key, entry.id),
            "status": ledger.status(entry),
        }

    def _row(self, reading: Consultation, time_ms: int, *, signed: bool) -> ReadingRow:
        row: ReadingRow = {
            "time_ms": time_ms,
            "officer": reader_row(self._sources.ledger, reading.officer, time_ms),
            "user": reading.user,
            "why": reading.why,
            "command": reading.command,
            "records": [{"id": record.hex(), "short": self._short_id(record)} for record in reading.records],
            "signed": signed,
        }
        if (export := read_export(reading, time_ms)) is not None and export.latest_ms >= 0:
            row["command"], row["held_up_to_ms"] = export.command, export.latest_ms
        return row


def may_have_held(line: JournalLine, record_ms: int | None) -> bool:
    """Return whether a reading is an export that may have held a record whose header has this date."""
    export = read_export(line.read, line.time_ms)
    return export is not None and record_ms is not None and record_ms <= export.latest_ms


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


def read_of(entry: Entry) -> Consultation:
    """Parse a consultation or search entry. Raises FormatError."""
    return (parse_search if entry.kind == SEARCH else parse_consultation)(entry.body or b"")
