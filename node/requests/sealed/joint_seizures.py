"""Decides which report counts when a seizure has both plain and sealed reports (SPEC.md 10.2).

Every node must count the plain reports alike, so they are grouped by plain links only, and a plain report that is in
force always counts in place of the sealed ones.
"""

from collections.abc import Collection, Mapping

from ledger.search.index import SeizureReport
from ledger.search.same_event import choose_counted, group_reports
from node.requests.views.same_event import InPlain


def count_with_plain(
    links: Mapping[tuple[bytes, bytes], Collection[str]], sealed: Mapping[bytes, SeizureReport], plain: InPlain
) -> dict[bytes, bytes]:
    """Return the report that counts in place of each sealed one whose seizure also has a plain report.

    `links` are the plain and the sealed ones together. A retracted report of either kind still joins the others.
    """
    plain_agencies = {**plain.retracted, **plain.seizures}
    reports = dict(sealed)
    for record, agency in plain_agencies.items():
        reports[record] = SeizureReport(agency, record in plain.retracted, is_by_counting_agency=False)
    # Not every report of a plain group need be listed, so the listed ones are linked with each other directly.
    all_links, first_of_group = dict(links), dict[bytes, bytes]()
    for record, group in sorted(plain.groups.items()):
        first = first_of_group.setdefault(group, record)
        all_links[first, record] = {plain_agencies[first], plain_agencies[record]}
    counted_as: dict[bytes, bytes] = {}
    for component in group_reports(all_links, reports).components:
        standing = {record for record in component if record in sealed and not sealed[record].is_retracted}
        if not standing or component.isdisjoint(plain_agencies):
            continue
        plain_reports = [
            plain.counted_as.get(record, record)
            for record in component
            if record in plain.counted_as or record in plain.seizures
        ]
        counted = min(plain_reports) if plain_reports else choose_counted(standing, sealed)
        counted_as |= dict.fromkeys(standing - {counted}, counted)
    return counted_as
