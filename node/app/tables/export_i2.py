"""Exports records for IBM i2 Analyst's Notebook: a row "entity, link, entity" for each thing that a record names.

i2 joins the entities whose texts are equal. So each entity has one text in the whole file, however its records spell
it, and the reports of one seizure are one event. Retracted records, and the links to them, are left out.
"""

import csv
import json
import re
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Any, Final, NamedTuple

from node.app.core.interaction import count_on, notify, progress
from node.app.records.entity import Entity
from node.app.tables.cells import cell_text, split_long, would_change
from node.app.tables.workbooks.writer import open_workbook_writer
from node.app.tables.write_workbook import Rows, mark_cell, text_into
from node.text.entities import entities_in
from node.text.formatting import bytes_as_hex
from node.text.i18n import _
from node.text.notices import Notice
from protocol.schema import happened
from protocol.zone import local as local_time

_COLUMNS: Final = (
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
_STATE_COLUMNS: Final = ("State", "Entity 1 identity", "Entity 2 identity")
_NAMING_FIELDS: Final = {"vehicle": "plate", "phone": "msisdn", "person": "names"}  # by the type of the record
_LookUp = Callable[[Iterable[str]], Rows]


class _Point(NamedTuple):
    """An entity as the table shows it."""

    kind: str
    text: str
    identity: str  # the same in every export, so that tables of different days can be put on one chart


def write_i2(
    rows: Rows, out: IO[bytes], _folder: Path, *, look_up: _LookUp = lambda _ids: iter(()), with_state: bool = False
) -> tuple[int, int]:
    """Write CSV. Return the number of records written, and of retracted ones that were left out.

    `look_up` yields the rows of linked records that are not among `rows`. `with_state` adds the last three columns.
    Warns if a spreadsheet would change one of the cells.
    """
    at_risk = ""
    with text_into(out, "utf-8-sig") as file:
        writer = csv.writer(file)

        def append(cells: Sequence[str]) -> None:
            nonlocal at_risk  # i2 would take ="…" for a part of the name, so these cells stay bare
            at_risk = at_risk or next(filter(would_change, (cells[1], cells[4], cells[6])), "")
            writer.writerow(map(cell_text, cells))

        counts = _append_rows(rows, append, _folder, look_up, with_state=with_state)
    if at_risk:
        warning = _(
            "This file is for i2. A spreadsheet would change {text}; for a spreadsheet, use a file name that ends "
            "in .xlsx"
        )
        notify(Notice(warning.format(text=at_risk)))
    return counts


def write_i2_xlsx(
    rows: Rows, out: IO[bytes], folder: Path, *, look_up: _LookUp = lambda _ids: iter(()), with_state: bool = False
) -> tuple[int, int]:
    """Write the rows of `write_i2` as a workbook of text cells. The rest of a long text follows the last column."""
    with open_workbook_writer(out, folder) as append:

        def append_split(cells: Sequence[str]) -> None:
            texts = [list(split_long("", cell).values()) for cell in cells]
            append([parts[0] for parts in texts] + [part for parts in texts for part in parts[1:]])

        return _append_rows(rows, append_split, folder, look_up, with_state=with_state)


def _append_rows(
    rows: Rows, append: Callable[[Sequence[str]], None], folder: Path, look_up: _LookUp, *, with_state: bool
) -> tuple[int, int]:
    """Call `append` with the header and with each link. A link may come before its end, so the rows are read twice."""
    chart, linked_ids = _Chart(), set[str]()
    count = retracted = 0
    width = len(_COLUMNS) + (len(_STATE_COLUMNS) if with_state else 0)
    with tempfile.TemporaryFile("w+", encoding="utf-8", dir=folder) as buffer:
        for row in rows:
            if row["retracted"]:
                retracted += 1
                continue
            count += 1
            chart.add_record(row)
            linked_ids.update(link["to"] for link in row["links"])
            buffer.write(json.dumps(row, default=bytes_as_hex) + "\n")
        for row in look_up(sorted(linked_ids - chart.records.keys())):
            if not row["retracted"]:
                chart.add_record(row)
        buffer.seek(0)
        append((*_COLUMNS, *_STATE_COLUMNS)[:width])
        with progress(_("rows")) as bar:
            for line in count_on(bar, buffer, count):
                for cells in chart.link_rows(json.loads(line)):
                    append(cells[:width])
    return count, retracted


class _Chart:
    """The entities of one table. The first spelling of each becomes its text."""

    def __init__(self) -> None:
        self.records: dict[str, _Point] = {}  # by id: the entity that each record describes
        self._points: dict[Entity, _Point] = {}

    def add_record(self, row: Mapping[str, Any]) -> None:
        """Decide which entity a record stands for: its person, vehicle or phone, or else an event."""
        naming_field = _NAMING_FIELDS.get(row["type"])
        points = (
            self._find_point(kind, text)
            for name, kind, _tie, text in entities_in(row["fields"])
            if name == naming_field
        )
        event_id = row.get("counted_as") or row["id"]
        event = _Point("Event", f"{row['type']} {event_id[:10]}", f"Event {event_id}")
        self.records[row["id"]] = next(points, event)

    def link_rows(self, row: Mapping[str, Any]) -> Iterator[list[str]]:
        """Yield the cells of each link of a record, in all columns."""
        fields, start = row["fields"], self.records[row["id"]]
        ends = [(relation, self._find_point(kind, text)) for _name, kind, relation, text in entities_in(fields)]
        ends += [(link["relation"], self.records[link["to"]]) for link in row["links"] if link["to"] in self.records]
        details = [_event_time(row), " ".join(str(fields.get("narrative") or "").split())]
        mark = " · ".join(filter(None, (mark_cell(row), "sealed" if row.get("sealed") else "")))
        source = [row["agency"] or "", _short_id(row["id"]), mark]
        state = row.get("state_cause") or row.get("record_state", "")
        for relation, end in dict.fromkeys(ends):
            if end != start:
                link = [start.kind, start.text, relation or "link", *details, end.kind, end.text]
                yield [*link, *source, state, start.identity, end.identity]

    def _find_point(self, kind: str, text: str) -> _Point:
        entity = Entity.named(kind, text)
        return self._points.setdefault(entity, _Point(kind, entity.text, f"{kind} {entity.key}"))


def _short_id(record_id: str) -> str:
    """Return ten digits of an id, or more if a spreadsheet would read those as a number, such as 2101406e90."""
    return next(
        (record_id[:size] for size in range(10, len(record_id)) if not re.fullmatch(r"\d+e?\d*", record_id[:size])),
        record_id,
    )


def _event_time(row: Mapping[str, Any]) -> str:
    """Return when a record's event happened, or else when the record was written."""
    event_time = happened(row["fields"])
    return event_time if isinstance(event_time, str) else local_time(row["time_ms"]).isoformat()
