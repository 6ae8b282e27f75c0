"""Finds which report of one joint seizure counts, without grouping all others (SPEC.md 10.2)."""

from ledger.entries.ledger import Ledger
from ledger.records.document import LINK, Document
from ledger.records.handling import document_mark
from ledger.search.index import SeizureReport
from ledger.search.likeness import SAME_EVENT
from ledger.search.same_event import group_reports
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


def find_counted_reports(ledger: Ledger, index: SearchIndex, seizure: Document, *, marked: bool) -> dict[bytes, bytes]:
    """Return the report that counts for a seizure, and for each report that links connect it with.

    Only those reports are read. `marked` says whether marked ones take part.
    """
    links: dict[tuple[bytes, bytes], set[str]] = {}
    reports: dict[bytes, SeizureReport] = {}
    seen_ids, unvisited = {bytes(seizure.record)}, [seizure]
    while unvisited:
        document = unvisited.pop()
        if not marked and document_mark(document):
            continue
        record = bytes(document.record)
        neighbours = {bytes(source) for source, relation in index.links_to(record) if relation == SAME_EVENT}
        for name, versions in document.members(LINK).items():
            relation, _, target_hex = name.rpartition(":")
            if relation == SAME_EVENT and (target := bytes.fromhex(target_hex)) != record:
                neighbours.add(target)
                agencies = links.setdefault((min(record, target), max(record, target)), set())
                agencies.update(version.agency for version in versions)
        if not neighbours:
            continue
        counting_agency = document.fields().get("counting_agency")
        is_by_counting_agency = not isinstance(counting_agency, str) or counting_agency == document.agency
        reports[record] = SeizureReport(document.agency, document.retracted is not None, is_by_counting_agency)
        linked = index.documents(ledger, sorted(neighbours - seen_ids))
        unvisited += [other for type_name, _entry, other in linked if type_name == "seizure"]
        seen_ids |= neighbours
    return {record: record for record in reports} | group_reports(links, reports).counted_as
