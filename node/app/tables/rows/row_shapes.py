"""Learns from a sample what the rows under a header are usually like, so that other rows stand out."""

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Final

from node.app.forms.regions import find_regions
from node.app.tables.column_formats import Column, cleaned
from node.app.tables.rows.header_columns import HeaderColumns
from node.app.tables.rows.row_fields import cell_at
from node.app.tables.rows.row_sums import listed_drug
from node.app.tables.rows.row_words import has_digit, has_surname, is_like_a_name, names_a_total, suggested_kind
from node.app.tables.rows.shown_cells import ShownRow
from protocol.schema import type_schema

SERIAL_NUMBER: Final = re.compile(r"(\d{1,7}|[IVX]{1,4})[.)]?")
_TYPED: Final = ("items[", "seized_at", "date_of_birth", "region", "plate", "msisdn", "citizenship", "country")
_FREE_TEXTS: Final = ("place", "suspects", "names", "owner", "officer", "make", "model")
_REGIONS_SHARE_MIN: Final = 0.4  # every other row may be a subtotal
_LONE_NAMES_MIN: Final = 8
_PLACE_CHARS_MAX: Final = 200


@dataclass(frozen=True, slots=True)
class RowShape:
    """What the rows under one header are usually like. All numbers are indexes of columns."""

    columns: HeaderColumns
    required: Sequence[Sequence[int]]  # for each field that a record needs; the first says what it is about
    usual: Sequence[int]  # most rows fill them
    dated: Sequence[int]  # those among them that hold dates
    serial: int | None  # it numbers the rows, or has their keys
    typed: frozenset[int]  # they hold dates, numbers or codes, so a label is out of place in them
    remarks: frozenset[int]  # any word may occur in them
    days: Sequence[int]
    describing: Sequence[int]  # all but a seizure's number, day and items; empty if rows seldom fill them
    region: int | None  # its cells are mostly regions
    mark: str  # the decimal separator of the amounts; "" if that is not known
    has_names: bool  # the records are persons, and their names begin with capitals
    has_capitals: bool  # most of those are all in capitals
    has_lone_names: bool  # many rows have a whole name and nothing else

    def is_plain(self, cells: Sequence[str]) -> bool:
        """Return whether a row has all that is usual, as nearly all do. It is a shortcut, and False decides nothing."""
        columns = self.columns
        if len(cells) < len(columns.names) or len(cells) <= max(columns.read, default=0):
            return False
        for index in self.usual:
            if not cells[index].strip():
                return False
        for index in self.dated:
            if not cells[index][:1].isdigit():
                return False
        if self.serial is not None and not has_digit(cells[self.serial]):
            return False
        if not columns.items:
            subject = cells[self.required[0][0]]
            if self.dated:
                return bool(subject.strip())
            if self.has_names:
                return has_surname(subject) and is_like_a_name(subject)
            return bool(self.usual) and has_digit(subject)
        amount, substance, _unit = columns.items[0]
        drug = cells[substance.indexes[0]][:_PLACE_CHARS_MAX] if substance.indexes else ""
        has_item = cells[amount.indexes[0]][:1].isdigit() and drug and listed_drug(drug)
        return bool(has_item and self.dated) and self.region is not None and is_region(cells[self.region])


@lru_cache(4096)
def is_region(text: str) -> bool:
    return bool(find_regions(text[:_PLACE_CHARS_MAX]))


def texts_of(cells: Sequence[str], columns: HeaderColumns) -> dict[int, str]:
    """Return a row's texts by column, without those that a table of refused rows adds."""
    texts = ((index, cleaned(cell)) for index, cell in enumerate(cells) if cell)
    return {index: text for index, text in texts if text and index not in (columns.why, columns.row_id)}


def shape_of(columns: HeaderColumns, sample: Sequence[ShownRow]) -> RowShape:
    """Return the shape of the rows under a header, given the first of them."""
    required = _required_columns(columns)
    subject = sorted(columns.anchors) if columns.items else required[0]
    remarks = set(range(len(columns.names))) - {*columns.of_field(*_TYPED, *_FREE_TEXTS), *subject}
    rows = _likely_records(columns, sample, subject, remarks)
    serial = _serial_column(columns, rows)
    usual = _mostly_filled_columns(columns, rows) - {
        serial,
        *subject,
        *columns.of_items,
        *columns.of_field("narrative"),
    }
    names = [texts[subject[0]] for texts in rows if subject[0] in texts] if columns.type == "person" else []
    serials = set[int]() if serial is None or serial == columns.key else {serial}
    dates = [plan.indexes[0] for plan in columns.plans if plan.column and plan.column.kind == "date"]
    dated = [index for index in dates if index in usual]
    return RowShape(
        columns=columns,
        required=required,
        usual=sorted(usual),
        dated=dated,
        serial=serial,
        typed=frozenset({*columns.of_field(*_TYPED)} - {*columns.of_field(*_FREE_TEXTS)} | serials),
        remarks=frozenset(remarks - serials),
        days=columns.of_field("seized_at"),
        describing=_describing_columns(columns, rows, serial),
        region=_region_column(columns, rows),
        mark=_decimal_mark(columns, sample),
        has_names=bool(names) and 2 * sum(map(is_like_a_name, names)) >= len(names),
        has_capitals=2 * sum(map(str.isupper, names)) > len(names),
        has_lone_names=bool(names) and _count_lone_names(rows, subject[0]) >= _LONE_NAMES_MIN,
    )


def _required_columns(columns: HeaderColumns) -> list[list[int]]:
    """Return the columns of each field that a record needs. If the table has none, any column that is read will do."""
    fields = ["items[", "seized_at"] if columns.type == "seizure" else type_schema(columns.type)["required"]
    required = [indexes for name in fields if (indexes := columns.of_field(name))]
    return required or [sorted(columns.read) or [0]]


def _likely_records(
    columns: HeaderColumns, sample: Sequence[ShownRow], subject: Sequence[int], remarks: set[int]
) -> list[dict[int, str]]:
    """Return the texts of the rows to learn from: those that have a subject, and no label."""
    all_texts = (texts_of(row.cells, columns) for row in sample)
    return [texts for texts in all_texts if texts.keys() & subject and not _has_label(texts, subject, remarks)]


def _has_label(texts: dict[int, str], subject: Sequence[int], remarks: set[int]) -> bool:
    """Return whether a row's words, or its numbers, suggest that it is no record."""
    if all(text.isdigit() and len(text) < 3 for text in texts.values()):
        return True
    labels = (text for index, text in texts.items() if index == min(texts) or index not in remarks)
    return any(map(names_a_total, labels)) or any(suggested_kind(texts.get(index, "")) for index in subject)


def _serial_column(columns: HeaderColumns, rows: Sequence[dict[int, str]]) -> int | None:
    """Return the key's column, or else the first one if it is not read and has the numbers of most rows."""
    if columns.key is not None:
        return columns.key
    index = min((index for texts in rows for index in texts), default=0)
    numbers = {texts[index] for texts in rows if SERIAL_NUMBER.fullmatch(texts.get(index, ""))}
    numbered_count = sum(texts.get(index) in numbers for texts in rows)
    is_unread = index < len(columns.names) and index not in columns.read
    return index if numbers and is_unread and 2 * numbered_count >= len(rows) else None


def _mostly_filled_columns(columns: HeaderColumns, rows: Sequence[dict[int, str]]) -> set[int]:
    counts = Counter(index for texts in rows for index in texts if index < len(columns.names))
    return {index for index, count in counts.items() if 2 * count >= len(rows)}


def _describing_columns(columns: HeaderColumns, rows: Sequence[dict[int, str]], serial: int | None) -> list[int]:
    """Return all columns but a seizure's number, day and items; none if most rows leave all of them empty."""
    others = {serial, columns.why, columns.row_id, *columns.of_field("seized_at"), *columns.of_items}
    describing = set(range(len(columns.names))) - others
    described_count = sum(bool(texts.keys() & describing) for texts in rows)
    return sorted(describing) if 2 * described_count >= len(rows) else []


def _region_column(columns: HeaderColumns, rows: Sequence[dict[int, str]]) -> int | None:
    """Return the column that the map reads as the region, if enough of its cells name one."""
    index = next(iter(columns.of_field("region")), None)
    region_count = sum(is_region(texts[index]) for texts in rows if index in texts)
    return index if region_count and region_count >= _REGIONS_SHARE_MIN * len(rows) else None


def _count_lone_names(rows: Sequence[dict[int, str]], name_index: int) -> int:
    """Return how many different whole names stand alone in their rows."""
    lone_texts = {texts[name_index] for texts in rows if texts.keys() == {name_index}}
    return sum(" " in text and is_like_a_name(text) for text in lone_texts)


def _decimal_mark(columns: HeaderColumns, sample: Sequence[ShownRow]) -> str:
    column = Column("", "number", columns.map.option("decimal"))
    for row in sample:
        for amount, _substance, _unit in columns.items:
            column.see(cell_at(row.cells, amount.indexes[0]))
    is_settled = column.said or (column.has_thousands and column.ways)
    return min(column.ways) if is_settled else ""
