"""Exports records for IBM i2 Analyst's Notebook: a row "entity, link, entity" for each thing that a record names.

i2 joins the entities whose texts are equal. So each entity has one text in the whole file, however its records spell
it, and the reports of one seizure are one event. Retracted records, and the links to them, are left out.
"""

import json
import re
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import IO, Any, Final, NamedTuple

from node.app.core.interaction import count_on, notify, progress
from node.app.records.entity import Entity
from node.app.subjects.identity import mentions_in
from node.app.tables.cells import split_long, would_change
from node.app.tables.write_workbook import Rows, mark_cell, open_table_writer
from node.text.entities import entities_in
from node.text.formatting import bytes_as_hex
from node.text.i18n import _
from node.text.notices import Notice
from protocol.field_meanings import texts_holding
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
type _LookUp = Callable[[Iterable[str]], Rows]


class _Point(NamedTuple):
    """An entity as the table shows it."""

    kind: str
    text: str
    identity: str  # the same in every export, so that tables of different days can be put on one chart


def write_i2(
    rows: Rows,
    out: IO[bytes],
    _folder: Path,
    *,
    look_up: _LookUp | None = None,
    is_workbook: bool = False,
) -> tuple[int, int]:
    """Write CSV or xlsx. Return the number of records written, and of retracted ones that were left out.

    `look_up` yields the rows of linked records that are not among `rows`.
    In a workbook, the rest of a long text follows the last column. Warns if a spreadsheet would change a cell of CSV.
    """
    chart, at_risk = _Chart(), ""
    with open_table_writer(out, _folder, is_workbook=is_workbook) as append:
        append((*_COLUMNS, *_STATE_COLUMNS))
        for cells in chart.links(rows, _folder, look_up):
            texts = [list(split_long("", cell).values()) if is_workbook else [cell] for cell in cells]
            append([parts[0] for parts in texts] + [part for parts in texts for part in parts[1:]])
            at_risk = at_risk or next(filter(would_change, (cells[1], cells[4], cells[6])), "")
    if at_risk and not is_workbook:  # i2 would take ="…" for a part of the name, so these cells stay bare
        warning = _(
            "This file is for i2. A spreadsheet would change {text}; for a spreadsheet, use a file name that ends "
            "in .xlsx"
        )
        notify(Notice(warning.format(text=at_risk)))
    return chart.count, chart.retracted


class _Chart:
    """The entities of one table. The first spelling of each becomes its text."""

    def __init__(self) -> None:
        self.records: dict[str, _Point] = {}  # by id: the entity that each record describes
        self._points: dict[Entity, _Point] = {}
        self.count = self.retracted = 0

    def links(self, rows: Rows, folder: Path, look_up: _LookUp | None) -> Iterator[list[str]]:
        """Yield the cells of each link. A link may come before its end, so the rows are read twice."""
        linked_ids = set[str]()
        with tempfile.TemporaryFile("w+", dir=folder) as buffer:
            for row in rows:
                self.retracted += bool(row["retracted"])
                if not row["retracted"]:
                    self.count += 1
                    self.add_record(row)
                    linked_ids.update(link["to"] for link in row["links"])
                    buffer.write(json.dumps(row, default=bytes_as_hex) + "\n")
            for row in look_up(sorted(linked_ids - self.records.keys())) if look_up else ():
                if not row["retracted"]:
                    self.add_record(row)
            buffer.seek(0)
            with progress(_("rows")) as bar:
                for line in count_on(bar, buffer, self.count):
                    yield from self.link_rows(json.loads(line))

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
        ends += [(relation, self._find_point(kind, text)) for relation, kind, text in _list_targets(fields)]
        owner = row["agency"] or ""
        stated_by = {end: {owner} for end in ends}
        for link in row["links"]:  # any agency can add one to the record
            if link["to"] in self.records:
                stated_by.setdefault((link["relation"], self.records[link["to"]]), set()).update(link["by"])
        date, narrative = _event_time(row), " ".join(str(fields.get("narrative") or "").split())
        record = [_short_id(row["id"]), mark_cell(row), row.get("state_cause") or row.get("record_state", "")]
        for (relation, end), agencies in stated_by.items():
            if end != start:
                details = narrative if owner in agencies else ""  # it is the owner's text
                cells = [start.kind, start.text, relation or "link", date, details, end.kind, end.text]
                yield [*cells, ", ".join(sorted(agencies)), *record, start.identity, end.identity]

    def _find_point(self, kind: str, text: str) -> _Point:
        entity = Entity.named(kind, text)
        return self._points.setdefault(entity, _Point(kind, entity.text, f"{kind} {entity.key}"))


def _list_targets(fields: Mapping[str, Any]) -> Iterator[tuple[str, str, str]]:
    """Yield (relation, kind of entity, its text) for the plates, phones and persons that a record has as targets."""
    for field, text in texts_holding(fields, "target"):
        for mention in mentions_in({field.name: text}):
            is_person = mention.subject.kind == "Person"
            yield field.tie, mention.subject.kind, text if is_person else mention.subject.key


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
