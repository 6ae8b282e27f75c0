"""Lets the latest of a node's repeated backups or bundles stand for all of them in a list of readings."""

from collections.abc import Hashable, Iterable
from typing import NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.logged_exports import read_export, series_of
from node.requests.readings.journal_lines import JournalLine
from protocol.entry import EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


class ReadingSeries[Reading](NamedTuple):
    """Readings that differ only in their time. Any reading but an export is alone in its series."""

    latest: Reading
    first: Reading
    size: int = 1


def group_entries(ledger: Ledger, index: SearchIndex, ids: list[EntryId]) -> list[ReadingSeries[EntryId]]:
    """Group the ids of logged readings, which come newest first. Void ones are not mixed with those that count."""
    series_by_id = index.export_series()

    def status_of(entry_id: EntryId) -> str:
        return "" if (entry := ledger.entry(entry_id)) is None else ledger.status(entry)

    groups = _group((series_by_id.get(entry_id), entry_id) for entry_id in ids)
    if all(status_of(group.first) == status_of(group.latest) for group in groups if group.size > 1):
        return groups
    return _group(((series_by_id[id_], status_of(id_)) if id_ in series_by_id else None, id_) for id_ in ids)


def group_lines(lines: Iterable[JournalLine]) -> list[ReadingSeries[JournalLine]]:
    """Group the readings of a journal, which come newest first."""
    exports = ((read_export(line.read, line.time_ms), line) for line in lines)
    return _group((export and series_of(line.read, export), line) for export, line in exports)


def _group[Reading](readings: Iterable[tuple[Hashable | None, Reading]]) -> list[ReadingSeries[Reading]]:
    groups: dict[Hashable, ReadingSeries[Reading]] = {}
    for number, (series, reading) in enumerate(readings):
        if series in groups:
            groups[series] = groups[series]._replace(first=reading, size=groups[series].size + 1)
        else:
            groups[number if series is None else series] = ReadingSeries(reading, reading)
    return [*groups.values()]
