"""Finds what figures cannot show: where a second report or a conflicting correction says something else."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.records.handling import document_mark
from ledger.records.seized_items import sum_by_drug, without_calculated_mass
from ledger.records.view import short_id
from ledger.search.analysed_values import list_seizure_values
from ledger.search.doc_columns import doc_row
from ledger.search.likeness import day_number
from ledger.search.query import Query
from protocol.codec import Value
from protocol.entry import Entry, EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

type Items = Sequence[dict[str, Any]]  # as `describe_items` returns them


@dataclass(slots=True)
class ReportDifferences:
    """Rows of the answer to "stats"."""

    uncounted: list[Value] = field(default_factory=list)
    differing: list[Value] = field(default_factory=list)
    moving: list[Value] = field(default_factory=list)
    marked: set[EntryId] = field(default_factory=set)  # the marked reports that were read for them


class _Place(NamedTuple):
    """What decides in which rows of the figures a seizure is."""

    day: int
    region: str
    agency: str
    texts: list[Value]  # of the other fields by which it is grouped
    is_selected: bool  # by the query's period and regions


def compare_reports(
    ledger: Ledger, index: SearchIndex, pairs: Sequence[tuple[bytes, bytes]], substances: Collection[str]
) -> ReportDifferences:
    """Find the drugs that only a second report names, or in another amount. A pair is (second, counted report)."""
    ids = {record for pair in pairs for record in pair}
    reports = {bytes(report.record): report for _, _, report in index.documents(ledger, ids)}
    found = ReportDifferences(marked={report.record for report in reports.values() if document_mark(report)})
    for second, first in (pair for pair in pairs if reports.keys() >= set(pair)):
        items, counted_items = list_seized_items(reports[second], substances), list_seized_items(reports[first])
        names = {"report": short_id(ledger, second), "counted": short_id(ledger, first)}
        if amounts := compare_amounts(items, counted_items):
            found.differing.append({**names, **amounts})
        if uncounted := list_uncounted(items, counted_items):
            found.uncounted.append({**names, "agency": reports[first].agency, "items": [*uncounted]})
    return found


def find_conflicts(
    ledger: Ledger, reports: Iterable[tuple[str, Entry, Document]], query: Query, grouped_by: Collection[str]
) -> ReportDifferences:
    """Find each side of a conflict by which a seizure would have another amount, or be in another row or period."""
    found = ReportDifferences()
    for _type, entry, report in reports:
        fields, short = report.fields(), short_id(ledger, report.record)
        place = _find_place(entry, report, fields, query, grouped_by)
        rows_before = len(found.differing) + len(found.moving)
        for name, versions in report.conflicts().items():
            for version in versions if name else ():  # the name "" is for a retraction
                other = _find_place(entry, report, {**fields, name: version.value}, query, grouped_by)
                if other != place and (place.is_selected or other.is_selected):
                    sides = {"value": fields.get(name), "other": version.value}
                    found.moving.append({"counted": short, "field": name, **sides})
                if name == "items" and place.is_selected:
                    both = describe_items(version.value, query.substances), list_seized_items(report, query.substances)
                    if amounts := compare_amounts(*both, needs_both=False):
                        found.differing.append({"report": short, "counted": short, **amounts})
        if document_mark(report) and len(found.differing) + len(found.moving) > rows_before:
            found.marked.add(report.record)
    return found


def _find_place(
    entry: Entry, report: Document, fields: Mapping[str, Value], query: Query, grouped_by: Collection[str]
) -> _Place:
    (at_ms, region, agency), _items, _point = doc_row(fields, entry.time_ms, report.agency)
    texts = list_seizure_values(fields, ()) if grouped_by else {}
    is_selected = (
        (query.since_ms is None or query.since_ms <= at_ms)
        and (query.until_ms is None or at_ms < query.until_ms)
        and (not query.regions or region in query.regions)
    )
    return _Place(day_number(at_ms), region, agency, [*map(texts.get, grouped_by)], is_selected)


def list_uncounted(items: Items, counted_items: Items) -> list[dict[str, Any]]:
    """Return those items of a second report whose drugs the counted report lacks."""
    counted_drugs = [seized.get("substance") for seized in counted_items]
    return [seized for seized in items if seized.get("substance") not in counted_drugs]


def list_seized_items(seizure: Document, substances: Collection[str] = ()) -> list[dict[str, Any]]:
    """Return the substance, amount and unit of each item of a seizure, or of those with one of these substances."""
    return describe_items(seizure.fields().get("items"), substances)


def describe_items(items: object, substances: Collection[str] = ()) -> list[dict[str, Any]]:
    """Do `list_seized_items` for the value of the field. A mass that a person has stated is included."""
    if not isinstance(items, list):
        return []
    stated = (without_calculated_mass(seized) for seized in items if isinstance(seized, dict))
    selected = (seized for seized in stated if not substances or seized.get("substance") in substances)
    parts = ("substance", "amount", "unit", "mass_g")
    return [{part: str(seized[part]) for part in parts if part in seized} for seized in selected]


def compare_amounts(items: Items, counted_items: Items, *, needs_both: bool = True) -> dict[str, Any]:
    """Return "items" and "counted_items" of the drugs whose totals differ, or {} if none do.

    With `needs_both`, a drug that only one side names is no difference.
    """
    sums, counted_sums = sum_by_drug(items), sum_by_drug(counted_items)
    drugs = sums.keys() & counted_sums.keys() if needs_both else sums.keys() | counted_sums.keys()
    differing = {drug for drug in drugs if sums.get(drug) != counted_sums.get(drug)}
    sides = {"items": items, "counted_items": counted_items} if differing else {}
    return {name: [drug for drug in side if str(drug.get("substance")) in differing] for name, side in sides.items()}
