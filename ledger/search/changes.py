"""Lists the records whose current state may have changed since a position, for the change feed.

Nothing is stored for a reader, and nothing is written when a record changes. A record's state can change in four ways:

1. An entry creates the record or changes it. A position counts arrivals in the ledger, so it outlasts the index.
2. Such an entry changes a linked record: an alert is cancelled, or another report of a seizure starts to count.
3. Time passes: the record expires, or is closed to searches. A position has the time up to which that is reported.
4. The past changes: a text is erased, entries become void, or an agency sets another review term. A position has a
   fingerprint of all that. If it no longer fits, the reader must start again.

A reader who is far behind, or whose index is, gets the alerts out of turn. They are listed again in their turn.

A record may be listed although it has not changed, but never the other way round.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from hashlib import sha256
from itertools import islice
from typing import Final, NamedTuple

from keys.errors import IndexBehindError
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.records.causes import ENDING_RELATIONS
from ledger.records.document import FIELD, LINK, Document, changes
from ledger.records.handling import document_mark
from ledger.records.view import author_view
from ledger.search.index import SHORT_BACKLOG, IndexProgress, Touched
from ledger.search.likeness import SAME_EVENT
from ledger.search.operations import created, step_operations
from protocol.entry import Entry, EntryId
from protocol.release import RELEASE
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

# For each type of record, the links along which one record decides about the state of another.
_DECIDING_RELATIONS: Final = {"alert": ENDING_RELATIONS, "seizure": (SAME_EVENT,)}


class Position(NamedTuple):
    """How far a reader has come in one ledger. All members are whole numbers, so that it is easily written down."""

    records: int  # the first arrival whose record the reader lacks
    steps: int  # the first arrival that its rows may not reflect; greater than `records` during the first reading
    late: int  # how many bodies that arrived late its rows reflect
    swept_ms: int  # its rows reflect the time up to here
    sweeping_ms: int  # the time up to which records are being listed; `swept_ms` if none are
    sweeping_from: int  # the first arrival that is not listed yet for that span
    fingerprint: int
    alerts: int = 0  # if greater than `steps`: the first arrival that its rows of alerts may not reflect


@dataclass(frozen=True, slots=True)
class Selection:
    """Which records a reader wants. A position is only good for the selection that it was made for."""

    types: Sequence[str] = ()  # empty for all
    marked: bool = False  # the reader has a purpose. Otherwise the list must not depend on what marked records say
    unexpired: bool = False  # the first reading may leave out records that have expired

    @property
    def is_wanted_list(self) -> bool:
        """Whether only the alerts in force are wanted. Such a reader loses nothing by starting again."""
        return self.unexpired and [*self.types] == ["alert"]


class ChangePage(NamedTuple):
    """One page of changed records."""

    older: list[EntryId]  # the reader has not seen them yet, or only time has changed them
    touched: list[EntryId]  # new entries have changed them, so linked records may have changed too
    position: Position
    is_full: bool  # more are waiting


class ChangeFinder:
    """Finds the changed records of one ledger."""

    def __init__(self, ledger: Ledger, index: SearchIndex, selection: Selection) -> None:
        self._ledger = ledger
        self._index = index
        self._selection = selection

    def next_page(self, position: Position | None, now_ms: int, most: int) -> ChangePage | None:
        """Return up to `most` records after a position, or from the start. Return None if the position is outdated.

        Cost: O(entries since the position that are read for this page, and authors).

        Raises:
            IndexBehindError: not even the alerts have come as far as the reader, so their states would be older.
        """
        progress = self.progress()
        if position is None:
            position = self._with_fingerprint(Position(0, progress.cursor, progress.late, now_ms, now_ms, 0, 0))
        if not self.is_valid(position, progress):
            return None
        alerts, position = self._read_alerts(position, progress, most)
        if len(alerts) == most or _must_wait(position, progress):
            return ChangePage([], _ids_of(alerts), position, is_full=True)
        most -= len(alerts)
        older, position = self._sweep(position, now_ms, most)
        if position.records < position.steps:
            unseen, position = self._read_first_time(position, now_ms, most - len(older))
            older += unseen
        touched, position = self._read_late_bodies(position, progress, most - len(older))
        if position.records == position.steps:
            arrived, position = self._read_arrivals(position, progress, most - len(older) - len(touched))
            touched += arrived
        is_full = position.records < progress.cursor or position.late < progress.late or position.sweeping_from > 0
        return ChangePage(_ids_of(older), _ids_of([*alerts, *touched]), self._with_fingerprint(position), is_full)

    def progress(self) -> IndexProgress:
        """Return how far the index has followed the ledger, for the records that are selected."""
        progress = self._index.progress(self._ledger)
        return progress._replace(cursor=progress.skimmed, stale=0) if self._selection.is_wanted_list else progress

    def is_valid(self, position: Position, progress: IndexProgress) -> bool:
        """Return whether a reader at this position can go on, if only with alerts until the index has caught up.

        Raises IndexBehindError if that is not known yet.
        """
        if (due := max(position.steps, position.alerts)) > self._ledger.arrival():
            return False
        if not progress.has_alerts(due):
            raise IndexBehindError("the search index is catching up; try again in a while")
        return _must_wait(position, progress) or position == self._with_fingerprint(position)

    def _read_alerts(self, position: Position, progress: IndexProgress, most: int) -> tuple[list[Touched], Position]:
        """Return the alerts that new entries create or change, if their turn is far off."""
        is_near = progress.skimmed == progress.cursor <= position.records + SHORT_BACKLOG and not progress.stale
        if is_near or self._selection.is_wanted_list or "alert" not in (self._selection.types or ["alert"]):
            return [], position
        rows = self._index.touched(max(position.alerts, position.steps), progress.skimmed, ["alert"], most)
        return rows, position._replace(alerts=rows[-1].arrival + 1 if len(rows) == most else progress.skimmed)

    def _sweep(self, position: Position, now_ms: int, most: int) -> tuple[list[Touched], Position]:
        """Return the records whose state time has changed. The clock may also have been set back."""
        target_ms = position.sweeping_ms if position.sweeping_from else now_ms
        span_ms = min(position.swept_ms, target_ms), max(position.swept_ms, target_ms)
        timed = self._index.timed(self._index.terms(), span_ms, position.sweeping_from, marked=self._selection.marked)
        types = self._selection.types
        rows = list(islice((row for row in timed if not types or row.type in types), most))
        if len(rows) == most:
            return rows, position._replace(sweeping_ms=target_ms, sweeping_from=rows[-1].arrival + 1)
        return rows, position._replace(swept_ms=target_ms, sweeping_ms=target_ms, sweeping_from=0)

    def _read_first_time(self, position: Position, now_ms: int, most: int) -> tuple[list[Touched], Position]:
        """Return records from before the reader started. Their steps from that time need not be listed."""
        if not most:
            return [], position
        selection = self._selection
        unexpired_at = (now_ms, selection.marked) if selection.unexpired else None
        rows = self._index.older_records(
            position.records, position.steps, selection.types, most, unexpired_at=unexpired_at
        )
        return rows, position._replace(records=rows[-1].arrival + 1 if len(rows) == most else position.steps)

    def _read_late_bodies(
        self, position: Position, progress: IndexProgress, most: int
    ) -> tuple[list[Touched], Position]:
        """Return the records that got a text long after its header."""
        count = min(most, progress.late - position.late)
        if count <= 0:
            return [], position
        entries, late = self._ledger.late(position.late, count)
        types = self._selection.types
        rows = [row for entry in entries for row in self._index.touched(entry.arrival, entry.arrival + 1, types, 1)]
        return rows, position._replace(late=late)

    def _read_arrivals(self, position: Position, progress: IndexProgress, most: int) -> tuple[list[Touched], Position]:
        """Return the records that new entries create or change."""
        if not most:
            return [], position
        rows = self._index.touched(position.steps, progress.cursor, self._selection.types, most)
        stop = rows[-1].arrival + 1 if len(rows) == most else progress.cursor
        return rows, position._replace(records=stop, steps=stop)

    def _with_fingerprint(self, position: Position) -> Position:
        """Return the position with a hash of everything before it that can change without a new record or step."""
        ledger, index, selection = self._ledger, self._index, self._selection
        facts = [
            RELEASE,
            index.schema_version(),
            (sorted(selection.types), selection.marked, selection.unexpired),
            [_identify_beginning(ledger, stop) for stop in (position.records, position.steps)],
            ledger.emptied() + ledger.displaced(),  # both only grow
            *self._describe_writers(position.steps),
            sorted(index.terms().said.items()),
        ]
        return position._replace(fingerprint=int.from_bytes(sha256(repr(facts).encode()).digest()[:8], "big"))

    def _describe_writers(self, stop: int) -> list[object]:
        """Return what decides whether the entries before arrival `stop` count, and whose they are."""
        ledger, index = self._ledger, self._index
        if self._selection.is_wanted_list and index.cursor() < stop:  # the index is still learning who has written
            return [sorted(ledger.cuts.items()), len(ledger.all_acts), ledger.postings.fingerprint]
        writers = [(agency, author_view(ledger.authority, key)) for key, agency in index.writers_before(stop)]
        return [index.cuts_before(stop), writers, index.units_before(stop)]


def _must_wait(position: Position, progress: IndexProgress) -> bool:
    """Return whether the index would give older states than the reader has, except for alerts."""
    return position.steps > progress.cursor or progress.stale > 0


def find_dependents(
    records: Iterable[bytes], ledgers: Sequence[tuple[Ledger, SearchIndex]], *, marked: bool
) -> list[EntryId]:
    """Return these records and all whose state may depend on one of them. Links may lead from one ledger to another."""
    dependents = dict.fromkeys(map(EntryId, records))
    unvisited, are_given = list(dependents), True
    while unvisited:
        linked: list[EntryId] = []
        for ledger, index in ledgers:
            for type_name, entry, document in list(index.documents(ledger, unvisited)):
                if not marked and type_name == "seizure" and _keeps_links_secret(document, has_changed=are_given):
                    continue
                dependents.setdefault(entry.id)
                if relations := _DECIDING_RELATIONS.get(type_name):
                    links = _list_all_links_ever(ledger, index, entry) if are_given else _list_links(document.slots)
                    links += [link for _, other_index in ledgers for link in other_index.links_to(entry.id)]
                    linked += [record for record, relation in links if relation in relations]
        unvisited, are_given = [record for record in dict.fromkeys(linked) if record not in dependents], False
    return list(dependents)


def _keeps_links_secret(seizure: Document, *, has_changed: bool) -> bool:
    """Return whether a reader without a purpose must not learn which reports a seizure is linked with.

    A marked report takes no part in what such a reader counts. But if a step has marked it, it did until then.
    """
    was_marked_later = has_changed and any(op != seizure.record for op in seizure.slots.get(f"{FIELD}handling", ()))
    return bool(document_mark(seizure)) and not was_marked_later


def _list_all_links_ever(ledger: Ledger, index: SearchIndex, creation: Entry) -> list[tuple[EntryId, str]]:
    """Return a record's links, also the removed ones: that removal may be what has changed the other record."""
    operations = step_operations(ledger, index.steps_of(creation.id))
    return _list_links([*created(ledger, creation).slots, *(slot for op in operations for slot, _ in changes(op))])


def _list_links(slots: Iterable[str]) -> list[tuple[EntryId, str]]:
    """Return (target, relation) for each of these slots that is a link."""
    links = (slot.removeprefix(LINK).rpartition(":") for slot in slots if slot.startswith(LINK))
    return [(EntryId(bytes.fromhex(target)), relation) for relation, _, target in links]


def _identify_beginning(ledger: Ledger, stop: int) -> object:
    """Return a value that differs if the entries before `stop` are others, as they are in another node's ledger."""
    if isinstance(ledger, InMemory):
        return ledger.digests[stop]
    rows = ledger.kept(stop - 1, 1)[0] if stop else []
    return [bytes(row.id) for row in rows if row.arrival == stop - 1]


def _ids_of(rows: Iterable[Touched]) -> list[EntryId]:
    return [row.record for row in rows]
