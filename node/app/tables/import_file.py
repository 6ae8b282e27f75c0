"""Imports the records in a table (CSV, xlsx, xls, ods) or a JSON file, and undoes such an import.

Unless the person gives a column map, one is proposed from the header and shown with the first record. The person
confirms or changes it, and it is remembered for the next table with the same header. `import_rows.py` then signs.
"""

import csv
import json
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from hashlib import sha256
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple

from keys.errors import UsageError
from keys.translatable import translatable
from node.api.calls.imports import ImportedRequest
from node.api.request import send
from node.app.core.interaction import Unranked, agreed, can_ask, choose, notify
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.session import Session
from node.app.forms.fields import read_json, without_nothing
from node.app.reading.purpose import to_write
from node.app.tables.change_map import ask_for_change, field_label, first_value
from node.app.tables.column_maps import Map, parse_map, read_map, written_map
from node.app.tables.complete_map import complete_map, decide_unread_numbers
from node.app.tables.import_rows import (
    BATCH_ROWS,
    ImportOptions,
    ImportResult,
    check_rows,
    has_rows_of_0_1,
    import_rows,
    show_first,
)
from node.app.tables.own_exports import exported_objects, exported_rows, is_export, with_records
from node.app.tables.propose_map import HEADER_ROWS, likeliest, with_one_header
from node.app.tables.sheet import Sheet, is_workbook, sheet_of
from node.app.tables.table_rows import ImportedRow, Table, same_name
from node.system.encodings import decoded
from node.text.i18n import _
from node.text.labels import type_label
from node.text.notices import Notice
from protocol.body import encode_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.schema import type_schema

_EXAMPLE_CHARS: Final = 24
_REMEMBERED_MAPS_MAX: Final = 100


class _MapChoice(NamedTuple):
    type_name: str
    map: Map
    is_confirmed: bool  # a person wrote the map, or agreed to it for an earlier table


def import_records(session: Session, path: Path, file_name: str, options: ImportOptions) -> ImportResult:
    """Import a table or a JSON file, and ask the person about whatever is unclear.

    `path` is read several times. `file_name` is shown, and stored with each record so that the import can be undone.
    """
    return (_import_json if _is_json(path) else _import_table)(session, path, file_name, options)


def import_with_map(session: Session, path: Path, file_name: str, options: ImportOptions) -> ImportResult:
    """Import a table by the type and the map in `options`. Nothing is proposed, confirmed or remembered."""
    assert options.type is not None
    assert options.map is not None
    type_schema(options.type)
    column_map = read_map(options.map)
    sheet = _open_sheet(path, file_name, column_map)
    table = Table(sheet, column_map, options.type, by_0_1=has_rows_of_0_1(session))
    return _import_table_rows(session, table.with_map(decide_unread_numbers(table, is_users_map=True)), options)


def retract_import(session: Session, file_name: str, *, is_dry_run: bool) -> list[EntryId]:
    """Retract the records that the officer's agency imported from a file, and return their ids.

    The list is empty if there are no such records, or if the person declines.
    """
    request = ImportedRequest(file=file_name, agency=session.key[1].agency).with_purpose(to_write(session))
    records = [EntryId(bytes.fromhex(record)) for record in send(session, request)]
    if records and not session.yes and can_ask():
        question = _("Take back {count} records that came from {file}?").format(count=len(records), file=file_name)
        if not agreed(question, default=False):
            return []
    if not is_dry_run:
        fields: dict[str, Value] = {"reason": f"import of {file_name} undone"}
        drafts: list[Draft] = [("step", encode_step(record, "retract", fields), (record,)) for record in records]
        for start in range(0, len(drafts), BATCH_ROWS):
            session.write("step", drafts[start : start + BATCH_ROWS], show_progress=False)
    return records


def _unknown_type() -> UsageError:
    return UsageError("which type of record is it?", hint=translatable("say --type; see: hamkor types"))


# -- JSON ---------------------------------------------------------------------------------------------


def _is_json(path: Path) -> bool:
    if is_workbook(path):
        return False
    with path.open("rb") as file:
        start = decoded(file.read(4096).rsplit(b"\n", 1)[0]) or ""
    return start.lstrip()[:1] in ("{", "[")


def _import_json(session: Session, path: Path, file_name: str, options: ImportOptions) -> ImportResult:
    """Import JSON objects: an export of hamkor's, rows with column names as keys, or the fields of one type."""
    objects = list(read_json(str(path)))
    if objects and (is_export(list(objects[0])) or objects[0].get("type") == "FeatureCollection"):
        rows = list(exported_objects(iter(objects)))
        return import_rows(session, rows, file_name, options, row_count=len(rows))
    if objects and (options.map is not None or (options.type is None and likeliest(list(objects[0])))):
        return _import_as_table(session, objects, file_name, options)
    if options.type is None:
        raise _unknown_type()
    type_schema(options.type)
    return import_rows(session, _object_rows(objects, file_name), file_name, options, row_count=len(objects))


def _import_as_table(
    session: Session, objects: Sequence[dict[str, Value]], file_name: str, options: ImportOptions
) -> ImportResult:
    """Import objects whose keys are column names, as other programs export them, by way of a temporary CSV file."""
    columns = list(dict.fromkeys(column for row in objects for column in row))
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", newline="", prefix="hamkor-", suffix=".csv") as file:
        writer = csv.writer(file)
        writer.writerow(columns)
        for row in objects:
            writer.writerow(["" if row.get(column) is None else str(row[column]) for column in columns])
        file.flush()
        return _import_table(session, Path(file.name), file_name, options)


def _object_rows(objects: Sequence[dict[str, Value]], file_name: str) -> Iterator[ImportedRow]:
    """Yield a row for each object. It is identified by its file, its hash, and how often that hash has occurred."""
    occurrences: Counter[str] = Counter()
    for line, fields in enumerate(objects, 1):
        digest = sha256(json.dumps(fields, ensure_ascii=True, sort_keys=True).encode()).hexdigest()[:32]
        occurrences[digest] += 1
        row_id = json.dumps(["row", file_name, digest, occurrences[digest]], ensure_ascii=False)
        yield ImportedRow(line, [], without_nothing(fields), known_as=row_id)


# -- tables -------------------------------------------------------------------------------------------


def _import_table(session: Session, path: Path, file_name: str, options: ImportOptions) -> ImportResult:
    users_map = read_map(options.map) if options.map is not None else None
    is_users_map = users_map is not None
    sheet = _open_sheet(path, file_name, users_map)
    header = _find_header(sheet, options.type or "")
    if is_export(header) and not is_users_map:
        row_count = sum(1 for _row in sheet.rows()) - 1
        return import_rows(session, exported_rows(sheet), file_name, options, row_count=row_count)
    type_name, first_map, is_confirmed = _choose_map(session, header, users_map, file_name, options.type)
    table = Table(sheet, first_map, type_name, by_0_1=has_rows_of_0_1(session))
    options = replace(options, type=type_name)
    while True:
        table = complete_map(session, table, is_users_map=is_users_map)
        is_confirmed = is_confirmed and (table.map == first_map or not can_ask())
        unread_examples = _unread_examples(table) if can_ask() and not (is_users_map and is_confirmed) else []
        if not is_users_map:
            _show_map(table, unread_examples)
        if is_confirmed or options.dry_run or _confirm_map(session, table, unread_examples, options):
            break
        if (changed_map := ask_for_change(table)) is None:
            return ImportResult(declined_map=table.map)
        table = table.with_map(changed_map)
    result = _import_table_rows(session, table, options)
    if not options.dry_run and not is_users_map and (result.refused or not is_confirmed):
        _remember_map(session, header, table, has_refused_rows=bool(result.refused))
    return result


def _open_sheet(path: Path, file_name: str, users_map: Map | None) -> Sheet:
    """Open a table with the settings in the person's map, check its length, and join a header of two rows."""
    settings = [users_map.option(name) for name in ("encoding", "delimiter", "sheet")] if users_map else []
    sheet = sheet_of(path, file_name, *settings)
    check_rows(sheet)
    return with_one_header(sheet, users_map)


def _import_table_rows(session: Session, table: Table, options: ImportOptions) -> ImportResult:
    rows, file_name = with_records(table), table.sheet.name
    return import_rows(
        session, rows, file_name, options, row_count=table.rows, header=table.names, total_line=table.total
    )


def _find_header(sheet: Sheet, type_name: str) -> list[str]:
    """Return the column names: among the first rows, the one in which the most names are recognised."""
    first_rows = [row.cells for row in islice(sheet.rows(), HEADER_ROWS)]
    if not first_rows:
        raise UsageError("{file} has no rows", file=sheet.name)

    def count_recognised(cells: list[str]) -> int:
        proposals = likeliest(cells, type_name)
        return sum(1 for source in proposals[0].map.sources if source.columns) if proposals else 0

    return first_rows[0] if is_export(first_rows[0]) else max(first_rows, key=count_recognised)


def _choose_map(
    session: Session, header: list[str], users_map: Map | None, file_name: str, type_name: str | None
) -> _MapChoice:
    """Return the person's own map, else the one remembered for this header, else a proposed one."""
    remembered = read_own(own_file(session, "maps")).get(_header_key(header))
    if users_map is None and isinstance(remembered, dict) and type_name in (None, remembered.get("type")):
        notify(Notice(_("read as the last table with these columns")))
        is_confirmed = not (remembered.get("refused") and can_ask())
        return _MapChoice(str(remembered["type"]), parse_map(str(remembered["map"]), file_name), is_confirmed)
    proposals = likeliest(header, type_name or "")
    if type_name is None and len(proposals) > 1:
        type_names = [type_label(proposal.type) if can_ask() else proposal.type for proposal in proposals]
        proposals = [proposals[choose(_("which type of record is it?"), Unranked(type_names))]]
    if users_map is not None:
        if not (type_name or proposals):
            raise _unknown_type()
        return _MapChoice(type_name or proposals[0].type, users_map, is_confirmed=True)
    if not proposals:
        raise UsageError(
            "{file}: no column is known here: {columns}",
            hint=translatable("say which is which field with --map"),
            file=file_name,
            columns=", ".join(filter(None, header))[:200],
        )
    return _MapChoice(proposals[0].type, proposals[0].map, is_confirmed=False)


def _header_key(header: Sequence[str]) -> str:
    """Return the key under which the map for a header is remembered."""
    return sha256("\x1f".join(map(same_name, header)).encode("utf-8", "replace")).hexdigest()[:16]


def _remember_map(session: Session, header: Sequence[str], table: Table, *, has_refused_rows: bool) -> None:
    """Save a table's map for the next table with this header. If it refused rows, it must be confirmed again then."""
    path = own_file(session, "maps")
    maps = read_own(path)
    maps[_header_key(header)] = {"type": table.type, "map": written_map(table.map), "refused": has_refused_rows}
    write_own(path, dict(list(maps.items())[-_REMEMBERED_MAPS_MAX:]))


def _unread_examples(table: Table) -> list[tuple[str, str]]:
    """Return the name and first value of each unread column that has both, except a first column of row numbers.

    Cost: reads the table once for each unread column that is empty.
    """
    examples = []
    for index in table.unread():
        name, example = table.names[index].strip(), first_value(table, index)
        if name and example and (index > 0 or example not in ("1", "1.")):
            examples.append((name, example))
    return examples


def _show_map(table: Table, unread_examples: Sequence[tuple[str, str]]) -> None:
    """Show which column fills which field, and which columns are left out."""
    notify(Notice(_("these seem to be records of type {type}:").format(type=type_label(table.type))))
    for source in table.map.sources:
        columns = " + ".join(filter(None, (*source.columns, source.grams)))
        name, value = source.field, source.value
        if can_ask():
            if value == "unspecified":
                continue
            name = field_label(name)
            value = f"= {_(value)}" if value else ""
        notify(Notice(f"    {columns or '-'}  ->  {name} {value}".rstrip()))
    if can_ask():
        unread = [name for name, _example in unread_examples]
    else:
        unread = [name for index in table.unread() if (name := table.names[index].strip())]
    if unread:
        notify(Notice(_("left out: {columns}").format(columns=", ".join(unread))))


def _confirm_map(
    session: Session, table: Table, unread_examples: Sequence[tuple[str, str]], options: ImportOptions
) -> bool:
    """Show the first records and ask whether they are right. Unread columns come last, so that they stay in sight."""
    show_first(session, table, table.sheet.name, options=options)
    if session.yes:
        return True
    if not can_ask():
        raise UsageError(
            "there is no terminal to confirm this on", hint=translatable("give --yes, or a map of your own with --map")
        )
    if columns := ", ".join(f"{name} ({example[:_EXAMPLE_CHARS]})" for name, example in unread_examples):
        notify(Notice(_("NOT READ: {columns}. To have a column read, answer no.").format(columns=columns)))
    session.memory.readers_shown = _("Every agency will read it.")
    notify(Notice(session.memory.readers_shown))
    return agreed(_("Is this right?"))
