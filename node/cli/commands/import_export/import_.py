"""`hamkor import`: import a bundle, a table (CSV, xlsx, ods) or JSON; the format is detected."""

import csv
import json
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from hashlib import sha256
from itertools import islice
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from node.app.core.interaction import Unranked, agreed, can_ask, choose
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.session import Session
from node.app.forms.fields import read_json, without_nothing
from node.app.forms.parse_values import UNITS
from node.app.reading.purpose import to_write
from node.app.tables.column_maps import AMOUNT, UNIT, FieldSource, Map, parse_map, read_map, written_map
from node.app.tables.import_rows import (
    ImportOptions,
    check_rows,
    has_rows_of_0_1,
    named_file,
    show_first,
    take,
    write_all,
)
from node.app.tables.own_exports import exported_objects, exported_rows, is_export, with_records
from node.app.tables.propose_map import HEADER_ROWS, likeliest, with_one_header
from node.app.tables.sheet import Sheet, is_workbook, sheet_of
from node.app.tables.table_rows import Brought, Table, same_name
from node.cli.commands.import_export.change_map import changed_map, example_of, field_label
from node.cli.commands.import_export.unread_columns import settle_agencies, settle_numbers, settle_regions
from node.cli.parsing.arguments import Parser, runs
from node.cli.parsing.options import add_import_options
from node.cli.terminal.output import note, print_json, say
from node.system.encodings import decoded
from node.text.i18n import _
from node.text.labels import type_label
from protocol.body import encode_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.schema import type_schema

_EXAMPLE_CHARS: Final = 24
_MAPS_MAX: Final = 100  # kept
_TOGETHER: Final = 5000


def declare(parser: Parser) -> None:
    """The arguments of `import`."""
    runs(parser, import_file, "hamkor import seizures.xlsx")
    parser.add_argument("file", type=Path, nargs="?", metavar="FILE", help=_("- reads standard input"))
    parser.add_argument("--type", help=_("such as seizure (default: detected from the columns)"))
    parser.add_argument("--map", type=Path, metavar="MAPFILE", help=_("which column is which field (TOML)"))
    add_import_options(parser)
    parser.add_argument("--undo", metavar="NAME", help=_("retract all records that came from the file of this name"))
    parser.add_argument("--yes", action="store_true", help=_("do not ask"))


def import_file(session: Session, *, file: Path | None, undo: str | None, options: ImportOptions) -> int:
    """`import`."""
    if undo is not None:
        return undo_import(session, undo, options=options)
    if file is None:
        raise UsageError("which file? give its name, or - for standard input")
    if _is_ours(file):
        from node.app.reading.bundles import import_bundle  # it starts a node, where none runs

        return import_bundle(session, file=file)
    with named_file(file) as (path, name):
        return (
            _json(session, path, name, options=options)
            if _is_json(path)
            else _table(session, path, name, options=options)
        )


def _is_ours(path: Path) -> bool:
    """Whether the path is a hamkor file, or no file at all. The bundle reader reports either case."""
    if str(path) == "-":
        return False
    if not path.is_file():
        return True
    with path.open("rb") as file:
        return file.read(7) == b"hamkor "


def _is_json(path: Path) -> bool:
    if is_workbook(path):
        return False
    with path.open("rb") as file:
        start = decoded(file.read(4096).rsplit(b"\n", 1)[0]) or ""
    return start.lstrip()[:1] in ("{", "[")


# -- JSON ---------------------------------------------------------------------------------------------


def _json(session: Session, path: Path, name: str, *, options: ImportOptions) -> int:
    records = list(read_json(str(path)))
    if records and (is_export(list(records[0])) or records[0].get("type") == "FeatureCollection"):
        brought = list(exported_objects(iter(records)))
        return take(session, brought, (), len(brought), name, options=options)
    if records and (options.map is not None or (options.type is None and likeliest(list(records[0])))):
        return _as_table(session, records, name, options=options)
    if options.type is None:
        raise UsageError("which type of record is it? say --type; see: hamkor types")
    type_schema(options.type)
    return take(session, _objects(records, name), (), len(records), name, options=options)


def _as_table(session: Session, found: Sequence[dict[str, Value]], name: str, *, options: ImportOptions) -> int:
    """Objects whose names are those of columns, as other programs export them."""
    columns = list(dict.fromkeys(column for one in found for column in one))
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", newline="", prefix="hamkor-", suffix=".csv") as file:
        writer = csv.writer(file)
        writer.writerow(columns)
        for one in found:
            writer.writerow(["" if one.get(column) is None else str(one[column]) for column in columns])
        file.flush()
        return _table(session, Path(file.name), name, options=options)


def _objects(found: Sequence[dict[str, Value]], name: str) -> Iterator[Brought]:
    seen: Counter[str] = Counter()
    for line, fields in enumerate(found, 1):
        said = sha256(json.dumps(fields, ensure_ascii=True, sort_keys=True).encode()).hexdigest()[:32]
        seen[said] += 1
        yield Brought(
            line, [], without_nothing(fields), known_as=json.dumps(["row", name, said, seen[said]], ensure_ascii=False)
        )


# -- tables -------------------------------------------------------------------------------------------


def _table(session: Session, path: Path, name: str, *, options: ImportOptions) -> int:
    given = read_map(options.map) if options.map is not None else None
    sheet = sheet_of(path, name, *([given.option(one) for one in ("encoding", "delimiter", "sheet")] if given else []))
    check_rows(sheet)
    sheet = with_one_header(sheet, given)
    header = _header(sheet, options.type or "")
    if is_export(header) and given is None:
        return take(session, exported_rows(sheet), (), sum(1 for _row in sheet.rows()) - 1, name, options=options)
    type_name, found, sure = _map(session, header, given, name, options=options)
    table = Table(sheet, found, type_name, by_0_1=has_rows_of_0_1(session))
    options.type = type_name
    while True:
        table = _settled(session, table, own_map=given is not None)
        sure = sure and (table.map == found or not can_ask())
        lost = _lost(table) if can_ask() and (given is None or not sure) else []
        if given is None:
            _tell(table, lost)
        if sure or options.dry_run or _is_right(session, table, name, lost, options=options):
            break
        if (changed := changed_map(table)) is None:
            note(_("nothing was written; change the map, and give it with --map:"))
            say(written_map(table.map).rstrip())
            return 1
        table = table.with_map(changed)
    status = take(session, with_records(table), table.names, table.rows, name, left_out=table.total, options=options)
    if not options.dry_run and given is None and (status or not sure):
        _keep(session, header, type_name, table.map, refused=bool(status))
    return status


def _settled(session: Session, table: Table, *, own_map: bool) -> Table:
    """The table with the answers to all that its map leaves open."""
    table = table.with_map(settle_numbers(table, own_map=own_map))
    if (unit := _missing_unit(table, table.map)) is not None:
        table = table.with_map(replace(table.map, sources=(*table.map.sources, unit)))
    if not own_map:
        table = table.with_map(settle_agencies(table, session))
        table = table.with_map(settle_regions(table))
    return table


def _is_right(
    session: Session, table: Table, name: str, lost: Sequence[tuple[str, str]], *, options: ImportOptions
) -> bool:
    """Show the first records and ask. What would be lost comes last, since the rest may scroll away."""
    show_first(session, table, name, options=options)
    if session.yes:
        return True
    if not can_ask():
        raise UsageError("there is no terminal to confirm this on: give --yes, or a map of your own with --map")
    if told := [f"{column} ({example[:_EXAMPLE_CHARS]})" for column, example in lost]:
        note(_("NOT READ: {columns}. To have a column read, answer no.").format(columns=", ".join(told)))
    session.memory.readers_shown = _("Every agency will read it.")
    note(session.memory.readers_shown)
    return agreed(_("Is this right?"))


def _lost(table: Table) -> list[tuple[str, str]]:
    """(name, an example) of the unread columns that say anything; a first one that counts the rows does not.

    Cost: reads the table once for each unread column that is empty.
    """
    found = [(at, table.names[at].strip(), example_of(table, at)) for at in table.unread()]
    return [(name, example) for at, name, example in found if name and example and (at or example not in ("1", "1."))]


def _missing_unit(table: Table, found: Map) -> FieldSource | None:
    """The unit of the amounts, asked for once where neither the header nor the first amount says it."""
    column = next((source.columns[0] for source in found.sources if source.field == AMOUNT and source.columns), None)
    first = next((items[0] for one in table if isinstance(items := one.fields.get("items"), list) and items), None)
    if column is None or not isinstance(first, dict) or "amount" not in first or "unit" in first or not can_ask():
        return None
    if any(map(str.isalpha, str(first["amount"]))):
        return None
    at = choose(_("{column}: in which unit?").format(column=column), Unranked(map(_, UNITS)))
    return FieldSource(UNIT, value=UNITS[at])


def _header(sheet: Sheet, type_name: str) -> list[str]:
    """The names of the columns: the row, among the first ones, in which the most columns are known."""
    first = [row.cells for row in islice(sheet.rows(), HEADER_ROWS)]
    if not first:
        raise UsageError("{file} has no rows", file=sheet.name)

    def known(cells: list[str]) -> int:
        found = likeliest(cells, type_name)
        return sum(1 for source in found[0].map.sources if source.columns) if found else 0

    return first[0] if is_export(first[0]) else max(first, key=known)


def _map(
    session: Session, header: list[str], given: Map | None, name: str, *, options: ImportOptions
) -> tuple[str, Map, bool]:
    """(type, map, whether a person has seen it before)."""
    kept = read_own(own_file(session, "maps")).get(_name_of(header))
    if given is None and isinstance(kept, dict) and options.type in (None, kept.get("type")):
        note(_("read as the last table with these columns"))
        return str(kept["type"]), parse_map(str(kept["map"]), name), not (kept.get("refused") and can_ask())
    found = likeliest(header, options.type or "")
    if options.type is None and len(found) > 1:
        names = [type_label(one.type) if can_ask() else one.type for one in found]
        found = [found[choose(_("which type of record is it?"), Unranked(names))]]
    if given is not None:
        type_name = options.type or (found[0].type if found else "")
        if not type_name:
            raise UsageError("which type of record is it? say --type; see: hamkor types")
        return type_name, given, True
    if not found:
        raise UsageError(
            "{file}: no column is known here: {columns}; say which is which field with --map",
            file=name,
            columns=", ".join(filter(None, header))[:200],
        )
    return found[0].type, found[0].map, False


def _name_of(header: Sequence[str]) -> str:
    return sha256("\x1f".join(map(same_name, header)).encode("utf-8", "replace")).hexdigest()[:16]


def _keep(session: Session, header: Sequence[str], type_name: str, found: Map, *, refused: bool) -> None:
    """Keep a map for the next table with this header. refused: it did not take all rows, so it is shown again."""
    path = own_file(session, "maps")
    kept = read_own(path) | {_name_of(header): {"type": type_name, "map": written_map(found), "refused": refused}}
    write_own(path, dict(list(kept.items())[-_MAPS_MAX:]))


def _tell(table: Table, lost: Sequence[tuple[str, str]]) -> None:
    """The map, a column a line, and the columns that it leaves out."""
    note(_("these seem to be records of type {type}:").format(type=type_label(table.type)))
    for source in table.map.sources:
        columns = " + ".join(filter(None, (*source.columns, source.grams)))
        name, value = source.field, source.value
        if can_ask():
            if value == "unspecified":
                continue
            name = field_label(name)
            value = f"= {_(value)}" if value else ""
        note(f"    {columns or '-'}  ->  {name} {value}".rstrip())
    unread = [name for name, _example in lost] if can_ask() else [table.names[at] for at in table.unread()]
    if unread := list(filter(None, map(str.strip, unread))):
        note(_("left out: {columns}").format(columns=", ".join(unread)))


# -- back ---------------------------------------------------------------------------------------------


def undo_import(session: Session, name: str, *, options: ImportOptions) -> int:
    """`import --undo`: retract all that the officer's agency wrote from a file of that name."""
    owner = session.key[1]
    answer = session.ask("imported", file=name, agency=owner.agency, **to_write(session))
    records = [EntryId(bytes.fromhex(str(one))) for one in answer] if isinstance(answer, list) else []
    if records and not session.yes and can_ask():
        question = _("Take back {count} records that came from {file}?").format(count=len(records), file=name)
        records = records if agreed(question, default=False) else []
    reason = f"import of {name} undone"
    drafts: list[Draft] = [("step", encode_step(one, "retract", {"reason": reason}), (one,)) for one in records]
    if not options.dry_run:
        for start in range(0, len(drafts), _TOGETHER):
            write_all(session, "step", drafts[start : start + _TOGETHER])
    if session.json:
        print_json({"file": name, "retracted": len(drafts)})
    else:
        say(_("{count} records from {file} are taken back").format(count=len(drafts), file=name))
    return 0 if drafts else 1
