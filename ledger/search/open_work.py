"""The part of the search index's interface that selects what a screen shows, and counts the rest without reading it.

The index only selects. Whoever shows a record reads it, and decides from its present state where it belongs. Unless a
method is told that the reader has a purpose, neither its selection nor its counts depend on the content of marked
records.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import NamedTuple, Protocol

from keys.signing import PublicKey
from protocol.entry import EntryId


class OpenRecord(NamedTuple):
    """A selected record. Sorting these puts the earliest deadline first, and the newest first among equals."""

    due_ms: int  # 2**53 if there is no deadline
    age: int  # minus its arrival
    id: EntryId


class Shortlist(NamedTuple):
    """The records to read for a list, and how many further ones belong in it."""

    records: list[OpenRecord]
    unlisted: int = 0


class NewsKind(NamedTuple):
    """What is known of a record with news without reading it. A marked record has only its type and author."""

    type: str
    author: PublicKey
    unit: str  # in which the record was written
    is_retracted: bool
    has_expired: bool
    import_file: str  # "" if somebody has written on the record, which is then news by itself
    is_owed: bool  # the reader's unit must acknowledge or answer it
    is_new: bool  # otherwise only some steps on it are
    is_replaced: bool = False  # the index never says so, because it cannot judge the alerts of a chain


class NewRecord(NamedTuple):
    arrival: int
    id: EntryId
    kind: NewsKind


class NewStep(NamedTuple):
    """A step other than a receipt, on a record that is here."""

    arrival: int
    record: EntryId
    record_arrival: int
    type: str
    author: PublicKey


class AlarmCardReader(NamedTuple):
    """The officer for whose cards records are selected."""

    unit: str
    key: bytes | None
    now_ms: int
    has_purpose: bool


class OpenWorkIndex(Protocol):
    """The queries for the boards, for what waits, and for the news. `Index` includes them.

    `most` limits a selection, but records of which the index cannot tell whether they belong in it are always added.
    `has_purpose` says that the reader may see marked records. Retracted records are in no selection, except the
    exhibits that `ledger.records.exhibits.is_listed` keeps.
    """

    def count_listed(self, type_name: str) -> int:
        """Count the records of a type that are not retracted. Cost: O(1), and O(1) for each retracted exhibit."""

    def open_records(self, type_name: str, now_ms: int) -> list[EntryId]:
        """Return the ids of the exhibits, or of the alerts or operations that have not ended, newest first.

        Marked alerts are always among them.
        """

    def board(
        self, type_name: str, now_ms: int, most: int, settled_max: int, *, has_purpose: bool = False
    ) -> tuple[Shortlist, list[EntryId]]:
        """Select the most urgent alerts, requests or exhibits, and return the ids of the newest settled ones too.

        Urgent are alerts in force apart from `lists_in_force`, unanswered requests, and exhibits whose handover is
        pending or went wrong. Of the others, those that are marked, have not expired or have steps come first.
        """

    def owed(
        self, type_name: str, unit: str, now_ms: int, most: int, *, has_purpose: bool = False, with_lists: bool = True
    ) -> Shortlist:
        """Select the newest alerts that a unit must acknowledge, or the most urgent requests that it must answer.

        Without `with_lists`, the rows of `owed_lists` are left out.
        """

    def owed_lists(self, unit: str, now_ms: int) -> list[tuple[str, list[EntryId]]]:
        """Return the name of each imported wanted list, and its rows that a unit must acknowledge, the oldest first."""

    def lists_in_force(self, now_ms: int) -> list[tuple[str, list[OpenRecord]]]:
        """Return the name of each imported wanted list, and its rows in force, the unacknowledged ones first.

        A row that is marked or has a sighting is not among them, but in `board`.
        """

    def followed_elsewhere(self) -> list[EntryId]:
        """Return the records that are not in this index, and that one in it cancels or updates."""

    def owed_by_name(
        self, unit: str, is_own_name: Callable[[str], bool], most: int, *, has_purpose: bool = False
    ) -> list[EntryId]:
        """Select the most urgent requests that a unit must answer, and whose folded `officer` passes the test."""

    def awaited(
        self,
        type_name: str,
        unit: str,
        authors: Collection[bytes],
        now_ms: int,
        most: int,
        *,
        has_purpose: bool = False,
    ) -> Shortlist:
        """Select the alerts or requests, by `authors` or written in `unit`, that wait for other units only."""

    def standing(self, unit: str, now_ms: int, most: int) -> Shortlist:
        """Select the newest alerts in force that a unit has acknowledged, or that it sent and all have; marked last."""

    def recent_alerts(self, unit: str, now_ms: int, most: int) -> list[tuple[EntryId, bool]]:
        """Return the latest alerts and cancellations to or from a unit that have not ended, each with "was amended"."""

    def held(self, unit: str, most: int, *, with_marked: bool = False) -> Shortlist:
        """Select the newest exhibits that a unit holds, and all of them that it has given to somebody.

        A marked exhibit counts as held by the unit that registered it. `with_marked` adds all marked exhibits.
        """

    def named_by_erasures(self) -> list[tuple[EntryId, EntryId]]:
        """Return (erasure, id) for each id in the `refs` of an erasure, the latest erasure first."""

    def stood_in_for(self, names: Collection[str], now_ms: int) -> list[EntryId]:
        """Return the exhibits and unexpired alerts on which somebody claims to act for these agencies or units."""

    def list_receivers(self) -> list[str]:
        """Return the folded names to which exhibits were given and not taken yet. Cost: O(names in open work)."""

    def list_examined(self) -> list[EntryId]:
        """Return the ids of the exhibits that have a laboratory's result, even if retracted, newest first."""

    def given_to(self, folded_names: Collection[str]) -> list[EntryId]:
        """Return the ids of the exhibits that were given to one of these names and not taken yet, newest first."""

    def sent_alerts(self, reader: AlarmCardReader) -> list[EntryId]:
        """Return the alerts by a reader or their unit that may be in force, and those that these have replaced."""

    def alert_signals(self, reader: AlarmCardReader, most: int) -> list[EntryId]:
        """Return each author's latest sightings, stops and urgent comments on each such alert from or to the unit.

        An alert that has ended counts too if its update or cancellation is not in this index.
        Of a marked alert without a purpose, they are the latest sightings and comments, whatever they say.
        """

    def urgent_requests(self, reader: AlarmCardReader, most: int) -> list[EntryId]:
        """Return the newest requests that the unit must answer, and that are or were urgent."""

    def urgent_answers(self, reader: AlarmCardReader, most: int) -> list[EntryId]:
        """Return the latest answers to the requests by a reader or their unit that are or were urgent."""

    def urgent_retractions(self, most: int) -> list[EntryId]:
        """Return the latest steps `retract` on the requests that are or were urgent, whomever they are for."""

    def latest_withdrawals(self, reader: AlarmCardReader, most: int) -> list[EntryId]:
        """Return the latest steps `withdraw` on a reader's alerts and requests, and on records that are not here."""

    def stops_on(self, records: Collection[bytes]) -> list[EntryId]:
        """Return the sightings on these alerts that may report a stop, and are not withdrawn."""

    def lone_signals(self, most: int) -> list[EntryId]:
        """Return the latest sightings, comments and answers whose records are not in this index."""

    def new_seizures(self, after: int, since_ms: int, most: int) -> list[EntryId]:
        """Return the newest seizures that arrived or got a step after `after`.

        Unless they are marked, those that were retracted, or imported and made before `since_ms`, are left out.
        """

    def sightings_on(self, records: Collection[bytes]) -> list[EntryId]:
        """Return the steps `sighting` on these records."""

    def latest_sightings(self, most: int) -> list[EntryId]:
        """Return the steps `sighting` that arrived last."""

    def count_came(self, after: int, except_author: bytes) -> int:
        """Count the records that arrived or got a step after `after`, ignoring receipts and one author's entries.

        Cost: O(such steps). The new records are not looked at.
        """

    def new_records(self, after: int, reader: bytes, unit: str, now_ms: int, most: int) -> list[NewRecord]:
        """Return the latest records that arrived after `after`, except the reader's own. `unit` is the reader's."""

    def new_steps(self, after: int, reader: bytes, standing_of: Collection[str] = ()) -> list[NewStep]:
        """Return the last step of each type and author on each record after `after`, except the reader's own.

        If `standing_of` names types, only their records that are not retracted are looked at.
        """

    def new_to_read(self, after: int, reader: bytes, wanted: Collection[bytes]) -> dict[EntryId, int]:
        """Return, with their arrivals, the records whose kind does not tell where their news belongs.

        Those are the new alerts in a chain, alerts that new steps may have changed, the unmarked exhibits on their
        way, and the new records that are `wanted`.
        """

    def count_news(
        self, after: int, reader: bytes, unit: str, now_ms: int, *, stepped: Mapping[int, bool], listed: Collection[int]
    ) -> Counter[NewsKind]:
        """Count by kind all of `new_records` and the records in `stepped`, except the `listed` ones.

        Both name records by their arrivals. `stepped` says whether a record's news is more than a retraction.
        """

    def concerning(self, after: int, reader: bytes, unit: str, now_ms: int) -> dict[EntryId, int]:
        """Return the records whose news after `after` concerns a reader, the latest first, with their own arrivals.

        That is others' steps on the reader's records and on the unit's alerts and requests, new alerts to the unit that
        are in force, and new alerts that end one of its alerts. A record that waits for the unit needs a step for that.
        """

    def came_on(self, records: Iterable[bytes], after: int, except_author: bytes) -> list[tuple[int, EntryId, EntryId]]:
        """Return (arrival, id, record) of the steps on these records that arrived after `after`."""
