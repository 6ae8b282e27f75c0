"""Keeps the tables from which `selection.py` reads statistics, as entries arrive.

| table             | a row for each                   | holds                                                         |
|-------------------|----------------------------------|---------------------------------------------------------------|
| `seized`          | item of a seizure that stands    | all that statistics need, in order of time                    |
| `month_totals`    | month and combination of filters | the sums of those rows, in columns of the same names          |
| `linked_reports`  | end of a `same_event` link       | its arrival, or NULL while it is not here                     |
| `double_reports`  | view, report and other report    | that the other counts in its place, or may be the same event  |
| `stale_seizures`  | changed seizure                  | under which time its old rows are; empty between transactions |
| `stale_reports`   | report whose group may differ    | its id; empty between transactions                            |
| `new_pairs`       | new `same_event` link            | its two ends; empty between transactions                      |

Marked reports are absent for a reader who has no purpose, so such a reader may get other groups. Both views are kept.

Triggers note each change of `docs` and `links`, and `update_seizure_tables` works them off before the commit. Other
triggers add each row of `seized` to the totals and subtract it when it is deleted, so that the two cannot drift apart.
"""

import json
import sqlite3
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import Final, NamedTuple

from ledger.entries.ledger import Ledger
from ledger.search.index import SeizureReport
from ledger.search.likeness import SAME_EVENT
from ledger.search.same_event import group_reports
from ledger.search.sqlite.docs_table import doc_of
from protocol.zone import ZONE_OFFSET_S

UNMARKED_VIEW: Final = 1  # bits of the column `views`
FULL_VIEW: Final = 2
# The kinds of rows in `double_reports`. A possible pair has a row for each of its reports.
REPEATED: Final = 0
REPEATED_WITH_MORE: Final = 1  # it may differ from the counted report in its drugs, or one of the two is marked
POSSIBLE: Final = 2
_CODE_BYTES_MAX: Final = 64  # of a region or an agency, which is copied for each item
# When the month of a time begins in Uzbekistan. A time beyond SQLite's calendar is a month by itself.
MONTH_START: Final = (
    f"coalesce((strftime('%s', {{0}} / 1000.0 + {ZONE_OFFSET_S}, 'unixepoch', 'start of month') - {ZONE_OFFSET_S})"
    " * 1000, {0})"
)
_ADD_TO_TOTALS: Final = f"""
  INSERT INTO month_totals VALUES (
    {MONTH_START.format("{row}.at_ms")}, {{row}}.author, {{row}}.views, {{row}}.region, {{row}}.counting,
    {{row}}.substance, {{row}}.unit, {{row}}.qualifiers,
    {{sign}}{{row}}.billions, {{sign}}{{row}}.ones, {{sign}}{{row}}.billionths,
    {{sign}}{{row}}.seizures, {{sign}}{{row}}.with_substance, {{sign}}1
  ) ON CONFLICT DO UPDATE SET billions = billions + excluded.billions, ones = ones + excluded.ones,
    billionths = billionths + excluded.billionths, seizures = seizures + excluded.seizures,
    with_substance = with_substance + excluded.with_substance, items = items + excluded.items;
"""  # noqa: S608  # the values are constants

SCHEMA: Final = f"""
CREATE TABLE seized (
  at_ms INTEGER NOT NULL, doc INTEGER NOT NULL, n INTEGER NOT NULL, author INTEGER NOT NULL, views INTEGER NOT NULL,
  region TEXT NOT NULL, counting TEXT NOT NULL, substance TEXT NOT NULL, unit TEXT NOT NULL, qualifiers TEXT NOT NULL,
  billions INTEGER NOT NULL, ones INTEGER NOT NULL, billionths INTEGER NOT NULL,
  seizures INTEGER NOT NULL, with_substance INTEGER NOT NULL,
  is_marked INTEGER NOT NULL, plates TEXT, PRIMARY KEY (at_ms, doc, n)
) STRICT, WITHOUT ROWID;
CREATE TABLE month_totals (
  at_ms INTEGER NOT NULL, author INTEGER NOT NULL, views INTEGER NOT NULL, region TEXT NOT NULL, counting TEXT NOT NULL,
  substance TEXT NOT NULL, unit TEXT NOT NULL, qualifiers TEXT NOT NULL,
  billions INTEGER NOT NULL, ones INTEGER NOT NULL, billionths INTEGER NOT NULL,
  seizures INTEGER NOT NULL, with_substance INTEGER NOT NULL, items INTEGER NOT NULL,
  PRIMARY KEY (at_ms, author, views, region, counting, substance, unit, qualifiers)
) STRICT, WITHOUT ROWID;
CREATE TRIGGER item_counted AFTER INSERT ON seized WHEN new.views BEGIN {_ADD_TO_TOTALS.format(row="new", sign="")} END;
CREATE TRIGGER item_uncounted AFTER DELETE ON seized WHEN old.views BEGIN
  {_ADD_TO_TOTALS.format(row="old", sign="-")}
  DELETE FROM month_totals WHERE items = 0 AND (at_ms, author, views, region, counting, substance, unit, qualifiers)
    = ({MONTH_START.format("old.at_ms")}, old.author, old.views, old.region, old.counting, old.substance, old.unit,
      old.qualifiers);
END;
CREATE TABLE linked_reports (record BLOB PRIMARY KEY, doc INTEGER) STRICT, WITHOUT ROWID;
CREATE INDEX linked_reports_missing ON linked_reports (doc) WHERE doc IS NULL;
CREATE TABLE double_reports (
  view INTEGER NOT NULL, at_ms INTEGER NOT NULL, doc INTEGER NOT NULL, other BLOB NOT NULL, record BLOB NOT NULL,
  kind INTEGER NOT NULL, PRIMARY KEY (view, at_ms, doc, other)
) STRICT, WITHOUT ROWID;
CREATE INDEX double_reports_record ON double_reports (record, kind);
CREATE TABLE stale_seizures (doc INTEGER PRIMARY KEY, at_ms INTEGER NOT NULL) STRICT;
CREATE TABLE stale_reports (record BLOB PRIMARY KEY) STRICT, WITHOUT ROWID;
CREATE TABLE new_pairs (low BLOB NOT NULL, high BLOB NOT NULL, PRIMARY KEY (low, high)) STRICT, WITHOUT ROWID;
CREATE TRIGGER seizure_changed AFTER UPDATE OF author, at_ms, region, counting, retracted, counts, marked_ms, plates
ON docs WHEN old.type = 'seizure' BEGIN
  INSERT INTO stale_seizures VALUES (old.arrival, old.at_ms) ON CONFLICT DO NOTHING;
  INSERT INTO stale_reports SELECT record FROM linked_reports WHERE record = old.record ON CONFLICT DO NOTHING;
END;
CREATE TRIGGER seizure_deleted AFTER DELETE ON docs WHEN old.type = 'seizure' BEGIN
  INSERT INTO stale_seizures VALUES (old.arrival, old.at_ms) ON CONFLICT DO NOTHING;
  INSERT INTO stale_reports SELECT record FROM linked_reports WHERE record = old.record ON CONFLICT DO NOTHING;
END;
CREATE TRIGGER reports_linked AFTER INSERT ON links
WHEN new.relation = '{SAME_EVENT}' AND new.source != new.target BEGIN
  INSERT INTO new_pairs VALUES (min(new.source, new.target), max(new.source, new.target)) ON CONFLICT DO NOTHING;
END;
CREATE TRIGGER reports_unlinked AFTER DELETE ON links WHEN old.relation = '{SAME_EVENT}' BEGIN
  INSERT INTO stale_reports VALUES (old.source), (old.target) ON CONFLICT DO NOTHING;
END;
CREATE INDEX items_beyond ON items (doc, substance, n) WHERE n >= 100;
"""  # noqa: S608  # the values are constants

# For a row `i` of `items`. The schema allows 100 items; `items_beyond` keeps the cost of a longer list linear.
_EARLIER_OF_SUBSTANCE: Final = "SELECT 1 FROM items e WHERE e.doc = i.doc AND e.substance = i.substance"
IS_FIRST_OF_SUBSTANCE: Final = (
    f"(i.n = 0 OR (NOT EXISTS ({_EARLIER_OF_SUBSTANCE} AND e.n < min(i.n, 100))"
    f" AND (i.n <= 100 OR NOT EXISTS ({_EARLIER_OF_SUBSTANCE} AND e.n >= 100 AND e.n < i.n))))"
)
_IS_FIRST: Final = "(i.n = 0 OR NOT EXISTS (SELECT 1 FROM items e WHERE e.doc = i.doc AND e.n < i.n))"
_SHORTENED: Final = f"iif(length(CAST({{0}} AS BLOB)) > {_CODE_BYTES_MAX}, substr({{0}}, 1, {_CODE_BYTES_MAX}), {{0}})"
_SKIPPING_VIEWS: Final = f"(SELECT total(view) FROM double_reports WHERE record = d.record AND kind != {POSSIBLE})"  # noqa: S608
_WHOLE_AMOUNT: Final = "coalesce(i.mass_g, CAST(i.amount AS INTEGER), 0)"
_AMOUNT_BILLIONTHS: Final = "CAST(substr(i.amount || '000000000', nullif(instr(i.amount, '.'), 0) + 1, 9) AS INTEGER)"
# The rows of `seized` for the records `d`. `unit` is empty for a mass in grams, and is otherwise a space and the item's
# unit. The amount is split into three integers, so that sums are exact and do not overflow. `seizures` is 1 in a
# seizure's first row, which alone has the plates, and `with_substance` is 1 in its first row of each substance.
_ROWS: Final = f"""
SELECT d.at_ms, d.arrival, coalesce(i.n, 0), d.author,
  iif(d.marked_ms, {FULL_VIEW}, {UNMARKED_VIEW | FULL_VIEW})
    & ~iif((SELECT 1 FROM double_reports), {_SKIPPING_VIEWS}, 0),
  {_SHORTENED.format("d.region")}, {_SHORTENED.format("d.counting")}, coalesce(i.substance, ''),
  iif(i.mass_g IS NULL AND i.n >= 0, ' ' || i.unit, ''), coalesce(i.qualifiers, ''),
  {_WHOLE_AMOUNT} / 1000000000, {_WHOLE_AMOUNT} % 1000000000, coalesce(i.mass_ng, {_AMOUNT_BILLIONTHS}, 0),
  {_IS_FIRST}, {IS_FIRST_OF_SUBSTANCE}, d.marked_ms > 0,
  iif(i.n >= 0 AND {_IS_FIRST}, d.plates, NULL)
FROM docs d LEFT JOIN items i ON i.doc = d.arrival WHERE d.type = 'seizure' AND d.counts AND d.retracted = 0
"""  # noqa: S608
_LINKS_OF: Final = (
    f"SELECT source, target, agency FROM links WHERE source = ?1 AND relation = '{SAME_EVENT}' UNION ALL"  # noqa: S608
    f" SELECT source, target, agency FROM links WHERE target = ?1 AND relation = '{SAME_EVENT}'"
)
_REPORT: Final = (
    "SELECT at_ms, marked_ms > 0, agency, retracted, counting = agency,"
    " (SELECT json_group_array(iif(length(substance) BETWEEN 1 AND 59 AND n < 99,"
    " substance || ' ' || coalesce(mass_g || '.' || mass_ng, amount || ' ' || unit), NULL))"
    " FROM items WHERE doc = arrival)"
    " FROM docs JOIN authors ON number = author WHERE arrival = ? AND type = 'seizure' AND counts"
)

type _Links = dict[tuple[bytes, bytes], set[str]]


class _LinkedReport(NamedTuple):
    doc: int
    at_ms: int
    is_marked: bool
    standing: SeizureReport
    items: Counter[
        str | None
    ]  # drugs with their amounts; None stands for any that the table `items` does not have in full


def update_seizure_tables(db: sqlite3.Connection, ledger: Ledger, new: range = range(0)) -> None:
    """Follow the changes of the open transaction, and add the records with the arrival numbers `new`.

    Cost: in proportion to the new and changed seizures, and to the reports that are linked with them.
    """
    bounds = new.start, new.stop - 1
    if db.execute("SELECT 1 FROM linked_reports WHERE doc IS NULL LIMIT 1").fetchone():
        db.execute(
            "INSERT INTO stale_reports SELECT record FROM docs CROSS JOIN linked_reports USING (record)"
            " WHERE arrival BETWEEN ? AND ? ON CONFLICT DO NOTHING",
            bounds,
        )
    for pair in db.execute("DELETE FROM new_pairs RETURNING low, high").fetchall():
        _add_pair(db, ledger, pair)
    if stale_reports := [record for (record,) in db.execute("SELECT record FROM stale_reports")]:
        _regroup(db, ledger, stale_reports)
        db.execute("DELETE FROM stale_reports")
    if db.execute("SELECT 1 FROM stale_seizures LIMIT 1").fetchone():
        db.execute("DELETE FROM seized WHERE (at_ms, doc) IN (SELECT at_ms, doc FROM stale_seizures)")
        db.execute(f"INSERT INTO seized {_ROWS} AND d.arrival IN (SELECT doc FROM stale_seizures)")  # noqa: S608
        db.execute("DELETE FROM stale_seizures")
    # Those that were stale, or were indexed out of turn, have their rows already.
    db.execute(f"INSERT INTO seized {_ROWS} AND d.arrival BETWEEN ? AND ? ON CONFLICT DO NOTHING", bounds)


def mark_seizures_stale(db: sqlite3.Connection, docs: Iterable[int]) -> None:
    """Have `update_seizure_tables` look at these rows of `docs`, which are added out of turn or are about to go."""
    selected, values = "WHERE arrival IN (SELECT value FROM json_each(?))", (json.dumps([*docs]),)
    sql = f"INSERT OR IGNORE INTO stale_seizures SELECT arrival, at_ms FROM docs {selected} AND type = 'seizure'"  # noqa: S608
    db.execute(sql, values)
    sql = f"INSERT OR IGNORE INTO stale_reports SELECT record FROM docs JOIN linked_reports USING (record) {selected}"  # noqa: S608
    db.execute(sql, values)


def _add_pair(db: sqlite3.Connection, ledger: Ledger, pair: tuple[bytes, bytes]) -> None:
    """Follow a new link. Only one that makes two reports certainly the same needs their groups to be read."""
    sql = "SELECT agency FROM links WHERE source = ? AND relation = ? AND target = ?"
    agencies = {agency for ends in (pair, pair[::-1]) for (agency,) in db.execute(sql, (ends[0], SAME_EVENT, ends[1]))}
    reports = _read_reports(db, ledger, set(), linked=set(pair)) if agencies else {}
    if len(reports) < len(pair):
        return
    if all(report.standing.agency in agencies for report in reports.values()):
        db.execute("INSERT INTO stale_reports VALUES (?), (?) ON CONFLICT DO NOTHING", pair)
        return
    sql = f"SELECT coalesce(min(other), ?1) FROM double_reports WHERE record = ?1 AND kind < {POSSIBLE} AND +view = ?2"  # noqa: S608
    is_marked = any(report.is_marked for report in reports.values())
    for view in (FULL_VIEW,) if is_marked else (FULL_VIEW, UNMARKED_VIEW):
        if len({db.execute(sql, (record, view)).fetchone() for record in pair}) > 1:  # they are not in one group
            rows = _list_doubles(view, {pair: agencies}, reports)
            db.executemany("INSERT OR IGNORE INTO double_reports VALUES (?, ?, ?, ?, ?, ?)", rows)


def _regroup(db: sqlite3.Connection, ledger: Ledger, stale_reports: list[bytes]) -> None:
    """Rewrite the groups of these reports, and mark as stale those that start or stop counting."""
    records, links = _follow_links(db, stale_reports)
    reports = _read_reports(db, ledger, records, linked={record for pair in links for record in pair})
    sql = "SELECT view, at_ms, doc, other, record, kind FROM double_reports WHERE record = ?"
    old_rows = {row for record in records for row in db.execute(sql, (record,))}
    unmarked_reports = {record: report for record, report in reports.items() if not report.is_marked}
    new_rows = {*_list_doubles(FULL_VIEW, links, reports), *_list_doubles(UNMARKED_VIEW, links, unmarked_reports)}
    sql = "DELETE FROM double_reports WHERE view = ? AND at_ms = ? AND doc = ? AND other = ?"
    db.executemany(sql, [row[:4] for row in old_rows - new_rows])
    db.executemany("INSERT INTO double_reports VALUES (?, ?, ?, ?, ?, ?)", new_rows - old_rows)
    changed = [(doc, at_ms) for _view, at_ms, doc, *_ids, kind in old_rows ^ new_rows if kind != POSSIBLE]
    db.executemany("INSERT INTO stale_seizures VALUES (?, ?) ON CONFLICT DO NOTHING", changed)


def _follow_links(db: sqlite3.Connection, first_records: list[bytes]) -> tuple[set[bytes], _Links]:
    """Return these records and all that `same_event` links connect with them, and the agencies of those links."""
    records, unvisited = set(first_records), list(first_records)
    links: _Links = {}
    while unvisited:
        for source, target, agency in db.execute(_LINKS_OF, (unvisited.pop(),)):
            if source != target:
                links.setdefault((min(source, target), max(source, target)), set()).add(agency)
                unvisited += {source, target} - records
                records |= {source, target}
    return records, links


def _read_reports(
    db: sqlite3.Connection, ledger: Ledger, records: set[bytes], linked: set[bytes]
) -> dict[bytes, _LinkedReport]:
    """Update the records' rows in `linked_reports`, and return those of the `linked` ones that are valid seizures."""
    db.executemany("DELETE FROM linked_reports WHERE record = ?", [(record,) for record in records - linked])
    known_sql = (
        "SELECT doc FROM linked_reports l JOIN docs d ON arrival = doc WHERE l.record = ?1 AND d.record = l.record"
    )
    reports = {}
    for record in linked:
        if known_row := db.execute(known_sql, (record,)).fetchone():
            arrival = known_row[0]
        else:
            arrival = doc.arrival if (doc := doc_of(db, ledger, record)) else None
            db.execute("INSERT OR REPLACE INTO linked_reports VALUES (?, ?)", (record, arrival))
        for at_ms, is_marked, agency, is_retracted, is_counting, items in db.execute(_REPORT, (arrival,)):
            standing = SeizureReport(agency, bool(is_retracted), bool(is_counting))
            reports[record] = _LinkedReport(arrival, at_ms, is_marked, standing, Counter(json.loads(items)))
    return reports


def _list_doubles(
    view: int, links: _Links, reports: Mapping[bytes, _LinkedReport]
) -> Iterator[tuple[int, int, int, bytes, bytes, int]]:
    """Yield the rows of `double_reports` for a view in which only these reports are present."""
    groups = group_reports(links, {record: report.standing for record, report in reports.items()})
    for record, counted in groups.counted_as.items():
        report, other = reports[record], reports[counted]
        if record != counted:
            has_more = None in report.items or report.items != other.items
            kind = REPEATED_WITH_MORE if has_more or report.is_marked or other.is_marked else REPEATED
            yield view, report.at_ms, report.doc, counted, record, kind
    for pair in groups.possible:
        for record, other_record in (pair, pair[::-1]):
            yield view, reports[record].at_ms, reports[record].doc, other_record, record, POSSIBLE
