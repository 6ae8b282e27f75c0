"""Records for other programs of the office: xlsx, CSV for Excel, and the rows that IBM i2 takes.

In xlsx dates are dates and amounts numbers; all else is text, so that nothing is run as a formula. CSV is read by Excel
in its own language: with commas before fractions, and semicolons between cells, where that is Uzbek or Russian.
"""

import csv
import json
import re
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import datetime
from decimal import Decimal
from functools import cache
from io import TextIOWrapper
from pathlib import Path
from typing import IO, Any, Final, TextIO

from ledger.records.field_values import decimal, time_ms
from node.app.core.interaction import notify
from node.app.tables.cells import Cell, cell_text, guarded, split_long, workbook_rows, would_change
from node.app.tables.column_maps import schema_of
from node.text.entities import entities_in
from node.text.field_lines import lines_of
from node.text.i18n import _, language
from node.text.notices import Notice
from protocol.charter import exercise_name
from protocol.schema import happened, resolve, type_names
from protocol.zone import local as local_time

Rows = Iterator[dict[str, Any]]
Waiting = Iterator[tuple[list[Any], dict[str, str]]]  # the columns that every record has, and its fields
HEAD: Final = ("id", "type", "time_ms", "agency", "unit", "author", "retracted", "conflicts", "tags", "marked")
_NUMBERS: Final = ("amount", "decimal", "count")
_DIGITS_MAX: Final = 15  # of a number that a spreadsheet keeps whole
_COLUMNS_MAX: Final = 10_000  # a sheet has 16,384; further fields share one column, and long texts need more
_PLAIN: Final = re.compile(r"-?[0-9]+(\.[0-9]+)?")
_ITSELF: Final = {"vehicle": "plate", "phone": "msisdn", "person": "names"}  # types that are what this field names
_I2: Final = (
    "Entity 1 type",
    "Entity 1",
    "Link",
    "Date",
    "Details",
    "Entity 2 type",
    "Entity 2",
    "Agency",
    "Record",
    "Marked",
)


def columned(rows: Rows, folder: Path, put: Callable[[list[str], Waiting], None], *, sheet: bool = False) -> int:
    """Hand `put` the names of all columns, which are known only at the end, and then the rows; returns how many.

    Until then they wait in a file of that folder.
    sheet: keep to the size of cells and the number of columns that a spreadsheet holds.
    """
    columns: dict[str, None] = {}
    count = 0
    with tempfile.TemporaryFile("w+", encoding="utf-8", dir=folder) as waiting:
        for row in rows:
            fields = dict(lines_of(row["fields"], ""))
            more = [" ".join(row["conflicts"]), " ".join(row["tags"]), row["marked"]]
            head = [row[name] for name in HEAD[:7]] + more
            if sheet:
                head, fields = _within_limits(head, fields, columns)
            columns.update(dict.fromkeys(fields))
            waiting.write(json.dumps([head, fields]) + "\n")
            count += 1
        waiting.seek(0)
        put([*HEAD, *columns], (tuple(json.loads(line)) for line in waiting))
    return count


def _within_limits(
    head: list[Any], fields: dict[str, str], columns: Mapping[str, None]
) -> tuple[list[str], dict[str, str]]:
    """A row with its long texts cut into several columns. columns: those of the rows before."""
    new = [name for name in fields if name not in columns]
    if crowded := [name for at, name in enumerate(new, len(columns)) if at >= _COLUMNS_MAX or len(name) > 255]:
        fields["other fields"] = "\n".join(f"{name}: {fields.pop(name)}" for name in crowded)
    cells: dict[str, str] = {}
    for name, cell in zip(HEAD, head, strict=True):
        cells |= split_long(name, "" if cell is None else str(cell))
    first = [cells.pop(name) for name in HEAD]
    for name, text in fields.items():
        cells |= split_long(name, text)
    return first, cells


@contextmanager
def text_into(out: IO[bytes], encoding: str = "utf-8") -> Iterator[TextIO]:
    """Text for a file that stays open."""
    file = TextIOWrapper(out, encoding=encoding, newline="")
    yield file
    file.detach()  # which writes what waits


@cache
def field_kind(name: str) -> str:
    """date, number or text: what the types say of a field, all that have it."""
    found = set()
    for schema in filter(None, (schema_of(type_name, name) for type_name in type_names())):
        reference = str(schema.get("$ref", "")).rpartition("/")[2]
        dated = resolve(schema).get("format") == "date-time"
        found.add("date" if dated else "number" if reference in _NUMBERS else "text")
    return found.pop() if len(found) == 1 else "text"


def _value(name: str, text: str) -> Cell:
    """A cell's typed value: a time in the display zone, a number, or text."""
    kind = field_kind(name)
    if kind == "date" and (at_ms := time_ms(text)) is not None and at_ms == local_time(at_ms).timestamp() * 1000:
        return local_time(at_ms).replace(tzinfo=None)
    number = decimal(text) if kind == "number" and _PLAIN.fullmatch(text) else None
    return text if number is None or sum(map(str.isdigit, text)) > _DIGITS_MAX else number


def write_xlsx(rows: Rows, out: IO[bytes], folder: Path) -> tuple[int, int]:
    """A workbook with one sheet. Memory: a row."""
    with workbook_rows(out, folder) as append:

        def put(columns: list[str], waiting: Waiting) -> None:
            append(columns)
            for head, fields in waiting:
                append(head + [_value(name, fields[name]) if name in fields else "" for name in columns[len(HEAD) :]])

        return columned(rows, folder, put, sheet=True), 0


def write_excel(rows: Rows, out: IO[bytes], folder: Path) -> tuple[int, int]:
    """CSV that Excel opens as a table, in the language in use."""
    local = language() != "en"

    def shown(name: str, text: str) -> str:
        value = _value(name, text)
        if isinstance(value, datetime):
            return value.strftime("%d.%m.%Y %H:%M:%S" if local else "%Y-%m-%d %H:%M:%S").removesuffix(":00")
        if isinstance(value, Decimal):
            return text.replace(".", ",") if local else text
        return guarded(text)

    with text_into(out, "utf-8-sig") as file:
        writer = csv.writer(file, delimiter=";" if local else ",")

        def put(columns: list[str], found: Waiting) -> None:
            writer.writerow(map(cell_text, columns))
            for head, fields in found:
                more = [shown(name, fields[name]) if name in fields else "" for name in columns[len(HEAD) :]]
                writer.writerow([*map(guarded, head), *more])

        return columned(rows, folder, put, sheet=True), 0


def write_i2(rows: Rows, out: IO[bytes], _folder: Path) -> tuple[int, int]:
    """One row for each thing that a record names: entity, link, entity, as IBM i2 Analyst's Notebook imports them."""
    at_risk = ""
    with text_into(out, "utf-8-sig") as file:
        writer = csv.writer(file)

        def append(cells: Sequence[str]) -> None:
            nonlocal at_risk  # i2 would take ="…" for a part of the name, so these cells stay bare
            at_risk = at_risk or next(filter(would_change, (cells[1], cells[4], cells[6])), "")
            writer.writerow(map(cell_text, cells))

        count = _i2_rows(rows, append)
    if at_risk:
        warning = _("This file is for i2. A spreadsheet would change {text}; for that, name a file that ends in .xlsx")
        notify(Notice(warning.format(text=at_risk)))
    return count, 0


def write_i2_xlsx(rows: Rows, out: IO[bytes], folder: Path) -> tuple[int, int]:
    """The same rows as a workbook of text cells. The rest of a long text follows after the last column."""
    with workbook_rows(out, folder) as append:

        def append_whole(cells: Sequence[str]) -> None:
            texts = [list(split_long("", cell).values()) for cell in cells]
            append([parts[0] for parts in texts] + [part for parts in texts for part in parts[1:]])

        return _i2_rows(rows, append_whole), 0


def _i2_rows(rows: Rows, append: Callable[[Sequence[str]], None]) -> int:
    count = 0
    append(_I2)
    for row in rows:
        count += 1
        fields = row["fields"]
        own = _ITSELF.get(row["type"], "")
        named = [(kind, text) for name, kind, _link, text in entities_in(fields) if name == own]
        entity = named[0] if named else ("Event", f"{row['type']} {row['id'][:10]}")
        about = [str(_event_time(row)), " ".join(str(fields.get("narrative") or "").split())]
        marks = (exercise_name(str(fields.get("exercise", ""))), row["marked"])
        ends = [row["agency"] or "", _short_id(row["id"]), " · ".join(filter(None, marks))]
        for _name, kind, tie, text in entities_in(fields):
            if (kind, text) != entity:
                append([*entity, tie, *about, kind, text, *ends])
        for link in row["links"]:
            if isinstance(link, dict) and link.get("to"):
                other = ("Event", f"record {str(link['to'])[:10]}")
                append([*entity, str(link.get("relation") or "link"), *about, *other, *ends])
    return count


def _short_id(whole: str) -> str:
    """Ten digits of an id, or as many more as keep a spreadsheet from taking it for a number, like 2101406e90."""
    return next((whole[:size] for size in range(10, len(whole)) if not re.fullmatch(r"\d+e?\d*", whole[:size])), whole)


def _event_time(row: Mapping[str, Any]) -> str:
    told = happened(row["fields"])
    return told if isinstance(told, str) else local_time(row["time_ms"]).isoformat()
