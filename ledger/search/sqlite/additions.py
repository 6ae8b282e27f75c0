"""Keeps what anybody can add to a record in rows of its own, so that one more step costs the same as the first.

Table `additions` has a row for each link, tag, file, withdrawal and open proposal that a step has added and that still
stands. The column `state` of `docs` has the rest of the document. A step reads and writes only the rows that it can
change, and a reader gets the two parts joined.
"""

import sqlite3
from collections.abc import Iterable, Iterator
from copy import deepcopy
from typing import Final

from ledger.records.document import LINK, Document, Operation, StoredAddition, changes
from ledger.records.sightings import Sightings
from ledger.search.alert_outline import relation_of

SCHEMA: Final = """
CREATE TABLE additions (
  doc INTEGER NOT NULL, slot TEXT NOT NULL, op BLOB NOT NULL, writer BLOB NOT NULL, agency TEXT NOT NULL,
  time_ms INTEGER NOT NULL, seq INTEGER NOT NULL, value BLOB NOT NULL, PRIMARY KEY (doc, slot, op)
) STRICT, WITHOUT ROWID;
CREATE TRIGGER forget_additions AFTER DELETE ON docs WHEN old.counts BEGIN
  DELETE FROM additions WHERE doc = old.arrival;
  DELETE FROM links WHERE source = old.record;
END;
"""
_SELECT: Final = "SELECT slot, op, writer, agency, time_ms, seq, value FROM additions WHERE doc = ?"
_ADDING_STEPS: Final = ("comment", "sighting", "tag", "link", "attach", "withdraw", "decline")


def read_document(db: sqlite3.Connection, doc: int, state: bytes) -> Document | None:
    """Return the whole document of a row of `docs`, or None if its steps have just stopped counting."""
    document = Document.from_bytes(state)
    if not document.detached_bytes:
        return document
    # One statement reads both parts, because the indexer may have written since `state` was read.
    sql = f"SELECT NULL, 0, 0, 0, 0, 0, state FROM docs WHERE arrival = ? AND state NOT NULL UNION ALL {_SELECT}"  # noqa: S608
    rows = db.execute(sql, (doc, doc)).fetchall()
    if not rows:
        return None
    document = Document.from_bytes(rows[0][-1])
    document.attach(map(StoredAddition._make, rows[1:]), is_final=True)
    return document


def with_additions(db: sqlite3.Connection, doc: int, document: Document, *prefixes: str) -> Document:
    """Return, for reading, a document with the additions whose slots begin with one of `prefixes`, such as TAG."""
    sql = f"{_SELECT} AND slot >= ? AND slot < ?"
    rows = [row for prefix in prefixes for row in db.execute(sql, (doc, prefix, f"{prefix[:-1]};"))]
    if rows:
        document = deepcopy(document)
        document.attach(map(StoredAddition._make, rows), is_final=True)
    return document


def has_additions(db: sqlite3.Connection, doc: int, slot: str) -> bool:
    """Return whether a value that a step has added stands in this slot."""
    return db.execute(f"{_SELECT} AND slot = ? LIMIT 1", (doc, slot)).fetchone() is not None


def chain_prefix(alert: Document) -> str:
    """Return how the slots of the links begin by which an alert cancels or updates others."""
    return f"{LINK}{relation_of(alert)}:"


def apply_step(
    db: sqlite3.Connection,
    doc: int,
    document: Document,
    op: Operation,
    later: Iterable[Operation],
    sightings: Sightings | None,
) -> bool:
    """Apply a step like `Document.apply`, and update the tables `additions` and `links`.

    `document` lacks its additions, before and after. Return whether the record's other rows must be written again.
    """
    needed = document.list_needed(op)
    flags, merged = (document.proposal_count > 0, document.left_out > 0), document.merged
    only_adds = _only_adds(db, document, op)
    old_rows = set(_read_needed(db, doc, needed))
    document.attach(old_rows)
    old_links = _list_links(document, needed)
    document.apply(op, later, sightings)
    new_links = _list_links(document, needed)
    new_rows = set(document.detach(needed))
    for row in old_rows - new_rows:
        db.execute("DELETE FROM additions WHERE doc = ? AND slot = ? AND op = ?", (doc, row.slot, row.op))
    for row in new_rows - old_rows:
        db.execute("INSERT INTO additions VALUES (?, ?, ?, ?, ?, ?, ?, ?)", (doc, *row))
    for slot, agency in old_links ^ new_links:
        relation, _, target = slot.removeprefix(LINK).rpartition(":")
        link = (document.record, relation, bytes.fromhex(target), agency)
        if (slot, agency) in new_links:
            db.execute("INSERT OR IGNORE INTO links VALUES (?, ?, ?, ?)", link)
        elif not db.execute(f"{_SELECT} AND slot = ? AND agency = ? LIMIT 1", (doc, slot, agency)).fetchone():
            db.execute("DELETE FROM links WHERE source = ? AND relation = ? AND target = ? AND agency = ?", link)
    if only_adds:
        document.merged = merged
    return not only_adds or flags != (document.proposal_count > 0, document.left_out > 0)


def _only_adds(db: sqlite3.Connection, document: Document, op: Operation) -> bool:
    """Return whether a step leaves the record's fields, merges and workflow as they are.

    One that others have seen may be what a merge or an acknowledgement has been waiting for.
    """
    if (op.step not in _ADDING_STEPS and not document.is_proposal(op)) or document.is_late(op):
        return False
    if op.step == "link" and any(slot.startswith(chain_prefix(document)) for slot, _value in changes(op)):
        return False
    return db.execute("SELECT 1 FROM named WHERE id = ?", (op.id,)).fetchone() is None


def _read_needed(db: sqlite3.Connection, doc: int, needed: dict[str, set[bytes] | None]) -> Iterator[StoredAddition]:
    """Yield the stored additions that `Document.list_needed` asks for."""
    for slot, ids in needed.items():
        condition = "" if ids is None else f" AND op IN ({', '.join('?' * len(ids))})"
        yield from map(
            StoredAddition._make, db.execute(f"{_SELECT} AND slot = ?{condition}", (doc, slot, *(ids or ())))
        )


def _list_links(document: Document, slots: Iterable[str]) -> set[tuple[str, str]]:
    """Return (slot, agency) for the values that the document has in those of the slots that are links."""
    link_slots = (slot for slot in slots if slot.startswith(LINK))
    return {(slot, value.agency) for slot in link_slots for value in document.slots.get(slot, {}).values()}
