"""Finds the plain reports of a seizure, so that they can be grouped with sealed reports of it (SPEC.md 10.2).

An index of decrypted entries asks for them by the request "same" (`node/requests/sealed/joint_seizures.py`).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, cast

from ledger.search.marked_records import record_marks
from ledger.search.same_event import choose_counted, group_reports
from node.api.errors import not_understood

if TYPE_CHECKING:
    from ledger.entries.ledger import Ledger
    from node.api.calls.seizures import SameAnswer, SameRequest
    from node.requests.core.sources import Sources

type Said = dict[tuple[bytes, bytes], set[str]]


@dataclass(frozen=True, slots=True)
class InPlain:
    """What the plain records say about which reports are of the same seizure."""

    said: Mapping[tuple[bytes, bytes], Collection[str]]  # for each pair of reports, the agencies that link them
    seizures: Mapping[bytes, str]  # the agency of each plain report that is in force
    counted_as: Mapping[bytes, bytes] = field(default_factory=dict)  # for a second or retracted one: that which counts
    retracted: Mapping[bytes, str] = field(default_factory=dict)  # the agency of each retracted report
    groups: Mapping[bytes, bytes] = field(default_factory=dict)  # for each report of a group: the least id in it


def _load_plain(sources: Sources, records: Collection[bytes]) -> InPlain:
    """Return these reports and all linked ones, as far as the reader may read them."""
    links = sources.index.said_same()
    reports = sources.searched.load_reports({*records, *(record for pair in links for record in pair)})
    seizures = {record: report.agency for record, report in reports.items() if not report.is_retracted}
    retracted = {record: report.agency for record, report in reports.items() if report.is_retracted}
    counted_as, groups = dict[bytes, bytes](), dict[bytes, bytes]()
    for component in group_reports(links, reports).components:
        groups |= dict.fromkeys(component, min(component))
        if standing := [record for record in component if record in seizures]:
            counted = choose_counted(standing, reports)
            counted_as |= dict.fromkeys(component - {counted}, counted)
    return InPlain(links, seizures, counted_as, retracted, groups)


def list_same_seizures(sources: Sources, request: SameRequest) -> SameAnswer:
    """Return the plain seizures that are among the request's records, or that are linked to a sealed report."""
    ledger, requested = sources.ledger, set(request.records)
    reports = _load_plain(sources, requested)
    listed = {**reports.seizures, **(reports.retracted if request.with_retracted else {})}
    sealed_links: dict[bytes, list[list[Any]]] = defaultdict(list)
    for pair, agencies in sorted(reports.said.items()):
        for record, other in (pair, pair[::-1]):
            if record in listed and other not in listed and _is_sealed(ledger, other):
                sealed_links[record].append([other, sorted(agencies)])
    records = sorted(sealed_links.keys() | (requested & listed.keys()))
    marks = record_marks(ledger, sources.index, records)
    return {
        "rows": [
            {
                "record": record,
                "agency": listed[record],
                "marked": marks[record],
                "same": sealed_links[record],
                "counted_as": reports.counted_as.get(record),
                "group": reports.groups.get(record),
                "is_retracted": record in reports.retracted,
            }
            for record in records
        ]
    }


def _is_sealed(ledger: Ledger, entry_id: bytes) -> bool:
    entry = ledger.entry(entry_id)
    return entry is not None and entry.kind == "sealed"


def read_same(rows: Iterable[Mapping[str, object]]) -> InPlain:
    """Parse the rows of the answer to "same", skipping masked ones. Raises FormatError on any other shape."""
    links: Said = {}
    seizures, retracted = dict[bytes, str](), dict[bytes, str]()
    counted_as, groups = dict[bytes, bytes](), dict[bytes, bytes]()
    for row in rows:
        match row:
            case {"masked": True}:
                continue
            case {"record": bytes() as record, "agency": str() as agency, "same": list() as sealed_links}:
                (retracted if row.get("is_retracted") else seizures)[record] = agency
                if isinstance(counted := row.get("counted_as"), bytes):
                    counted_as[record] = counted
                if isinstance(group := row.get("group"), bytes):
                    groups[record] = group
                for other, agencies in cast("list[tuple[bytes, list[str]]]", sealed_links):
                    links[min(record, other), max(record, other)] = set(agencies)
            case _:
                raise not_understood()
    return InPlain(links, seizures, counted_as, retracted, groups)
