"""Groups reports of the same event (SPEC.md 10.2), by the links that agencies set."""

import sqlite3
from collections.abc import Container, Iterable
from itertools import groupby

from ledger.search.likeness import SAME_EVENT, SeizureFacts, added_amounts


def read_links(db: sqlite3.Connection, relation: str = SAME_EVENT) -> dict[tuple[bytes, bytes], set[str]]:
    """As `Index.said_same`."""
    said: dict[tuple[bytes, bytes], set[str]] = {}
    sql = "SELECT source, target, agency FROM links WHERE relation = ? AND source != target"
    for source, target, agency in db.execute(sql, (relation,)):
        said.setdefault((min(source, target), max(source, target)), set()).add(agency)
    return said


def read_facts(db: sqlite3.Connection, where: list[str], values: list[object], limit: int) -> list[SeizureFacts]:
    """As `Index.seizure_facts`, for conditions on `docs d`."""
    sql = (
        "SELECT record, agency, a.unit, at_ms, region, plates, substance, i.unit, amount, mass_g, mass_ng FROM"  # noqa: S608
        " (SELECT arrival, record, author, at_ms, region, plates FROM docs d INDEXED BY docs_seized"
        f" WHERE d.plates IS NOT NULL AND {' AND '.join(where)} ORDER BY at_ms DESC LIMIT ?)"
        " JOIN authors a ON number = author JOIN items i ON doc = arrival ORDER BY at_ms DESC, record, n"
    )
    return [
        SeizureFacts(record, agency, unit, at_ms, region, plates.split(), added_amounts(row[6:] for row in rows))
        for (record, agency, unit, at_ms, region, plates), rows in groupby(
            db.execute(sql, (*values, limit)), key=lambda row: row[:6]
        )
    ]


def _groups(pairs: Iterable[tuple[bytes, bytes]]) -> list[frozenset[bytes]]:
    """The connected parts of a graph."""
    of: dict[bytes, set[bytes]] = {}
    for pair in pairs:
        small, large = sorted((of.get(record, {record}) for record in pair), key=len)
        large |= small
        of |= dict.fromkeys({*small, *pair}, large)
    return [frozenset(group) for group in {id(group): group for group in of.values()}.values()]


def counted_record(group: Iterable[bytes], own: Container[bytes]) -> bytes:
    """The record that represents an event in statistics. own: those by their counting agency."""
    return min(group, key=lambda record: (record not in own, record))


def group_events(
    db: sqlite3.Connection, hidden: Container[bytes], *, marked: bool
) -> tuple[list[frozenset[bytes]], list[tuple[bytes, bytes]], set[bytes]]:
    """As `Index.same_events`, and which of the records are by their counting agency. Reads every seizure, if any is."""
    links = read_links(db)
    sql = (
        "SELECT record, agency, retracted, counting = agency FROM docs JOIN authors ON number = author"
        " WHERE type = 'seizure' AND counts AND record IN (SELECT source FROM links WHERE relation = 'same_event'"
        " UNION SELECT target FROM links WHERE relation = 'same_event') AND (? OR marked_ms = 0)"
    )
    of: dict[bytes, str] = {}
    retracted: set[bytes] = set()
    own: set[bytes] = set()
    for record, agency, gone, counted in db.execute(sql, (marked,)) if links else ():
        if record in hidden:
            continue
        of[record] = agency
        retracted |= {record} if gone else set()
        own |= {record} if counted else set()
    pairs = [pair for pair in links if of.get(pair[0]) and of.get(pair[1])]
    whole = _groups(pair for pair in pairs if {of[pair[0]], of[pair[1]]} <= links[pair])
    known = {record: number for number, group in enumerate(whole) for record in group}
    groups = [group - retracted for group in whole]
    possible = [
        pair
        for pair in pairs
        if retracted.isdisjoint(pair) and known.get(pair[0], pair[0]) != known.get(pair[1], pair[1])
    ]
    return sorted((group for group in groups if len(group) > 1), key=sorted), sorted(possible), own
