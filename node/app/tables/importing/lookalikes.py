"""Finds the record that a changed row stands for, by the values that both still share."""

import re
from collections.abc import Iterator, Mapping
from typing import Final

from ledger.records.field_values import names
from ledger.records.imported import row_content
from ledger.search.language.folding import fold
from protocol.codec import Value
from protocol.schema import type_schema

_EQUAL_VALUES_MIN: Final = 3  # that a row must share with a record whose first field differs
_CANDIDATES_MAX: Final = 100  # records with one anchor that a row is compared with
_SAME_FOR_ALL: Final = frozenset({"counting_agency", "handling", "kind", "status", "precedence"})
_DAY_CHARS: Final = 10
_DOTTED_DAY: Final = re.compile(r"\b(\d\d)\.(\d\d)\.(\d{4})\b")

type _Cells = dict[str, str]


class Lookalikes:
    """Records that no row has matched exactly.

    An **anchor** says what a row is about: its key, its type's first field, such as the day of a seizure or the plate
    of a vehicle, or any target of an alert. A row that shares no target with an alert is never a change of it.
    """

    def __init__(self, type_name: str) -> None:
        self._is_alert, self._first_field = type_name == "alert", type_schema(type_name)["required"][0]
        self._records: dict[bytes, tuple[str, set[str], _Cells]] = {}  # the key, anchors and cells of each
        self._by_anchor: dict[str, list[bytes]] = {}
        self._by_signature: dict[int, list[bytes]] = {}

    def __bool__(self) -> bool:
        return bool(self._records)

    def add(self, record: bytes, fields: Mapping[str, Value], key: str) -> None:
        anchors, cells = self._list_anchors(fields, key), _list_cells(fields)
        self._records[record] = key, anchors, cells
        for anchor in anchors:
            self._by_anchor.setdefault(anchor, []).append(record)
        for signature in _list_signatures(cells):
            self._by_signature.setdefault(signature, []).append(record)

    def remove(self, record: bytes) -> None:
        self._records.pop(record, None)

    def list_like(self, fields: Mapping[str, Value], key: str, *, is_strict: bool) -> list[bytes]:
        """Return the records that a row may be a change of, the closest first.

        With `is_strict`, both share an anchor and differ in one value at most, which is seldom chance. Otherwise it is
        enough that they share an anchor and most values, or all values but one.
        """
        anchors = self._list_anchors(fields, key)
        anchored = [record for anchor in anchors for record in self._by_anchor.get(anchor, ())[:_CANDIDATES_MAX]]
        if is_strict and not anchored:
            return []
        cells, distances = _list_cells(fields), {}
        nearly_equal = [record for one in _list_signatures(cells) for record in self._by_signature.get(one, ())[:5]]
        for record in filter(self._records.__contains__, [*nearly_equal, *anchored]):
            _key, their_anchors, their_cells = self._records[record]
            common = cells.keys() & their_cells.keys()
            differing = sum(cells[name] != their_cells[name] for name in common)
            if anchors.isdisjoint(their_anchors):
                is_alike = not (is_strict or self._is_alert)
            else:
                is_alike = self._is_alert or differing <= 1 or (not is_strict and 2 * differing < len(common))
            if is_alike:
                distances[record] = differing, -len(anchors & their_anchors), -len(common)
        return sorted(distances, key=distances.__getitem__)

    def _list_anchors(self, fields: Mapping[str, Value], key: str) -> set[str]:
        if self._is_alert:
            return list_targets(fields)
        value = fields.get(self._first_field)
        return {
            str(value)[:_DAY_CHARS] if self._first_field.endswith("_at") else repr(value),
            *[f"key {key}"][: len(key)],
        }


def with_iso_days(text: str) -> str:
    """Return a text with its days as a workbook's date cells give them. Saved as CSV, they read 03.01.1970."""
    return _DOTTED_DAY.sub(r"\3-\2-\1", text)


def list_targets(alert: Mapping[str, Value]) -> set[str]:
    """Return an alert's targets in a form that does not depend on spaces, case, alphabet or the format of a date."""
    return {"".join(filter(str.isalnum, fold(with_iso_days(target)))) for target in names(alert.get("targets"))}


def _list_cells(fields: Mapping[str, Value]) -> _Cells:
    """Return about one value for each cell of a row. All amounts count as one, since a wrong unit changes them all."""
    cells = {}
    for name, value in row_content(fields).items():
        if name == "items" and isinstance(value, list):
            drugs = [drug for drug in value if isinstance(drug, dict)]
            cells["substances"] = repr([drug.get("substance") for drug in drugs])
            cells["amounts"] = repr([(drug.get("amount"), drug.get("unit")) for drug in drugs])
        elif isinstance(value, dict) and name not in _SAME_FOR_ALL:
            cells |= {f"{name}.{part}": repr(text) for part, text in value.items()}
        elif name not in _SAME_FOR_ALL:
            cells[name] = repr(value)
    return cells


def _list_signatures(cells: _Cells) -> Iterator[int]:
    """Yield a hash of all values without each in turn."""
    hashes = [hash(cell) for cell in cells.items()]
    total = sum(hashes)
    return (total - one for one in hashes if len(hashes) > _EQUAL_VALUES_MIN)
