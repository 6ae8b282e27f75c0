"""Recognises the rows of a table for UNODC that may be seizures of this ledger. Such a table has no ids."""

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from ledger.search.doc_columns import doc_row
from ledger.search.likeness import day_number, sum_amounts
from node.api.calls.seizures import SeizureFactsRequest
from node.api.request import send
from node.app.tables.column_formats import same_name
from node.app.tables.export_unodc import COLUMNS, MARKED_COLUMN
from node.app.tables.importing.checked_rows import CheckedRow
from node.app.tables.limits import batches
from node.client import Node

_DAYS_AT_ONCE: Final = 31
_OWN_COLUMNS_MIN: Final = 3  # somebody may have deleted or renamed the others
_ROUNDING: Final = 1.001


class KnownSeizures(NamedTuple):
    rows: int = 0
    is_complete: bool = True  # all seizures of their days could be compared


def is_unodc_table(header: Sequence[str]) -> bool:
    return len({*map(same_name, header)} & {*map(same_name, COLUMNS)}) >= _OWN_COLUMNS_MIN


def count_known_seizures(node: Node, header: Sequence[str], rows: Iterable[CheckedRow]) -> KnownSeizures:
    """Return for how many rows the ledger has a seizure of that day and region with at least as much of some drug.

    A row is only one item of a seizure, and UNODC has other names for some drugs, so nothing more can be compared.
    """
    amounts_by_day: dict[int, list[tuple[str, str, float]]] = {}
    for row in rows:
        (at_ms, region, _agency), items, _point = doc_row(row.fields, 0, "")
        for _drug, unit, amount in sum_amounts(item[1:] for item in items)[:1]:
            amounts_by_day.setdefault(day_number(at_ms), []).append((region, unit, amount))
    count, is_complete = 0, MARKED_COLUMN not in header  # the node compares no marked or sealed seizure
    for days in batches(sorted(amounts_by_day), _DAYS_AT_ONCE):
        answer = send(node, SeizureFactsRequest(days=days))
        is_complete &= not answer["more"]
        largest: dict[tuple[int, str, str], float] = {}
        for _record, _agency, _unit, at_ms, region, _plates, amounts in answer["rows"]:
            for _drug, unit, text in amounts:
                key = day_number(at_ms), region, unit
                largest[key] = max(largest.get(key, 0), float(text) * _ROUNDING)
        for day in days:
            count += sum(amount <= largest.get((day, region, unit), 0) for region, unit, amount in amounts_by_day[day])
    return KnownSeizures(count, is_complete)
