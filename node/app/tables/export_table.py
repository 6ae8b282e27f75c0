"""Exports records as CSV, JSON lines or GeoJSON, each with its mark. `write_workbook.py` has the office formats."""

import csv
import json
from collections.abc import Container, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import IO, Any, Final, TextIO

from keys.errors import LocalError
from keys.files import written_file
from ledger.entries.ledger import Ledger
from ledger.records.handling import document_mark, strictest
from ledger.records.view import author_view, document_view
from ledger.records.workflow import position
from ledger.search.query import Query, parse_query, wanted_authors
from ledger.search.sqlite.sqlite_index import Search
from node.app.core.files import check_target
from node.app.core.session import Session
from node.app.reading.gaps import left_out_notices
from node.app.reading.purpose import consult
from node.app.reading.store import damage_notices, open_reader
from node.app.tables.cells import cell_text
from node.app.tables.write_workbook import HEAD, columned, text_into, write_excel, write_i2, write_i2_xlsx, write_xlsx
from node.client.offline import up_to_date
from node.system.clock import wall_ms
from node.text.formatting import bytes_as_hex
from node.text.i18n import _
from node.text.notices import Notice
from protocol.entry import EntryId

ROWS_MAX: Final = 1_000_000


@dataclass(frozen=True, slots=True)
class TableExport:
    """What went into an exported file."""

    records: int
    without_position: int  # records that a map leaves out
    notices: tuple[Notice, ...]  # about records that were left out on purpose
    warnings: tuple[Notice, ...]  # the file is incomplete: there are too many records, or the store is damaged
    is_store_damaged: bool


def export_records(session: Session, file: Path, query_text: str, format_: str) -> TableExport:
    """Write the current state of the records that match a query, or of all records if it is empty.

    `format_` is "csv", "jsonl", "geojson", "xlsx", "excel" or "i2". Marked records have no content unless a purpose is
    given. With one, the node first logs the reading.
    """
    home = session.home
    check_target(file)
    write = write_i2_xlsx if (format_, file.suffix.lower()) == ("i2", ".xlsx") else _WRITERS[format_]
    now_ms = wall_ms()
    query = replace(parse_query(query_text, now_ms), marked=bool(session.purpose())) if query_text.strip() else None
    with open_reader(home) as ledger:
        search = up_to_date(home, ledger)
        marked = (
            _marked_records(ledger, search, _matching_records(ledger, search, query, now_ms))
            if session.purpose()
            else []
        )
        unsearched_marked = search.marked() if query is not None and query.asks_content and not query.marked else 0
    consult(session, marked)
    with open_reader(home) as ledger:
        try:
            with written_file(file, mode=0o600 if marked else 0o666) as stream:
                rows = _current_rows(
                    ledger, search, _matching_records(ledger, search, query, now_ms), frozenset(marked)
                )
                count, without_position = write(rows, stream, file.resolve().parent)
        except OSError as error:
            raise LocalError("{file} cannot be written: {why}", file=file, why=error) from None
    notices, warnings = [], []
    if without_position:
        notices.append(
            Notice(_("{count} records without a position are not on the map").format(count=without_position))
        )
    notices += left_out_notices(unsearched_marked)
    if count + without_position >= ROWS_MAX:
        text = _("only the newest {count} records were taken; export the others with until:")
        warnings.append(Notice(text.format(count=ROWS_MAX)))
    warnings += damage_notices(ledger.damage, file)
    return TableExport(count, without_position, tuple(notices), tuple(warnings), is_store_damaged=bool(ledger.damage))


def _matching_records(ledger: Ledger, search: Search, query: Query | None, now_ms: int) -> list[EntryId]:
    """Return the ids of the records that match, newest first; without a query, of all records."""
    if query is None:
        return [listing.record for listing in search.listed(limit=ROWS_MAX, retracted=True)]
    authors = wanted_authors(query, ledger.authority)
    return [match.id for match in search.find(query, ROWS_MAX, now_ms=now_ms, authors=authors)]


def _marked_records(ledger: Ledger, search: Search, records: list[EntryId]) -> list[EntryId]:
    """Return those of `records` that are marked."""
    documents = search.documents(ledger, records)
    return [entry.id for _type, entry, document in documents if document_mark(document)]


def _current_rows(
    ledger: Ledger, search: Search, records: list[EntryId], may_show: Container[EntryId]
) -> Iterator[dict[str, Any]]:
    """Yield each record's current state. `may_show` has the marked records whose content may be shown."""
    for type_name, entry, document in search.documents(ledger, records):
        author = author_view(ledger.authority, entry.key)
        view = document_view(ledger, document)
        row: dict[str, Any] = {
            "id": entry.id.hex(),
            "type": type_name,
            "time_ms": document.time_ms,
            "agency": author["agency"],
            "unit": author["unit"],
            "author": author["name"],
            "retracted": view["retracted"],
            "conflicts": view["conflicts"],
            "tags": view["tags"],
            "links": view["links"],
            "fields": document.fields(),
            "marked": view["marked"],
        }
        if row["marked"] and entry.id not in may_show:
            row |= {"retracted": None, "conflicts": {}, "tags": [], "links": [], "fields": {}, "masked": True}
        if ledger.charter.exercise:  # the table's later readers must see that it is from an exercise
            row["fields"] = {"exercise": ledger.charter.exercise} | row["fields"]
        yield row


def _write_csv(rows: Iterator[dict[str, Any]], out: IO[bytes], folder: Path) -> tuple[int, int]:
    """Write CSV with a dotted column name for each field. Return the rows written and left out, as all writers do."""
    with text_into(out) as file:
        writer = csv.writer(file)

        def write_rows(columns: list[str], buffered_rows: Iterator[tuple[list[Any], dict[str, str]]]) -> None:
            writer.writerow(map(cell_text, columns))
            for head, fields in buffered_rows:
                rest = (fields.get(name, "") for name in columns[len(HEAD) :])
                writer.writerow([cell_text(cell) for cell in [*head, *rest]])

        return columned(rows, folder, write_rows), 0


def _write_jsonl(rows: Iterator[dict[str, Any]], out: IO[bytes], _folder: Path) -> tuple[int, int]:
    count = 0
    with text_into(out) as file:
        for row in rows:
            count += 1
            file.write(json.dumps(row, ensure_ascii=False, sort_keys=True, default=bytes_as_hex) + "\n")
    return count, 0


def _write_geojson(rows: Iterator[dict[str, Any]], out: IO[bytes], _folder: Path) -> tuple[int, int]:
    """Write GeoJSON (RFC 7946), with a feature for each record that has a position."""
    with text_into(out) as file:
        return _write_features(rows, file)


def _write_features(rows: Iterator[dict[str, Any]], out: TextIO) -> tuple[int, int]:
    """Write the feature collection. Its member "marked" is the strictest mark of any feature."""
    count = without_position = 0
    mark = ""
    out.write('{"type": "FeatureCollection", "features": [')
    for row in rows:
        fields = row.pop("fields")
        area = fields.get("area")
        place = position(fields.get("position") or (area.get("point") if isinstance(area, dict) else None))
        if place is None:
            without_position += 1
            continue
        feature = {
            "type": "Feature",
            "id": row["id"],
            "geometry": {"type": "Point", "coordinates": [place[1], place[0]]},
            "properties": fields | row,  # a record's fields cannot override its author or mark
        }
        text = json.dumps(feature, ensure_ascii=False, sort_keys=True, default=bytes_as_hex)
        out.write((",\n" if count else "\n") + text)
        count += 1
        mark = strictest(mark, row["marked"])
    out.write(f'\n], "marked": {json.dumps(mark)}}}\n')
    return count, without_position


_WRITERS: Final = {
    "csv": _write_csv,
    "jsonl": _write_jsonl,
    "geojson": _write_geojson,
    "xlsx": write_xlsx,
    "excel": write_excel,
    "i2": write_i2,
}
