"""The list of the formats in which records are exported, and the writers of CSV, JSON lines and GeoJSON.

Every writer takes the rows of `export_rows.export_row`, and decides nothing about a record's state.
"""

import csv
import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import IO, Any, Final, NamedTuple

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.field_values import position
from ledger.records.handling import strictest
from node.app.tables.cells import cell_text
from node.app.tables.export_i2 import write_i2
from node.app.tables.export_unodc import write_unodc
from node.app.tables.write_workbook import Rows, text_into, write_excel, write_fields, write_xlsx
from node.text.formatting import bytes_as_hex
from node.text.i18n import _
from node.text.notices import Notice


@dataclass(frozen=True, slots=True)
class ExportOptions:
    """What a writer may need besides the rows."""

    folder: Path  # for temporary files: the one that the export goes to, so that no record lands on another disk
    is_workbook: bool = False  # the file's name ends in .xlsx
    substances: Sequence[str] = ()  # those that the query names
    look_up: Callable[[Iterable[str]], Rows] = lambda _ids: iter(())  # the rows of other records, by id


class WrittenTable(NamedTuple):
    """How many records a writer has written, and what it has left out."""

    records: int
    without_position: int = 0
    notices: tuple[Notice, ...] = ()


class ExportFormat(NamedTuple):
    """A format of `hamkor export --format`."""

    write: Callable[[Rows, IO[bytes], ExportOptions], WrittenTable]
    counts_seizures: bool = False  # it takes the seizures that `stats` counts, not the records that `find` lists
    lists_masked: bool = True  # a marked record without a purpose gets a row without content


def format_of(file: Path) -> str:
    """Return the format that a file's name asks for, or "bundle". Raises UsageError for a table of another kind."""
    extension = file.suffix.lower().removeprefix(".")
    if extension in ("xls", "xlsb", "xlsm", "ods", "tsv", "json", "ndjson"):
        hint = translatable("name it .xlsx, .csv, .jsonl or .geojson, or give --format")
        raise UsageError("{file}: this kind of table cannot be written", hint=hint, file=file)
    return extension if extension in ("xlsx", "csv", "jsonl", "geojson") else "bundle"


def _write_csv(rows: Rows, out: IO[bytes], options: ExportOptions) -> WrittenTable:
    """Write CSV with a dotted column name for each field."""
    with text_into(out) as file:
        writer = csv.writer(file)
        count = write_fields(rows, options.folder, lambda cells: writer.writerow(map(cell_text, cells)), sheet=False)
    return WrittenTable(count)


def _write_jsonl(rows: Rows, out: IO[bytes], options: ExportOptions) -> WrittenTable:
    count = 0
    with text_into(out) as file:
        for row in rows:
            count += 1
            file.write(_to_json(row) + "\n")
    return WrittenTable(count)


def _write_geojson(rows: Rows, out: IO[bytes], options: ExportOptions) -> WrittenTable:
    """Write GeoJSON (RFC 7946), with a feature for each record that has a position.

    The collection's member "marked" is the strictest mark of any feature, and "left_out" counts the other records.
    """
    count = left_out = masked = 0
    mark = ""
    with text_into(out) as file:
        file.write('{"type": "FeatureCollection", "features": [')
        for row in rows:
            if (feature := _make_feature(row)) is None:
                left_out += 1
                masked += bool(row.get("masked"))
                continue
            file.write((",\n" if count else "\n") + _to_json(feature))
            count += 1
            mark = strictest(mark, row["marked"])
        file.write(f'\n], "marked": {json.dumps(mark)}, "left_out": {left_out}}}\n')
    notices = []
    if left_out > masked:
        text = _("{count} records without a position are not on the map")
        notices.append(Notice(text.format(count=left_out - masked)))
    if masked:
        text = _("marked records that are not on the map: {count}")
        notices.append(Notice(text.format(count=masked), _("add --why TEXT to include them")))
    return WrittenTable(count, left_out, tuple(notices))


def _make_feature(row: Mapping[str, Any]) -> dict[str, Any] | None:
    """Return the feature of a record, or None if it has no position."""
    fields = row["fields"]
    area = fields.get("area")
    place = position(fields.get("position") or (area.get("point") if isinstance(area, dict) else None))
    if place is None:
        return None
    return {
        "type": "Feature",
        "id": row["id"],
        "geometry": {"type": "Point", "coordinates": [place[1], place[0]]},
        # In this order, a record's fields cannot override its author, mark or state.
        "properties": fields | {name: value for name, value in row.items() if name != "fields"},
    }


def _write_sheet(
    write: Callable[..., tuple[int, int]], rows: Rows, out: IO[bytes], options: ExportOptions
) -> WrittenTable:
    return WrittenTable(*write(rows, out, options.folder))


def _write_i2(rows: Rows, out: IO[bytes], options: ExportOptions) -> WrittenTable:
    count, retracted = write_i2(
        rows,
        out,
        options.folder,
        look_up=options.look_up,
        is_workbook=options.is_workbook,
    )
    notice = Notice(_("retracted records left out: {count}").format(count=retracted))
    return WrittenTable(count, notices=(notice,) if retracted else ())


def _write_unodc(rows: Rows, out: IO[bytes], options: ExportOptions) -> WrittenTable:
    count, repeated = write_unodc(rows, out, options.folder, options.substances, is_workbook=options.is_workbook)
    notice = Notice(_("{count} reports left out: the same event is counted once").format(count=repeated))
    return WrittenTable(count, notices=(notice,) if repeated else ())


def _to_json(document: Mapping[str, Any]) -> str:
    return json.dumps(document, ensure_ascii=False, sort_keys=True, default=bytes_as_hex)


FORMATS: Final = {
    "csv": ExportFormat(_write_csv),
    "jsonl": ExportFormat(_write_jsonl),
    "geojson": ExportFormat(_write_geojson, lists_masked=False),
    "xlsx": ExportFormat(partial(_write_sheet, write_xlsx)),
    "excel": ExportFormat(partial(_write_sheet, write_excel)),
    "i2": ExportFormat(_write_i2),
    "unodc": ExportFormat(_write_unodc, counts_seizures=True),
}
