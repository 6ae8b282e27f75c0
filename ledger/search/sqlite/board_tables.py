"""Selects the records that may still need attention, so that a screen need not read those that are over.

`work_rows.py` writes the tables. No query looks at records that have ended, beyond those that it returns.
"""

import sqlite3
from collections.abc import Callable, Collection, Mapping
from typing import Final

from ledger.records.causes import ENDING_RELATIONS
from ledger.records.holder_statements import CUSTODY_STEPS
from ledger.search.open_work import OpenRecord, Shortlist
from ledger.search.reviews import Term, Terms
from ledger.search.sqlite.signal_tables import SignalTables
from ledger.search.sqlite.work_rows import (
    GIVE,
    IS_SUPERSEDED,
    NOTABLE,
    OFFICER,
    QUIET,
    RETRACTED,
    SETTLED,
    STAND_IN,
    WAITING,
)
from protocol.entry import EntryId
from protocol.limits import NEVER_MS

# Each of these begins a WHERE clause. The type is a literal, because SQLite chooses a partial index only for that.
_UNENDED: Final = {
    "alert": "work w INDEXED BY work_end WHERE w.type = 'alert' AND w.end_ms > :now",
    "operation": "work w INDEXED BY work_end WHERE w.type = 'operation' AND w.end_ms > :now",
    "rfi": "work w INDEXED BY work_stage WHERE w.type = 'rfi'",
    # The plus keeps SQLite from taking this bound for the index, instead of a narrower one that follows.
    "evidence": f"work w INDEXED BY work_stage WHERE w.type = 'evidence' AND +w.stage < {RETRACTED}",
}
_UNLISTED_EXHIBITS: Final = f"work w INDEXED BY work_stage WHERE w.type = 'evidence' AND w.stage = {RETRACTED}"
# A stage follows from the steps that count. But a void, disputed or erased step on an exhibit is a warning too.
_WITH_UNCOUNTED_STEP: Final = f"""
work w WHERE +w.type = 'evidence' AND +w.stage BETWEEN {QUIET} AND {SETTLED} AND NOT w.is_marked AND w.doc IN (
  SELECT s.doc FROM cuts c CROSS JOIN authors a ON a.key = c.key
  CROSS JOIN steps s INDEXED BY steps_author ON s.author = a.number AND s.seq >= c.size
  WHERE s.type IN {CUSTODY_STEPS}
  UNION SELECT d.arrival FROM bare b CROSS JOIN docs d ON d.record = b.record
)"""  # noqa: S608  # the values are constants
_EXAMINED: Final = """
work w WHERE +w.type = 'evidence'
AND w.doc IN (SELECT doc FROM steps INDEXED BY steps_results WHERE type = 'result')"""
_OF_UNIT: Final = "u.unit = :unit AND u.type = :type"
_WITH_UNITS: Final = "work_units u INDEXED BY work_units_unit CROSS JOIN work w ON w.doc = u.doc"
# Whether a unit that has not acknowledged an alert is missing from the alerts that end it. See `units_owing`.
_HAS_UNTOLD_UNIT: Final = """EXISTS (
  SELECT 1 FROM work_units owing WHERE owing.doc = w.doc AND owing.type = 'alert' AND owing.waits AND NOT EXISTS (
    SELECT 1 FROM successors s CROSS JOIN work later ON later.doc = s.doc
    CROSS JOIN work_units told ON (told.doc, told.type, told.unit) = (s.doc, 'alert', owing.unit)
    WHERE s.earlier = w.record AND s.doc != w.doc AND later.is_marked <= w.is_marked
    AND s.agency = (SELECT agency FROM authors WHERE number = w.author)
  )
)"""
# A marked alert may have expired. A cancellation may have gone to only some of the units, and it ends the updates too.
_MAY_HAVE_ENDED: Final = (
    f"((:purpose AND w.is_marked) OR (w.stage <= {NOTABLE} AND EXISTS (SELECT 1 FROM successors WHERE doc = w.doc)))"  # noqa: S608
)
_IS_UNCERTAIN_ALERT: Final = f"iif({IS_SUPERSEDED}, w.stage = {WAITING} AND {_HAS_UNTOLD_UNIT}, {_MAY_HAVE_ENDED})"
_HAS_LAPSED: Final = "w.doc IN (SELECT value FROM json_each(:lapsed))"
_CONCERNS_UNIT: Final = (
    "EXISTS (SELECT 1 FROM work_units u WHERE u.doc = w.doc AND u.unit = :unit AND u.type = :type {})"
)
# It jumps from one name to the next, since the rows under a unit's name grow with the ledger.
_RECEIVERS: Final = """
WITH RECURSIVE names(unit) AS (
  SELECT min(unit) FROM work_units
  UNION ALL SELECT (SELECT min(unit) FROM work_units WHERE unit > names.unit) FROM names WHERE unit IS NOT NULL
)
SELECT unit FROM names WHERE EXISTS (SELECT 1 FROM work_units u WHERE u.unit = names.unit AND u.type = :type)
"""
_URGENT_FIRST: Final = "w.stage, w.due_ms, w.doc DESC"
_NEWEST_FIRST: Final = "w.doc DESC"
_IS_LIST_ROW: Final = f"(w.list_name != '' AND NOT {IS_SUPERSEDED})"
_IS_QUIET_LIST_ROW: Final = (
    f"({_IS_LIST_ROW} AND NOT w.is_marked AND NOT EXISTS (SELECT 1 FROM successors WHERE doc = w.doc) AND NOT EXISTS"  # noqa: S608
    " (SELECT 1 FROM steps INDEXED BY steps_record WHERE record = w.record AND type = 'sighting'))"
)


class BoardTables(SignalTables):
    """The queries of the boards. Like those of the cards and the news, they select, and count the rest unread.

    `most` limits a selection, but records of which the index cannot tell whether they belong in it are always added.
    `has_purpose` says that the reader may see marked records. Retracted records are in no selection, except the
    exhibits that `ledger.records.exhibits.is_listed` keeps.
    """

    def terms(self) -> Terms:
        """Return the agencies' review terms. If an agency set one twice, the latest applies."""
        with self.connection() as db:
            return self.read_terms(db)

    def read_terms(self, db: sqlite3.Connection) -> Terms:
        """Read the agencies' review terms. Marked `retention` records are skipped, so that they stay hidden."""
        sql = (  # CROSS forces this join order; otherwise SQLite would scan all records
            "SELECT agency, t.type, months, closed_days FROM terms t CROSS JOIN docs d ON arrival = doc"
            " JOIN authors ON number = author WHERE counts AND retracted = 0 AND marked_ms = 0 ORDER BY at_ms, record"
        )
        return Terms({(agency, name): Term(months, days) for agency, name, months, days in db.execute(sql)})

    def _bind_time(self, db: sqlite3.Connection, now_ms: int) -> dict[str, object]:
        """Return the parameters that decide which alerts have expired, or have lapsed for want of a review."""
        is_closed, values = self.terms().are_due(now_ms, closed=True)
        sql = "SELECT json_group_array(arrival) FROM docs d INDEXED BY docs_due WHERE counts AND type = 'alert' AND "
        return {"now": now_ms, "lapsed": db.execute(sql + is_closed, values).fetchone()[0]}

    def count_listed(self, type_name: str) -> int:
        """Count the records of a type that are not retracted. Cost: O(1), and O(1) for each retracted exhibit."""
        with self.connection() as db:
            row = db.execute("SELECT count, retracted FROM type_counts WHERE type = ?", (type_name,)).fetchone()
            count, unlisted = row or (0, 0)
            if type_name == "evidence" and unlisted:  # some retracted ones stay listed
                unlisted = _Selector(db, {}).count(_UNLISTED_EXHIBITS)
        return int(count - unlisted)

    def open_records(self, type_name: str, now_ms: int) -> list[EntryId]:
        """Return the ids of the exhibits, or of the alerts or operations that have not ended, newest first.

        Marked alerts are always among them.
        """
        with self.connection() as db:
            return [record.id for record in _Selector(db, {"now": now_ms}).rows(_UNENDED[type_name], _NEWEST_FIRST)]

    def board(
        self, type_name: str, now_ms: int, most: int, settled_max: int, *, has_purpose: bool = False
    ) -> tuple[Shortlist, list[EntryId]]:
        """Select the most urgent alerts, requests or exhibits, and return the ids of the newest settled ones too.

        Urgent are alerts in force apart from `lists_in_force`, unanswered requests, and exhibits whose handover is
        pending or went wrong. Of the others, those that are marked, have not expired or have steps come first.
        """
        unended = _UNENDED[type_name]
        with self.connection() as db:
            selector = _Selector(db, {**self._bind_time(db, now_ms), "purpose": has_purpose})
            if type_name == "alert":
                is_in_force = f"w.stage <= {NOTABLE} AND NOT {IS_SUPERSEDED} AND NOT {_HAS_LAPSED}"
                urgent = selector.select_alerts(
                    f"{unended} AND NOT {_IS_QUIET_LIST_ROW}", _URGENT_FIRST, most, is_in_force
                )
                others = selector.rows(f"{unended} AND NOT ({is_in_force})", _NEWEST_FIRST, settled_max)
                expired = (
                    "docs d INDEXED BY docs_type CROSS JOIN work w ON w.doc = d.arrival"
                    " WHERE d.counts AND d.type = 'alert' AND d.retracted = 0 AND w.end_ms <= :now"
                )
                others += selector.rows(expired, "d.arrival DESC", settled_max - len(others))
            else:
                urgent = selector.select(f"{unended} AND w.stage <= {NOTABLE}", _URGENT_FIRST, most)
                if type_name == "evidence":
                    urgent.records.extend(selector.rows(_WITH_UNCOUNTED_STEP, _NEWEST_FIRST))
                if has_purpose and type_name == "evidence":
                    urgent.records.extend(selector.marked_exhibits())
                others = selector.rows(
                    f"{unended} AND w.stage BETWEEN {QUIET} AND {SETTLED}", _URGENT_FIRST, settled_max
                )
        return urgent, [record.id for record in others]

    def owed(
        self, type_name: str, unit: str, now_ms: int, most: int, *, has_purpose: bool = False, with_lists: bool = True
    ) -> Shortlist:
        """Select the newest alerts that a unit must acknowledge, or the most urgent requests that it must answer.

        Without `with_lists`, the rows of `owed_lists` are left out.
        """
        waits = f"{_OF_UNIT} AND u.waits = 1"
        with self.connection() as db:
            selector = _Selector(
                db, {"type": type_name, "unit": unit, **self._bind_time(db, now_ms), "purpose": has_purpose}
            )
            if type_name == "alert":
                source = f"{_WITH_UNITS} WHERE {waits} AND u.until_ms > :now"
                return selector.select_alerts(
                    source if with_lists else f"{source} AND NOT {_IS_LIST_ROW}", _NEWEST_FIRST, most
                )
            return selector.select_of_unit(waits, most)

    def owed_lists(self, unit: str, now_ms: int) -> list[tuple[str, list[EntryId]]]:
        """Return the name of each imported wanted list, and its rows that a unit must acknowledge, the oldest first."""
        sql = (
            f"SELECT w.author, w.list_name, w.record FROM {_WITH_UNITS} WHERE {_OF_UNIT} AND u.waits = 1"  # noqa: S608
            f" AND u.until_ms > :now AND {_IS_LIST_ROW} AND NOT {_HAS_LAPSED} ORDER BY w.doc"
        )
        lists: dict[tuple[int, str], list[EntryId]] = {}
        with self.connection() as db:
            for author, name, record in db.execute(sql, {"type": "alert", "unit": unit, **self._bind_time(db, now_ms)}):
                lists.setdefault((author, name), []).append(record)
        return [(name, records) for (_author, name), records in lists.items()]

    def lists_in_force(self, now_ms: int) -> list[tuple[str, list[OpenRecord]]]:
        """Return the name of each imported wanted list, and its rows in force, the unacknowledged ones first.

        A row that is marked or has a sighting is not among them, but in `board`.
        """
        sql = (
            f"SELECT w.author, w.list_name, w.due_ms, -w.doc, w.record FROM {_UNENDED['alert']}"  # noqa: S608
            f" AND w.stage <= {NOTABLE} AND {_IS_QUIET_LIST_ROW} AND NOT {_HAS_LAPSED} ORDER BY w.stage, w.doc"
        )
        lists: dict[tuple[int, str], list[OpenRecord]] = {}
        with self.connection() as db:
            for author, name, *record in db.execute(sql, self._bind_time(db, now_ms)):
                lists.setdefault((author, name), []).append(OpenRecord._make(record))
        return [(name, records) for (_author, name), records in lists.items()]

    def followed_elsewhere(self) -> list[EntryId]:
        """Return the records that are not in this index, and that one in it cancels or updates."""
        sql = (
            f"SELECT DISTINCT target FROM links WHERE relation IN {ENDING_RELATIONS}"  # noqa: S608
            " AND NOT EXISTS (SELECT 1 FROM work WHERE type = 'alert' AND record = target)"
        )
        with self.connection() as db:
            return [record for (record,) in db.execute(sql)]

    def owed_by_name(
        self, unit: str, is_own_name: Callable[[str], bool], most: int, *, has_purpose: bool = False
    ) -> list[EntryId]:
        """Select the most urgent requests that a unit must answer, and whose folded `officer` passes the test."""
        source = (
            f"{_WITH_UNITS} WHERE u.unit = :name AND u.type = '{OFFICER}' AND (:purpose OR NOT w.is_marked)"
            f" AND {_CONCERNS_UNIT.format('AND u.waits')}"
        )
        records = set[OpenRecord]()
        with self.connection() as db:
            names = [name for (name,) in db.execute(_RECEIVERS, {"type": OFFICER})]
            for name in filter(is_own_name, names):
                selector = _Selector(db, {"type": "rfi", "unit": unit, "name": name, "purpose": has_purpose})
                records.update(selector.rows(source, _URGENT_FIRST, most))
        return [record.id for record in sorted(records)[:most]]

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
        with self.connection() as db:
            keys, rows = {*authors}, db.execute("SELECT number, key, unit FROM authors")
            units = {unit} - {""}  # authors without a unit are no colleagues
            numbers = [number for number, key, own_unit in rows if key in keys or own_unit in units]
            if not numbers:
                return Shortlist([])
            selector = _Selector(
                db, {"type": type_name, "unit": unit, **self._bind_time(db, now_ms), "purpose": has_purpose}
            )
            is_own = f"w.author IN ({', '.join(map(str, numbers))})"
            sent = f"{_UNENDED[type_name]} AND w.stage = {WAITING} AND {is_own}"
            is_not_owed = "NOT " + _CONCERNS_UNIT.format("AND u.waits")
            if type_name == "alert":
                return selector.select_alerts(f"{sent} AND {is_not_owed}", f"w.list_name != '', {_NEWEST_FIRST}", most)
            records = selector.rows(f"{sent} AND {is_not_owed}", _URGENT_FIRST, most)
            if len(records) < most:
                return Shortlist(records)
            # A unit seldom asks itself, so subtracting those requests is cheaper than looking at each of the others.
            owed_count = selector.count(f"{_WITH_UNITS} WHERE {_OF_UNIT} AND u.waits = 1 AND {is_own}")
            return Shortlist(records, max(0, selector.count(sent) - owed_count - len(records)))

    def standing(self, unit: str, now_ms: int, most: int) -> Shortlist:
        """Select the newest alerts in force that a unit has acknowledged, or that it sent and all have; marked last."""
        is_from_unit = "w.author IN (SELECT number FROM authors WHERE unit = :unit)"
        has_acknowledged = _CONCERNS_UNIT.format("AND NOT u.waits")
        source = (
            f"{_UNENDED['alert']} AND w.stage <= {NOTABLE} AND NOT {IS_SUPERSEDED}"
            f" AND iif({is_from_unit}, w.stage = {NOTABLE}, {has_acknowledged})"
        )
        with self.connection() as db:
            selector = _Selector(db, {"type": "alert", "unit": unit, **self._bind_time(db, now_ms), "purpose": False})
            records, unlisted = selector.select_alerts(source, f"w.is_marked, {_NEWEST_FIRST}", most)
        return Shortlist(sorted(records), unlisted)

    def recent_alerts(self, unit: str, now_ms: int, most: int) -> list[tuple[EntryId, bool]]:
        """Return the latest alerts and cancellations to or from a unit that have not ended, each with "was amended"."""
        sql = (
            "SELECT w.record, EXISTS (SELECT 1 FROM steps WHERE record = w.record AND type IN ('amend', 'accept'))"  # noqa: S608
            f" FROM {_UNENDED['alert']} AND NOT {IS_SUPERSEDED} AND w.list_name = ''"
            f" AND ({_CONCERNS_UNIT.format('')} OR w.author IN (SELECT number FROM authors WHERE unit = :unit))"
            f" ORDER BY {_NEWEST_FIRST} LIMIT :most"
        )
        with self.connection() as db:
            rows = db.execute(sql, {"type": "alert", "unit": unit, "now": now_ms, "most": most})
            return [(EntryId(record), bool(is_amended)) for record, is_amended in rows]

    def held(self, unit: str, most: int, *, with_marked: bool = False) -> Shortlist:
        """Select the newest exhibits that a unit holds, and all of them that it has given to somebody.

        A marked exhibit counts as held by the unit that registered it. `with_marked` adds all marked exhibits.
        """
        with self.connection() as db:
            selector = _Selector(db, {"type": "evidence", "unit": unit})
            settled_rows = selector.select_of_unit(f"{_OF_UNIT} AND u.waits = 0", most)
            records = {
                *settled_rows.records,
                *selector.rows(f"{_WITH_UNITS} WHERE {_OF_UNIT} AND u.waits = 1", _NEWEST_FIRST),
            }
            if not with_marked:
                return Shortlist(sorted(records), settled_rows.unlisted)
            own_marked = selector.marked_exhibits("AND " + _CONCERNS_UNIT.format(""))
            return Shortlist(
                sorted(records.union(selector.marked_exhibits())),
                max(0, settled_rows.unlisted - len({*own_marked} - records)),
            )

    def named_by_erasures(self) -> list[tuple[EntryId, EntryId]]:
        """Return (erasure, id) for each id in the `refs` of an erasure, the latest erasure first."""
        with self.connection() as db:
            return db.execute("SELECT erasure, ref FROM erasure_refs ORDER BY arrival DESC, ref").fetchall()

    def list_receivers(self) -> list[str]:
        """Return the folded names to which exhibits were given and not taken yet. Cost: O(names in open work)."""
        with self.connection() as db:
            return [name for (name,) in db.execute(_RECEIVERS, {"type": GIVE})]

    def list_examined(self) -> list[EntryId]:
        """Return the ids of the exhibits that have a laboratory's result, even if retracted, newest first."""
        with self.connection() as db:
            return [record.id for record in _Selector(db, {}).rows(_EXAMINED, _NEWEST_FIRST)]

    def given_to(self, folded_names: Collection[str]) -> list[EntryId]:
        """Return the ids of the exhibits that were given to one of these names and not taken yet, newest first."""
        return self._list_concerning(GIVE, folded_names, 0)

    def stood_in_for(self, names: Collection[str], now_ms: int) -> list[EntryId]:
        """Return the exhibits and unexpired alerts on which somebody claims to act for these agencies or units."""
        return self._list_concerning(STAND_IN, names, now_ms)

    def _list_concerning(self, type_name: str, names: Collection[str], now_ms: int) -> list[EntryId]:
        source, records = f"{_WITH_UNITS} WHERE {_OF_UNIT} AND u.until_ms > :now", set[OpenRecord]()
        with self.connection() as db:
            for name in names:
                selector = _Selector(db, {"type": type_name, "unit": name, "now": now_ms})
                records.update(selector.rows(source, _NEWEST_FIRST))
        return [record.id for record in sorted(records)]


class _Selector:
    """Runs queries with the same parameters. A `source` is the SQL after FROM, in which `w` is a row of `work`."""

    def __init__(self, db: sqlite3.Connection, values: Mapping[str, object]) -> None:
        self._db = db
        self._values = values

    def rows(self, source: str, order: str, most: int = NEVER_MS) -> list[OpenRecord]:
        if most <= 0:
            return []
        sql = f"SELECT w.due_ms, -w.doc, w.record FROM {source} ORDER BY {order} LIMIT :most"  # noqa: S608
        return [*map(OpenRecord._make, self._db.execute(sql, {**self._values, "most": most}))]

    def count(self, source: str) -> int:
        return int(self._db.execute(f"SELECT count(*) FROM {source}", self._values).fetchone()[0])  # noqa: S608

    def select(self, source: str, order: str, most: int, counted_source: str = "") -> Shortlist:
        """Return the first records, and count the rest. `counted_source` is a cheaper way to the same number."""
        records = self.rows(source, order, most)
        if len(records) < most:
            return Shortlist(records)
        return Shortlist(records, max(0, self.count(counted_source or source) - len(records)))

    def select_of_unit(self, condition: str, most: int) -> Shortlist:
        """Select by a condition on `work_units u`, the unit's own earliest deadline first."""
        counted_source = f"work_units u INDEXED BY work_units_unit WHERE {condition}"
        return self.select(f"{_WITH_UNITS} WHERE {condition}", "u.until_ms, u.doc DESC", most, counted_source)

    def select_alerts(self, source: str, order: str, most: int, condition: str = "1") -> Shortlist:
        """Select the alerts that meet a condition, and add those that must be read to know whether they are open."""
        source = f"{source} AND NOT {_HAS_LAPSED}"
        certain = self.select(
            f"{source} AND {condition} AND NOT {_MAY_HAVE_ENDED} AND NOT {IS_SUPERSEDED}", order, most
        )
        return Shortlist([*certain.records, *self.rows(f"{source} AND {_IS_UNCERTAIN_ALERT}", order)], certain.unlisted)

    def marked_exhibits(self, more_conditions: str = "") -> list[OpenRecord]:
        source = (
            "docs d INDEXED BY docs_marked CROSS JOIN work w ON w.doc = d.arrival"
            f" WHERE d.marked_ms > 0 AND d.type = 'evidence' AND w.stage < {RETRACTED} {more_conditions}"
        )
        return self.rows(source, _NEWEST_FIRST)
