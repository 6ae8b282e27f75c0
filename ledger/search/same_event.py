"""Groups reports of the same event (SPEC.md 10.2), by the links that agencies set."""

import sqlite3
from collections.abc import Collection, Container, Iterable, Mapping
from typing import NamedTuple

from ledger.search.index import SeizureReport
from ledger.search.likeness import SAME_EVENT

type _Pair = tuple[bytes, bytes]


class SeizureGroups(NamedTuple):
    """Which reports are of one seizure."""

    certain: list[frozenset[bytes]]  # groups of two or more reports that are not retracted
    possible: list[_Pair]
    counted_as: dict[bytes, bytes]  # each report of a group -> the one that counts, which maps to itself
    components: list[frozenset[bytes]]  # the groups with their retracted reports


def group_reports(links: Mapping[_Pair, Collection[str]], reports: Mapping[bytes, SeizureReport]) -> SeizureGroups:
    """Apply the rules of SPEC.md 10.2. `links` has the agencies that linked each pair of records."""
    agency_of = {record: report.agency for record, report in reports.items()}
    retracted = {record for record, report in reports.items() if report.is_retracted}
    pairs = [pair for pair in links if agency_of.get(pair[0]) and agency_of.get(pair[1])]
    components = find_components(pair for pair in pairs if all(agency_of[record] in links[pair] for record in pair))
    group_numbers = {record: number for number, group in enumerate(components) for record in group}
    possible = [
        pair
        for pair in pairs
        if retracted.isdisjoint(pair) and group_numbers.get(pair[0], pair[0]) != group_numbers.get(pair[1], pair[1])
    ]
    certain = sorted((group - retracted for group in components if len(group - retracted) > 1), key=sorted)
    counted_as: dict[bytes, bytes] = {}
    for group in certain:
        counted_as |= dict.fromkeys(group, choose_counted(group, reports))
    return SeizureGroups(certain, sorted(possible), counted_as, components)


def choose_counted(group: Iterable[bytes], reports: Mapping[bytes, SeizureReport]) -> bytes:
    """Return the report that represents a seizure in statistics: its counting agency's, else that with the least id."""
    return min(group, key=lambda record: (not reports[record].is_by_counting_agency, record))


def read_links(
    db: sqlite3.Connection, relation: str = SAME_EVENT, sources: Iterable[bytes] | None = None
) -> dict[tuple[bytes, bytes], set[str]]:
    """Return the pairs of records that are linked by `relation`, each with the agencies that linked them.

    With `sources`, only the links from those records are read.
    """
    agencies_by_pair: dict[tuple[bytes, bytes], set[str]] = {}
    sql = "SELECT source, target, agency FROM links WHERE relation = ? AND source != target"
    rows: Iterable[tuple[bytes, bytes, str]]
    if sources is None:
        rows = db.execute(sql, (relation,))
    else:
        rows = (row for record in sources for row in db.execute(f"{sql} AND source = ?", (relation, record)))
    for source, target, agency in rows:
        agencies_by_pair.setdefault((min(source, target), max(source, target)), set()).add(agency)
    return agencies_by_pair


def find_components(pairs: Iterable[tuple[bytes, bytes]]) -> list[frozenset[bytes]]:
    """Return the connected components of the graph with these edges."""
    group_of: dict[bytes, set[bytes]] = {}
    for pair in pairs:
        small, large = sorted((group_of.get(record, {record}) for record in pair), key=len)
        large |= small
        group_of |= dict.fromkeys({*small, *pair}, large)
    return [frozenset(group) for group in {id(group): group for group in group_of.values()}.values()]


def group_events(db: sqlite3.Connection, hidden: Container[bytes], *, marked: bool) -> SeizureGroups:
    """Group all linked reports in the index, treating those in `hidden` as absent."""
    links = read_links(db)
    sql = (
        "SELECT d.record, agency, retracted, counting = agency FROM linked_reports CROSS JOIN docs d ON arrival = doc"
        " JOIN authors ON number = author WHERE type = 'seizure' AND counts AND (? OR marked_ms = 0)"
    )
    rows = db.execute(sql, (marked,)) if links else ()
    reports = {
        record: SeizureReport(agency, bool(is_retracted), bool(is_by_counting_agency))
        for record, agency, is_retracted, is_by_counting_agency in rows
        if record not in hidden
    }
    return group_reports(links, reports)
