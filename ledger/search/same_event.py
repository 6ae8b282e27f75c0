"""Groups reports of the same event (SPEC.md 10.2), by the links that agencies set."""

import sqlite3
from collections.abc import Container, Iterable
from itertools import groupby

from ledger.search.likeness import SAME_EVENT, SeizureFacts, sum_amounts


def read_links(db: sqlite3.Connection, relation: str = SAME_EVENT) -> dict[tuple[bytes, bytes], set[str]]:
    """Return the pairs of records that are linked by `relation`, each with the agencies that linked them."""
    agencies_by_pair: dict[tuple[bytes, bytes], set[str]] = {}
    sql = "SELECT source, target, agency FROM links WHERE relation = ? AND source != target"
    for source, target, agency in db.execute(sql, (relation,)):
        agencies_by_pair.setdefault((min(source, target), max(source, target)), set()).add(agency)
    return agencies_by_pair


def read_facts(db: sqlite3.Connection, where: list[str], values: list[object], limit: int) -> list[SeizureFacts]:
    """Return the facts of up to `limit` seizures that meet the SQL conditions on `docs d`, latest first."""
    sql = (
        "SELECT record, agency, a.unit, at_ms, region, plates, substance, i.unit, amount, mass_g, mass_ng FROM"  # noqa: S608
        " (SELECT arrival, record, author, at_ms, region, plates FROM docs d INDEXED BY docs_seized"
        f" WHERE d.plates IS NOT NULL AND {' AND '.join(where)} ORDER BY at_ms DESC LIMIT ?)"
        " JOIN authors a ON number = author JOIN items i ON doc = arrival ORDER BY at_ms DESC, record, n"
    )
    return [
        SeizureFacts(record, agency, unit, at_ms, region, plates.split(), sum_amounts(row[6:] for row in rows))
        for (record, agency, unit, at_ms, region, plates), rows in groupby(
            db.execute(sql, (*values, limit)), key=lambda row: row[:6]
        )
    ]


def _find_components(pairs: Iterable[tuple[bytes, bytes]]) -> list[frozenset[bytes]]:
    """Return the connected components of the graph with these edges."""
    group_of: dict[bytes, set[bytes]] = {}
    for pair in pairs:
        small, large = sorted((group_of.get(record, {record}) for record in pair), key=len)
        large |= small
        group_of |= dict.fromkeys({*small, *pair}, large)
    return [frozenset(group) for group in {id(group): group for group in group_of.values()}.values()]


def counted_record(group: Iterable[bytes], by_counting_agency: Container[bytes]) -> bytes:
    """Return the record that represents an event in statistics: its counting agency's, else that with the least id."""
    return min(group, key=lambda record: (record not in by_counting_agency, record))


def group_events(
    db: sqlite3.Connection, hidden: Container[bytes], *, marked: bool
) -> tuple[list[frozenset[bytes]], list[tuple[bytes, bytes]], set[bytes]]:
    """Return the certain groups and possible pairs of reports of one event, and those by their counting agency.

    See `Index.same_events` for the rules. If any records are linked, this reads every seizure.
    """
    links = read_links(db)
    sql = (
        "SELECT record, agency, retracted, counting = agency FROM docs JOIN authors ON number = author"
        " WHERE type = 'seizure' AND counts AND record IN (SELECT source FROM links WHERE relation = 'same_event'"
        " UNION SELECT target FROM links WHERE relation = 'same_event') AND (? OR marked_ms = 0)"
    )
    agency_of: dict[bytes, str] = {}
    retracted: set[bytes] = set()
    by_counting_agency: set[bytes] = set()
    for record, agency, is_retracted, is_by_counting_agency in db.execute(sql, (marked,)) if links else ():
        if record in hidden:
            continue
        agency_of[record] = agency
        if is_retracted:
            retracted.add(record)
        if is_by_counting_agency:
            by_counting_agency.add(record)
    pairs = [pair for pair in links if agency_of.get(pair[0]) and agency_of.get(pair[1])]
    certain_groups = _find_components(pair for pair in pairs if {agency_of[pair[0]], agency_of[pair[1]]} <= links[pair])
    group_numbers = {record: number for number, group in enumerate(certain_groups) for record in group}
    groups = [group - retracted for group in certain_groups]
    possible = [
        pair
        for pair in pairs
        if retracted.isdisjoint(pair) and group_numbers.get(pair[0], pair[0]) != group_numbers.get(pair[1], pair[1])
    ]
    return sorted((group for group in groups if len(group) > 1), key=sorted), sorted(possible), by_counting_agency
