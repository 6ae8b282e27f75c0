"""Keeps the outline of each alert that names another or has an end, and reads those of a whole chain at once."""

import sqlite3
from collections.abc import Iterable, Sequence
from typing import Final

from ledger.records.causes import ENDING_RELATIONS
from ledger.search.alert_outline import AlertOutline, PassingUpdate
from protocol.entry import EntryId

SCHEMA: Final = """
CREATE TABLE chain_members (
  record BLOB PRIMARY KEY, agency TEXT NOT NULL, writer BLOB NOT NULL, time_ms INTEGER NOT NULL,
  relation TEXT NOT NULL, earlier BLOB NOT NULL, is_retracted INTEGER NOT NULL, is_marked INTEGER NOT NULL,
  addressees BLOB NOT NULL, targets BLOB NOT NULL, replacers BLOB NOT NULL, has_other_ends INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TRIGGER forget_chain_member AFTER DELETE ON docs WHEN old.type = 'alert' BEGIN
  DELETE FROM chain_members WHERE record = old.record;
END;
"""
_ID_BYTES: Final = 32  # of a record's id, and of a key
_CHAIN_SQL: Final = f"""
WITH RECURSIVE linked(record) AS (
  VALUES (?)
  UNION SELECT target FROM linked CROSS JOIN links ON source = record WHERE +relation IN {ENDING_RELATIONS}
  UNION SELECT source FROM linked CROSS JOIN links ON target = record WHERE +relation IN {ENDING_RELATIONS}
)
SELECT * FROM linked LEFT JOIN chain_members USING (record)
"""  # noqa: S608  # the values are constants
_PASSING_SQL: Final = f"""
SELECT this.record, next.record, this.is_marked, this.targets = next.targets, (
  SELECT group_concat(DISTINCT type) FROM steps INDEXED BY steps_record WHERE record = this.record
)
FROM chain_members this CROSS JOIN links l ON l.target = this.record
CROSS JOIN chain_members next ON next.record = l.source
WHERE this.record IN ({{}}) AND this.relation = 'updates' AND NOT this.is_retracted AND NOT this.has_other_ends
  AND next.relation = 'updates' AND NOT next.is_retracted AND next.earlier = this.record AND next.time_ms > this.time_ms
  AND (next.agency, next.addressees, next.is_marked) = (this.agency, this.addressees, this.is_marked)
  AND NOT EXISTS (SELECT 1 FROM links WHERE target = this.record AND +relation NOT IN {ENDING_RELATIONS})
  AND NOT EXISTS (
    SELECT 1 FROM links own WHERE source = this.record AND +relation NOT IN {ENDING_RELATIONS}
    AND NOT EXISTS (SELECT 1 FROM links WHERE (source, relation, target) = (next.record, own.relation, own.target))
  )
"""  # noqa: S608
_POSSIBLY_CROSSED_SQL: Final = """
WITH RECURSIVE ancestors(latest, record) AS (
  SELECT record, record FROM chain_members
  WHERE agency = :agency AND relation = 'updates' AND replacers = x'' AND NOT has_other_ends AND NOT is_retracted
  UNION SELECT latest, target FROM ancestors CROSS JOIN links ON source = record WHERE +relation = 'updates'
)
SELECT latest FROM ancestors LEFT JOIN chain_members USING (record) WHERE has_other_ends IS NOT 0
UNION SELECT record FROM chain_members
CROSS JOIN steps change INDEXED BY steps_changes USING (record)
CROSS JOIN steps ending INDEXED BY steps_record USING (record)
WHERE agency = :agency AND change.type IN ('amend', 'accept', 'retract')
  AND ending.type = 'end' AND ending.author != change.author
UNION SELECT alert.record FROM docs alert INDEXED BY docs_type
CROSS JOIN steps change INDEXED BY steps_changes ON change.record = alert.record
CROSS JOIN authors ON number = alert.author
WHERE counts AND alert.type = 'alert' AND agency = :agency AND change.type IN ('amend', 'accept', 'retract')
GROUP BY alert.record HAVING count(DISTINCT change.author) > 1
ORDER BY 1
"""
_BATCH_RECORDS: Final = 500


def write_members(db: sqlite3.Connection, members: Iterable[AlertOutline]) -> None:
    """Add or replace the rows of these alerts. One that is in no chain has none."""
    for member in members:
        if member.earlier or member.replacers or member.has_other_ends:
            row = member._asdict() | {
                "earlier": b"".join(sorted(member.earlier)),
                "replacers": b"".join(member.replacers),
            }
            db.execute(f"INSERT OR REPLACE INTO chain_members VALUES ({', '.join('?' * len(row))})", [*row.values()])  # noqa: S608
        else:
            db.execute("DELETE FROM chain_members WHERE record = ?", (member.record,))


def read_chain(db: sqlite3.Connection, record: bytes) -> dict[bytes, AlertOutline | None]:
    """Answer `SearchIndex.chain_around`."""
    chain: dict[bytes, AlertOutline | None] = {}
    for linked, agency, author, time_ms, relation, earlier, *facts, replacers, has_other_ends in db.execute(
        _CHAIN_SQL, (record,)
    ):
        chain[linked] = None
        if agency is not None:
            outline = (linked, agency, author, time_ms, relation, _split(earlier), *facts, _split(replacers))
            chain[linked] = AlertOutline._make((*outline, has_other_ends))
    return chain


def read_passing_updates(db: sqlite3.Connection, records: Sequence[bytes]) -> dict[EntryId, PassingUpdate]:
    """Answer `SearchIndex.passing_updates`."""
    passing: dict[EntryId, PassingUpdate] = {}
    for start in range(0, len(records), _BATCH_RECORDS):
        batch = records[start : start + _BATCH_RECORDS]
        rows = db.execute(_PASSING_SQL.format(", ".join("?" * len(batch))), batch)
        for record, successor, is_marked, has_same_targets, steps in rows:
            step_names = frozenset(steps.split(",") if steps else ())
            passing[record] = PassingUpdate(successor, bool(is_marked), bool(has_same_targets), step_names)
    return passing


def read_possibly_crossed_alerts(db: sqlite3.Connection, agency: str) -> list[EntryId]:
    """Answer `SearchIndex.possibly_crossed_alerts`."""
    return [record for (record,) in db.execute(_POSSIBLY_CROSSED_SQL, {"agency": agency})]


def _split(joined: bytes) -> tuple[bytes, ...]:
    if len(joined) == _ID_BYTES:  # as nearly always
        return (joined,)
    return tuple(joined[start : start + _ID_BYTES] for start in range(0, len(joined), _ID_BYTES))
